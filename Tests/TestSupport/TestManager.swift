import Applying
import Bytes
import ManagerState
import Meanings
import Model
import Queries
import Store
import Wire

/// A `ManagerView` whose every answer a test sets, over a real store. It begins as the leader `m1` of a cluster of one.
package final class TestManager: ManagerView {
    package var identity = NodeIdentity()
    package var store = ReplicatedStore()
    package var now = Moment(milliseconds: 1000)
    package var wallClock = Timestamp(seconds: 1_800_000_000)
    package var isLeading = true
    /// Set by the tests of a new leader.
    package var leadingSince: Moment?
    package var leader: NodeID?
    package var isLed = true
    package var members = Configuration(voters: [MemberID(1)])
    package var hasRoom = true
    /// The drivers that are installed.
    package var drivers: Set<String> = []
    package var fullManagers: [NodeID] = []
    package var caughtUp: Set<MemberID> = []
    package var links: [NodeID: ChannelID] = [:]
    package var claimedAddresses: [NodeID: String] = [:]
    /// A node without an entry offers this version's level.
    package var levels: [NodeID: UInt32] = [:]
    package var skews: [NodeID: Int64] = [:]
    /// Channels that are open and empty need no entry.
    package var backlogs: [ChannelID: Backlog] = [:]
    package var closedChannels: Set<ChannelID> = []
    package var held: [StreamAddress: Int] = [:]
    /// A node without an entry is `awaited`.
    package var presences: [NodeID: Presence] = [:]
    package var sessions: [NodeID: ChannelID] = [:]
    package var observed: [TaskID: TaskStatus] = [:]

    /// - Parameter bootstrap: the first command; `nil`: the store is empty.
    package init(_ bootstrap: Bootstrap? = .founder) {
        let founder = bootstrap ?? .founder
        identity.clusterID = founder.cluster?.id ?? .none
        identity.nodeID = founder.node?.id ?? .none
        identity.member = founder.node?.member ?? .none
        identity.name = founder.node?.name ?? ""
        identity.address = founder.node?.address ?? ""
        leader = identity.nodeID
        if let bootstrap { commit(.bootstrap(bootstrap)) }
    }

    /// An envelope stands for its value.
    package func openValue(_ envelope: Bytes, of secret: SecretID) -> SecretBox? {
        SecretBox(SecretBytes(copying: envelope))
    }

    package func isCaughtUp(_ member: MemberID) -> Bool { caughtUp.contains(member) }
    package func link(to node: NodeID) -> ChannelID? { links[node] }
    package func offeredLevel(of node: NodeID) -> UInt32? { isReachable(node) ? levels[node] ?? FeatureLevel.own : nil }
    package func claimedAddress(of node: NodeID) -> String? { claimedAddresses[node] }
    package func clockSkew(of node: NodeID) -> Int64? { skews[node] }
    package func heldBytes(of stream: StreamAddress) -> Int { held[stream] ?? 0 }
    package func presence(of node: NodeID) -> Presence { presences[node] ?? .awaited }
    package func sessionChannel(of node: NodeID) -> ChannelID? { sessions[node] }
    package func observedStatus(of task: TaskID) -> TaskStatus? { observed[task] }

    package var linkedManagers: [NodeID] {
        links.sorted { $0.value < $1.value }.map(\.key).filter { store.node($0)?.role == .manager }
    }

    package func backlog(of channel: ChannelID) -> Backlog? {
        closedChannels.contains(channel) ? nil : backlogs[channel] ?? Backlog()
    }
}

// MARK: - Setting the scene

extension TestManager {
    package func advance(by duration: Duration) {
        now = now + duration
        wallClock = wallClock.adding(milliseconds: duration.milliseconds)
    }

    /// Applies a proposal as the next entry.
    @discardableResult
    package func commit(_ proposal: Proposal, sealed: Bytes = Bytes()) -> Applied {
        let term = max(store.term, Term(1))
        let entry = Entry(term: term, index: store.index.next, body: proposal.encoded(), sealed: sealed)
        do { return try store.apply(entry) } catch { fatalError("the entry can't be applied: \(error)") }
    }

    @discardableResult
    package func commit(_ command: Command, sealed: Bytes = Bytes()) -> Applied {
        commit(Proposal(command, at: wallClock), sealed: sealed)
    }

    /// Adds a row named `w2` or `m2`, for example, at `192.0.2.2:7377`. A manager's row is a learner's.
    ///
    /// - Parameter number: from 2 to 255.
    @discardableResult
    package func addNode(_ number: UInt8, _ role: Role = .worker, at address: String? = nil) -> Node {
        var node = Node()
        node.id = NodeID(high: UInt64(number), low: 0)
        node.name = "\(role == .manager ? "m" : "w")\(number)"
        node.role = role
        node.address = address ?? "192.0.2.\(number):7377"
        node.key = Bytes([UInt8](repeating: number, count: 32))
        commit(.addNode(AddNode { $0.node = node }))
        guard let row = store.node(node.id) else { fatalError("node \(node.name) was refused") }
        return row
    }
}
