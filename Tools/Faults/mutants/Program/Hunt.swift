import Foundation
import Mutants

/// Lets every simulation look for a fault, in trials of about a second, until one has found it.
struct Hunt {
    struct Found {
        /// The rule that was broken.
        let what: String
        /// The command that reproduces the finding, in the copy of the package.
        let repetition: String
    }

    /// The CPU time allowed for finding one fault.
    static let seconds = 60.0

    let simulate: URL

    /// - Throws: `Misfit` when the same trial also fails with nothing planted, so the mutant is not the cause.
    func run(_ mutant: Mutant) throws -> (found: Found?, seconds: Double) {
        let begin = Self.spent
        var trial: UInt64 = 0
        while Self.spent - begin < Self.seconds {
            let left = Self.seconds - (Self.spent - begin)
            let words = Mutant.sizes.contains { $0.name == mutant.name } ? greed(trial) : words(of: trial)
            if let found = try simulate(words, with: mutant, seconds: left) {
                let seconds = Self.spent - begin
                try checkUnplanted(words)
                return (found, seconds)
            }
            trial += 1
        }
        return (nil, Self.spent - begin)
    }

    /// Runs the first trial of every simulation with nothing planted.
    func checkFirstTrials() throws {
        for words in (0..<Self.kinds).map(words) + [greed(0)] { try checkUnplanted(words) }
    }

    private func checkUnplanted(_ words: [String]) throws {
        guard let found = try simulate(words, with: nil, seconds: Self.seconds) else { return }
        throw Misfit("nothing is planted, and there is a fault: \(found.what)\n    \(found.repetition)")
    }

    /// The number of trials after which every simulation has had one.
    private static let kinds: UInt64 = 4

    /// The arguments for a trial. Seeds never repeat; the exploration deepens three times, then yields to consensus.
    private func words(of trial: UInt64) -> [String] {
        let round = trial / Self.kinds
        switch trial % Self.kinds {
        case 0: return ["--seed", "\(1 + 60 * round)", "--seeds", "60", "--steps", "6000"]
        case 1: return ["--members", "--seed", "\(1 + 10 * round)", "--seeds", "10", "--seconds", "10"]
        case 2 where round < 3: return ["explore", "--states", "\(100_000 << round)"]
        case 2: return ["--seed", "\(100_000 + 60 * round)", "--seeds", "60", "--steps", "6000"]
        default: return ["--cluster", "--seed", "\(1 + round)", "--seconds", "20"]
        }
    }

    /// The arguments for a trial of the hunt for a missing bound.
    private func greed(_ trial: UInt64) -> [String] { ["--greed", "--seed", "\(1 + trial)", "--requests", "100"] }

    /// Runs one trial, and returns its finding, if any.
    private func simulate(_ words: [String], with mutant: Mutant?, seconds: Double) throws -> Found? {
        let process = Process()
        let output = Pipe()
        process.executableURL = URL(filePath: "/bin/sh")
        // A fault may make a simulation run for ever.
        let limited = "ulimit -S -t \(Int(seconds) + 1) && exec \"$0\" \"$@\" 2>&1"
        process.arguments = ["-c", limited, simulate.path] + words
        process.environment = [Mutant.variable: "\(mutant?.key ?? 0)", "SWIFT_BACKTRACE": "enable=no"]
        process.standardOutput = output
        try process.run()
        let data = try output.fileHandleForReading.readToEnd() ?? Data()
        process.waitUntilExit()
        let isOver = process.terminationReason == .uncaughtSignal && process.terminationStatus == SIGXCPU
        guard process.terminationStatus != 0, !isOver else { return nil }
        return read(String(decoding: data, as: UTF8.self), words)
    }

    /// Extracts the broken rule: the line before the one that says how to repeat the run, or else the first line.
    private func read(_ text: String, _ words: [String]) -> Found {
        let lines = text.split(separator: "\n").map { $0.trimmingCharacters(in: .whitespaces) }
        let index = lines.firstIndex { $0.contains("Tools/simulate") }
        // Swift itself stops a release build silently, at an overflow for example.
        let what = lines.isEmpty || index == 0 ? "it stopped" : lines[(index ?? 1) - 1]
        let repetition = index.flatMap { lines[$0].split(separator: "Tools/").last.map(String.init) }
        return Found(what: what, repetition: repetition ?? "simulate \(words.joined(separator: " "))")
    }

    /// CPU seconds of all children that have ended.
    private static var spent: Double {
        var usage = rusage()
        unsafe getrusage(__rusage_who_t(RUSAGE_CHILDREN.rawValue), &usage)
        func seconds(_ time: timeval) -> Double { Double(time.tv_sec) + Double(time.tv_usec) / 1e6 }
        return seconds(usage.ru_utime) + seconds(usage.ru_stime)
    }
}
