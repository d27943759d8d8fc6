import Meanings
import Model
import Queries
import SharedRules
import Store

// Problems with networks that don't reach all nodes.
//
// A *local* network is a separate bridge on each node, so its services find each other only while they run on the same
// node. That is reported if the network could span the nodes instead. A node that can't join the spanning networks is
// reported only while one of them is in use.

extension ProblemFinder {
    /// Local networks that could span the nodes, and nodes that lack what the services need.
    var networkProblems: [Problem] {
        let local =
            store.networks.values.filter { $0.isLocal && store.isNamedByServices($0.name) } + store.unstoredNetworks
        let movable = local.filter { store.networkReach.reasonToStayLocal($0.spec ?? NetworkSpec()) == nil }
        let isNeeded = store.networks.contains { !$0.value.isLocal && store.hasAddresses(in: $0.key) }
        return (movable + local.filter(splitsItsStack)).map(Self.localNetwork)
            + (isNeeded ? Self.nodesLackingNetworks(in: store) : [])
    }

    /// Whether a stack's tasks run on several nodes, while their network stays local only because a container engine
    /// has a network of that name. That happens when a stack is deployed beside its earlier Compose project.
    private func splitsItsStack(_ network: Network) -> Bool {
        guard let stack = network.meta?.stack, !stack.isEmpty, let spec = network.spec,
            store.networkReach.reasonToStayLocal(spec) != nil,
            store.networkReach.reasonToStayLocal(spec, leavingEngine: true) == nil
        else { return false }
        let users = store.services(in: stack).filter { $0.spec?.task?.networkNames.contains(network.name) == true }
        return Set(users.flatMap { store.tasks(of: $0.id) }.filter(\.isPlaced).map(\.nodeID)).count > 1
    }

    static func localNetwork(_ network: Network) -> Problem {
        Problem(
            .networkLocal, ProblemObject("network", network.name, id: ""), since: network.meta?.created ?? .zero,
            "network \(network.name) is a bridge of each node, so its services find each other only on the same node",
            try: "conclave network move \(network.name) makes it span the nodes, and restarts their tasks")
    }

    static func nodesLackingNetworks(in store: ReplicatedStore) -> [Problem] {
        store.nodes.compactMap { _, node in
            guard node.hasRegistered,
                let why = node.lackOfNetworks(needsTunnel: store.nodes.count > 1)
                    ?? node.lackOfPool(store.nodePool)
            else { return nil }
            let name = store.shownName(node)
            return Problem(
                .nodeLacksNetworks, .node(name, node.id),
                "node \(name) has no networks between hosts, and does not answer other nodes' ports: \(why)",
                try: "conclaved diagnose on that host")
        }
    }
}
