import Meanings
import Model
import SharedRules
import Store

// Warnings about networks and ports that do less than their specs suggest.
//
// A network that can't span the nodes becomes *local*, a separate bridge on each node, and a bridge that exists already
// keeps its own settings. The command succeeds all the same, so the reply says what the network does not do.

extension Caveats {
    func networkCaveats(_ network: Network, isNew: Bool) -> [String] {
        let spec = network.spec ?? NetworkSpec()
        guard network.isLocal else {
            guard isNew, network.isImplicit else {
                return ProblemFinder.nodesLackingNetworks(in: store).prefix(3).map(\.sentence)
            }
            return ["network \(network.name) did not exist, and was created"]
        }
        var lines: [String] = []
        let owner = store.networkReach.nodeWithEngineNetwork(spec.name)
        // A network that is local without having asked for it was in use before, unless a node kept it from spanning.
        var wasUsedAsBridge: Bool {
            guard spec.driver != "bridge" else { return false }
            return !isNew || store.networkReach.obstacleToSpanning == nil
        }
        if spec.isInternal, owner != nil || wasUsedAsBridge {
            lines.append("network \(network.name) may not be internal on the nodes that have its bridge already")
        }
        if !spec.subnet.isEmpty, network.subnet == nil {
            lines.append(
                "network \(network.name) does not get the subnet \(spec.subnet), since nodes have its bridge already")
        }
        let why = store.networkReach.reasonToStayLocal(spec)
        // On a single host a bridge is sufficient, so no warning is needed.
        guard spec.driver != "bridge", store.nodes.count > 1 else { return lines }
        let advice =
            owner == nil ? "" : "; stop its other containers there, then run: conclave network move \(network.name)"
        return lines + [
            why.map { "the services of network \(network.name) find each other only on the same node: \($0)\(advice)" }
                ?? ProblemFinder.localNetwork(network).warning
        ]
    }

    /// Warns if a service's ports are not published at all, or not on some nodes.
    func portCaveats(_ service: Service) -> [String] {
        guard let spec = service.spec?.task, !spec.ports.isEmpty else { return [] }
        guard spec.usesHostNetwork else {
            return ProblemFinder.nodesLackingNetworks(in: store).prefix(3).map(\.sentence)
        }
        return [
            "service \(service.name) is in the network host, so its ports are not published: its program opens them itself"
        ]
    }
}
