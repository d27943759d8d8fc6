import ManagerState
import Meanings
import Model
import Store
import Wire

/// Decides whether a manager hands a locked one its part. `proto/README.md` §8.1.
///
/// The part is handed over once a majority has committed that fact. After a cold start of all there is no majority; then
/// the operator who unlocked this manager stands in for it, until there is a leader.
package struct PeerUnlocking {
    package enum Verdict: Equatable {
        case refuse(Failure)
        /// Commits the unlock first, which also checks the asker's row.
        case askMajority
        case handOver
    }

    /// Whether an operator unlocked this manager, and it has had no leader since.
    package var isVouchedFor = false
    /// The managers that were unlocked without a majority, and are not in the log yet.
    private var unrecorded: [NodeID] = []
    /// When each manager last asked.
    private var askedAt: [NodeID: Moment] = [:]

    /// Whether another manager has asked under a newer unlock key: this one has then missed a rotation, perhaps a removal.
    private var isOutdated = false
    private let startedAt: Moment

    /// The time after a start in which running managers link, and locked ones ask; only then does their absence count.
    package static let settling = Duration.seconds(3)

    package init(at now: Moment) { startedAt = now }

    /// Notes the epoch in a locked manager's hello. Nothing has proved it, so it can only withhold a part.
    package mutating func noteHello(of node: NodeID, epoch: UInt32, lock: LockPolicy?, _ view: some ManagerView) {
        if epoch > lock?.epoch ?? 0, view.identity.managers.contains(where: { $0.nodeID == node }) { isOutdated = true }
    }

    /// Where a locked node must listen; `nil`: this manager does not know the node.
    package static func expectedAddress(of node: NodeID, _ view: some ManagerView) -> ManagerAddress? {
        // A restart resets the node table to the last snapshot, but keeps the current list of managers.
        guard view.isLed else { return view.identity.managers.first { $0.nodeID == node } }
        return view.store.node(node).map { row in
            ManagerAddress {
                $0.nodeID = row.id
                $0.name = row.name
                $0.address = row.address
            }
        }
    }

    /// The refusal of a locked node that is not at its address.
    package static func misplacement(of node: NodeID, _ view: some ManagerView) -> Failure {
        guard let expected = expectedAddress(of: node, view) else {
            return view.isLed ? .nodeRemoved : Failure(.unavailable, "it has no leader")
        }
        return Failure(
            .denied,
            "this daemon does not answer at \(expected.address), the address of \(expected.shownName); "
                + "a manager that has moved needs conclave swarm unlock")
    }

    /// Judges a manager that has proved its key.
    package mutating func authorizeAsker(
        _ node: NodeID, isAtItsAddress: Bool, lock: LockPolicy?, _ view: some ManagerView
    ) -> Verdict {
        guard lock?.noPeerUnlock != true else {
            return .refuse(Failure(.denied, "managers of this cluster do not unlock each other"))
        }
        // The asker has a copy of a running manager's disk, or the old link has not ended yet.
        guard !view.isReachable(node) else {
            return .refuse(Failure(.denied, "a manager with that identity is running"))
        }
        let isKnown = view.identity.managers.contains { $0.nodeID == node }
        if isKnown { askedAt[node] = view.now }
        guard isAtItsAddress else { return .refuse(Self.misplacement(of: node, view)) }
        guard view.now - startedAt >= Self.settling else {
            return .refuse(Failure(.unavailable, "it has just started"))
        }
        if view.isLed { return .askMajority }
        guard !isOutdated else { return .refuse(Failure(.unavailable, "it has missed a rotation of the unlock key")) }
        guard isVouchedFor, isKnown else { return .refuse(Failure(.unavailable, "it has no leader")) }
        if !unrecorded.contains(node) { unrecorded.append(node) }
        return .handOver
    }

    /// Whether a manager is known to wait for its unlock.
    package func isLocked(_ node: NodeID, at now: Moment) -> Bool {
        askedAt[node].map { now - $0 < .seconds(5) } ?? false
    }

    /// The unlocks to write to the log, now that there is a leader.
    package mutating func takeUnrecorded() -> [NodeID] {
        defer {
            isVouchedFor = false
            unrecorded = []
        }
        return unrecorded
    }

    /// The log did not take the record of an unlock.
    package mutating func recordFailed(_ node: NodeID) { unrecorded.append(node) }
}
