import Bytes
import ManagerState
import Meanings
import Model
import Queries
import Raft
import Store
import Wire

/// The leader's work on nodes and members, derived from the state.
///
/// At each tick the reconciler compares the actual state with the desired one, and asks for corrections:
///
/// | This                      | follows this                                        |
/// |---------------------------|-----------------------------------------------------|
/// | the cluster's first entry | the founder's identity                              |
/// | a node's status           | its session (`Presence`)                            |
/// | a node's address          | the one that it named on its link                   |
/// | the members of consensus  | the managers' rows                                  |
/// | the keys that were sent   | the keys that each manager has confirmed on its link |
/// | a learner's approval      | the keys that it has confirmed                      |
/// | the cluster's level       | the lowest level that a manager offers              |
///
/// So a refused proposal or a lost message needs no handling of its own: the difference is still there at the next
/// tick (C1). The reconciler remembers only what is under way, and exists for one term.
package struct Reconciler {
    /// One correction that is under way.
    package enum Correction: Equatable, Sendable {
        case bootstrap
        case statuses([NodeID])
        case members(MemberChange)
        case ownAddress
        case address(NodeID)
        /// Removes the row of a manager that another one has replaced.
        case replacedRow(NodeID, address: String)
        case approval(NodeID)
        case level
    }

    package enum Event {
        /// Comes about ten times a second.
        case tick
        /// These nodes' sessions began or ended. Only a hint, which spares them the wait for the next tick.
        case presenceChanged([NodeID])
        /// A manager has the cluster's keys with this commitment on disk.
        case keysStored(NodeID, commitment: Bytes)
        /// The cluster's keys or this manager's have changed. Only a hint, like `presenceChanged`.
        case keysChanged
        /// A request is removing this member, and changes its row right after that.
        case releasing(MemberID)
        /// A correction was applied (`nil`), or refused by the log or the store.
        case concluded(Correction, Failure?)
    }

    package enum Effect: Equatable {
        /// Proposes the cluster's first command.
        case bootstrap
        case propose(Command, as: Correction)
        case changeMembers(MemberChange)
        case sendKeys(to: NodeID)
        /// These nodes are being marked down, and may not register until `unfence` (D2).
        case fence([NodeID])
        case unfence([NodeID])
    }

    /// The size of the observations in one command: a third of an entry.
    private static let commandBytes = 512 * 1024
    /// Nodes that are marked down at once; their entries are applied in one turn. Later ticks find the others.
    private static let maxMarkedDown = 256
    /// The wait after a refusal: a full disk would otherwise cost a proposal for every node at every tick.
    static let refusalPause = Duration.milliseconds(500)

    /// How many node records a tick examines once the whole table has been examined since the last change.
    private static let restingRows = 32

    /// The node records that were examined since the last change.
    private var quietRows = 0
    private var isBootstrapping = false
    private var isRaisingLevel = false
    /// The row with which the next tick begins: a large table takes several ticks.
    private var cursor = NodeID.none
    /// Nodes whose status is being committed.
    private var observing: Set<NodeID> = []
    /// No status and no first command is proposed before this moment.
    private var pausedUntil = Moment.zero
    /// Whether a change of the members or of a manager's row is under way; there is one at a time.
    var isChangingMembers = false
    /// Members that a request has removed, with the moment when a row that still lists them counts again.
    var released: [MemberID: Moment] = [:]
    /// The keys that each manager has confirmed, and the link that it confirmed them on.
    var confirmedKeys: [NodeID: (link: ChannelID?, commitment: Bytes)] = [:]
    /// When each manager may be sent the keys again.
    var keysDue: [NodeID: Moment] = [:]
    var approving: Set<NodeID> = []
    /// Nodes whose address is being committed; at most 32, so that a whole subnet that moves takes its turn.
    private var readdressing: Set<NodeID> = []

    package init() {}

    /// Takes one event and returns what the driver must do, in order.
    package mutating func step(_ event: Event, _ view: some ManagerView) -> [Effect] {
        let quiet = exchange(&quietRows, with: 0)
        switch event {
        case .tick:
            guard view.store.cluster != nil else { return reconcileBootstrap(view) }
            let count = quiet < view.store.nodes.count ? ReplicatedStore.nodesPerTick : Self.restingRows
            let rows = view.store.nextNodes(count, from: &cursor)
            if view.now >= pausedUntil { quietRows = quiet + rows.count }
            return reconcileStatuses(of: rows, view) + reconcileAddresses(of: rows, view) + reconcileMembers(view)
                + reconcileKeys(view) + reconcileLevel(view)
        case .keysChanged:
            keysDue = [:]
            return reconcileKeys(view)
        case .presenceChanged(let nodes):
            return reconcileStatuses(of: nodes.compactMap(view.store.node), view)
        case .keysStored(let node, let commitment):
            guard let row = view.store.node(node) else { return [] }
            confirmedKeys[node] = (view.link(to: node), commitment)
            return reconcileApproval(of: row)
        case .releasing(let member):
            released[member] = view.now + Self.releaseLimit
            return []
        case .concluded(let correction, let failure):
            return concludeCorrection(correction, isRefused: failure != nil, view)
        }
    }

    private mutating func concludeCorrection(
        _ correction: Correction, isRefused: Bool, _ view: some ManagerView
    ) -> [Effect] {
        switch correction {
        case .bootstrap:
            isBootstrapping = false
            if isRefused { pausedUntil = view.now + Self.refusalPause }
        case .statuses(let nodes):
            observing.subtract(nodes)
            if isRefused { pausedUntil = view.now + Self.refusalPause }
            // A session may have changed while its last state was being committed.
            return [.unfence(nodes)] + reconcileStatuses(of: nodes.compactMap(view.store.node), view)
        case .level:
            isRaisingLevel = false
            if isRefused { pausedUntil = view.now + Self.refusalPause }
        case .members, .ownAddress, .replacedRow: isChangingMembers = false
        case .address(let node):
            readdressing.remove(node)
            if isRefused { pausedUntil = view.now + Self.refusalPause }
        case .approval(let node):
            approving.remove(node)
            // The manager's keys may differ from the cluster's, so they are sent again.
            if isRefused { confirmedKeys[node] = nil }
        }
        return []
    }

    private mutating func reconcileBootstrap(_ view: some ManagerView) -> [Effect] {
        guard view.identity.founder, !isBootstrapping, view.now >= pausedUntil else { return [] }
        isBootstrapping = true
        return [.bootstrap]
    }

    /// A manager that is away offers no level: it may come back with the version before.
    private mutating func reconcileLevel(_ view: some ManagerView) -> [Effect] {
        guard view.store.level < FeatureLevel.own, !isRaisingLevel, view.now >= pausedUntil,
            let lowest = view.store.memberRows.map({ view.offeredLevel(of: $0.id) ?? 0 }).min(),
            lowest > view.store.level
        else { return [] }
        isRaisingLevel = true
        return [.propose(.raiseLevel(RaiseLevel { $0.level = lowest }), as: .level)]
    }

    private mutating func reconcileAddresses(of rows: [Node], _ view: some ManagerView) -> [Effect] {
        guard view.now >= pausedUntil else { return [] }
        var effects: [Effect] = []
        for row in rows where readdressing.count < 32 {
            guard let address = view.claimedAddress(of: row.id), address != row.address,
                readdressing.insert(row.id).inserted
            else { continue }
            effects.append(
                .propose(
                    .updateNode(
                        UpdateNode {
                            $0.id = row.id
                            $0.address = address
                        }), as: .address(row.id)))
        }
        return effects
    }

    private mutating func reconcileStatuses(of rows: [Node], _ view: some ManagerView) -> [Effect] {
        guard view.now >= pausedUntil else { return [] }
        let time = view.wallClock
        var rest: [NodeObservation] = []
        for row in rows {
            guard let observation = NodeObservation(correcting: row, to: view.presence(of: row.id), at: time),
                observation.status?.state != .down || observing.count < Self.maxMarkedDown,
                observing.insert(row.id).inserted
            else { continue }
            rest.append(observation)
        }
        let down = rest.filter { $0.status?.state == .down }.map(\.id)
        var effects: [Effect] = down.isEmpty ? [] : [.fence(down)]
        while !rest.isEmpty {
            let part = rest.takeFirst(fitting: Self.commandBytes)
            effects.append(.propose(.observeNodes(ObserveNodes { $0.nodes = part }), as: .statuses(part.map(\.id))))
        }
        return effects
    }
}
