import Bytes

/// An entry point for untrusted bytes, with the properties that must hold for every input.
///
/// `Tools/fuzz` runs one target under libFuzzer; `CaseTests` runs all targets on their seeds and on every input that
/// once broke one.
@safe
struct FuzzTarget: Sendable {
    let name: String
    /// The number of variants tried with each input; high where a run is cheap.
    let variants: Int
    /// The initial inputs: complete and valid, so that their mutations reach deep into the code.
    let seeds: @Sendable () -> [Bytes]
    /// Tries one input, in a buffer of exactly its size, so that the address sanitizer catches a read past its end.
    let run: @Sendable (UnsafeRawBufferPointer) throws(Broken) -> Void

    @safe
    init(
        name: String, variants: Int = 0, seeds: @escaping @Sendable () -> [Bytes],
        run: @escaping @Sendable (UnsafeRawBufferPointer) throws(Broken) -> Void
    ) {
        self.name = name
        self.variants = variants
        self.seeds = seeds
        unsafe self.run = run
    }

    /// Tries an input and its variants.
    func runAll(_ input: UnsafeRawBufferPointer) throws(Broken) {
        try unsafe run(input)
        for number in 0..<variants {
            let variant = unsafe Bytes(Variants.variant(number, of: input))
            try unsafe variant.withUnsafeBytes { (bytes) throws(Broken) in
                do throws(Broken) {
                    try unsafe run(bytes)
                } catch {
                    throw Broken("\(error); variant \(number): \(Hex.text(variant))")
                }
            }
        }
    }

    static let all =
        MessageKind.all.map { $0.target($0.name) } + [
            .conformance, .generator, .differential, .frames, .multiplexer, .acceptor, .dialler, .certificate, .roots,
            .token, .context, .webToken, .signOn, .bindPath, .keyring,
            .record, .segment, .tail, .snapshot, .store, .commands, .greed, .backup, .compression, .json, .template,
            .terminalLine, .loggedValue, .flatDocument,
            .payload,
            .quantities, .values, .socketTables, .keyMaterial, .compose, .settings, .hosts, .audit, .processes,
            .consumerStates,
            .registries, .loginPairs, .jsonPath, .retryAfter, .stsAnswer, .listedKey,
            .reactions,
            .schedule, .rotationSchedule, .driverOutput, .checkOutput, .sessionList, .zone, .ports,
            .dns, .networkFiles, .dockerSpecs, .dockerRequests, .moveJournal, .volumeCalls,
        ]
}

/// A property that an input violates. A crash is a failure too, and needs no error.
struct Broken: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }

    static func unless(_ truth: Bool, _ description: @autoclosure () -> String) throws(Broken) {
        if !truth { throw Broken(description()) }
    }
}

extension FuzzTarget {
    /// Seeds for a target that reads its input as a sequence of choices; they are the same in every run.
    static func randomSeeds(_ count: UInt64, bytes: Int) -> [Bytes] {
        (0..<count).map { seed in
            var chance = SplitMix(seed: seed)
            return Bytes((0..<bytes).map { _ in UInt8(truncatingIfNeeded: chance.next()) })
        }
    }
}
