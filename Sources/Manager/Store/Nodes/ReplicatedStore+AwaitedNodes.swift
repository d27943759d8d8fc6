import Model
import Wire

// A backup does not know where data has moved since it was taken. So a recreated cluster awaits a report from each of the
// backup's nodes, also from those that it has removed, until a person declares them lost (M1).

extension ReplicatedStore {
    /// The nodes that may have newer data than the store knows of. Some of them have been removed.
    package var awaitedNodes: [Node] {
        guard level >= FeatureLevel.keptData, wasRecreated else { return [] }
        return nodes.compactMap { $1.isAwaited && !$1.isLost ? $1 : nil } + (cluster?.absentNodes ?? [])
    }

    /// The name of a task's node if the task may still run there, unseen, and nobody has said that it does not.
    package func silentNode(of task: StoredTask) -> String? {
        guard level >= FeatureLevel.keptData, !task.hasEnded || task.state == .orphaned else { return nil }
        guard let node = nodes[task.nodeID] else { return cluster?.absentNodes.first { $0.id == task.nodeID }?.name }
        guard let status = node.status, status.state == .down, !node.isLost else { return nil }
        // A node that has been back since the task was orphaned has stopped it.
        return task.hasEnded && status.since > task.status?.since ?? .zero ? nil : node.name
    }

    /// What a restore or a recovery tells its operator; empty: no task can have to wait for another node.
    package func noticeOfAwaitedNodes(besides founder: NodeID) -> String {
        let awaited = allNodes.filter { $0.isAwaited && $0.id != founder } + (cluster?.absentNodes ?? [])
        guard !awaited.isEmpty else { return "" }
        return "a stopped task with data on a node's disk starts only once the other nodes have reported theirs; for "
            + "those that are lost for good: conclave node lost \(awaited.map(\.name).sorted().prefix(20).joined(separator: " "))"
    }

    mutating func awaitAllNodes() {
        for var node in allNodes {
            node.awaitReport(after: index)
            putSilently(node)
        }
    }

    /// Remembers a node that was removed while it was awaited, unless its host has joined again.
    mutating func noteAbsent(_ removed: Node) {
        guard nodes(named: removed.name).isEmpty, cluster?.absentNodes.count ?? 0 < StoreLimits.absentNodes else {
            return
        }
        var absent = Node()
        absent.id = removed.id
        absent.name = removed.name
        var testable = absent
        testable.role = removed.role
        testable.spec = removed.spec
        testable.status = removed.status
        testable.accepted = NodeDescription()
        testable.accepted?.os = removed.facts.os
        testable.accepted?.architecture = removed.facts.architecture
        testable.accepted?.attributes = removed.facts.attributes
        // Without a spec it counts as meeting all constraints.
        cluster?.absentNodes.append(testable.encodedSize <= StoreLimits.absentNodeBytes ? testable : absent)
    }

    /// A host that joins under the name of an awaited node is awaited in its place.
    mutating func awaitReturned(_ node: inout Node, _ at: ApplyContext) {
        let name = node.name.folded
        guard cluster?.absentNodes.contains(where: { $0.name.folded == name }) == true else { return }
        cluster?.absentNodes.removeAll { $0.name.folded == name }
        node.awaitReport(after: at.index)
    }

    /// Ends the waits that a node's report answers.
    @inline(never)
    static func noticeAnswer(of node: inout Node, after before: Node) {
        guard let status = node.status, status.state == .ready else { return }
        if before.status?.state != .ready { node.isLost = false }
        // An earlier release reports by itself every few seconds, and answers no question.
        if node.description?.places?.answered == node.askedAt || !node.reportsKeptData { node.askedAt = .zero }
        guard node.isAwaited, node.askedAt == .zero, !node.owesVolumes else { return }
        node.isAwaited = false
        node.isLost = false
    }

    // MARK: - Declaring nodes lost

    mutating func declareLost(_ command: DeclareLost, _ at: ApplyContext) throws(Failure) -> Outcome {
        guard !command.nodes.isEmpty else { throw Failure(.invalid, "no node is named", try: "conclave node ls") }
        var lost: Set<NodeID> = []
        for reference in command.nodes { lost.formUnion(try findLostNodes(reference)) }
        for var node in nodes.values(of: lost.sorted()) where !node.isLost {
            node.isLost = true
            put(node, at)
        }
        if var cluster, cluster.absentNodes.contains(where: { lost.contains($0.id) }) {
            cluster.absentNodes.removeAll { lost.contains($0.id) }
            put(cluster, at)
        }
        if command.acceptsEmpty { giveUpData(on: lost, at) }
        // The planner and the command's warnings learn by the services' revisions what still waits.
        for service in services(withDataOn: lost) { put(service, at) }
        return Outcome { $0.revision = at.index }
    }

    /// The nodes that a name or an ID means, among those that something may wait for.
    private func findLostNodes(_ reference: String) throws(Failure) -> Set<NodeID> {
        let named = nodes(named: reference)
        let rows = named.isEmpty ? [try? findNode(reference)].compactMap(\.self) : named
        let places =
            volumeHomes.compactMap { $1.place }
            + servicesWithKeptVolumes.flatMap { $0.keptVolumes.compactMap(\.holder) }
        let removed =
            places.filter { $0.nodeID != .none && nodes[$0.nodeID] == nil }.map { (id: $0.nodeID, name: $0.nodeName) }
            + (cluster?.absentNodes ?? []).map { (id: $0.id, name: $0.name) }
        let silent = rows.filter { $0.isAwaited || !Self.isReady($0) }.map(\.id)
        guard silent.isEmpty, let ready = rows.first else {
            let found =
                silent + removed.filter { $0.name.folded == reference.folded || $0.id == NodeID(reference) }.map(\.id)
            guard !found.isEmpty else {
                throw Failure(.notFound, "nothing waits for a node \(reference.quoted)", try: "conclave problem ls")
            }
            return Set(found)
        }
        throw Failure(
            .conflict, "node \(ready.name) is ready, and has reported its data",
            try: "leave it out; conclave problem ls names the nodes that something waits for")
    }
}

extension Node {
    mutating func awaitReport(after index: Index) {
        askedAt = index
        isAwaited = true
        isLost = false
    }
}
