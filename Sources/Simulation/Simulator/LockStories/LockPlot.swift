import Bytes
import Model

/// Something that an owner does, or that happens to the hosts, in a story about the managers' locks.
package enum LockEvent: String, CaseIterable, Sendable {
    case newWorker = "new-worker"
    case newManager = "new-manager"
    case promotion
    case demotion
    /// `swarm leave` on any node but the last manager.
    case leave
    /// `node rm --force` of a worker that runs.
    case removal
    /// `node compromised`, and then its removal.
    case compromise
    /// All hosts lose their power.
    case powerCut = "power-cut"
    /// A manager's daemon is killed while all other hosts are off.
    case loneRestart = "lone-restart"
    case deadDisk = "dead-disk"
    /// A host boots with another address.
    case newAddress = "new-address"
    /// Each host boots from one of its earlier snapshots, and later from its latest state again.
    case snapshots
    /// A manager boots with a cleared TPM.
    case clearedTPM = "cleared-tpm"
    case newKey = "new-key"
    /// The lock is turned off, or on again.
    case setting
    /// Autolock is turned on and off again.
    case autolock
    /// An hour passes after a manager's TPM was cleared and a holder's file was damaged.
    case hour
}

/// What happens in a story about locks.
package struct LockPlot: Sendable, CustomStringConvertible {
    package var events: [LockEvent]
    package var seed: UInt64

    /// Without `events`, the seed decides on three to nine.
    package init(events: [LockEvent]? = nil, seed: UInt64) {
        var random = SplitMix(seed: ~seed)
        // An hour takes as long as many stories.
        let weighted = LockEvent.allCases.filter { $0 != .hour } + [.newWorker, .newWorker, .newManager, .powerCut]
        let length = Int.random(in: 3...9, using: &random)
        self.events = events ?? (0..<length).compactMap { _ in weighted.randomElement(using: &random) }
        self.seed = seed
    }

    /// The arguments of `Tools/simulate` that play it.
    package var description: String { "--lock-story \(events.map(\.rawValue).joined(separator: ",")) --seed \(seed)" }
}
