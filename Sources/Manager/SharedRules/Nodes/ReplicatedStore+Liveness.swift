import Model
import Store

// What a node's state says about its tasks. A node that is down has only stopped answering: its tasks may run on.

extension ReplicatedStore {
    /// Whether the node's status is ready. Not inlined, which would stop the optimiser of Swift 6.3.1.
    @inline(never)
    package static func isReady(_ node: Node) -> Bool {
        guard let status = node.status else { return false }
        return status.state == .ready
    }

    /// Whether a task may still run on a node that is down. A node counts as down also if only its daemon is away.
    package func mayRunOnDownNode(_ task: StoredTask) -> Bool {
        guard !task.hasEnded || task.state == .orphaned, condition(of: task.nodeID)?.isDown == true else {
            return false
        }
        return !task.stopsOnPartition
    }

    /// A task that may still run with a secret's old files, because its node is down. The replacement of the authority
    /// waits for it, since the other tasks must go on accepting what it presents.
    package func absentTask(using source: Source) -> StoredTask? {
        serviceIDs(using: source).lazy.flatMap(sharedTasks(of:)).map(\.value).first(where: mayRunOnDownNode)
    }
}

extension StoredTask {
    /// Not inlined, which would stop the optimiser of Swift 6.3.1.
    @inline(never)
    fileprivate var stopsOnPartition: Bool { spec?.onPartition == .stop }
}
