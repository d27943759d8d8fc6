/// Numbers in groups of seven bits, the lowest first.
public enum Varint {
    /// How many bytes `value` takes: 1 to 10.
    @inlinable
    @inline(__always)
    public static func size(_ value: UInt64) -> Int {
        // Most values are lengths, and counting leading zeros is slow on some processors.
        if value < 0x4000 { return value < 0x80 ? 1 : 2 }
        // (significant bits * 9 + 64) / 64 is their number of groups of seven.
        return ((64 - value.leadingZeroBitCount) &* 9 &+ 64) >> 6
    }

    /// The size of `count` bytes together with their length prefix.
    @inlinable
    @inline(__always)
    public static func sizeWithLength(_ count: Int) -> Int {
        size(UInt64(truncatingIfNeeded: count)) &+ count
    }
}
