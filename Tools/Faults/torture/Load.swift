import Bytes
import Client
import DaemonTools
import Glibc
import Linearizability
import Linux
import Model
import Wire

/// Clients that create, change, remove and read secrets at any manager, one request each, as fast as they are answered.
///
/// A request of unknown outcome is sent again with its ID, usually until its outcome is known. All requests and answers
/// are recorded in `history`.
final class Load {
    private final class Client {
        let number: Int
        var connection: ControlConnection?
        /// The requests left on this connection; then the client picks a manager again.
        var rest = 0
        var asked: Asked?
        /// Counts attempts, so that a late answer is recognised.
        var attempts = 0
        init(_ number: Int) { self.number = number }
    }

    private struct Asked {
        var key: Int
        var request: Request
        var ticket: History.Ticket
        /// The secret's known revision when the request was made.
        var floor: UInt64
        var isRead: Bool
        var sent: Moment
    }

    /// A secret's state according to the latest answers.
    private struct Known {
        /// The highest revision that any client was told.
        var revision: UInt64 = 0
    }

    private let loop: Loop
    private let sockets: [String]
    private let clients: [Client]
    /// Some values, each with the canary.
    private let values: [SecretBox]
    private var serial = 0
    private var chance: Chance
    private var known: [Known]
    private(set) var history = History()
    private(set) var answered = 0
    private(set) var written = 0
    private(set) var unanswered = 0
    /// An answer that breaks a promise, as soon as it is seen.
    private var ownFault: String?
    var fault: String? { ownFault ?? burst.fault }
    let burst: Burst
    /// Whether secrets are removed too. If not, a secret must exist for ever once it was created.
    var removes = true
    private var isEnding = true

    static let keys = 200
    /// How long a client waits for an answer before it asks elsewhere; a manager may have been stopped.
    private static let timeout = Duration.seconds(8)

    init(_ loop: Loop, sockets: [String], clients: Int, canary: [UInt8], seed: UInt64) {
        self.loop = loop
        self.sockets = sockets
        self.clients = (1...clients).map(Client.init)
        chance = Chance(seed: seed)
        known = Array(repeating: Known(), count: Self.keys)
        values = [40, 100, 300, 1000, 1000, 3000, 20_000].map { size in
            SecretBox(
                unsafe SecretBytes(count: canary.count + size) { buffer in
                    for offset in 0..<buffer.count {
                        unsafe buffer[offset] =
                            offset < canary.count ? canary[offset] : UInt8(truncatingIfNeeded: offset &* 167 &+ size)
                    }
                })
        }
        burst = Burst(loop, value: values[0])
    }

    private func name(_ key: Int) -> String { "torture-\(key)" }
    var isIdle: Bool { clients.allSatisfy { $0.asked == nil } }

    func begin() {
        isEnding = false
        for client in clients where client.asked == nil { next(client) }
    }

    /// Stops new requests; pending ones continue until they are answered.
    func end() { isEnding = true }

    /// Closes the connections to managers that do not answer.
    func lookAfter() {
        for client in clients {
            guard let asked = client.asked, loop.now > asked.sent + Self.timeout else { continue }
            client.connection?.closeConnection()
        }
    }

    // MARK: - Asking

    private func next(_ client: Client) {
        guard !isEnding else { return }
        // Half of all requests go to a few secrets, so that clients collide.
        let key = chance.below(chance.below(2) == 0 ? 8 : Self.keys)
        let floor = known[key].revision
        var expected: UInt64 = 0
        let (operation, request): (Operation, History.Request)
        switch chance.below(40) {
        case 0 where removes:
            operation = .deleteSecret(DeleteObject { $0.reference = name(key) })
            request = .remove
        case 0...2,
            _ where floor == 0:
            var put = PutSecret()
            put.spec = SecretSpec { $0.name = name(key) }
            put.value = value()
            operation = .putSecret(put)
            request = .create
        case 3...10:
            operation = .listSecrets(ListObjects { $0.references = [name(key)] })
            request = .read
        case let choice:
            if choice < 15 { expected = floor }
            let replace = ReplaceSecret {
                $0.reference = name(key)
                $0.value = value()
                $0.expected = Index(expected)
            }
            operation = .replaceSecret(replace)
            request = .update(expected: expected)
        }
        let sent = Request {
            $0.id = RequestID(random: &chance.random)
            $0.timeoutMilliseconds = 5000
            $0.operation = operation
        }
        client.asked = Asked(
            key: key, request: sent, ticket: history.recordRequest(name(key), client: client.number, request),
            floor: floor,
            isRead: request == .read, sent: loop.now)
        send(client)
    }

    private func value() -> SecretBox {
        serial += 1
        return chance.pick(values).numbered(serial)
    }

    private func send(_ client: Client) {
        guard client.asked != nil else { return }
        if client.rest == 0 || client.connection?.isOpen != true {
            client.connection?.closeConnection()
            client.connection = ControlConnection(loop, dialling: chance.pick(sockets))
            client.rest = 100
        }
        client.rest -= 1
        client.attempts += 1
        client.asked?.sent = loop.now
        let attempt = client.attempts
        guard let request = client.asked?.request else { return }
        client.connection?.sendRequest(request) { [self] result in
            if client.attempts == attempt { took(result, client) }
        }
    }

    // MARK: - Answers

    private func took(_ result: Result<Reply, Failure>, _ client: Client) {
        guard let asked = client.asked else { return }
        switch result {
        case .success(let reply): settle(client, asked, answer(reply, asked))
        case .failure(let failure):
            switch failure.code {
            case .notFound: settle(client, asked, .absent)
            case .conflict:
                if case .replaceSecret(let replace) = asked.request.operation, replace.expected == .zero {
                    ownFault = ownFault ?? "an update that expected nothing was refused: \(failure.message)"
                }
                settle(client, asked, .conflict)
            case .unknownOutcome: settle(client, asked, .unknown)
            // No leader, no answer, or a node that is about to join.
            case .unavailable, .timedOut, .notLeader, .denied: again(client, asked)
            default: ownFault = ownFault ?? "a request was refused: \(failure.message) \(failure.why)"
            }
        }
    }

    private func answer(_ reply: Reply, _ asked: Asked) -> History.Answer {
        if case .secrets(let list)? = reply.result {
            guard let secret = list.secrets.first?.secret else { return .absent }
            return .present(
                version: list.secrets[0].current, revision: secret.meta?.specRevision.rawValue ?? 0)
        }
        if case .deleteSecret = asked.request.operation { return .removed(revision: reply.index.rawValue) }
        return .present(version: reply.version, revision: reply.index.rawValue)
    }

    private func settle(_ client: Client, _ asked: Asked, _ answer: History.Answer) {
        history.recordAnswer(asked.ticket, answer)
        client.asked = nil
        if answer == .unknown { unanswered += 1 } else { answered += 1 }
        if !asked.isRead, answer.revision != nil { written += 1 }
        check(answer, asked.key, floor: asked.floor)
        next(client)
    }

    /// Makes the checks that are possible at once; the rest is left to the history's verdict.
    private func check(_ answer: History.Answer, _ key: Int, floor: UInt64) {
        if let revision = answer.revision {
            if revision < floor {
                ownFault =
                    ownFault ?? "\(name(key)) is at revision \(revision); revision \(floor) was acknowledged before"
            }
            known[key].revision = max(known[key].revision, revision)
        } else if answer == .absent, !removes, floor > 0 {
            ownFault = ownFault ?? "\(name(key)) is gone; revision \(floor) was acknowledged before"
        }
    }

    private func again(_ client: Client, _ asked: Asked) {
        client.rest = 0
        // Some clients give up, but never on a removal: an abandoned removal could explain any later loss.
        var isRemoval = false
        if case .deleteSecret? = asked.request.operation { isRemoval = true }
        if !asked.isRead, !isRemoval, chance.below(40) == 0 {
            history.recordAnswer(asked.ticket, .unknown)
            unanswered += 1
            client.asked = nil
        }
        loop.after(.milliseconds(Int64(20 + chance.below(200)))) { [self] in
            if client.asked == nil { next(client) } else { send(client) }
        }
    }

    // MARK: - Reading all

    /// Reads every secret at one manager; all but those of bursts are part of the history.
    func readAll(at manager: Manager) throws(Failure) {
        for key in 0..<Self.keys {
            let floor = known[key].revision
            let ticket = history.recordRequest(name(key), client: 1000 + manager.host, .read)
            let found = try manager.secret(name(key))
            let told = found.map { History.Answer.present(version: $0.version, revision: $0.revision) } ?? .absent
            history.recordAnswer(ticket, told)
            check(told, key, floor: floor)
        }
        try burst.check(at: manager)
    }
}

extension SecretBox {
    /// This value with a number in place of its end: an update with the same value would make no version.
    func numbered(_ number: Int) -> SecretBox {
        let end = Array("#\(number)".utf8)
        return SecretBox(SecretBytes(copying: Bytes(unsafe borrow { unsafe [UInt8]($0.dropLast(end.count)) } + end)))
    }
}
