import Bytes
import Cryptography
import Model
import Wire

/// Seals and opens the records of one segment. `proto/README.md`, "Record".
final class SegmentSeal {
    private static let domain = "conclave/log/v1".utf8 + [0]

    let header: SegmentHeader
    let name: String
    private let key: CommittedKey
    /// Domain, hash of the header, then room for the record's clear bytes and the previous tag: 148 bytes.
    private var associated: [UInt8]

    init(_ header: SegmentHeader, _ key: consuming CommittedKey) {
        self.header = header
        name = header.name
        self.key = key
        associated = [UInt8](repeating: 0, count: 148)
        associated.replaceSubrange(0..<16, with: Self.domain)
        associated.put(BLAKE2b.digest(Bytes(header.page)), at: 16)
    }

    /// Appends `record` sealed to `buffer`, and returns its tag.
    func seal(
        _ record: LogRecord, isLast: Bool, ordinal: UInt64, durable: UInt64, after tag: Bytes,
        random: inout some RandomNumberGenerator, to buffer: inout [UInt8]
    ) -> Bytes {
        let start = buffer.count
        buffer.appendZeros(RecordHead.bytes)
        record.append(to: &buffer)
        let length = buffer.count - start - RecordHead.bytes
        precondition((1...LogLimits.recordBytes).contains(length), "a record of \(length) bytes")
        let end = start + RecordHead.recordBytes(length)
        buffer.appendZeros(end - buffer.count)
        buffer.put(UInt32(length), at: start)
        buffer[start + 8] = 1
        buffer[start + 9] = isLast ? 1 : 0
        buffer.put(header.keyID, at: start + 12)
        buffer.put(ordinal, at: start + 16)
        buffer.put(durable, at: start + 24)
        buffer.put(header.salt, at: start + 32)
        buffer.put(header.seq, at: start + 40)
        buffer.put(header.identity.incarnation, at: start + 48)
        unsafe buffer.withUnsafeMutableBytes { all in
            let record = unsafe UnsafeMutableRawBufferPointer(rebasing: all[start..<end])
            unsafe Random.fill(UnsafeMutableRawBufferPointer(rebasing: record[64..<88]), from: &random)
            unsafe associate(UnsafeRawBufferPointer(record), tag)
            unsafe associated.withUnsafeBytes { associated in
                unsafe XChaCha.seal(
                    UnsafeRawBufferPointer(rebasing: record[88..<88 + length]),
                    into: UnsafeMutableRawBufferPointer(rebasing: record[88..<104 + length]),
                    nonce: UnsafeRawBufferPointer(rebasing: record[64..<88]), associated: associated, key: key.key)
            }
            unsafe record.storeBytes(
                of: RecordHead.checksum(UnsafeRawBufferPointer(record)).littleEndian, toByteOffset: 4, as: UInt32.self)
        }
        return Bytes(buffer[start + 88 + length..<start + 104 + length])
    }

    /// Opens the record at `offset`, whose head was read; `nil`: it was not sealed for this log and position.
    func open(_ file: Bytes, at offset: Int, _ head: RecordHead, after tag: Bytes) -> (plaintext: Bytes, tag: Bytes)? {
        let end = offset + 104 + head.length
        let record = file.slice(offset..<end)
        var isForged = false
        let array = unsafe [UInt8](unsafeUninitializedCapacity: head.length) { output, count in
            unsafe record.withUnsafeBytes { record in
                unsafe associate(record, tag)
                unsafe associated.withUnsafeBytes { associated in
                    do throws(CryptographyError) {
                        try unsafe XChaCha.open(
                            UnsafeRawBufferPointer(rebasing: record[88...]),
                            into: UnsafeMutableRawBufferPointer(start: output.baseAddress, count: head.length),
                            nonce: UnsafeRawBufferPointer(rebasing: record[64..<88]), associated: associated,
                            key: key.key)
                        count = head.length
                    } catch {
                        isForged = true
                    }
                }
            }
        }
        return isForged ? nil : (Bytes(array), file.slice(end - 16..<end).copied())
    }

    /// Completes the associated data for one record.
    private func associate(_ record: UnsafeRawBufferPointer, _ tag: Bytes) {
        precondition(tag.count == RecordHead.tagBytes, "a tag of \(tag.count) bytes")
        unsafe associated.withUnsafeMutableBytes { associated in
            unsafe UnsafeMutableRawBufferPointer(rebasing: associated[48..<52])
                .copyMemory(from: UnsafeRawBufferPointer(rebasing: record[0..<4]))
            unsafe UnsafeMutableRawBufferPointer(rebasing: associated[52..<132])
                .copyMemory(from: UnsafeRawBufferPointer(rebasing: record[8..<88]))
            unsafe tag.withUnsafeBytes {
                unsafe UnsafeMutableRawBufferPointer(rebasing: associated[132..<148]).copyMemory(from: $0)
            }
        }
    }
}
