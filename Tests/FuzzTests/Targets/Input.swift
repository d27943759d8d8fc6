import Bytes
import Wire

/// An input read as a list of small decisions and pieces; reads past its end return zero or no bytes.
struct Input {
    private var rest: ArraySlice<UInt8>

    init(_ input: UnsafeRawBufferPointer) { unsafe rest = [UInt8](input)[...] }

    var isEmpty: Bool { rest.isEmpty }

    mutating func byte() -> UInt8 { rest.popFirst() ?? 0 }

    /// The next two bytes, as a big-endian number.
    mutating func word() -> Int { Int(byte()) << 8 | Int(byte()) }

    /// The next `count` bytes, or as many as there are.
    mutating func bytes(_ count: Int) -> Bytes {
        defer { rest = rest.dropFirst(count) }
        return Bytes(rest.prefix(count))
    }

    /// The next piece: a two-byte length, then that many bytes.
    mutating func piece() -> Bytes { bytes(word()) }

    mutating func remainder() -> Bytes { bytes(rest.count) }

    /// Encodes `bytes` in the form that `piece()` reads.
    static func piece(_ bytes: Bytes) -> [UInt8] { [UInt8(bytes.count >> 8), UInt8(bytes.count & 0xff)] + bytes.array }
}

/// Makes keys and numbers the same in every run, so that a failing input fails again.
extension Generator: RandomNumberGenerator {
    public mutating func next() -> UInt64 { bits() }
}
