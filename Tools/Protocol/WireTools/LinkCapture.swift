import Bytes
import Model
import Noise

/// One direction of a link as it was on the wire, opened with a key log: `proto/README.md` §2.
package enum LinkCapture {
    /// Whether a capture begins as a dialler's half does.
    package static func isDiallers(_ bytes: Bytes) -> Bool { bytes.starts(with: Array("CNCL".utf8)) }

    /// The stream of frames inside the records.
    ///
    /// - Throws: `Failure` if the bytes are not a link, its key is missing, or a record does not open.
    package static func open(_ bytes: Bytes, _ keys: KeyLog) throws(Failure) -> Bytes {
        var offset = 0
        let key: Bytes?
        if isDiallers(bytes) {
            offset = 32
            let first = try piece(bytes, &offset).prefix(32)
            key = keys.lines.first { $0.dialler.elementsEqual(first) }?.diallerKey
            _ = try piece(bytes, &offset)
        } else {
            let second = try piece(bytes, &offset).prefix(32)
            key = keys.lines.first { $0.acceptor.elementsEqual(second) }?.acceptorKey
        }
        guard let key else {
            throw Failure(
                .notFound, "the key log has no line for this link",
                try: "capture with a test's client, which writes the keys of its own links")
        }
        var cipher = TransportCipher(key: SecretBox(SecretBytes(copying: key)))
        var plain: [UInt8] = []
        while offset < bytes.count {
            let start = offset
            let record = try piece(bytes, &offset)
            guard record.count > TransportCipher.tagBytes else { throw damaged(start, "it is too short") }
            let count = record.count - TransportCipher.tagBytes
            do throws(NoiseError) {
                let room = UnsafeMutableRawBufferPointer.allocate(byteCount: count, alignment: 1)
                defer { unsafe room.deallocate() }
                try unsafe record.withUnsafeBytes { (input) throws(NoiseError) in
                    try unsafe cipher.open(input, into: room)
                }
                unsafe plain += room
            } catch {
                throw damaged(start, "it does not open")
            }
        }
        return Bytes(plain)
    }

    /// Reads a big-endian u16 length, then that many bytes.
    private static func piece(_ bytes: Bytes, _ offset: inout Int) throws(Failure) -> Bytes {
        guard bytes.count - offset >= 2 else { throw damaged(offset, "the capture ends") }
        let length = Int(bytes[offset]) << 8 | Int(bytes[offset + 1])
        guard bytes.count - offset - 2 >= length else { throw damaged(offset, "the capture ends") }
        defer { offset += 2 + length }
        return bytes.slice(offset + 2..<offset + 2 + length)
    }

    private static func damaged(_ offset: Int, _ why: String) -> Failure {
        Failure(.integrity, "there is no record at byte \(offset) of the capture", why: why)
    }
}
