import Bytes
import Wire

/// The public half of the key that opens every manager's keyring and every automatic backup. Level 14. `RecoveryKey` in `proto/model.proto`.
@frozen
public struct RecoveryKey: Message {
    /// X25519; 32 bytes.
    public var key = Bytes()
    /// The absolute path at which a client has saved the private half; empty: it was only shown.
    public var file = ""
    /// Set by apply, like the next field.
    public var since = Timestamp.zero
    /// It has replaced another key.
    public var isReplacement = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "key", &key)
        try coder.string(2, "file", &file)
        try coder.uint64(3, "since", &since)
        try coder.bool(4, "is_replacement", &isReplacement)
        try coder.unknown(&unknown)
    }
}
