import Bytes
import Wire

/// The operator's settings for a node. `NodeSpec` in `proto/model.proto`.
@frozen
public struct NodeSpec: Message {
    public var labels = StringMap()
    public var availability = Availability.unspecified
    /// The desired role.
    public var role = Role.unspecified
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.map(1, "labels", &labels)
        try coder.enumeration(2, "availability", &availability)
        try coder.enumeration(3, "role", &role)
        try coder.unknown(&unknown)
    }
}

/// A node's description of itself. `NodeDescription` in `proto/model.proto`.
@frozen
public struct NodeDescription: Message {
    public var hostname = ""
    public var os = ""
    public var architecture = ""
    /// Processors, in billionths.
    public var cpuNano: UInt64 = 0
    public var memoryBytes: UInt64 = 0
    /// The version of Conclave.
    public var version = ""
    /// The attribute that holds the socket of the engine that the daemon found; it stays while that engine is down.
    package static let engineAttribute = "engine"
    /// The abilities and limitations of the node's runners.
    public var attributes = StringMap()
    public var protection = Protection.unspecified
    /// The kinds of tasks that the node can run now, `process` and `container`; other kinds are not assigned to it.
    public var runners: [String] = []
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.string(1, "hostname", &hostname)
        try coder.string(2, "os", &os)
        try coder.string(3, "architecture", &architecture)
        try coder.uint64(4, "cpu_nano", &cpuNano)
        try coder.uint64(5, "memory_bytes", &memoryBytes)
        try coder.string(6, "version", &version)
        try coder.map(7, "attributes", &attributes)
        try coder.enumeration(8, "protection", &protection)
        try coder.strings(9, "runners", &runners)
        try coder.unknown(&unknown)
    }
}

/// The leader's observation of a node. `NodeStatus` in `proto/model.proto`.
@frozen
public struct NodeStatus: Message {
    public var state = NodeState.unspecified
    public var message = ""
    /// The address that the node's session comes from.
    public var address = ""
    public var since = Timestamp.zero
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "state", &state)
        try coder.string(2, "message", &message)
        try coder.string(3, "address", &address)
        try coder.uint64(4, "since", &since)
        try coder.unknown(&unknown)
    }
}

/// A process with an identity; a row of the node table, which lists the nodes that may connect. `Node` in
/// `proto/model.proto`.
@frozen
public struct Node: Message {
    public var id = NodeID.none
    public var meta: Meta?
    public var name = ""
    public var spec: NodeSpec?
    /// The role in force.
    public var role = Role.unspecified
    public var description: NodeDescription?
    public var status: NodeStatus?
    /// None for a worker.
    public var member = MemberID.none
    /// The incarnation of the node's state directory.
    public var incarnation = Incarnation.none
    /// Where other nodes reach it: `host:port`.
    public var address = ""
    /// Its X25519 public key; 32 bytes.
    public var key = Bytes()
    /// The serial of the node's certificate.
    public var serial = Serial.none
    /// Still accepted until `previous_until`.
    public var previousSerial = Serial.none
    public var previousUntil = Timestamp.zero
    public var certificateEnd = Timestamp.zero
    /// The handle of the node's link ticket; no other ticket opens its links.
    public var ticket = Handle.none
    public var ticketEpoch: UInt32 = 0
    public var memberState = MemberState.unspecified
    /// The commitment of the cluster keys that the node acknowledged; 32 bytes.
    public var keyringCommitment = Bytes()
    public var engineVersion = ""
    /// The node's description when it joined, or as an operator accepted it since; the source of its platform and
    /// attributes. Absent: `description` is used.
    public var accepted: NodeDescription?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "id", &id)
        try coder.message(2, "meta", &meta)
        try coder.string(3, "name", &name)
        try coder.message(4, "spec", &spec)
        try coder.enumeration(5, "role", &role)
        try coder.message(6, "description", &description)
        try coder.message(7, "status", &status)
        try coder.uint64(8, "member", &member)
        try coder.bytes(9, "incarnation", &incarnation)
        try coder.string(10, "address", &address)
        try coder.bytes(11, "key", &key)
        try coder.bytes(12, "serial", &serial)
        try coder.bytes(13, "previous_serial", &previousSerial)
        try coder.uint64(14, "previous_until", &previousUntil)
        try coder.uint64(15, "certificate_end", &certificateEnd)
        try coder.bytes(16, "ticket", &ticket)
        try coder.uint32(17, "ticket_epoch", &ticketEpoch)
        try coder.enumeration(18, "member_state", &memberState)
        try coder.bytes(19, "keyring_commitment", &keyringCommitment)
        try coder.string(20, "engine_version", &engineVersion)
        try coder.message(21, "accepted", &accepted)
        try coder.unknown(&unknown)
    }
}

/// A manager's address. `ManagerAddress` in `proto/model.proto`.
@frozen
public struct ManagerAddress: Message {
    public var nodeID = NodeID.none
    public var address = ""
    /// The serial of the manager's certificate.
    public var serial = Serial.none
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "node_id", &nodeID)
        try coder.string(2, "address", &address)
        try coder.bytes(3, "serial", &serial)
        try coder.unknown(&unknown)
    }
}
