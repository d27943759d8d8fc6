import Bytes
import Model
import Wire

// MARK: - A service's networks, virtual addresses and ports

extension ReplicatedStore {
    /// A service with all that its spec needs, and the networks that are new or have given out an address for it.
    struct ConnectedService {
        var service: Service
        var networks: [Network] = []
    }

    /// Finds what a service's current spec needs; the store stays as it is until `putConnected`.
    func connecting(_ service: Service, _ at: ApplyContext) throws(Failure) -> ConnectedService {
        var connected = ConnectedService(service: service)
        guard at.level >= FeatureLevel.networks, let spec = service.spec, let task = spec.task else { return connected }
        connected.service.ports = try addressRules.numberedPorts(of: service)
        if !at.defersCrossChecks { try addressRules.checkPortsAreFree(connected.service) }
        connected.service.virtualAddresses = []
        var isInCluster = false
        for name in task.networkNames {
            let stored = network(named: name)
            var network = stored
            if stored == nil { network = try implicitNetwork(name, for: service.id, beside: connected.networks, at) }
            guard network?.isLocal == false, let id = network?.id else {
                guard task.container != nil else { throw localNetworkFailure(name) }
                if stored == nil, let network { connected.networks.append(network) }
                continue
            }
            isInCluster = true
            if !spec.usesDNSRoundRobin, var changed = network {
                let held = service.virtualAddresses.first { $0.networkID == id }?.address
                guard let address = held ?? addressRules.takeAddress(in: &changed) else {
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
        if task.publishesPorts, !isInCluster, network(named: Network.ingressName) == nil {
            let id = Self.derivedID(Network.ingressName, service.id, at)
            let spec = NetworkSpec { $0.name = Network.ingressName }
            connected.networks.append(try makeNetwork(id, spec, beside: connected.networks))
        }
        return connected
    }

    /// Gives a task its addresses and ports on a node.
    ///
    /// - Returns: `false` if a subnet is full; nothing has changed then, and the next plan says so.
    mutating func connectTask(_ task: inout StoredTask, on node: NodeID) -> Bool {
        guard let spec = task.spec else { return true }
        let wanted = networks(of: spec)
        guard wanted.allSatisfy({ $0.isLocal || addressRules.hasFreeAddress($0) }) else { return false }
        task.networks = wanted.map { network in
            var network = network
            var attached = TaskNetwork { $0.network = network.forNodes }
            guard !network.isLocal, let address = addressRules.takeAddress(in: &network) else { return attached }
            putSilently(network)
            attached.address = address
            return attached
        }
        task.ports = spec.publishesPorts ? addressRules.ports(of: spec, service: task.serviceID, on: node) : []
        return true
    }

    mutating func putConnected(_ connected: ConnectedService, _ at: ApplyContext) {
        for network in connected.networks {
            if networks[network.id] == nil { put(network, at, spec: true) } else { putSilently(network) }
        }
        put(connected.service, at, spec: true)
    }

    /// Connects a service that a failed update has rolled back. That can't be refused, so the service goes without the
    /// ports that others have taken meanwhile, and its status says so.
    mutating func putRolledBack(_ service: Service, _ at: ApplyContext) {
        var lenient = at
        lenient.defersCrossChecks = true
        var connected = (try? connecting(service, lenient)) ?? ConnectedService(service: service)
        let lost = connected.service.ports.filter { addressRules.holder(of: $0, besides: service.id) != nil }
        if let first = lost.first {
            connected.service.ports.removeAll(where: lost.contains)
            connected.service.updateStatus?.message += "; port \(first.publishedText) is another service's now"
        }
        putConnected(connected, at)
    }

    /// The network for a name that nobody has declared; `nil`: services use the name already, for a bridge of each node.
    private func implicitNetwork(
        _ name: String, for service: ServiceID, beside others: [Network], _ at: ApplyContext
    ) throws(Failure) -> Network? {
        guard !isNamedByServices(name) else { return nil }
        let spec = try NetworkRules.normalised(NetworkSpec { $0.name = name }, nodePool: nodePool)
        var network = try makeNetwork(Self.derivedID(name, service, at), spec, beside: others)
        network.isImplicit = true
        return network
    }

    private func localNetworkFailure(_ name: String) -> Failure {
        let spec = network(named: name)?.spec ?? NetworkSpec { $0.name = name }
        let why = reasonToStayLocal(spec)
        return Failure(
            .invalid, "a host program can't join network \(name), which is a bridge of the container engine",
            why: why ?? "", try: why == nil ? "conclave network move \(name)" : adviceToSpan(spec))
    }

    /// Apply has no randomness, but a service's ID is random.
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

// MARK: - The nodes' numbers

extension ReplicatedStore {
    /// The largest number that leaves a node an address in the `nodePool`.
    private static let lastNodeNumber: UInt32 = 65_000

    /// Gives a node the number from which its address in the tunnel follows.
    func numberNode(_ node: inout Node, _ at: ApplyContext) {
        node.networkNumber = at.level >= FeatureLevel.networks ? freeNetworkNumber(for: node.id) : 0
    }

    func freeNetworkNumber(for node: NodeID) -> UInt32 {
        var number = UInt32(node.low % UInt64(Self.lastNodeNumber)) + 1
        while indexes.nodes.numbers.contains(number) { number = number % Self.lastNodeNumber + 1 }
        return number
    }

    /// Numbers the nodes of a cluster that reaches level 7.
    mutating func numberAllNodes() {
        for var node in nodes.values where node.networkNumber == 0 {
            node.networkNumber = freeNetworkNumber(for: node.id)
            putSilently(node)
        }
    }
}
