import ManagerState
import Model
import Store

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

    /// Judges a manager that has proved its key.
    package mutating func authorizeAsker(_ node: NodeID, lock: LockPolicy?, _ view: some ManagerView) -> Verdict {
        guard lock?.noPeerUnlock != true else {
            return .refuse(Failure(.denied, "managers of this cluster do not unlock each other"))
        }
        // The asker has a copy of a running manager's disk, or the old link has not ended yet.
        guard !view.isReachable(node) else {
            return .refuse(Failure(.denied, "a manager with that identity is running"))
        }
        let isKnown = view.identity.managers.contains { $0.nodeID == node }
        if isKnown { askedAt[node] = view.now }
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
