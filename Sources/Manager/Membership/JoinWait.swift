import Model

/// The end of `swarm join`: decides how long an enrolled node waits for its first contact with the leader.
///
/// A joiner dials the addresses that the managers advertise, not the one that it joined at, so only a session shows
/// that the join works. Without one the node stays in the cluster, which has its row and may be about to answer.
package struct JoinWait {
    /// The node's contact with the leader.
    package enum Contact {
        case made
        /// - Parameter isCutOff: a manager could not be dialled.
        case missing(why: String, isCutOff: Bool)
    }

    package enum Verdict: Equatable {
        case joined
        case waiting(Duration)
        case failed(Failure)
    }

    /// How long a joiner keeps dialling an unreachable manager before it reports a failure.
    private static let dialTimeout = Duration.seconds(10)

    private let since: Moment
    private let deadline: Moment

    package init(since: Moment, deadline: Moment) {
        self.since = since
        self.deadline = deadline
    }

    package func evaluateContact(_ contact: Contact, at now: Moment) -> Verdict {
        guard case .missing(let why, let isCutOff) = contact else { return .joined }
        if now < deadline, !isCutOff || now - since < Self.dialTimeout { return .waiting(.milliseconds(10)) }
        return .failed(
            Failure(
                isCutOff ? .unavailable : .timedOut,
                "the cluster accepted this node, but the node has not heard from the leader", why: why,
                try: (isCutOff ? "make the address that each manager advertises reachable from this host; " : "")
                    + "the node keeps trying, and \"conclave status\" shows its state"))
    }
}
