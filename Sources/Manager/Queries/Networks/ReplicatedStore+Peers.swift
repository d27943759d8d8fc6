import Model
import SharedRules
import Store

// What other nodes are told about a node, so that they can reach it through the tunnel between hosts.
//
// They get only as much as is usable: a node without a working tunnel has no key, and a node that is down has no
// endpoint.

extension ReplicatedStore {
    /// The node as an end of the tunnel; `nil`: it has no networks.
    package func networkPeer(_ node: Node) -> NetworkPeer? {
        guard let network = node.description?.network, network.unavailable.isEmpty, node.networkNumber != 0,
            !node.pending, node.lackOfPool(nodePool) == nil
        else { return nil }
        var peer = NetworkPeer()
        peer.nodeID = node.id
        peer.number = node.networkNumber
        peer.name = shownName(node)
        peer.answersProbes = true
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
