import Bytes
import Glibc

/// Our entry points for libFuzzer, which finds them by name in the program that `Tools/fuzz` links. The tests contain
/// them too, but never call them.
///
/// Environment variables control the run, since libFuzzer restarts itself with its own arguments. `CONCLAVE_FUZZ` names
/// the target; `CONCLAVE_FUZZ_SEEDS` names a folder for all seeds; with neither, the targets are listed.
enum Harness {
    static let target: FuzzTarget = {
        guard let target = FuzzTarget.all.first(where: { $0.name == variable("CONCLAVE_FUZZ") }) else {
            print(FuzzTarget.all.map(\.name).joined(separator: "\n"))
            exit(0)
        }
        return target
    }()

    // Variants pay only where decoding is cheaper than libFuzzer's own work for an input.
    #if DEBUG
        static let hasVariants = false
    #else
        static let hasVariants = true
    #endif

    static func variable(_ name: String) -> String? { unsafe getenv(name).map { unsafe String(cString: $0) } }

    /// Writes each seed to its own file, `<folder>/<target>/seed-<number>`.
    static func writeSeeds(_ folder: String) {
        for target in FuzzTarget.all {
            _ = unsafe mkdir("\(folder)/\(target.name)", 0o755)
            for (number, seed) in target.seeds().enumerated() {
                guard let file = unsafe fopen("\(folder)/\(target.name)/seed-\(number)", "w") else { continue }
                unsafe seed.withUnsafeBytes { _ = unsafe fwrite($0.baseAddress, 1, $0.count, file) }
                unsafe fclose(file)
            }
        }
    }
}

@_cdecl("LLVMFuzzerInitialize")
func initialize(_ count: UnsafeMutableRawPointer, _ arguments: UnsafeMutableRawPointer) -> Int32 {
    if let folder = Harness.variable("CONCLAVE_FUZZ_SEEDS") {
        Harness.writeSeeds(folder)
        exit(0)
    }
    print("\(Harness.target.name): each input stands for \(Harness.hasVariants ? Harness.target.variants + 1 : 1)")
    return 0
}

/// Called by `Oracle.cpp` before anything else.
@_cdecl("conclaveFuzzUse")
func use(_ describe: Oracle.Describe, _ compare: Oracle.Compare) {
    unsafe Oracle.entries = (describe, compare)
}

@_cdecl("LLVMFuzzerTestOneInput")
func testOneInput(_ start: UnsafeRawPointer?, _ count: Int) -> Int32 {
    do throws(Broken) {
        let input = unsafe UnsafeRawBufferPointer(start: start, count: count)
        if Harness.hasVariants { try unsafe Harness.target.runAll(input) } else { try unsafe Harness.target.run(input) }
    } catch {
        fatalError("\(Harness.target.name): \(error)")
    }
    return 0
}
