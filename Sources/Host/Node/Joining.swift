import Cryptography
import Glibc
import Identity
import Link
import Meanings
import Membership
import Model
import Platform
import Sealing
import Transport
import Wire

/// Carries out a `JoinAttempt`: dials, runs the handshake as its `Joiner`, and passes the answer on.
final class Joining {
    /// The first contents of the node's state directory.
    typealias Outcome = Result<(NodeIdentity, Keyring), Failure>

    private let environment: any Environment
    private var joiner: Joiner
    private var attempt: JoinAttempt
    private let done: (Outcome) -> Void
    private var peer: Peer?
    /// A connection that was just made and has no handshake yet.
    private var fresh: (any Connection)?
    /// Called once, if the node must wait for an operator's approval.
    var onPending: ((NodeID) -> Void)?

    /// How long a node waits for approval.
    private static let approvalLimit = Duration.seconds(86_400)

    init(_ joiner: Joiner, managers: [String], environment: any Environment, done: @escaping (Outcome) -> Void) {
        self.environment = environment
        self.joiner = joiner
        self.done = done
        attempt = JoinAttempt(managers: managers, role: joiner.token.role)
    }

    func startJoining(within timeout: Duration) {
        stepAttempt(.timedOut, after: timeout)
        stepAttempt(.wake)
    }

    /// The node record that waits for approval; none: the node has no such record.
    var awaitedRow: NodeID { joiner.enrol.awaited }

    func cancelJoining() { stepAttempt(.cancelled(Failure(.unavailable, "the join was cancelled"))) }

    private func stepAttempt(_ event: JoinAttempt.Event, after delay: Duration) {
        environment.time.after(delay) { [weak self] in self?.stepAttempt(event) }
    }

    private func stepAttempt(_ event: JoinAttempt.Event) {
        for effect in attempt.step(event) {
            switch effect {
            case .dial(let address):
                environment.sockets.connect(address, timeout: Links.dialTimeout, done: dialEnded)
            case .greet: if let connection = fresh.take() { greetManager(over: connection) }
            case .hangUp: peer?.closeChannel()
            case .wakeAfter(let delay): stepAttempt(.wake, after: delay)
            case .announcePending(let node):
                joiner.enrol.awaited = node
                stepAttempt(
                    .cancelled(Failure(.timedOut, "this node was not approved within a day")), after: Self.approvalLimit
                )
                onPending?(node)
            case .finish(let answer): done(answer.map { joiner.makeNode(from: $0, at: environment.time.wallClock) })
            }
        }
    }

    private func dialEnded(_ result: Result<any Connection, SystemError>) {
        switch result {
        case .failure(let error): stepAttempt(.dialFailed(error.detail, isReset: error.code == ECONNRESET))
        case .success(let connection):
            fresh = connection
            stepAttempt(.connected)
            fresh.take()?.abort()
        }
    }

    private func greetManager(over connection: any Connection) {
        let hello = LinkHello(purpose: .join, epoch: 0, handle: joiner.token.handle)
        let peer = Peer(
            dial: connection, hello: hello, key: joiner.token.sharedKey, environment: environment, authority: self)
        self.peer = peer
        peer.onClosed = { [self] in stepAttempt(.closed) }
        peer.onMessage = { [self] frame in
            guard frame.type == .enrolAnswer, let answer = try? EnrolAnswer.decode(wiping: frame.body) else { return }
            stepAttempt(.answered(answer))
        }
    }
}

extension Joining: GuestAuthority {
    var localKey: AgreementKey { joiner.nodeKey }

    func authorizeResponder(_ payload: ResponderPayload, key: PublicKey, peer: Peer) throws(LinkError)
        -> InitiatorPayload
    {
        let time = environment.time.wallClock
        let own: InitiatorPayload
        do throws(IdentityError) {
            own = try joiner.authorizeManager(payload, key: key, at: time)
        } catch .clock(let why) {
            stepAttempt(
                .distrusted(
                    Failure(.denied, "this node can't join because a clock is wrong", why: why, try: ClockSkew.advice)))
            return joiner.greeting(at: time)
        } catch {
            stepAttempt(
                .distrusted(Failure(.unavailable, "the manager at \(peer.address) is not trusted", why: "\(error)")))
            throw .unauthorised("\(error)")
        }
        guard !peer.parameters.isOfOutdatedNode else {
            stepAttempt(.distrusted(.outdatedManagers(["\(peer.address)"])))
            throw .refused
        }
        stepAttempt(.proven)
        return own
    }
}
