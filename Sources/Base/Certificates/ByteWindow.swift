import Bytes
import Glibc

/// A part of a value that is read in place, since a copy of a private key would lie in memory that nobody wipes.
///
/// A window is valid only within the call that lends its bytes: nothing that this module returns holds one.
@safe
struct ByteWindow {
    private let buffer: UnsafeRawBufferPointer
    let count: Int

    init(_ buffer: UnsafeRawBufferPointer) {
        unsafe self.buffer = buffer
        count = buffer.count
    }

    var isEmpty: Bool { count == 0 }

    /// `nil`: the offset is outside the window.
    subscript(offset: Int) -> UInt8? { offset >= 0 && offset < count ? unsafe buffer[offset] : nil }

    /// At most `limit` bytes, from `offset` on.
    func part(from offset: Int, limit: Int = .max) -> ByteWindow {
        let start = min(offset, count)
        return unsafe ByteWindow(UnsafeRawBufferPointer(rebasing: buffer[start..<start + min(limit, count - start)]))
    }

    func starts(with bytes: [UInt8]) -> Bool {
        guard bytes.count <= count, let base = unsafe buffer.baseAddress else { return false }
        return unsafe memcmp(base, bytes, bytes.count) == 0
    }

    var byteOrderMark: ByteOrderMark? { unsafe ByteOrderMark(startOf: buffer) }

    func equals(_ bytes: [UInt8]) -> Bool { count == bytes.count && starts(with: bytes) }

    /// The offset of the first `mark`, which is not empty.
    ///
    /// Every value is searched, and a loop over its bytes would take longer than all the rest of a write.
    func offset(of mark: [UInt8]) -> Int? {
        guard let base = unsafe buffer.baseAddress else { return nil }
        var start = 0
        while let found = unsafe memchr(base + start, Int32(mark[0]), count - start) {
            start = unsafe UnsafeRawPointer(found) - base
            guard mark.count <= count - start else { return nil }
            if unsafe memcmp(found, mark, mark.count) == 0 { return start }
            start += 1
        }
        return nil
    }

    /// The window without the blanks, line ends and zeros at its end.
    var trimmed: ByteWindow {
        var end = count
        while let byte = self[end - 1], byte <= 0x20 { end -= 1 }
        return part(from: 0, limit: end)
    }

    /// A copy in ordinary memory, for what is public: names, dates and public keys.
    var publicCopy: [UInt8] { unsafe [UInt8](buffer) }

    var lockedCopy: SecretBytes { unsafe SecretBytes(copying: buffer) }
}
