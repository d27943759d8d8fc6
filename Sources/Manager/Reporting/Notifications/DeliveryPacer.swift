import Bytes
import Meanings
import Model
import Store

/// Decides when the next message or heartbeat may go to one receiver, such as a chat's webhook.
///
/// A receiver must not be flooded, and a broken one must not go unnoticed. So one delivery runs at a time, with a pause
/// after it. After a failure the wait doubles from ten seconds up to five minutes, and the third failure in a row
/// becomes a problem.
package struct DeliveryPacer {
    private static let backoff = Backoff<Duration>(from: .seconds(10), upTo: .seconds(300))
    private static let toleratedFailures = 2

    private let pause: Duration
    /// The secret with the URL, and the revision of its value and labels.
    private var receiver: (id: SecretID, revision: Index)?
    private var due = Moment.zero
    private var isRunning = false
    private var failing: (count: Int, since: Timestamp, fault: Fault)?

    /// - Parameter pause: the least time after a delivery.
    package init(pause: Duration, receiver secret: Secret?) {
        self.pause = pause
        _ = follow(secret)
    }

    /// Forgets the failures and the pause when the receiver has changed, and returns whether it has.
    package mutating func follow(_ secret: Secret?) -> Bool {
        let new = secret.map { (id: $0.id, revision: $0.meta?.specRevision ?? .zero) }
        guard new?.id != receiver?.id || new?.revision != receiver?.revision else { return false }
        receiver = new
        due = .zero
        failing = nil
        return true
    }

    package func isReady(at now: Moment) -> Bool { receiver != nil && !isRunning && due <= now }

    package mutating func noteStart() { isRunning = true }

    /// Records the outcome of a delivery to `secret`; `fault` is `nil` for a success.
    ///
    /// - Returns: whether `secret` is still the receiver, so that the outcome counts.
    package mutating func noteEnd(to secret: Secret, _ fault: Fault?, at now: Moment, time: Timestamp) -> Bool {
        isRunning = false
        guard secret.id == receiver?.id, secret.meta?.specRevision == receiver?.revision else { return false }
        failing = fault.map { (min(failing?.count ?? 0, 1000) + 1, failing?.since ?? time, $0) }
        due = now + (failing.map { Self.backoff.doubled(times: $0.count - 1).pause } ?? pause)
        return true
    }

    /// A test has reached the receiver, so what has failed is sent again at once.
    package mutating func noteReached() { if failing.take() != nil { due = .zero } }

    /// Continues an earlier leader's failures, so that a change of leader lets no heartbeat through.
    ///
    /// - Parameter inherited: that leader's problems. If it has delivered its own failure, the receiver works again.
    package mutating func inheritFailure(from inherited: [OwedProblem], time: Timestamp) {
        let hasFailed = inherited.contains {
            $0.code == ProblemCode.notificationFailed.rawValue && $0.object?.id == receiver?.id.description
                && !$0.isSent
        }
        if hasFailed { failing = (Self.toleratedFailures + 1, time, "the last leader's attempts have failed") }
    }

    package func problem(in store: ReplicatedStore) -> Problem? {
        guard var failing, failing.count > Self.toleratedFailures,
            let secret = receiver.flatMap({ store.secret($0.id) })
        else { return nil }
        failing.fault.output = failing.fault.output.asOneSentence
        let isHeartbeat = secret.id == store.heartbeatReceiver?.id
        let option = isHeartbeat ? " --heartbeat" : ""
        let holdsHeartbeats =
            !isHeartbeat && store.heartbeatReceiver != nil
            && !store.acceptances.contains { $0.covers(ProblemCode.notificationFailed.rawValue, ProblemObject(secret)) }
        let words = "the cluster's \(isHeartbeat ? "heartbeats" : "messages") can't be delivered"
        return Problem(
            .notificationFailed, ProblemObject(secret), since: failing.since,
            failing.fault.prefixed(words + (holdsHeartbeats ? ", so it sends no heartbeats either: " : ": ")),
            try:
                "conclave notify test shows why; fix that, or replace the URL with conclave notify set\(option), and test again"
        )
    }
}
