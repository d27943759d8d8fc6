import Foundation
import Mutants

/// Plants known faults, one after the other, and says which simulation finds each, and how soon.
///
///     mutants             all of them
///     mutants NAME ...    some, by name or number
///
/// Exits with 1 when one is not found within `Hunt.seconds` of CPU time, or when the simulations find something where
/// nothing was planted.
@main
struct Main {
    static func main() throws {
        let words = CommandLine.arguments.dropFirst()
        let chosen = Mutant.all.indices.filter { index in
            words.isEmpty || words.contains(Mutant.all[index].name) || words.contains("\(index + 1)")
        }
        guard !chosen.isEmpty, words.isEmpty || chosen.count == Set(words).count else {
            print("usage: mutants [NAME or NUMBER ...]")
            for (index, mutant) in Mutant.all.enumerated() { print("\(index + 1) \(mutant.name): \(mutant.fault)") }
            exit(2)
        }
        do {
            let count = try hunt(for: chosen)
            print("\(count) of \(chosen.count)")
            exit(count == chosen.count ? 0 : 1)
        } catch {
            print("mutants: \(error)")
            exit(1)
        }
    }

    /// Hunts the chosen mutants, and returns how many were found.
    private static func hunt(for chosen: [Int]) throws -> Int {
        let hunt = Hunt(simulate: try Workshop().build())
        try hunt.checkFirstTrials()
        var count = 0
        for index in chosen {
            let (found, seconds) = try hunt.run(Mutant.all[index])
            if found != nil { count += 1 }
            show(index, found, seconds)
        }
        return count
    }

    private static func show(_ index: Int, _ found: Hunt.Found?, _ seconds: Double) {
        let mutant = Mutant.all[index]
        let time = String(format: "%5.1f s", seconds)
        print("\(String(format: "%2d", index + 1)) \(time)  \(mutant.name): \(mutant.fault)")
        print(found.map { "             \($0.what)\n             \($0.repetition)" } ?? "             SURVIVES")
        fflush(nil)
    }
}
