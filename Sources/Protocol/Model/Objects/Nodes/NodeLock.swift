import Wire

/// What opens a manager's keyring. `NodeLock` in `proto/model.proto`.
@frozen
public struct NodeLock: Message {
    /// Otherwise its key lies beside it, or is about to.
    public var isLocked = false
    public var passphrase = false
    public var peers = false
    public var file = false
    /// The unlock file is in the state directory's file system.
    public var fileIsBesideState = false
    /// The unlock file is a credential of systemd.
    public var fileIsCredential = false
    public var command = false
    /// Why the unlock command would not open it.
    @Boxed public var commandFault: Fault?
    /// The recovery key opens it. Level 14.
    public var recoveryKey = false
    /// When the default lock took the key off the disk, by the manager's clock; 0: it has not. Level 14.
    public var since = Timestamp.zero
    /// The manager's TPM is an opener.
    public var tpm = false
    /// Why the manager's TPM can't be used.
    @Boxed public var tpmFault: Fault?
    /// The nodes that hold a half of its key, and those that are asked to.
    public var holders: [LockHolder] = []
    public var unknown = UnknownFields()

    /// Each holder is one more way to open the keyring, and one more disk that is worth stealing with it.
    package static let mostHolders = 4

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bool(1, "is_locked", &isLocked)
        try coder.bool(2, "passphrase", &passphrase)
        try coder.bool(3, "peers", &peers)
        try coder.bool(4, "file", &file)
        try coder.bool(5, "file_is_beside_state", &fileIsBesideState)
        try coder.bool(6, "file_is_credential", &fileIsCredential)
        try coder.bool(7, "command", &command)
        try coder.message(8, "command_fault", &_commandFault)
        try coder.bool(9, "recovery_key", &recoveryKey)
        try coder.uint64(10, "since", &since)
        try coder.bool(11, "tpm", &tpm)
        try coder.message(12, "tpm_fault", &_tpmFault)
        try coder.messages(13, "holders", &holders)
        try coder.unknown(&unknown)
    }
}

/// A node that opens a manager's keyring with its half of a key. Level 14. `LockHolder` in `proto/model.proto`.
@frozen
public struct LockHolder: Message {
    public var nodeID = NodeID.none
    public var name = ""
    /// Otherwise the node has no half yet.
    public var isPaired = false
    /// It has not shown its half lately.
    public var isSilent = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "node_id", &nodeID)
        try coder.string(2, "name", &name)
        try coder.bool(3, "is_paired", &isPaired)
        try coder.bool(4, "is_silent", &isSilent)
        try coder.unknown(&unknown)
    }
}
