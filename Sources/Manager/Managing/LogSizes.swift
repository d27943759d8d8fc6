import RaftLog

/// The sizes at which a manager's log is cut, and its work leaves the loop. Simulations choose small ones, to get there soon.
package struct LogSizes: Sendable {
    /// Entries between two snapshots in a cluster that is created here.
    package var snapshotEntries: UInt64 = 10_000
    /// The size of one segment; any entry fits.
    package var segmentBytes = LogLimits.segmentBytes
    /// A plan or a list takes about 20 ms with so many tasks.
    package var tasksOnLoop = 512

    package init() {}
}
