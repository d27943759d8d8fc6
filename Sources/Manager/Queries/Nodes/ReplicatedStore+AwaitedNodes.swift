import Meanings
import Model
import SharedRules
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

    /// Whether a task may still use its secrets on a node that is down, and that nobody has declared lost.
    package func mayRunUnseen(_ task: StoredTask) -> Bool { mayRunOnDownNode(task) && silentNode(of: task) != nil }

    /// Why a task's successor must wait, if the task may be writing data on a node that is down, and an upgrade has left
    /// the usual rules without their facts (M12). `nil`: those rules decide.
    ///
    /// A node that is refused for its old release is most likely alive, and has not said which unnamed volumes its tasks
    /// have. And the tasks of an old cluster have no homes until their nodes have reported to a new leader.
    package func unseenWriter(_ task: StoredTask) -> Fault? {
        // The plan that orphans a task also places its successor, so the task may not be marked yet.
        guard !task.hasEnded || task.state == .orphaned, let node = sharedNode(task.nodeID),
            node.value.status?.state == .down, !node.value.isLost, let service = service(task.serviceID)
        else { return nil }
        let name = node.value.name
        let remedy: String
        if node.value.isOutdated {
            guard !task.spec.writableMounts.isEmpty || service.mayHaveKeptVolumes else { return nil }
            remedy = "whose release is too old for the managers; upgrade conclaved there"
        } else {
            let places = service.waitsForData ? dataPlaces.data(of: task, service).ownPlaces : []
            guard places.contains(where: { volumeHomes.rows(under: $0).isEmpty }) else { return nil }
            remedy = "which is down; bring it back"
        }
        return Fault(
            .nodeSilent,
            text: "its earlier task may still run with its data, on node \(name), \(remedy), or if that host is gone: "
                + "conclave node lost \(name)")
    }

    /// What a restore or a recovery tells its operator; empty: no task can have to wait for another node.
    package func noticeOfAwaitedNodes(besides founder: NodeID) -> String {
        let awaited = allNodes.filter { $0.isAwaited && $0.id != founder } + (cluster?.absentNodes ?? [])
        guard !awaited.isEmpty else { return "" }
        return "a stopped task with data on a node's disk starts only once the other nodes have reported theirs; for "
            + "those that are lost for good: conclave node lost \(awaited.map(\.name).sorted().prefix(20).joined(separator: " "))"
    }
}
