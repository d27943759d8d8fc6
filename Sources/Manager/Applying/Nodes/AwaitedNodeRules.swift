import Model
import SharedRules
import Store
import Wire

/// Keeps a recreated cluster from starting a task on outdated data.
///
/// A backup does not know where data has moved since it was taken. So the cluster *awaits* a report from each of the
/// backup's nodes, also from those that it has removed, until a person declares them lost (M1).
enum AwaitedNodeRules {
    static func awaitAllNodes(_ tx: inout Transaction) {
        for var node in tx.store.allNodes {
            node.awaitReport(after: tx.store.index)
            tx.putSilently(node)
        }
    }

    /// Remembers a node that was removed while it was awaited, unless its host has joined again.
    static func noteAbsent(_ removed: Node, _ tx: inout Transaction) {
        guard tx.store.nodes(named: removed.name).isEmpty,
            tx.store.cluster?.absentNodes.count ?? 0 < StoreLimits.absentNodes
        else {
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
        tx.cluster?.absentNodes.append(testable.encodedSize <= StoreLimits.absentNodeBytes ? testable : absent)
    }

    /// A host that joins under the name of a removed, awaited node is awaited instead of it.
    static func awaitReturned(_ node: inout Node, _ tx: inout Transaction) {
        if tx.earlier.lacksAwaitedNodes { return }
        let name = node.name.folded
        guard tx.store.cluster?.absentNodes.contains(where: { $0.name.folded == name }) == true else { return }
        tx.cluster?.absentNodes.removeAll { $0.name.folded == name }
        node.awaitReport(after: tx.index)
    }

    /// Stops awaiting a node once it is ready, and has reported its data since it was asked.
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

    /// Stops waiting for nodes that a person says will not come back.
    static func declareLost(_ command: DeclareLost, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard !command.nodes.isEmpty else { throw Failure(.invalid, "no node is named", try: "conclave node ls") }
        var lost: Set<NodeID> = []
        for reference in command.nodes { lost.formUnion(try findLostNodes(reference, tx.store)) }
        for var node in tx.store.nodes.values(of: lost.sorted()) where !node.isLost {
            node.isLost = true
            tx.put(node)
        }
        if var cluster = tx.store.cluster, cluster.absentNodes.contains(where: { lost.contains($0.id) }) {
            cluster.absentNodes.removeAll { lost.contains($0.id) }
            tx.put(cluster)
        }
        if command.acceptsEmpty { KeptDataRules.giveUpData(on: lost, &tx) }
        // The planner and the command's warnings learn by the services' revisions what still waits.
        for service in tx.store.services(withDataOn: lost) { tx.put(service) }
        return Outcome { $0.revision = tx.index }
    }

    /// The nodes that a name or an ID means, among those that something may wait for.
    private static func findLostNodes(_ reference: String, _ store: ReplicatedStore) throws(Failure) -> Set<NodeID> {
        let named = store.nodes(named: reference)
        let rows = named.isEmpty ? [try? store.findNode(reference)].compactMap(\.self) : named
        let holders =
            store.volumeHomes.compactMap { $1.place }
            + store.servicesWithKeptVolumes.flatMap { $0.keptVolumes.compactMap(\.holder) }
        let removed =
            holders.filter { $0.nodeID != .none && store.nodes[$0.nodeID] == nil }.map {
                (id: $0.nodeID, name: $0.nodeName)
            }
            + (store.cluster?.absentNodes ?? []).map { (id: $0.id, name: $0.name) }
        let silent = rows.filter { $0.isAwaited || !ReplicatedStore.isReady($0) }.map(\.id)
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
