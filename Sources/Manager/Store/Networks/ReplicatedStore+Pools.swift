import Model
import Text

// MARK: - The ranges that addresses are taken from

extension ReplicatedStore {
    /// The nodes' addresses in the tunnel.
    package var nodePool: Subnet { (cluster?.spec ?? ClusterSpec()).effectiveNodePool }

    /// - Throws: `conflict` if a network or a host uses addresses of `pool`, or a node would not follow.
    func checkNodePool(_ pool: Subnet) throws(Failure) {
        let refusal = "the nodes can't have the addresses \(pool)"
        if let network = networks.values.first(where: { $0.subnet?.overlaps(pool) == true }) {
            throw Failure(.conflict, refusal, why: "network \(network.name) has some of them", try: "another /16")
        }
        for node in nodes.values {
            if let why = node.lackOfPool(pool) {
                throw Failure(
                    .conflict, refusal, why: "node \(shownName(node)): \(why)",
                    try: node.knowsPaths ? "another /16" : "upgrade that node")
            }
            guard let route = node.description?.network?.route(hiddenBy: pool) else { continue }
            throw Failure(
                .conflict, refusal, why: "node \(shownName(node)) has the route \(route.printable)", try: "another /16")
        }
    }

    /// The node as an end of the tunnel; `nil`: it has no networks.
    package func networkPeer(_ node: Node) -> NetworkPeer? {
        guard let network = node.description?.network, network.unavailable.isEmpty, node.networkNumber != 0,
            !node.pending, node.lackOfPool(nodePool) == nil
        else { return nil }
        var peer = NetworkPeer()
        peer.nodeID = node.id
        peer.number = node.networkNumber
        peer.name = shownName(node)
        peer.answersProbes = node.knowsPaths
        peer.poolBase = nodePool == .usualNodePool ? 0 : nodePool.base.rawValue
        guard network.tunnelUnavailable.isEmpty, network.publicKey.count == 32 else { return peer }
        peer.publicKey = network.publicKey
        peer.addresses = network.addresses
        // Peers keep the endpoint that they have, but expect no answer.
        guard node.status?.state != .down else { return peer }
        // The address that the node advertises, unless that is a name: then the one that its session comes from.
        let hosts = [node.address, node.status?.address ?? ""].compactMap { SocketAddress($0, defaultPort: 1) }
        if let host = hosts.first(where: { !$0.isLoopback && IPAddress(endpoint: "\($0)") != nil })?.host,
            let port = UInt16(exactly: network.port), port != 0
        {
            peer.endpoint = "\(SocketAddress.tcp(host: host, port: port))"
        }
        return peer
    }
}

extension Node {
    /// Why the node can't take its address from `pool`; `nil`: it can.
    @inline(never)
    package func lackOfPool(_ pool: Subnet) -> String? {
        guard pool != .usualNodePool, hasRegistered else { return nil }
        if Subnet(endpoint: address)?.overlaps(pool) == true {
            return "its own address is in the nodes' pool \(pool)"
        }
        return knowsPaths ? nil : "its conclaved is older than 0.9.0, and knows only \(Subnet.usualNodePool)"
    }

    /// Whether its version probes paths, and follows the cluster's `nodePool`.
    package var knowsPaths: Bool { @inline(never) get { description?.level ?? 0 >= FeatureLevel.paths } }
}

extension ClusterSpec {
    /// More than any site has reason for; it bounds the stored settings.
    private static let mostPools = 16

    /// For a new cluster, which knows no routes yet.
    ///
    /// - Throws: `conflict` if the nodes' pool has one of the host's own `addresses`.
    package func checkPools(beside addresses: [String]) throws(Failure) {
        let own = addresses.first { Subnet(endpoint: $0)?.overlaps(effectiveNodePool) == true }
        guard !nodePool.isEmpty, let own else { return }
        throw Failure(
            .conflict, "the nodes can't have the addresses \(nodePool)", why: "this host has the address \(own)",
            try: "another /16")
    }

    /// - Throws: `invalid` for a range that can't be used.
    mutating func applyPools(of change: ChangeCluster) throws(Failure) {
        guard change.concernsPools else { return }
        guard change.addressPools.count <= Self.mostPools else {
            throw Failure(.invalid, "there can be at most \(Self.mostPools) address pools")
        }
        if !change.addressPools.isEmpty { addressPools = [] }
        for text in change.addressPools { addressPools.append("\(try Self.pool(text))") }
        if change.subnetPrefix != 0 { subnetPrefix = change.subnetPrefix }
        let prefix = effectiveSubnetPrefix
        guard Subnet.networkPrefixes.contains(prefix) else {
            throw Failure(.invalid, "invalid mask length \(prefix)", why: "a network has a prefix from /8 to /28")
        }
        if let small = effectiveAddressPools.first(where: { $0.prefix > prefix }) {
            throw Failure(
                .invalid, "the address pool \(small) is smaller than one subnet of /\(prefix)",
                try: "a larger pool, or --default-addr-pool-mask-length \(min(small.prefix + 2, 28))")
        }
        guard !change.nodePool.isEmpty else { return }
        let pool = try Self.pool(change.nodePool)
        guard pool.prefix == Subnet.usualNodePool.prefix else {
            throw Failure(.invalid, "the nodes' pool \(pool) is not a /16", try: "a range such as 198.19.0.0/16")
        }
        nodePool = "\(pool)"
    }

    private static func pool(_ text: String) throws(Failure) -> Subnet {
        guard let pool = Subnet(text) else {
            throw Failure(
                .invalid, "invalid address pool \(text.prefix(bytes: 200).printable)",
                try: "a range of IPv4 addresses, such as 10.20.0.0/16")
        }
        if let taken = NetworkRules.reserved.first(where: pool.overlaps) {
            throw Failure(.invalid, "invalid address pool \(pool)", why: "it overlaps \(taken), which is reserved")
        }
        return pool
    }
}
