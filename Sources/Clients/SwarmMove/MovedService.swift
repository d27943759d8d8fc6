import Meanings
import Model
import SharedRules
import Store
import Text
import Wire

/// A service on its way between Swarm and the cluster: Swarm's spec, and where and how well it runs.
///
/// On either side it first starts on the nodes that ran it last. Those have its data, its image and its host ports, so
/// nothing is pulled or searched for while it is down.
package struct MovedService: Equatable {
    package struct Home: Equatable {
        /// 0 for a global service.
        package var slot: UInt64
        /// Swarm's ID of the node.
        package var node: String
    }

    package var service: SwarmService
    package var homes: [Home] = []
    /// How many of its tasks were healthy in Swarm.
    package var healthy = 0
    /// Whether it is meant to end, and has.
    package var hasCompleted = false
    /// Whether the user has accepted another container that writes to its data.
    package var hasOtherWriter = false
    /// Its ID in the cluster, once the way back has begun.
    package var ownID = ServiceID.none

    /// A task that replaces a failed one counts as healthy once it has run for so long; nanoseconds.
    private static let settling: Int64 = 10_000_000_000

    init(_ service: SwarmService) { self.service = service }

    package init(_ service: SwarmService, in swarm: SwarmState, now: Int64) {
        self.service = service
        observe(swarm, now: now)
    }

    package var name: String { service.name }
    package var stack: String { service.stack }
    package var nodes: [String] { Set(homes.map(\.node)).sorted() }

    /// Notes where the service's tasks run, or last ran.
    package mutating func observe(_ swarm: SwarmState, now: Int64) {
        let all = swarm.tasks.filter { $0.serviceID == service.id }
        let live = swarm.liveTasks(of: service.id).filter(\.isWanted)
        let running = live.filter { $0.state == "running" && !service.runsOnDemand }
        let hasFailed = all.contains { $0.state == "failed" }
        hasCompleted = service.isMeantToEnd && live.isEmpty
        healthy = running.count { !hasFailed || $0.since < now - Self.settling }
        homes = running.map { Home(slot: $0.slot, node: $0.nodeID) }
        // A slot between two tasks still has its data where the last one ran.
        for slot in Set(live.map(\.slot)).subtracting(homes.map(\.slot) + [0]) where keepsData && !service.runsOnDemand
        {
            let last = all.filter { $0.slot == slot && !$0.containerID.isEmpty }.max { $0.since < $1.since }
            if let last { homes.append(Home(slot: slot, node: last.nodeID)) }
        }
        homes.sort { ($0.slot, $0.node) < ($1.slot, $1.node) }
    }

    // MARK: - Data

    private var mounts: [Mount] { (try? service.convertSpec(nodes: [:]))?.task?.program?.mounts ?? [] }

    /// The volumes and folders on its nodes' disks, with placeholders as they are written.
    package var places: [String] { mounts.compactMap(\.place) }

    package var keepsData: Bool { !service.isGlobal && !places.isEmpty }

    /// The places that belong to the task of one slot.
    package func data(at slot: UInt64) -> TaskData {
        let spec = try? service.convertSpec(nodes: [:])
        return TaskData(spec?.task, slot: slot, of: Service { $0.spec = spec })
    }

    // MARK: - Its specs

    /// The constraints that allow only its homes.
    ///
    /// - Parameters:
    ///   - ids: the ID by which a constraint names each node, by Swarm's ID.
    ///   - others: the IDs of further nodes.
    private func pins(ids: [String: String], others: [String] = []) -> [String] {
        let own = nodes.compactMap { ids[$0] }
        guard !own.isEmpty, !service.isGlobal, !service.isJob else { return [] }
        // Constraints can't say "or".
        return own.count == 1
            ? ["node.id==\(own[0])"] : Set(ids.values + others).subtracting(own).sorted().map { "node.id!=\($0)" }
    }

    /// The spec for the cluster.
    ///
    /// - Parameter isPinned: for its first start.
    package func clusterSpec(on hosts: Hosts, isPinned: Bool) throws(Failure) -> ServiceSpec {
        var own = service
        // The cluster makes a scheduled job of such a service, which does not run when it is created.
        if hasCompleted, !service.hasSchedule { own.markCompleted() }
        let pins = pins(ids: hosts.bySwarmID.mapValues(\.id.description), others: hosts.nodes.map(\.id.description))
        if isPinned, own.constraints.count + pins.count <= StoreLimits.constraints { own.constraints += pins }
        return try own.convertSpec(nodes: hosts.bySwarmID)
    }

    /// The service for Swarm, which knows no homes: one with data stays pinned.
    package func swarmService(in swarm: SwarmState, isPinned: Bool) -> SwarmService {
        var own = service
        if hasCompleted || service.isJob { own.markCompleted() }
        let pins = pins(ids: Dictionary(swarm.nodes.map { ($0.id, $0.id) }) { first, _ in first })
        if isPinned || keepsData, !pins.isEmpty { own.constraints += pins.filter { !service.constraints.contains($0) } }
        return own
    }

    /// A proxy starts after the others, so that it finds them at its first look instead of a polling interval later.
    package var isProxy: Bool { TaskSpec { $0.container = ContainerSpec { $0.image = service.image } }.hasProxyImage }
}

/// The cluster's nodes, and which of Swarm's nodes shares an engine with each.
package struct Hosts {
    package var nodes: [Node]
    /// The cluster's node for each of Swarm's that has joined.
    package var ids: [String: NodeID]

    package init(nodes: [Node], ids: [String: NodeID]) {
        self.nodes = nodes
        self.ids = ids
    }

    package var bySwarmID: [String: Node] { ids.compactMapValues { id in nodes.first { $0.id == id } } }

    package func swarmID(of node: NodeID) -> String? { ids.first { $0.value == node }?.key }
}
