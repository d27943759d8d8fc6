import Model

/// One `swarm join`: dials the managers in turn until the leader enrols this node, or none is left to try.
///
///     resting ──wake──▶ dialling ──connected──▶ talking ──enrolled or refused──▶ finished
///        ▲               ⟲ failed ◀──closed, or "not the leader"──┘                 ▲
///        └──all tried, and a leader is missing        all tried, or timed out───────┘
///
/// A node that waits for approval keeps going round until it is enrolled, refused or cancelled.
package struct JoinAttempt {
    package enum Event {
        /// The first event, and the answer to `wakeAfter`.
        case wake
        /// - Parameter isReset: the other end hung up at once, as a node that is not a manager does.
        case dialFailed(String, isReset: Bool)
        case connected
        /// The other end has proved that it is a manager of the token's cluster.
        case proven
        /// The other end knows the token, but this node does not accept it as a manager.
        case distrusted(Failure)
        case answered(EnrolAnswer)
        case closed
        case timedOut
        case cancelled(Failure)
    }

    package enum Effect: Equatable {
        case dial(SocketAddress)
        /// Begins the handshake on the new connection. Without this effect the driver drops the connection.
        case greet
        /// Closes the connection, if there is one; `closed` follows.
        case hangUp
        case wakeAfter(Duration)
        /// Notifies the user, once, that this node waits for approval.
        case announcePending(NodeID)
        case finish(Result<EnrolAnswer, Failure>)
    }

    /// An address as the user or a manager gave it, and its meaning.
    private typealias Target = (text: String, address: SocketAddress)

    private enum State {
        case resting
        case dialling(Target)
        case talking(Target, isProven: Bool)
        case finished
    }

    private static let defaultPort: UInt16 = 7377
    private static let checkPort =
        "check the address, that conclaved runs there, and that no firewall blocks the TCP port"

    private let role: Role
    /// The addresses that the user named.
    private let managers: [String]
    private var state = State.resting
    private var untried: [String] = []
    private var tried: [String] = []
    /// Whether a leader was missing, or vanished without an answer: the next leader completes the join.
    private var awaitsLeader = false
    private var isPending = false
    private var lastFailure: Failure?
    /// Why addresses could not be dialled; a follower may go on naming one of them as its leader's.
    private var dialErrors: [String: String] = [:]

    package init(managers: [String], role: Role) {
        self.managers = managers
        self.role = role
    }

    /// Takes one event and returns what the driver must do, in order.
    package mutating func step(_ event: Event) -> [Effect] {
        switch (state, event) {
        // A late connection stays unused: the user has already seen a failure, and a node record would only block the
        // node's name.
        case (.finished, _): return []
        case (_, .cancelled(let failure)): return finishAttempt(.failure(failure))
        case (_, .timedOut): return isPending ? [] : finishAttempt(.failure(lastFailure ?? timeoutFailure))
        case (.resting, .wake):
            untried = managers
            tried = []
            awaitsLeader = isPending
            return dialNext()
        case (.dialling(let target), .dialFailed(let detail, let isReset)):
            if !isReset { dialErrors[target.text] = detail }
            lastFailure = isReset ? tokenRefusal(by: target.address) : Self.dialFailure(target, detail)
            return dialNext()
        case (.dialling(let target), .connected):
            state = .talking(target, isProven: false)
            lastFailure = nil
            return [.greet]
        case (.talking(let target, _), .proven):
            state = .talking(target, isProven: true)
            return []
        case (.talking, .distrusted(let failure)):
            // A manager's certificate is renewed, or a root's successor is known, within moments.
            lastFailure = failure
            awaitsLeader = awaitsLeader || failure.code == .unavailable
            return []
        case (.talking, .answered(let answer)): return answerReceived(answer)
        case (.talking(let target, let isProven), .closed):
            if lastFailure == nil, isProven {
                awaitsLeader = true
                lastFailure = Failure(.unavailable, "the connection to \(target.text) was lost")
            }
            lastFailure = lastFailure ?? tokenRefusal(by: target.address)
            return dialNext()
        case (.resting, _), (.dialling, _), (.talking, _): preconditionFailure("a join's driver is out of step")
        }
    }

    private mutating func dialNext() -> [Effect] {
        while !untried.isEmpty {
            let text = untried.removeFirst()
            tried.append(text)
            if let address = SocketAddress(text, defaultPort: Self.defaultPort) {
                state = .dialling((text, address))
                return [.dial(address)]
            }
            lastFailure = Failure(.invalid, "\(text) is not a valid address", try: "HOST:PORT, such as 10.0.0.1:7377")
        }
        guard awaitsLeader else {
            let unreached = Failure(.unavailable, "no manager could be reached", try: "check the address")
            return finishAttempt(.failure(lastFailure ?? unreached))
        }
        state = .resting
        return [.wakeAfter(.milliseconds(isPending ? 1000 : 500))]
    }

    private mutating func answerReceived(_ answer: EnrolAnswer) -> [Effect] {
        if answer.pending {
            defer {
                isPending = true
                awaitsLeader = true
                untried = []
            }
            return isPending ? [.hangUp] : [.hangUp, .announcePending(answer.nodeID)]
        }
        guard let failure = answer.failure else { return finishAttempt(.success(answer)) }
        guard failure.code == .notLeader else { return finishAttempt(.failure(failure)) }
        awaitsLeader = true
        guard !answer.leader.isEmpty else {
            lastFailure = Failure(.unavailable, "The swarm does not have a leader")
            return [.hangUp]
        }
        lastFailure = Failure(
            .unavailable, "the leader, \(answer.leader), can't be reached from here",
            why: dialErrors[answer.leader] ?? "", try: Self.checkPort)
        if !tried.contains(answer.leader) { untried.insert(answer.leader, at: 0) }
        return [.hangUp]
    }

    private mutating func finishAttempt(_ result: Result<EnrolAnswer, Failure>) -> [Effect] {
        state = .finished
        return [.hangUp, .finish(result)]
    }

    // MARK: - Failures

    private var timeoutFailure: Failure {
        Failure(
            .timedOut, "Timeout was reached before node joined.",
            why: "\(tried.last ?? "") did not answer as a manager",
            try: "check that the manager runs and that its port can be reached from here")
    }

    private static func dialFailure(_ target: Target, _ detail: String) -> Failure {
        Failure(
            .unavailable, "\(target.text) can't be reached", why: detail,
            try: target.address.isLoopback
                ? "the manager's own address: a loopback address always means this host" : checkPort)
    }

    /// The other end hung up before it proved its identity; it gives an unauthenticated peer no reason.
    private func tokenRefusal(by target: SocketAddress) -> Failure {
        Failure(
            .denied, "A valid join token is necessary to join this cluster",
            why: target.isLoopback
                ? "\(target) is this host, and no manager here accepts this token"
                : "the token is wrong: \(target) does not know it, or is not a running manager",
            try: "on a manager: conclave swarm join-token " + (role == .manager ? "manager" : "worker")
        ).because(.invalidToken)
    }
}
