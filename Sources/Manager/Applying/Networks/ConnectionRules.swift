import Bytes
import Model
import SharedRules
import Store
import Wire

/// Gives services and tasks what they need to be reached: networks, addresses and published ports.
///
/// A spec only names its networks and ports. *Connecting* a service creates the networks that don't exist yet, numbers
/// its ports, and gives it a virtual address in each network that spans the nodes. Any of that can fail, and a refused
/// command must change nothing. So `connecting` only computes the result, and `putConnected` stores it. A task is
/// connected later, when it gets its node.
enum ConnectionRules {
    /// A service with all that its spec needs, and the networks that are new or have given out an address for it.
    struct ConnectedService {
        var service: Service
        var networks: [Network] = []
    }

    /// Finds what a service's current spec needs; the store stays as it is until `putConnected`.
    static func connecting(_ service: Service, _ tx: Transaction) throws(Failure) -> ConnectedService {
        var connected = ConnectedService(service: service)
        guard !tx.earlier.lacksNetworks, let spec = service.spec, let task = spec.task else { return connected }
        connected.service.ports = try tx.store.addressRules.numberedPorts(of: service)
        if !tx.context.defersCrossChecks { try tx.store.addressRules.checkPortsAreFree(connected.service) }
        connected.service.virtualAddresses = []
        var isInCluster = false
        for name in task.networkNames {
            let stored = tx.store.network(named: name)
            var network = stored
            if stored == nil { network = try implicitNetwork(name, for: service.id, beside: connected.networks, tx) }
            guard network?.isLocal == false, let id = network?.id else {
                guard task.container != nil else { throw localNetworkFailure(name, tx.store) }
                if stored == nil, let network { connected.networks.append(network) }
                continue
            }
            isInCluster = true
            if !spec.usesDNSRoundRobin, var changed = network {
                let held = service.virtualAddresses.first { $0.networkID == id }?.address
                guard let address = held ?? tx.store.addressRules.takeAddress(in: &changed) else {
                    throw Failure(
                        .unavailable, AddressRules.fullMessage(changed),
                        try: "fewer tasks, or a network with a larger subnet")
                }
                connected.service.virtualAddresses.append(
                    NetworkAddress {
                        $0.networkID = id
                        $0.address = address
                    })
                network = changed
            }
            if let network, network != stored { connected.networks.append(network) }
        }
        if task.publishesPorts, !isInCluster, tx.store.network(named: Network.ingressName) == nil {
            let id = derivedID(Network.ingressName, service.id, tx.context)
            let spec = NetworkSpec { $0.name = Network.ingressName }
            connected.networks.append(try NetworkRules.makeNetwork(id, spec, beside: connected.networks, tx.store))
        }
        return connected
    }

    /// Gives a task its addresses and ports on a node.
    ///
    /// - Returns: `false` if a subnet is full; nothing has changed then, and the next plan says so.
    static func connectTask(_ task: inout StoredTask, on node: NodeID, _ tx: inout Transaction) -> Bool {
        guard let spec = task.spec else { return true }
        let wanted = tx.store.networkReach.networks(of: spec)
        guard wanted.allSatisfy({ $0.isLocal || tx.store.addressRules.hasFreeAddress($0) }) else { return false }
        task.networks = wanted.map { network in
            var network = network
            var attached = TaskNetwork { $0.network = network.forNodes }
            guard !network.isLocal, let address = tx.store.addressRules.takeAddress(in: &network) else {
                return attached
            }
            tx.putSilently(network)
            attached.address = address
            return attached
        }
        task.ports = spec.publishesPorts ? tx.store.addressRules.ports(of: spec, service: task.serviceID, on: node) : []
        return true
    }

    /// Records the `/etc/hosts` lines of a task that has just got its addresses, so that it is replaced when one
    /// becomes wrong (see `NamePins`). A task that runs only once, such as a migration, is never interrupted for a
    /// name, and gets no record.
    static func recordPinnedNames(of task: inout StoredTask, _ tx: Transaction) {
        guard !tx.earlier.lacksPinnedNames, task.kind == .service, !task.isStep,
            task.spec?.restart?.condition != RestartCondition.none
        else { return }
        task.pinnedNames = Array(tx.store.namePins.pinnedNames(of: task).prefix(PinnedName.maxRecorded))
    }

    /// Stores a connected service with its networks. A network that has only given out an address causes no event.
    static func putConnected(_ connected: ConnectedService, _ tx: inout Transaction) {
        for network in connected.networks {
            if tx.store.networks[network.id] == nil { tx.put(network, spec: true) } else { tx.putSilently(network) }
        }
        var service = connected.service
        // Every new spec is stored here, also that of a rollback.
        IdentityTokenRules.awaitTokens(of: &service, &tx)
        tx.put(service, spec: true)
    }

    /// Connects a service that a failed update has rolled back. That can't be refused, so the service goes without the
    /// ports that others have taken meanwhile, and its status says so.
    static func putRolledBack(_ service: Service, _ tx: inout Transaction) {
        let outer = tx.context
        tx.context.defersCrossChecks = true
        var connected = (try? connecting(service, tx)) ?? ConnectedService(service: service)
        tx.context = outer
        let lost = connected.service.ports.filter { tx.store.addressRules.holder(of: $0, besides: service.id) != nil }
        if let first = lost.first {
            connected.service.ports.removeAll(where: lost.contains)
            connected.service.updateStatus?.message += "; port \(first.publishedText) is another service's now"
        }
        putConnected(connected, &tx)
    }

    /// Makes the network for a name that nobody has declared. `nil`: other services use the name already, for a bridge
    /// on each node, and this service must join them there.
    private static func implicitNetwork(
        _ name: String, for service: ServiceID, beside others: [Network], _ tx: Transaction
    ) throws(Failure) -> Network? {
        guard !tx.store.isNamedByServices(name) else { return nil }
        let spec = try NetworkSpecRules.normalised(NetworkSpec { $0.name = name }, nodePool: tx.store.nodePool)
        var network = try NetworkRules.makeNetwork(derivedID(name, service, tx.context), spec, beside: others, tx.store)
        network.isImplicit = true
        return network
    }

    private static func localNetworkFailure(_ name: String, _ store: ReplicatedStore) -> Failure {
        let spec = store.network(named: name)?.spec ?? NetworkSpec { $0.name = name }
        let why = store.networkReach.reasonToStayLocal(spec)
        return Failure(
            .invalid, "a host program can't join network \(name), which is a bridge of the container engine",
            why: why ?? "", try: why == nil ? "conclave network move \(name)" : NetworkRules.adviceToSpan(spec, store))
    }

    /// An ID for a network that a service's command creates. Apply has no randomness, so it hashes the service's ID,
    /// which is random.
    private static func derivedID(_ name: String, _ service: ServiceID, _ at: ApplyContext) -> NetworkID {
        func half(_ seed: UInt64) -> UInt64 {
            var hash = RollingHash(seed)
            hash.fold(Bytes(utf8: name))
            hash.fold(service.bytes)
            hash.fold(at.index.rawValue)
            return hash.value
        }
        return NetworkID(high: half(1) | 1, low: half(2))
    }
}
