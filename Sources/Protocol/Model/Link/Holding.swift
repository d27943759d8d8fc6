import Bytes
import Wire

/// What a manager and a holder of its key tell each other. Type 13, the only frame on their connection. Level 14.
/// `Holding` in `proto/link.proto`.
@frozen
public struct Holding: Message {
    /// The holder's half; 32 bytes. The manager sends a new one, and the holder shows the one that it has.
    public var half: SecretBox?
    /// From a holder that asks for a half: the pairs that it has.
    public var pairs: [Handle] = []
    /// From the holder: it is about to leave the cluster.
    public var leaves = false
    /// From the manager: its keyring no longer needs this holder, which deletes its halves.
    public var isReleased = false
    /// With that: the manager has stored its key plainly again.
    public var isUnlocked = false

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.secret(1, "half", &half)
        try coder.bytes(2, "pairs", &pairs)
        try coder.bool(3, "leaves", &leaves)
        try coder.bool(4, "is_released", &isReleased)
        try coder.bool(5, "is_unlocked", &isUnlocked)
        coder.dropUnknown()
    }
}
