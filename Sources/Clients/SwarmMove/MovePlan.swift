import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

/// What the move of some stacks from Swarm will do, from what both clusters and the nodes' engines say now.
package struct MovePlan {
    /// The cluster as the move finds it.
    package struct Destination {
        package var nodes: [Node] = []
        package var services: [Service] = []
        package var networks: [Network] = []
        package var nodePool = Subnet.usualNodePool
        package var surveys: [NodeID: EngineSurvey] = [:]

        package init() {}
    }

    package let stacks: Set<String>
    package private(set) var services: [MovedService]
    package private(set) var networks: [MoveJournal.MovedNetwork] = []
    /// With the labels that the nodes will have.
    package private(set) var hosts: Hosts
    /// The labels that each node lacks.
    package private(set) var labels: [(node: Node, added: StringMap)] = []
    /// What will differ from Swarm.
    package private(set) var notes: [String] = []
    let swarm: SwarmState
    let cluster: Destination

    package init(moving stacks: Set<String>, from swarm: SwarmState, to cluster: Destination, now: Int64) {
        self.stacks = stacks
        self.swarm = swarm
        self.cluster = cluster
        services = swarm.services.filter { stacks.contains($0.stack) }.map { MovedService($0, in: swarm, now: now) }
        hosts = Hosts(nodes: cluster.nodes, ids: [:])
        for node in cluster.nodes {
            if let id = cluster.surveys[node.id]?.swarmNodeID, swarm.node(id) != nil { hosts.ids[id] = node.id }
        }
        for node in swarm.nodes { addLabels(of: node) }
        for index in services.indices { services[index].hasOtherWriter = !otherWriters(of: services[index]).isEmpty }
        let used = Set(services.flatMap(\.service.networkNames))
        for network in swarm.networks.sorted(by: { $0.name < $1.name })
        where network.mustMove && used.contains(network.name) {
            addNetwork(network)
        }
    }

    /// The containers whose images and unnamed volumes must be examined.
    package static func containers(of stacks: Set<String>, in swarm: SwarmState) -> [String] {
        swarm.services.filter { stacks.contains($0.stack) }.flatMap { swarm.liveTasks(of: $0.id) }.map(\.containerID)
    }

    private mutating func addLabels(of theirs: SwarmNode) {
        guard let index = hosts.nodes.firstIndex(where: { $0.id == hosts.ids[theirs.id] }) else { return }
        let node = hosts.nodes[index]
        var spec = node.spec ?? NodeSpec()
        var added = StringMap()
        for (key, value) in theirs.labels.pairs where spec.labels[key] == nil {
            spec.labels[key] = value
            added[key] = value
        }
        hosts.nodes[index].spec = spec
        if !added.isEmpty { labels.append((node, added)) }
        if theirs.availability != "active", spec.availability.effective == .active {
            notes.append(
                "node \(node.name) takes no tasks in Swarm, but does in the cluster; to change that: "
                    + "conclave node update --availability \(theirs.availability) \(node.name)")
        }
    }

    /// A network keeps a subnet that a user has chosen, unless that is in the way here.
    private mutating func addNetwork(_ network: SwarmNetwork) {
        var moved = MoveJournal.MovedNetwork(
            creation: network.creation, subnet: "", wasThere: cluster.networks.contains { $0.name == network.name })
        if let subnet = SwarmNetwork.subnets(in: moved.creation).first, !moved.wasThere {
            let taken = cluster.networks.compactMap(\.subnet) + [cluster.nodePool]
            let isRouted = cluster.nodes.contains { $0.description?.network?.route(overlapping: subnet) != nil }
            if isRouted || taken.contains(where: subnet.overlaps) || !Subnet.networkPrefixes.contains(subnet.prefix) {
                notes.append("network \(network.name) gets other addresses, since the cluster can't use \(subnet)")
            } else {
                moved.subnet = subnet.description
                if swarm.pools.contains(where: subnet.overlaps) {
                    notes.append(
                        "Swarm may give \(subnet) of network \(network.name) to a new network, whose tasks would then not "
                            + "start; until you leave the Swarm, create its networks with subnets of their own")
                }
            }
        }
        networks.append(moved)
    }

    /// The running containers that do not move, and write to a place of one of the service's tasks.
    func otherWriters(of moved: MovedService) -> [(container: String, place: String, node: String)] {
        moved.homes.flatMap { home -> [(String, String, String)] in
            let places = moved.data(at: home.slot).ownPlaces
            return strangers(on: hosts.ids[home.node] ?? .none).flatMap { container in
                container.writable.filter(places.contains).map { (container.name, $0, swarm.hostname(of: home.node)) }
            }
        }
    }

    /// The running containers of a node that do not move.
    func strangers(on node: NodeID) -> [SurveyedContainer] {
        let moving = Set(services.map(\.service.id))
        return (cluster.surveys[node]?.containers ?? []).filter { !moving.contains($0.serviceID) }
    }

    /// The plan for a person, a line for each object.
    package var lines: [String] {
        let labelled = labels.map { node, added in
            "node \(node.name): gets the labels \(added.pairs.map { "\($0.key)=\($0.value)" }.joined(separator: ", "))"
        }
        let replaced = networks.map {
            "network \($0.name): leaves Swarm"
                + ($0.subnet.isEmpty ? ", and gets new addresses" : ", and keeps \($0.subnet)")
        }
        return (labelled + replaced + services.map(describe)).map(\.printable)
    }

    private func describe(_ moved: MovedService) -> String {
        let nodes = moved.nodes.map(swarm.hostname(of:)).sorted().joined(separator: ", ")
        let data = moved.keepsData ? ", with \(moved.places.map { "\(PlaceName($0))" }.joined(separator: ", "))" : ""
        let action =
            switch (moved.hasCompleted, moved.service.hasSchedule) {
            case (true, true): "runs on its schedule"
            case (true, false): "has completed, and does not run again"
            case (false, _) where moved.homes.isEmpty: "has no running task"
            case (false, _): "restarts on \(nodes)\(data)"
            }
        return "service \(moved.name): \(action)"
    }
}

extension MoveJournal {
    /// Enters a move that is about to stop its first service.
    package mutating func record(_ plan: MovePlan) {
        forget(plan.stacks)
        let names = Set(plan.networks.map(\.name))
        networks = networks.filter { !names.contains($0.name) } + plan.networks
        services += plan.services
        nodes.merge(plan.hosts.ids) { _, new in new }
        begin(.leaving, for: plan.stacks)
    }
}
