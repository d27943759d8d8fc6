import DriverContract
import Model
import Store
import Wire

/// Tells which secrets log in to a server as the same client, so that `LoginGuard` can treat their runs as one client's.
///
/// For example, twenty secrets that read one store with one token have the same `LoginID`. The seeds' versions are part of
/// it, so a corrected token is a new login, which no earlier refusal holds back.
struct LoginID: Hashable, Sendable {
    private enum Server: Hashable {
        /// An outside store, with the options that name it and its client.
        case store(options: [String])
        /// Whichever servers this hook or driver logs in to. The leader can't tell which of its options name one.
        case unknown(program: String)
    }

    private let server: Server
    private let seeds: [CompositeKey<SecretID, UInt64>]

    /// The login of a driver that reads an outside store.
    init(storeOptions options: StringMap, seeds: some Sequence<(name: String, version: SourceVersion)>) {
        let loginOptions = options.pairs.compactMap { option in
            let name = String(option.key.map { $0 == "_" ? "-" : $0 })
            return StoreContract.loginOptions.contains(name) ? "\(name)=\(option.value)" : nil
        }
        server = .store(options: loginOptions.sorted())
        self.seeds = seeds.filter { $0.name != StoreContract.authoritySeed }.map {
            CompositeKey($0.version.secretID, $0.version.version)
        }
    }

    /// The login of any other hook or driver; `nil`: it has no seed to log in with.
    init?(program: String, seeds: [SourceVersion]) {
        guard !seeds.isEmpty else { return nil }
        server = .unknown(program: program)
        self.seeds = seeds.map { CompositeKey($0.secretID, $0.version) }
    }

    /// Whether all runs with this login go to one store, so that the store's answer to one of them holds for the others.
    var isOfStore: Bool { if case .store = server { true } else { false } }
}
