import Bytes
import Wire

/// Asks a node for `Renew`. Type 42, from the leader. `RenewalDue` in `proto/session.proto`.
@frozen
public struct RenewalDue: Message {
    /// The serial in the node's row.
    public var serial = Serial.none
    /// Whether that certificate must be replaced; otherwise the node only confirms that it holds it.
    public var due = false
    /// The leader's wall clock.
    public var time = Timestamp.zero

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "serial", &serial)
        try coder.bool(2, "due", &due)
        try coder.uint64(3, "time", &time)
        coder.dropUnknown()
    }
}

/// Asks for a certificate, or confirms one. Type 43. `Renew` in `proto/session.proto`.
@frozen
public struct Renew: Message {
    /// The serial of the certificate on the node's disk.
    public var held = Serial.none
    /// The public half of the node's next key, which is on its disk; 32 bytes. Empty: none is asked for.
    public var key = Bytes()
    /// The node's wall clock.
    public var time = Timestamp.zero
    /// Why the node could not store a key or a certificate.
    public var problem = ""

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "held", &held)
        try coder.bytes(2, "key", &key)
        try coder.uint64(3, "time", &time)
        try coder.string(4, "problem", &problem)
        coder.dropUnknown()
    }
}

/// The answer to `Renew`. Type 44. `Renewed` in `proto/session.proto`.
@frozen
public struct Renewed: Message {
    /// The new certificate and ticket, or the refusal; absent: nothing is due.
    @Boxed public var identity: EnrolAnswer?

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "identity", &_identity)
        coder.dropUnknown()
    }
}
