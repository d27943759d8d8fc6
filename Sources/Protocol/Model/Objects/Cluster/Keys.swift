import Bytes
import Wire

/// The purpose of a key that a cluster can rotate.
@frozen
public struct KeyKind: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    @inlinable public static var unspecified: KeyKind { KeyKind(rawValue: 0) }
    /// Wraps the keys of values.
    public static let payload = KeyKind(rawValue: 1)
    /// Link tickets derive from it.
    public static let link = KeyKind(rawValue: 2)
    /// Signs issuing keys.
    public static let root = KeyKind(rawValue: 3)
    /// Opens the managers' keyrings.
    public static let unlock = KeyKind(rawValue: 4)
    /// Seals one manager's log; the cluster's state never names it.
    public static let log = KeyKind(rawValue: 5)
    public static let names: [(Int32, String)] = [
        (0, "KEY_KIND_UNSPECIFIED"),
        (1, "KEY_KIND_PAYLOAD"),
        (2, "KEY_KIND_LINK"),
        (3, "KEY_KIND_ROOT"),
        (4, "KEY_KIND_UNLOCK"),
        (5, "KEY_KIND_LOG"),
    ]
}

/// The cluster keys that managers must hold, and the rotation that is under way. `KeyState` in `proto/model.proto`.
@frozen
public struct KeyState: Message {
    /// Every key that is staged, in use, or still named by an envelope or a row.
    public var keys: [KeyEpoch] = []
    /// The highest epoch ever staged; the keys of one rotation share an epoch.
    public var lastEpoch: UInt32 = 0
    /// The epoch whose keys are being handed out and are not in use yet; 0: none.
    public var stagedEpoch: UInt32 = 0
    /// The kinds that the next rotation replaces.
    public var wanted: [KeyKind] = []
    /// Each manager rotates its log key once it has applied this entry, which made something obsolete.
    public var purge = Index.zero
    /// The entry that last put a link key or a root in use: workers can't reconnect to a cluster restored from an older
    /// backup. Level 6.
    public var turned = Index.zero
    /// The epoch of a root that has rested on an unlocked disk while the cluster had secrets; 0: none. Level 14.
    public var unlockedRoot: UInt32 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.messages(1, "keys", &keys)
        try coder.uint32(2, "last_epoch", &lastEpoch)
        try coder.uint32(3, "staged_epoch", &stagedEpoch)
        try coder.enumerations(4, "wanted", &wanted)
        try coder.uint64(5, "purge", &purge)
        try coder.uint64(6, "turned", &turned)
        try coder.uint32(7, "unlocked_root", &unlockedRoot)
        try coder.unknown(&unknown)
    }
}

/// One root of the cluster, vouched for by the root before it. `RootTransition` in `proto/model.proto`.
@frozen
public struct RootTransition: Message {
    public var epoch: UInt32 = 0
    /// Ed25519; 32 bytes.
    public var key = Bytes()
    /// By the previous root; 64 bytes. Empty for the cluster's first root.
    public var signature = Bytes()
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint32(1, "epoch", &epoch)
        try coder.bytes(2, "key", &key)
        try coder.bytes(3, "signature", &signature)
        try coder.unknown(&unknown)
    }
}

/// How the managers' keyrings are locked. `LockPolicy` in `proto/model.proto`.
@frozen
public struct LockPolicy: Message {
    /// The entry that last changed the policy.
    public var revision = Index.zero
    public var autolock = false
    /// The epoch of the unlock key in force; 0: keyrings are not locked.
    public var epoch: UInt32 = 0
    /// The public half of the last unlock key that an operator saw, which works until one has seen the new key.
    public var previousKey = Bytes()
    /// Absent: no passphrase opens a keyring.
    public var passphrase: BackupRecipient?
    /// Whether managers refuse to unlock each other.
    public var noPeerUnlock = false
    /// No operator has seen any unlock key yet, so keyrings stay unlocked: nobody could open them.
    public var unseen = false
    /// Absent: the cluster has none. Level 14.
    @Boxed public var recoveryKey: RecoveryKey?
    /// Whether managers stay unlocked although they could have openers. Level 14.
    public var noDefaultLock = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "revision", &revision)
        try coder.bool(2, "autolock", &autolock)
        try coder.uint32(3, "epoch", &epoch)
        try coder.bytes(4, "previous_key", &previousKey)
        try coder.message(5, "passphrase", &passphrase)
        try coder.bool(6, "no_peer_unlock", &noPeerUnlock)
        try coder.bool(7, "unseen", &unseen)
        try coder.message(8, "recovery_key", &_recoveryKey)
        try coder.bool(9, "no_default_lock", &noDefaultLock)
        try coder.unknown(&unknown)
    }
}
