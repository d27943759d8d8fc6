import Bytes
import CZlib

/// Compresses each chunk into an independent zlib stream.
///
/// The library's state (about 260 KiB) is kept and reset: creating it costs more than compressing a small chunk. For
/// one thread at a time.
@safe
package final class Deflater: @unchecked Sendable {
    /// The longest chunk, compressed or not: the library counts in 32 bits.
    static let chunkBytes = 1 << 30

    /// Owned: created in `init` and freed in `deinit`; its address never changes, as the library requires.
    private let stream: UnsafeMutablePointer<z_stream>

    /// - Parameter level: 1, the fastest, to 9.
    package init(level: Int32 = 6) {
        unsafe stream = .allocate(capacity: 1)
        unsafe stream.initialize(to: z_stream())
        let answer = unsafe deflateInit_(stream, level, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
        precondition(answer == Z_OK, "zlib did not start: \(answer)")
    }

    deinit {
        unsafe deflateEnd(stream)
        unsafe stream.deallocate()
    }

    /// The largest compressed size of `count` bytes.
    package func bound(_ count: Int) -> Int {
        unsafe Int(deflateBound(stream, UInt(count)))
    }

    /// `input`, at most `chunkBytes`, as one zlib stream.
    package func deflate(_ input: Bytes) -> Bytes {
        precondition(input.count <= Self.chunkBytes, "a chunk of \(input.count) bytes")
        unsafe deflateReset(stream)
        let room = bound(input.count)
        return Bytes(
            unsafe [UInt8](unsafeUninitializedCapacity: room) { output, count in
                unsafe input.withUnsafeBytes { input in
                    unsafe stream.pointee.next_in = UnsafeMutablePointer(
                        mutating: input.baseAddress?.assumingMemoryBound(to: UInt8.self))
                    unsafe stream.pointee.avail_in = UInt32(input.count)
                    unsafe stream.pointee.next_out = output.baseAddress
                    unsafe stream.pointee.avail_out = UInt32(room)
                    let answer = unsafe CZlib.deflate(stream, Z_FINISH)
                    precondition(answer == Z_STREAM_END, "zlib passed its own bound: \(answer)")
                    count = unsafe room - Int(stream.pointee.avail_out)
                    unsafe stream.pointee.next_in = nil
                    unsafe stream.pointee.next_out = nil
                }
            })
    }
}

/// Decompresses the streams of `Deflater`. Its state too is kept and reset; for one thread at a time.
@safe
package final class Inflater: @unchecked Sendable {
    /// The maximum number of bytes of output that one byte of a zlib stream can expand to.
    static let ratio = 1032

    /// Owned: created in `init` and freed in `deinit`; its address never changes, as the library requires.
    private let stream: UnsafeMutablePointer<z_stream>

    package init() {
        unsafe stream = .allocate(capacity: 1)
        unsafe stream.initialize(to: z_stream())
        let answer = unsafe inflateInit_(stream, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
        precondition(answer == Z_OK, "zlib did not start: \(answer)")
    }

    deinit {
        unsafe inflateEnd(stream)
        unsafe stream.deallocate()
    }

    /// Decompresses `input`, one whole zlib stream with nothing after it, to exactly `length` bytes. `length` is
    /// checked against `limit` before any allocation.
    package func inflate(_ input: Bytes, length: Int, limit: Int) throws(CompressionError) -> Bytes {
        guard length > 0, length <= limit, length <= Deflater.chunkBytes, length / Self.ratio <= input.count else {
            throw .tooLarge(stated: length)
        }
        guard input.count <= Deflater.chunkBytes else { throw .malformed }
        unsafe inflateReset(stream)
        var isWhole = false
        let array = unsafe [UInt8](unsafeUninitializedCapacity: length) { output, count in
            unsafe input.withUnsafeBytes { input in
                unsafe stream.pointee.next_in = UnsafeMutablePointer(
                    mutating: input.baseAddress?.assumingMemoryBound(to: UInt8.self))
                unsafe stream.pointee.avail_in = UInt32(input.count)
                unsafe stream.pointee.next_out = output.baseAddress
                unsafe stream.pointee.avail_out = UInt32(length)
                let answer = unsafe CZlib.inflate(stream, Z_FINISH)
                isWhole = unsafe answer == Z_STREAM_END && stream.pointee.avail_in == 0 && stream.pointee.avail_out == 0
                count = unsafe length - Int(stream.pointee.avail_out)
                unsafe stream.pointee.next_in = nil
                unsafe stream.pointee.next_out = nil
            }
        }
        guard isWhole else { throw .malformed }
        return Bytes(array)
    }
}
