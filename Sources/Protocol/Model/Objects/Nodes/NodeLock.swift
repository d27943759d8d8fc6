import Wire

/// What opens a manager's keyring. `NodeLock` in `proto/model.proto`.
@frozen
public struct NodeLock: Message {
    /// Otherwise its key lies beside it. The unlock key opens every locked keyring.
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
    public var unknown = UnknownFields()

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
        try coder.unknown(&unknown)
    }
}
