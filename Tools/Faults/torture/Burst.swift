import Bytes
import Client
import DaemonTools
import Linux
import Model
import Wire

/// Small updates of a few secrets, hundreds pending on one connection, as fast as a manager takes them.
///
/// The updates are not in the history, which would be too large to check; but acknowledged ones must not be lost.
final class Burst {
    private static let keys = 20
    private static let width = 200

    private let loop: Loop
    private let value: SecretBox
    /// The highest revision of each secret that was acknowledged; 0: none.
    private var floors = Array(repeating: UInt64(0), count: keys)
    private var serial = 0
    private var connection: ControlConnection?
    private var (rest, waiting) = (0, 0)
    private(set) var fault: String?

    init(_ loop: Loop, value: SecretBox) {
        self.loop = loop
        self.value = value
    }

    /// Whether every request has been answered or has failed.
    var isDone: Bool { waiting == 0 }

    func begin(_ count: Int, at socket: String) {
        connection?.closeConnection()
        connection = ControlConnection(loop, dialling: socket)
        rest = count
        for _ in 0..<Self.width { next() }
    }

    /// Stops sending new requests.
    func end() { rest = 0 }

    private func next() {
        guard rest > 0, let connection, connection.isOpen else { return }
        rest -= 1
        waiting += 1
        let key = rest % Self.keys
        connection.sendRequest(Request(update(key), timeout: .seconds(20))) { [self] result in
            waiting -= 1
            took(result, key)
            next()
        }
    }

    private func name(_ key: Int) -> String { "burst-\(key)" }

    /// Creates the secret the first time, then updates it; a repeated creation is refused and does no harm.
    private func update(_ key: Int) -> Operation {
        guard floors[key] > 0 else {
            var (put, spec) = (PutSecret(), SecretSpec())
            spec.name = name(key)
            put.spec = spec
            put.value = value
            return .putSecret(put)
        }
        serial += 1
        let replace = ReplaceSecret {
            $0.reference = name(key)
            $0.value = value.numbered(serial)
        }
        return .replaceSecret(replace)
    }

    private func took(_ result: Result<Reply, Failure>, _ key: Int) {
        switch result {
        case .success(let reply): floors[key] = max(floors[key], reply.index.rawValue)
        case .failure(let failure) where failure.code == .notFound: isGone(key)
        case .failure(let failure) where [.unavailable, .notLeader, .unknownOutcome].contains(failure.code): end()
        case .failure: break
        }
    }

    private func isGone(_ key: Int) { fault = "\(name(key)) is gone; revision \(floors[key]) was acknowledged before" }

    /// Checks a manager's secrets against the acknowledged revisions.
    func check(at manager: Manager) throws(Failure) {
        for key in 0..<Self.keys where floors[key] > 0 {
            guard let found = try manager.secret(name(key)) else { return isGone(key) }
            if found.revision < floors[key] {
                fault = "\(name(key)) is at revision \(found.revision); revision \(floors[key]) was acknowledged before"
            }
        }
    }
}
