import Model

/// A task of this node that has an address in a network of the cluster, as its agent knows it.
package struct NetworkedTask: Equatable, Sendable {
    package enum Stage: Sendable {
        /// It is prepared, and its program does not run yet.
        case starting
        /// Its program runs, but has yet to pass its health check, or is about to be stopped.
        case unready
        case ready
    }

    package var id: TaskID
    package var serviceID: ServiceID
    package var serviceName: String
    /// Without the local ones.
    package var networks: [TaskNetwork]
    package var ports: [PortConfig]
    package var isContainer: Bool
    /// Whether it is also on a bridge of its engine, and whether one of those is not internal.
    package var hasLocalNetwork: Bool
    package var hasOpenLocalNetwork: Bool
    /// The servers for names that are not the cluster's; empty: the host's.
    package var nameServers: [String]
    package var stage: Stage
    /// The TCP ports on which its predecessor listened, and it does not yet. Connections to them are held.
    package var awaitedPorts: [UInt32] = []

    package init(_ task: StoredTask, _ stage: Stage) {
        id = task.id
        serviceID = task.serviceID
        serviceName = task.serviceName
        networks = task.networks.filter { $0.address != 0 && $0.network?.subnet != nil }
        ports = task.ports
        isContainer = task.spec?.container != nil
        let names = networks.compactMap(\.network?.name)
        let local = isContainer ? (task.spec?.networks ?? []).map(\.network).filter { !names.contains($0) } : []
        let closed = task.networks.compactMap(\.network).filter { $0.spec?.isInternal == true }.map(\.name)
        hasLocalNetwork = !local.isEmpty
        hasOpenLocalNetwork = local.contains { !closed.contains($0) }
        nameServers = task.spec?.program?.dns?.normalisedServers ?? []
        self.stage = stage
    }
}
