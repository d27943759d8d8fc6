import ManagerState
import Meanings
import Model
import Queries
import SharedRules
import Store

extension CheckPaths {
    /// Replaces the IDs of the peers by their rows.
    ///
    /// - Returns: the channel of the node's session.
    mutating func route(_ view: some ManagerView) throws(Failure) -> ChannelID {
        let store = view.store
        guard peers.count <= Self.mostPeers else {
            throw Failure(.invalid, "at most \(Self.mostPeers) nodes can be checked together")
        }
        let (node, session) = try view.reachNode(nodeID)
        if let why = node.lackOfNetworks(needsTunnel: store.nodes.count > 1) {
            throw Failure(.unavailable, why, try: "conclaved diagnose on that host")
        }
        let present = Set(peers.map(\.nodeID) + [nodeID]).sorted().filter { view.sessionChannel(of: $0) != nil }
        peers = present.compactMap(store.node).compactMap(store.networkPeer)
        isRouted = true
        return session
    }
}

extension SurveyEngine {
    /// - Returns: the channel of the node's session.
    mutating func route(_ view: some ManagerView) throws(Failure) -> ChannelID {
        let (_, session) = try view.reachNode(nodeID)
        isRouted = true
        return session
    }
}

extension ManagerView {
    fileprivate func reachNode(_ id: NodeID) throws(Failure) -> (Node, ChannelID) {
        guard let node = store.node(id) else { throw Failure(.notFound, "node \(id) not found").because(.noSuchObject) }
        guard let session = sessionChannel(of: id) else {
            throw Failure(.unavailable, "it is down", try: "conclave node ls")
        }
        return (node, session)
    }
}
