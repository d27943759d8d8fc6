import Model
import Store

// Names the nodes that a task with data may have to wait for. A node that is silent may still run the task, or hold
// newer data, until it reports or a person declares it lost with `conclave node lost`.

extension ReplicatedStore {
    /// The name of a task's node if the task may still run there, unseen, and nobody has said that it does not.
    package func silentNode(of task: StoredTask) -> String? {
        guard !task.hasEnded || task.state == .orphaned else { return nil }
        guard let node = nodes[task.nodeID] else { return cluster?.absentNodes.first { $0.id == task.nodeID }?.name }
        guard let status = node.status, status.state == .down, !node.isLost else { return nil }
        // A node that has been back since the task was orphaned has stopped it.
        return task.hasEnded && status.since > task.status?.since ?? .zero ? nil : node.name
    }

    /// The name of a task's node if the task may be writing data there, while the managers refuse that node for its old
    /// release. Such a node is most likely alive, and has not said which unnamed volumes its tasks have.
    package func refusedNode(ofWriter task: StoredTask) -> String? {
        // The plan that orphans a task also places its successor, so the task may not be marked yet.
        guard !task.hasEnded || task.state == .orphaned, let node = sharedNode(task.nodeID), node.value.isOutdated,
            node.value.status?.state == .down, !node.value.isLost
        else { return nil }
        let writesToMount = task.spec?.program?.mounts.contains { $0.type != .tmpfs && !$0.readOnly } == true
        return writesToMount || service(task.serviceID)?.mayHaveKeptVolumes == true ? node.value.name : nil
    }

    /// What a restore or a recovery tells its operator; empty: no task can have to wait for another node.
    package func noticeOfAwaitedNodes(besides founder: NodeID) -> String {
        let awaited = allNodes.filter { $0.isAwaited && $0.id != founder } + (cluster?.absentNodes ?? [])
        guard !awaited.isEmpty else { return "" }
        return "a stopped task with data on a node's disk starts only once the other nodes have reported theirs; for "
            + "those that are lost for good: conclave node lost \(awaited.map(\.name).sorted().prefix(20).joined(separator: " "))"
    }
}
