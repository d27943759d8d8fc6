import Model
import Store
import Wire

// Before a running task is stopped, the node that is to run its successor must give a *proof*: an answer that it could
// start that task. To pull the image for this, it may need a registry's login. So the choice of the node is stored, and
// the login is recorded as exposed to it.

extension TaskRules {
    /// Entitles a node to the login with which it proves a task's successor.
    static func assignSuccessor(of task: inout StoredTask, to node: NodeID, _ tx: inout Transaction) {
        guard !tx.store.earlier.lacksSuccessorProofs, task.isPlaced, tx.store.nodes[node] != nil else { return }
        // A task's own node is asked from the start, and its answer holds unless another node's has replaced it.
        let wasAsked = node == task.nodeID && task.successorNode == .none
        if !tx.store.earlier.lacksSuccessorRequests, !wasAsked { task.successorAsked = tx.index }
        task.successorNode = node
        var entitled = StoredTask {
            $0.nodeID = node
            $0.desired = task.desired
            $0.status = task.status
        }
        entitled.spec = TaskSpec { $0.container = tx.store.services[task.serviceID]?.spec?.task?.container }
        ExposureRules.recordExposures(of: entitled, &tx)
    }
}
