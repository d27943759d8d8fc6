import Model
import Store
import Wire

/// One run of a hook's or a driver's program, with all that it is given as the store had it when the run began.
package struct HookRun: Sendable {
    /// A value that the program finds in a file.
    package struct File: Sendable {
        /// Below the run's folder.
        package let path: String
        package let secret: SecretID
        package let version: StoredVersion
    }

    package let call: HookCall
    package let secret: Secret
    /// The hook or driver, and its options.
    package let program: Driver
    package let seeds: [SourceVersion]
    private let seedNames: StringMap

    /// `nil`: the secret is gone, or one of its seeds has no valid value yet.
    package init?(_ call: HookCall, in store: ReplicatedStore) {
        guard let secret = store.secret(call.secret) else { return nil }
        let isGenerating = call.program == .obtain && secret.spec?.driver == nil
        seedNames = store.rotationRules.seedNames(of: secret, version: call.version)
        guard let seeds = isGenerating ? [] : store.rotationRules.seedVersions(of: secret, named: seedNames) else {
            return nil
        }
        self.call = call
        self.secret = secret
        self.seeds = seeds
        // A credential is retired where it was made.
        program =
            secret[version: call.version]?.obtained?.driver ?? secret.spec?.driver
            ?? Driver { ($0.name, $0.options) = (secret.hook, secret.rotationSpec.hookOptions) }
    }

    package var isOfDriver: Bool { secret.spec?.driver != nil }
    var isOfHook: Bool { !isOfDriver && call.program != .obtain }

    /// Whether a user waits for the run.
    var isAsked: Bool {
        call.program == .obtain
            ? secret.rotation?.asked != .zero : call.since == secret.meta?.revision && call.version == secret.completed
    }

    /// The driver's fields beside the main value.
    package var fields: [String] { secret.rotationSpec.members.pairs.map(\.key) }

    /// Whether the store still asks for this run.
    package func isDue(in store: ReplicatedStore) -> Bool {
        guard let secret = store.secret(call.secret) else { return false }
        return call.since
            == (call.program == .obtain ? secret.rotation?.turn : secret[version: call.version]?.hook?.since)
    }

    /// The seeds and, for `prepare` and `retire`, the other values of the set.
    package func files(in store: ReplicatedStore) -> [File] {
        let seeds = zip(seedNames.pairs, seeds).map { ("secrets/\($0.key)", $1) }
        let values = zip(fields, store.members(of: secret)).map {
            ("values/\($0)", SourceVersion($1.source, call.version))
        }
        return (seeds + values).compactMap { path, wanted in
            store.secret(wanted.secretID)?[version: wanted.version].map {
                File(path: path, secret: wanted.secretID, version: $0)
            }
        }
    }

    /// The program's variables, as `NAME=value`.
    ///
    /// - Parameter handle: that of a credential which no version has.
    package func environment(handle: String? = nil) -> [String] {
        let version = secret[version: call.program == .obtain ? secret.completed : call.version]
        let options = program.options.pairs
        let fixed: [String] = [
            "CONCLAVE_SECRET=\(secret.name)", "CONCLAVE_SECRET_ID=\(secret.id)", "CONCLAVE_VERSION=\(call.version)",
            "CONCLAVE_IDEMPOTENCY_KEY=\(call.idempotencyKey)",
            "CONCLAVE_HANDLE=\(handle ?? version?.obtained?.handle ?? "")",
            "CONCLAVE_SCHEDULE=\(secret.rotationSpec.schedule)", "CONCLAVE_FIELDS=\(fields.joined(separator: " "))",
            "CONCLAVE_OPTIONS=\(options.map(\.key).joined(separator: " "))",
        ]
        return fixed + options.map { "\(RotationSpec.variable(ofOption: $0.key))=\($0.value)" }
    }

    /// The command that ends a run of `obtain`, without its envelopes' sizes and the schedule's next time.
    package func rotationResult(_ output: DriverOutput? = nil) -> RotationResult {
        var result = RotationResult {
            ($0.secretID, $0.turn, $0.asked) = (call.secret, call.since, secret.rotation?.asked ?? .zero)
        }
        guard let output else { return result }
        (result.obtained, result.warning) = (output.obtained, output.warning)
        result.obtained?.driver = program
        result.obtained?.seedNames = seedNames
        if output.obtained.isLease { result.obtained?.seeds = seeds.filter { $0.secretID != secret.id } }
        return result
    }

    /// Whether a lease that this run took belongs to no version, so that nothing else would retire it.
    package func isStray(lease handle: String, in store: ReplicatedStore) -> Bool {
        !(secret.versions + (store.secret(secret.id)?.versions ?? [])).contains { $0.obtained?.handle == handle }
    }
}
