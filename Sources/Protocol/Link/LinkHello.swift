import Bytes
import Model

/// The unencrypted first bytes of a link: its purpose, and which pre-shared key opens it. `proto/README.md` §2.1.
package struct LinkHello: Equatable, Sendable {
    package enum Purpose: UInt8, Sendable {
        /// Between nodes of a cluster; the handle is a link ticket's.
        case node = 1
        /// From a joining node; the handle is a join token's.
        case join = 2
        /// From a locked manager; the handle is its node ID, and the epoch is that of the unlock key.
        case unlock = 3
        /// From a locked manager that may have been demoted; the handle is its link ticket's.
        case readmit = 4
        /// To a locked manager, whose node ID is the handle. It answers with the key of its requests; there is no handshake.
        case locate = 5
        /// From a user; the epoch and the handle are zero.
        case user = 6
        /// From a node that asks a manager for a half of its key; the handle is its link ticket's.
        case pair = 7
        /// From a node that holds such a half, to a manager that may be locked; the handle names their pair.
        case hold = 8
    }

    package var purpose: Purpose
    /// Epoch of the cluster's link key; 0 when joining.
    package var epoch: UInt32
    package var handle: Handle
    /// Whether this is the bulk connection of an existing link.
    package var wantsBulk = false

    package static let byteCount = 32
    static let version: UInt8 = 1
    static let suite: UInt8 = 1

    package init(purpose: Purpose, epoch: UInt32, handle: Handle) {
        self.purpose = purpose
        self.epoch = epoch
        self.handle = handle
    }

    /// - Throws: `LinkError.notALink` or `.version`; every unassigned bit must be zero.
    package init(_ bytes: Bytes) throws(LinkError) {
        precondition(bytes.count == Self.byteCount, "a hello of \(bytes.count) bytes")
        guard bytes.slice(0..<4) == Bytes(utf8: "CNCL") else { throw .notALink }
        guard bytes[4] == Self.version, bytes[5] == Self.suite else { throw .version(bytes[4]) }
        guard let purpose = Purpose(rawValue: bytes[6]), bytes[7] & ~1 == 0 else { throw .notALink }
        guard bytes[12..<16].allSatisfy({ $0 == 0 }) else { throw .notALink }
        self.purpose = purpose
        wantsBulk = bytes[7] & 1 == 1
        // A joining node makes one request, and has no link to add a bulk connection to.
        guard !wantsBulk || purpose == .node else { throw .notALink }
        epoch = bytes[8..<12].reduce(0) { $0 << 8 | UInt32($1) }
        handle = unsafe bytes.slice(16..<32).withUnsafeBytes { unsafe Handle(bytes: $0) }
    }

    package func encoded() -> Bytes {
        var bytes = Array("CNCL".utf8)
        bytes += [Self.version, Self.suite, purpose.rawValue, wantsBulk ? 1 : 0]
        for shift in stride(from: 24, through: 0, by: -8) { bytes.append(UInt8(truncatingIfNeeded: epoch >> shift)) }
        bytes += [0, 0, 0, 0]
        unsafe handle.withUnsafeBytes { unsafe bytes.append(contentsOf: $0) }
        return Bytes(bytes)
    }

    /// The prologue that binds the handshake to every unencrypted byte before it.
    var prologue: Bytes { Bytes(Array("conclave/link/v1".utf8) + [0] + encoded().array) }
}
