import Bytes
import ClientAPI
import Dispatching
import KeyManagement
import ManagerState
import Meanings
import Model
import Planning
import Platform
import Queries
import Raft
import Schedules
import Sealing
import Store
import Transport

extension Manager: RequestView {
    package var identity: NodeIdentity { keys.holder.identity }
    package var store: ReplicatedStore { member.store }
    package var now: Moment { environment.time.now }
    package var wallClock: Timestamp { environment.time.wallClock }

    package var isLeading: Bool { leadership != nil }
    package var leadingSince: Moment? { leadership?.begun }
    package var leader: NodeID? { member.store.nodeID(of: member.leader) }
    /// A manager that may not stand for election can remember a leader that is long gone.
    package var isLed: Bool { leader != nil && member.consensus.hearsLeader }
    package var members: Configuration { member.consensus.configuration }
    package var hasRoom: Bool { member.consensus.hasRoom }
    package func isCaughtUp(_ other: MemberID) -> Bool { member.consensus.isCaughtUp(other) }

    package var fullManagers: [NodeID] {
        guard member.consensus.isLeader else { return hasRoom && !lacksRoomBesideLog ? [] : [identity.nodeID] }
        return member.consensus.members.filter(isFull).compactMap { store.nodeID(of: $0.id) }
    }

    func isFull(_ other: MemberProgress) -> Bool {
        if other.isFull { return true }
        guard other.id != identity.member else { return lacksRoomBesideLog }
        return store.nodeID(of: other.id).map(reportedFull.contains) == true
    }

    package var linkedManagers: [NodeID] { links.managerPeers.filter(\.isOpen).map(\.node) }

    package func link(to node: NodeID) -> ChannelID? { links.peers[node].flatMap { $0.isOpen ? $0.number : nil } }

    package func claimedAddress(of node: NodeID) -> String? {
        guard let peer = links.peers[node], peer.isOpen else { return nil }
        return peer.claimedAddress
    }

    package func offeredLevel(of node: NodeID) -> UInt32? {
        if node == identity.nodeID { return links.offeredLevel }
        return links.peers[node].flatMap { $0.isOpen ? $0.parameters.level : nil }
    }

    package func clockSkew(of node: NodeID) -> Int64? { links.clockSkew(of: node) }

    package func backlog(of channel: ChannelID) -> Backlog? {
        guard let channelEnd = channelEnds[channel], channelEnd.isOpen else { return nil }
        return Backlog(isFull: channelEnd.isFull, isCongested: channelEnd.isCongested)
    }

    package func heldBytes(of stream: StreamAddress) -> Int {
        channelEnds[stream.channel]?.heldBytes(of: stream.stream) ?? 0
    }

    package func presence(of node: NodeID) -> Presence { leadership?.dispatcher.presence(of: node) ?? .awaited }
    package func sessionChannel(of node: NodeID) -> ChannelID? { leadership?.dispatcher.channel(of: node) }
    package func observedStatus(of task: TaskID) -> TaskStatus? { leadership?.dispatcher.observed[task] }

    package func digest(of request: Request) -> Bytes { keys.digest(of: request) }

    package func openValue(_ envelope: Bytes, of secret: SecretID) -> SecretBox? {
        keys.sealer(for: store.cluster)?.openValue(envelope, of: secret)
    }

    package var zones: (any ZoneDatabase)? { zoneFiles }

    package func absence(ofDriver name: String) -> String? {
        guard let hooks else { return "this manager runs no drivers" }
        return hooks.absence(ofDriver: name).map { "on \(identity.name): \($0)" }
    }

    package var observations: Observations {
        var observed = Observations()
        observed.leader = leader ?? .none
        observed.time = wallClock
        observed.begun = leadership?.planningBegun ?? wallClock
        observed.tasks = leadership?.dispatcher.observed ?? [:]
        observed.ledger = leadership?.dispatcher.held ?? [:]
        observed.reachable = Set(links.peers.filter(\.value.isOpen).keys).union([identity.nodeID])
        observed.problems = leadership?.renewals.problems.mapValues(\.text) ?? [:]
        return observed
    }
}
