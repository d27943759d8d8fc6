import Link
import Logging
import Managing
import Meanings
import Model
import Sealing
import Transport

// MARK: - A node that was removed

// A single manager's report that the node was removed erases nothing. The node refuses its clients and keeps dialling,
// and is a member again as soon as a leader answers its heartbeat.
extension LocalNode {
    func noteGoodbye(of peer: Peer) {
        guard peer.role == .manager, peer.access == .full, peer.goodbye?.reason == .nodeRemoved else {
            return
        }
        recordRemoval(true)
    }

    func recordRemoval(_ isRemoved: Bool) {
        guard isRemoved != holder.identity.removed, !isStopped else { return }
        holder.identity.removed = isRemoved
        writer.saveIdentity()
        guard isRemoved else { return }
        parts.logger.warning(Failure.nodeRemoved.message, ["try": Failure.nodeRemoved.advice])
        manager?.dismissClients()
    }
}
