import Bytes
import Meanings
import Model
import Queries
import Store
import Wire

/// A manager at one moment, as its cores may read it while they take an event. Reading changes nothing.
///
/// A core keeps none of this between events, so it has no copy that could go stale.
package protocol ManagerView {
    var identity: NodeIdentity { get }
    /// The applied state.
    var store: ReplicatedStore { get }
    var now: Moment { get }
    var wallClock: Timestamp { get }
    /// A secret's value, to check a request that uses it or to mask a log; `nil`: it can't be opened.
    func openValue(_ envelope: Bytes, of secret: SecretID) -> SecretBox?

    // MARK: Consensus

    /// Whether this manager leads and has applied everything that earlier leaders committed.
    var isLeading: Bool { get }
    /// The node that leads, as far as this manager knows; it may be long gone.
    var leader: NodeID? { get }
    /// Whether this manager knows a leader and hears from it.
    var isLed: Bool { get }
    /// The configuration in force; the applied one may be older.
    var members: Configuration { get }
    /// Whether this manager's log takes entries.
    var hasRoom: Bool { get }
    /// The managers whose disks are full. Only the leader knows that of others.
    var fullManagers: [NodeID] { get }
    /// At the leader: whether a member has nearly the whole log.
    func isCaughtUp(_ member: MemberID) -> Bool

    // MARK: Channels

    /// The managers with an open link, oldest link first.
    var linkedManagers: [NodeID] { get }
    /// The open link to a node.
    func link(to node: NodeID) -> ChannelID?
    /// The address that a node named when its open link began; `nil`: none that could be dialled.
    func claimedAddress(of node: NodeID) -> String?
    /// The highest feature level that a node offers on its open link, or this manager itself; `nil`: there is no link.
    func offeredLevel(of node: NodeID) -> UInt32?
    /// The seconds by which a node's clock is ahead of this manager's; `nil`: it is not known to be wrong.
    func clockSkew(of node: NodeID) -> Int64?
    /// The unsent data of a channel; `nil`: it is closed.
    func backlog(of channel: ChannelID) -> Backlog?
    /// Bytes of a stream that wait for its receiver's credit.
    func heldBytes(of stream: StreamAddress) -> Int

    // MARK: Sessions, at the leader

    func presence(of node: NodeID) -> Presence
    /// The channel of a node's session.
    func sessionChannel(of node: NodeID) -> ChannelID?
    /// The status that a task's agent last reported, until the task ends.
    func observedStatus(of task: TaskID) -> TaskStatus?
}

extension ManagerView {
    /// The link to the leader; `nil`: there is none, or this manager leads.
    package var leaderLink: (node: NodeID, channel: ChannelID)? {
        guard let leader, leader != identity.nodeID, let channel = link(to: leader) else { return nil }
        return (leader, channel)
    }

    /// Whether a node is this one, or has an open link to it.
    package func isReachable(_ node: NodeID) -> Bool { node == identity.nodeID || link(to: node) != nil }

    /// The managers that this one has no link to, as a list for a sentence; empty: there are none.
    package var missingManagers: String {
        let known = identity.managers.isEmpty || isLed ? store.managerAddresses : identity.managers
        return known.filter { !isReachable($0.nodeID) }.map { "\($0.shownName) (\($0.address))" }.joined(
            separator: ", ")
    }

    /// The actor that the audit trail records; `nil`: the origin is not a client.
    package func actor(of origin: Origin) -> Actor? {
        switch origin {
        case .client(let uid, let gid), .monitor(let uid, let gid), .plugin(let uid, let gid):
            localActor(uid: uid, gid: gid)
        // The daemon runs as root. The cluster as its actor would hide refusals and demotions from the audit trail.
        case .daemon: localActor(uid: 0, gid: 0)
        case .user(let actor): actor
        case .stranger(_, let host):
            Actor {
                $0.kind = .remote
                $0.host = host
            }
        case .discovery, .unidentified, .manager, .worker: nil
        }
    }

    private func localActor(uid: UInt32, gid: UInt32) -> Actor {
        var actor = Actor()
        actor.kind = .local
        actor.uid = uid
        actor.gid = gid
        actor.host = store.sharedNode(identity.nodeID).map { store.shownName($0.value) } ?? identity.name
        return actor
    }

    /// Whether the cluster would end with this manager.
    package var isLastManager: Bool { members.voters == [identity.member] }
}

/// How much a channel's other end has left unread.
package struct Backlog: Equatable, Sendable {
    /// Whether streams that can wait, such as pages and events, should wait.
    package var isFull: Bool
    /// Whether large messages must wait: several more would end the channel.
    package var isCongested: Bool

    package init(isFull: Bool = false, isCongested: Bool = false) {
        self.isFull = isFull
        self.isCongested = isCongested
    }
}
