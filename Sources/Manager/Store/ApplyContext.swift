import Bytes
import Model

/// What a rule may know about the log entry that it applies, besides the command.
///
/// Every manager must reach the same result, so rules read no clock and no setting of their host. The time, the sender
/// and the feature level come from the entry, through this context. The flags tell a rule that it runs as a part of a
/// deploy or a preview.
package struct ApplyContext {
    package var index: Index
    package var time: Timestamp
    package var actor: Actor?
    /// The entry's ciphertext. Code that stores it makes a copy, which keeps no frame alive.
    package var sealed = Bytes()
    /// The bound on the estimated size of the state that the leader has put into the entry; `nil`: the entry is from a
    /// version that had no such bound.
    package var footprintBytes: Int?
    /// The entry's `min_level`: the rules by which it is applied.
    package var level: UInt32
    /// Whether checks that compare several objects wait for the end of a deploy. A stack may pass a port from one of
    /// its services to another, and it changes templates together with the services that use them.
    package var defersCrossChecks = false
    /// Whether a service may name values that no driver has given yet, since it is held back until then.
    package var awaitsValues = false
    /// Whether the command is only tried out, so that no driver has given a new secret its value.
    package var isPreview = false

    /// The old rules that hold for this entry.
    package var earlier: EarlierRules { EarlierRules(level: level) }

    package init(index: Index, time: Timestamp, level: UInt32 = FeatureLevel.own) {
        self.index = index
        self.time = time
        self.level = level
    }
}
