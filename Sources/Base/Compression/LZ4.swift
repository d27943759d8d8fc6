import Bytes
import CLZ4

/// LZ4 blocks: one buffer in, one buffer out, and no state between blocks.
///
/// Data of different principals is never compressed together, or the length would leak information about it.
package enum LZ4 {
    /// The largest input of one block, in bytes.
    package static let inputBytes = 0x7e00_0000
    /// The maximum number of bytes of output that one byte of a block can expand to.
    static let ratio = 255

    /// The block, or `nil` when it would save less than 1/16 of `input`.
    ///
    /// Precondition: `input` has at most `inputBytes`.
    package static func compress(_ input: Bytes) -> Bytes? {
        precondition(input.count <= inputBytes, "a block of \(input.count) bytes")
        // Room for a useful result only: the library gives up early when it does not fit.
        let room = input.count - (input.count + 15) / 16
        guard room > 0 else { return nil }
        let array = unsafe [UInt8](unsafeUninitializedCapacity: room) { output, count in
            count = unsafe input.withUnsafeBytes { input in
                let written = unsafe LZ4_compress_default(
                    input.baseAddress?.assumingMemoryBound(to: CChar.self),
                    UnsafeMutableRawPointer(output.baseAddress!).assumingMemoryBound(to: CChar.self),
                    Int32(input.count), Int32(room))
                return max(0, Int(written))
            }
        }
        return array.isEmpty ? nil : Bytes(array)
    }

    /// Decompresses `block` to exactly `length` bytes; `length` is checked against `limit` before any allocation.
    package static func decompress(_ block: Bytes, length: Int, limit: Int) throws(CompressionError) -> Bytes {
        guard length > 0, length <= limit, length <= inputBytes, length / ratio <= block.count else {
            throw .tooLarge(stated: length)
        }
        guard block.count <= inputBytes else { throw .malformed }
        let array = unsafe [UInt8](unsafeUninitializedCapacity: length) { output, count in
            count = unsafe block.withUnsafeBytes { block in
                let written = unsafe LZ4_decompress_safe(
                    block.baseAddress?.assumingMemoryBound(to: CChar.self),
                    UnsafeMutableRawPointer(output.baseAddress!).assumingMemoryBound(to: CChar.self),
                    Int32(block.count), Int32(length))
                return max(0, Int(written))
            }
        }
        guard array.count == length else { throw .malformed }
        return Bytes(array)
    }
}
