/// How full a file system is, as `df` counts it: the blocks that are reserved for root are left out.
package struct DiskUsage: Sendable {
    /// The same for all paths on one file system.
    package var device: UInt64
    package var bytes: (used: UInt64, free: UInt64)
    /// Both are 0 where the file system has no fixed number of inodes.
    package var inodes: (used: UInt64, free: UInt64)

    package init(device: UInt64, bytes: (used: UInt64, free: UInt64), inodes: (used: UInt64, free: UInt64) = (0, 0)) {
        self.device = device
        self.bytes = bytes
        self.inodes = inodes
    }

    package var totalBytes: Double { Double(bytes.used) + Double(bytes.free) }
    package var percentOfBytes: Double { Self.percent(bytes) }
    package var percentOfInodes: Double { Self.percent(inodes) }

    private static func percent(_ count: (used: UInt64, free: UInt64)) -> Double {
        count.used == 0 ? 0 : 100 * Double(count.used) / (Double(count.used) + Double(count.free))
    }
}
