import Bytes
import Cryptography
import Model
import RaftLog

/// The unencrypted header of a backup, which names its recipient. `proto/README.md`, "Backup".
package struct BackupHeader: Equatable, Sendable {
    package var recipient: BackupRecipient
    let ephemeral: PublicKey
    var version = Self.newestVersion

    package static let byteCount = 136
    static let magic = Bytes(utf8: "CNCLBAK1")
    static let newestVersion: UInt32 = 2
    /// Where the checksum is, from version 2 on.
    private static let checksumRange = 20..<24
    /// The bytes that precede the commitment, and to which the key is bound.
    private static let boundBytes = 104

    /// - Throws: `BackupError`: `cut` for fewer bytes than a header has.
    package init(_ bytes: Bytes) throws(BackupError) {
        let isSummed = bytes.count >= Self.byteCount && bytes.slice(Self.checksumRange).array == Self.checksum(bytes)
        guard isSummed || bytes.prefix(8).elementsEqual(Self.magic.prefix(bytes.count)) else { throw .foreign }
        guard bytes.count >= Self.byteCount else { throw .cut }
        version = bytes.word(at: 8)
        // Without the checksum a flipped bit would send the user looking for another key, or another program.
        guard isSummed || version == 1 else { throw .damaged }
        guard version <= Self.newestVersion else { throw .newer(version) }
        var recipient = BackupRecipient()
        recipient.passes = bytes.word(at: 12)
        recipient.memoryKiB = bytes.word(at: 16)
        if recipient.passes > 0 { recipient.salt = bytes.slice(24..<40).copied() }
        recipient.key = bytes.slice(40..<72).copied()
        self.recipient = recipient
        guard recipient.isValid, let ephemeral = PublicKey(bytes.slice(72..<104)) else { throw .damaged }
        self.ephemeral = ephemeral
        // Bytes that parsing ignores must have their expected values too.
        guard bound == bytes.slice(0..<Self.boundBytes) else { throw .damaged }
    }

    init(_ recipient: BackupRecipient, ephemeral: PublicKey) {
        self.recipient = recipient
        self.ephemeral = ephemeral
    }

    var bound: Bytes {
        var bytes = Self.magic.array
        for word in [version, recipient.passes, recipient.memoryKiB, 0] { bytes.append(word: word) }
        bytes += recipient.salt.isEmpty ? Bytes([UInt8](repeating: 0, count: 16)) : recipient.salt
        bytes += recipient.key
        bytes += ephemeral.bytes
        if version > 1 { bytes.replaceSubrange(Self.checksumRange, with: Self.checksum(Bytes(bytes))) }
        return Bytes(bytes)
    }

    /// The checksum of the bytes between magic and commitment, excluding the checksum itself.
    private static func checksum(_ header: Bytes) -> [UInt8] {
        let covered =
            header.slice(magic.count..<checksumRange.lowerBound).array
            + header.slice(checksumRange.upperBound..<boundBytes).array
        var sum: [UInt8] = []
        sum.append(word: CRC32C.of(Bytes(covered)))
        return sum
    }

    /// The key of this one file, from either end's private key and the other's public one.
    func deriveFileKey(_ own: AgreementKey, _ other: PublicKey) throws(CryptographyError) -> CommittedKey {
        let context = Bytes(Array("conclave/backup/v1\0".utf8) + bound.array)
        return CommittedKey(from: try own.agree(with: other), input: context, personal: "cncl-backup")
    }
}

/// Seals and opens the chunks of one backup, in order: each one's number is its nonce.
final class BackupSeal {
    enum Kind: UInt8 {
        case head = 0
        case keys = 1
        case deflated = 2
        case plain = 3
        case end = 4
    }

    /// The unencrypted part of a chunk.
    struct Frame {
        static let byteCount = 16
        var length: Int
        var covers: Int
        var kind: Kind
        /// The size of the whole chunk.
        var byteCount: Int { Self.byteCount + length + XChaCha.tagBytes }

        init(_ kind: Kind, length: Int, covers: Int) {
            self.length = length
            self.covers = covers
            self.kind = kind
        }

        /// `nil`: the bytes are not a valid frame.
        init?(_ bytes: Bytes) {
            guard let kind = Kind(rawValue: bytes[8]), bytes.slice(9..<16).allSatisfy({ $0 == 0 }) else { return nil }
            self.init(kind, length: Int(bytes.word(at: 0)), covers: Int(bytes.word(at: 4)))
            guard length <= LogLimits.chunkBytes, covers <= LogLimits.chunkBytes else { return nil }
        }

        var bytes: [UInt8] {
            var bytes: [UInt8] = []
            bytes.append(word: UInt32(length))
            bytes.append(word: UInt32(covers))
            return bytes + [kind.rawValue, 0, 0, 0, 0, 0, 0, 0]
        }
    }

    private let key: SecretBytes
    private var number: UInt64 = 0

    init(_ key: consuming SecretBytes) { self.key = key }

    private func nextNonce() -> InlineArray<3, UInt64> {
        defer { number += 1 }
        return [number.littleEndian, 0, 0]
    }

    /// Appends a chunk that holds `text`.
    func seal(_ kind: Kind, _ text: UnsafeRawBufferPointer, covers: Int, to output: inout [UInt8]) {
        precondition(text.count <= LogLimits.chunkBytes, "a chunk of \(text.count) bytes")
        let frame = Frame(kind, length: text.count, covers: covers).bytes
        output += frame
        let start = output.count
        // An array of zeros: repeated elements would be appended one by one.
        output += [UInt8](repeating: 0, count: text.count + XChaCha.tagBytes)
        let nonce = nextNonce()
        unsafe output.withUnsafeMutableBytes { output in
            unsafe frame.span.withUnsafeBytes { frame in
                unsafe nonce.span.withUnsafeBytes { nonce in
                    unsafe XChaCha.seal(
                        text, into: UnsafeMutableRawBufferPointer(rebasing: output[start...]), nonce: nonce,
                        associated: frame, key: key)
                }
            }
        }
    }

    /// Opens the whole chunk `chunk` into `output`, which has as many bytes as its text.
    func open(_ chunk: Bytes, into output: UnsafeMutableRawBufferPointer) throws(CryptographyError) {
        let nonce = nextNonce()
        try unsafe chunk.withUnsafeBytes { (chunk: UnsafeRawBufferPointer) throws(CryptographyError) in
            try unsafe nonce.span.withUnsafeBytes { (nonce: UnsafeRawBufferPointer) throws(CryptographyError) in
                try unsafe XChaCha.open(
                    UnsafeRawBufferPointer(rebasing: chunk[Frame.byteCount...]), into: output, nonce: nonce,
                    associated: UnsafeRawBufferPointer(rebasing: chunk[..<Frame.byteCount]), key: key)
            }
        }
    }
}

extension [UInt8] {
    /// Little-endian.
    fileprivate mutating func append(word: UInt32) {
        for shift in stride(from: UInt32(0), to: 32, by: 8) { append(UInt8(truncatingIfNeeded: word >> shift)) }
    }
}

extension Bytes {
    /// Little-endian.
    fileprivate func word(at offset: Int) -> UInt32 {
        (0..<4).reduce(0) { $0 | UInt32(self[offset + $1]) << UInt32(8 * $1) }
    }
}
