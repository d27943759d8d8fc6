import Bytes
import Wire

/// The recipient of a backup: a public key, and how to derive the private key from a passphrase. `BackupRecipient` in
/// `proto/model.proto`.
@frozen
public struct BackupRecipient: Message {
    /// X25519; 32 bytes.
    public var key = Bytes()
    /// 16 bytes; empty: there is no passphrase.
    public var salt = Bytes()
    /// Argon2id's number of passes.
    public var passes: UInt32 = 0
    /// Argon2id's memory cost.
    public var memoryKiB: UInt32 = 0
    public var unknown = UnknownFields()

    /// Above these limits a forged header could make opening the file take minutes, or all memory.
    public static let mostPasses: UInt32 = 10
    public static let mostMemoryKiB: UInt32 = 1 << 20
    public static let leastMemoryKiB: UInt32 = 8

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "key", &key)
        try coder.bytes(2, "salt", &salt)
        try coder.uint32(3, "passes", &passes)
        try coder.uint32(4, "memory_kib", &memoryKiB)
        try coder.unknown(&unknown)
    }

    /// Whether a backup can be sealed to this recipient. Check it for any recipient that comes from outside.
    public var isValid: Bool {
        guard key.count == 32 else { return false }
        if salt.isEmpty { return passes == 0 && memoryKiB == 0 }
        return salt.count == 16 && (1...Self.mostPasses).contains(passes)
            && (Self.leastMemoryKiB...Self.mostMemoryKiB).contains(memoryKiB)
    }
}

/// Requests a backup of the cluster, which arrives in `BackupChunk`s on the request's stream. `CreateBackup` in
/// `proto/control.proto`.
@frozen
public struct CreateBackup: Message {
    public var recipient: BackupRecipient?
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "recipient", &recipient)
        try coder.unknown(&unknown)
    }
}

/// Bytes of a backup's file. Type 60. `BackupChunk` in `proto/control.proto`.
@frozen
public struct BackupChunk: Message {
    public var data = Bytes()
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public init(_ data: Bytes) { self.data = data }

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.bytes(1, "data", &data)
        try coder.unknown(&unknown)
    }
}

/// Starts a cluster from a backup, which follows in `BackupChunk`s, with this node as its only manager.
/// `RestoreCluster` in `proto/control.proto`.
@frozen
public struct RestoreCluster: Message {
    /// The private key that opens the backup; 32 bytes.
    public var key: SecretBox?
    public var advertise = ""
    public var availability = Availability.unspecified
    public var name = ""
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.secret(1, "key", &key)
        try coder.string(2, "advertise", &advertise)
        try coder.enumeration(3, "availability", &availability)
        try coder.string(4, "name", &name)
        try coder.unknown(&unknown)
    }
}
