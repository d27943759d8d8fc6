import Bytes
import Model

/// The context that one entry's commands share.
struct ApplyContext {
    var index: Index
    var time: Timestamp
    var actor: Actor?
    /// The entry's ciphertext. Code that stores it makes a copy, which keeps no frame alive.
    var sealed: Bytes
    /// `nil`: the entry is from a version that had no such bound.
    var footprintBytes: Int?
    /// The entry's `min_level`: the rules by which it is applied.
    var level = FeatureLevel.own
    /// Whether ports are compared later: a stack may pass a port from one of its services to another.
    /// So are templates and the services that use them, which a stack changes together.
    var defersCrossChecks = false
    /// Whether a service may name values that no driver has given yet, since it is held back until then.
    var awaitsValues = false
    /// Whether the command is only tried out, so that no driver has given a new secret its value.
    var isPreview = false
}
