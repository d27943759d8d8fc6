import Bytes
import Noise

/// The sealed byte stream of an open link: records of at most 16 KiB in both directions. `proto/README.md` §2.3.
package struct Records: Sendable {
    private var send: TransportCipher
    private var receive: TransportCipher
    /// The bytes of an incomplete record.
    private var buffer: [UInt8] = []

    /// The plaintext of one record: a heartbeat waits behind at most this much bulk data.
    static let plainBytes = 16_384

    init(send: TransportCipher, receive: TransportCipher) {
        self.send = send
        self.receive = receive
    }

    /// Seals `pieces`, one after the other, into records, and wipes those that are secret.
    ///
    /// - Throws: `LinkError.damaged` when the cipher's counter is exhausted.
    package mutating func seal(_ pieces: [Multiplexer.Piece]) throws(LinkError) -> Bytes {
        let sealed = try seal(pieces.map(\.bytes))
        for piece in pieces where piece.isSecret { piece.bytes.wipe() }
        return sealed
    }

    package mutating func seal(_ pieces: [Bytes]) throws(LinkError) -> Bytes {
        let total = pieces.reduce(0) { $0 + $1.count }
        guard total > 0 else { return Bytes() }
        let records = (total + Self.plainBytes - 1) / Self.plainBytes
        let overhead = 2 + TransportCipher.tagBytes
        var source = PieceReader(pieces)
        var isExhausted = false
        let sealed = unsafe [UInt8](unsafeUninitializedCapacity: total + records * overhead) { output, count in
            var left = total
            while left > 0, !isExhausted {
                let plain = min(left, Self.plainBytes)
                let record = unsafe UnsafeMutableRawBufferPointer(
                    rebasing: UnsafeMutableRawBufferPointer(output)[count..<count + plain + overhead])
                do throws(NoiseError) {
                    try unsafe sealRecord(plain, of: &source, into: record)
                } catch {
                    isExhausted = true
                }
                count += record.count
                left -= plain
            }
        }
        if isExhausted { throw .damaged }
        return Bytes(sealed)
    }

    /// Fills `record` from the next `count` bytes of `source`: a length of two bytes, then the ciphertext.
    private mutating func sealRecord(
        _ count: Int, of source: inout PieceReader, into record: UnsafeMutableRawBufferPointer
    ) throws(NoiseError) {
        let length = count + TransportCipher.tagBytes
        unsafe record[0] = UInt8(length >> 8)
        unsafe record[1] = UInt8(length & 0xff)
        let body = unsafe UnsafeMutableRawBufferPointer(rebasing: record[2...])
        let plain = unsafe UnsafeMutableRawBufferPointer(rebasing: body[..<count])
        unsafe source.read(into: plain)
        try unsafe send.seal(UnsafeRawBufferPointer(plain), into: body)
    }

    /// Accepts received bytes and returns the plaintext of the records that are now complete.
    ///
    /// - Throws: `LinkError` for an impossible length, or anything but the next record.
    package mutating func open(_ bytes: Bytes) throws(LinkError) -> Bytes {
        if buffer.isEmpty { buffer = bytes.array } else { buffer += bytes }
        var start = 0
        var failure = LinkError?.none
        let input = buffer
        // One allocation: a growing array would leave plaintext in freed memory.
        let plain = unsafe [UInt8](unsafeUninitializedCapacity: input.count) { output, count in
            unsafe input.withUnsafeBytes { input in
                do throws(LinkError) {
                    while let opened = try unsafe openRecord(
                        .init(rebasing: input[start...]),
                        into: .init(rebasing: UnsafeMutableRawBufferPointer(output)[count...]))
                    {
                        start += 2 + opened + TransportCipher.tagBytes
                        count += opened
                    }
                } catch {
                    failure = error
                }
            }
        }
        if let failure {
            Bytes(plain).wipe()
            throw failure
        }
        // The remainder is less than a record; an idle link keeps no buffer at all.
        buffer = Array(buffer[start...])
        return Bytes(plain)
    }

    /// Opens the record at the start of `input`, and returns the length of its plaintext; `nil`: it is incomplete.
    private mutating func openRecord(_ input: UnsafeRawBufferPointer, into output: UnsafeMutableRawBufferPointer)
        throws(LinkError) -> Int?
    {
        guard input.count >= 2 else { return nil }
        let length = unsafe Int(input[0]) << 8 | Int(input[1])
        let count = length - TransportCipher.tagBytes
        guard (1...Self.plainBytes).contains(count) else { throw .exceeded(.recordBytes(Self.plainBytes)) }
        guard input.count >= 2 + length else { return nil }
        do throws(NoiseError) {
            try unsafe receive.open(.init(rebasing: input[2..<2 + length]), into: .init(rebasing: output[..<count]))
        } catch {
            throw .damaged
        }
        return count
    }
}

/// Reads pieces one after the other, as if they were one.
private struct PieceReader {
    private let pieces: [Bytes]
    private var piece = 0
    private var offset = 0

    init(_ pieces: [Bytes]) { self.pieces = pieces }

    /// Fills `output` with the next bytes. Precondition: enough bytes are left.
    mutating func read(into output: UnsafeMutableRawBufferPointer) {
        var filled = 0
        while filled < output.count {
            let end = min(pieces[piece].count, offset + output.count - filled)
            unsafe pieces[piece].withUnsafeBytes { bytes in
                unsafe UnsafeMutableRawBufferPointer(rebasing: output[filled...])
                    .copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[offset..<end]))
            }
            filled += end - offset
            offset = end
            if offset == pieces[piece].count {
                piece += 1
                offset = 0
            }
        }
    }
}
