import Model
import Text
import Wire

// MARK: - What people are told about networks

extension ReplicatedStore {
    /// For `status`: local networks that could span the nodes, and nodes that lack what the services need.
    package var networkWarnings: [String] {
        guard level >= FeatureLevel.networks else { return [] }
        let local = (networks.values.filter { $0.isLocal && isNamedByServices($0.name) } + unstoredNetworks).lazy
        let movable = local.filter { reasonToStayLocal($0.spec ?? NetworkSpec()) == nil }.map(Self.moveAdvice)
        let problems = troubledNodes.lazy.filter { $0.status?.state == .ready }.flatMap { node in
            (node.description?.network?.problems ?? []).lazy.map {
                "node \(shownName(node)): \($0.prefix(bytes: 400).printable)"
            }
        }
        let isNeeded = networks.contains { !$0.value.isLocal && indexes.networks.addressCounts[$0.key] != nil }
        return Array(movable.prefix(10)) + Array(problems.prefix(10)) + (isNeeded ? lackingNodes : [])
    }

    private var lackingNodes: [String] {
        let lacking = nodes.values.lazy.filter(\.hasRegistered).compactMap { node in
            node.lackOfNetworks(needsTunnel: nodes.count > 1).map {
                "node \(shownName(node)) has no networks between hosts, and does not answer other nodes' ports: \($0)"
            }
        }
        return Array(lacking.prefix(3))
    }

    private static func moveAdvice(_ network: Network) -> String {
        "network \(network.name) is a bridge of each node, so its services find each other only on the same node; "
            + "conclave network move \(network.name) makes it span the nodes, and restarts their tasks"
    }

    func networkCaveats(_ network: Network, isNew: Bool) -> [String] {
        let spec = network.spec ?? NetworkSpec()
        guard network.isLocal else {
            guard isNew, network.isImplicit else { return lackingNodes }
            return ["network \(network.name) did not exist, and was created"]
        }
        guard spec.driver != "bridge" else { return [] }
        let why = reasonToStayLocal(spec)
        var lines: [String] = []
        if spec.isInternal, !isNew || why?.hasPrefix("node") != true {
            lines.append("network \(network.name) may not be internal on the nodes that have its bridge already")
        }
        // On one host, a bridge does all that was asked for.
        guard nodes.count > 1 else { return lines }
        return lines + [
            why.map { "the services of network \(network.name) find each other only on the same node: \($0)" }
                ?? Self.moveAdvice(network)
        ]
    }

    func portCaveats(_ service: Service) -> [String] {
        guard let spec = service.spec?.task, !spec.ports.isEmpty else { return [] }
        guard spec.usesHostNetwork else { return lackingNodes }
        return [
            "service \(service.name) is in the network host, so its ports are not published: its program opens them itself"
        ]
    }
}
