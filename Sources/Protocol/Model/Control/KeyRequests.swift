import Bytes
import Wire

/// Shows the unlock key, once no newer one is on its way. The answer is a `ShownToken`, and `Reply.version` is the
/// key's epoch. `GetUnlockKey` in `proto/control.proto`.
@frozen
public struct GetUnlockKey: Message {
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.unknown(&unknown)
    }
}

/// Unlocks the manager that is asked. `UnlockNode` in `proto/control.proto`.
@frozen
public struct UnlockNode: Message {
    /// The text of the unlock key, the passphrase, or the content of the unlock file.
    public var key: SecretBox?
    /// In place of unlocking: lets the output of the daemon's unlock command open its keyring, and proves that.
    public var addsCommand = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.secret(1, "key", &key)
        try coder.bool(2, "adds_command", &addsCommand)
        try coder.unknown(&unknown)
    }
}

/// The cluster's keys, and how far their turn has come. `KeyStatus` in `proto/control.proto`.
@frozen
public struct KeyStatus: Message {
    /// Ed25519; 32 bytes.
    public var rootKey = Bytes()
    public var rootEpoch: UInt32 = 0
    public var payloadEpoch: UInt32 = 0
    public var linkEpoch: UInt32 = 0
    /// Whether new keys are wanted or staged.
    public var turning = false
    /// Replaced keys that something still names.
    public var oldKeys: [KeyEpoch] = []
    /// The entry through which managers must purge their disks; see `MemberStatus.purged`.
    public var purge = Index.zero
    /// The nodes that have certificates.
    public var nodes: UInt64 = 0
    /// The nodes that have stored a certificate under the current root.
    public var nodesOnRoot: UInt64 = 0
    /// The nodes that have stored a ticket of the current link key.
    public var nodesOnLink: UInt64 = 0
    /// The names of up to 20 nodes that lack one of the two.
    public var behind: [String] = []
    /// How many of the nodes that lack one are not ready.
    public var nodesAway: UInt64 = 0
    public var autolock = false
    public var peerUnlock = false
    /// Whether a passphrase is set.
    public var passphrase = false
    public var certificateSeconds: UInt64 = 0
    public var noDefaultLock = false
    /// Copies of a disk from before it was locked have the present root.
    public var rootWasUnlocked = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "root_key", &rootKey)
        try coder.uint32(2, "root_epoch", &rootEpoch)
        try coder.uint32(3, "payload_epoch", &payloadEpoch)
        try coder.uint32(4, "link_epoch", &linkEpoch)
        try coder.bool(5, "turning", &turning)
        try coder.messages(6, "old_keys", &oldKeys)
        try coder.uint64(7, "purge", &purge)
        try coder.uint64(8, "nodes", &nodes)
        try coder.uint64(9, "nodes_on_root", &nodesOnRoot)
        try coder.uint64(10, "nodes_on_link", &nodesOnLink)
        try coder.strings(11, "behind", &behind)
        try coder.uint64(12, "nodes_away", &nodesAway)
        try coder.bool(13, "autolock", &autolock)
        try coder.bool(14, "peer_unlock", &peerUnlock)
        try coder.bool(15, "passphrase", &passphrase)
        try coder.uint64(16, "certificate_seconds", &certificateSeconds)
        try coder.bool(17, "no_default_lock", &noDefaultLock)
        try coder.bool(18, "root_was_unlocked", &rootWasUnlocked)
        try coder.unknown(&unknown)
    }
}
