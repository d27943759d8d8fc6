/// Numbers in groups of seven bits, the lowest first.
public enum Varint {
    /// How many bytes `value` takes: 1 to 10.
    @inlinable
    @inline(__always)
    public static func size(_ value: UInt64) -> Int {
        // (significant bits * 9 + 64) / 64 is their number of groups of seven, for 1...64.
        ((64 - (value | 1).leadingZeroBitCount) &* 9 &+ 64) >> 6
    }

    /// The size of `count` bytes together with their length prefix.
    @inlinable
    @inline(__always)
    public static func sizeWithLength(_ count: Int) -> Int {
        size(UInt64(truncatingIfNeeded: count)) &+ count
    }
}
