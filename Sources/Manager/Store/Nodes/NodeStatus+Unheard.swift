import Model
import Wire

// A cluster that was recreated from a backup, or after a lost quorum, does not know whether its nodes are alive.
// Calling them ready would give them new tasks, and calling them down would replace tasks that may still run. So they
// begin as *unheard*.

extension NodeStatus {
    /// Stores hold this message as the mark of the state, so it never changes.
    private static let unheardMessage = "not heard since the cluster was restored or recovered"

    /// The status of a node that was ready in the cluster from which this one was recreated.
    package static func unheard(since time: Timestamp) -> NodeStatus {
        NodeStatus {
            $0.message = unheardMessage
            $0.since = time
        }
    }

    /// Whether the node is neither ready nor down yet: it keeps its tasks, and gets no new one. `Node.restored` can't
    /// tell, since a renewal clears it before the node has a session.
    package var isUnheard: Bool { state == .unspecified && message == Self.unheardMessage }

    /// Whether the node may be running its tasks, so that a leader waits for it before it marks it as down.
    package var mayHoldLease: Bool { state == .ready || isUnheard }
}
