import RaftLog

/// The sizes at which a manager's log is cut. Simulations choose small ones, to reach every stage of a log's life soon.
package struct LogSizes: Sendable {
    /// Entries between two snapshots in a cluster that is created here.
    package var snapshotEntries: UInt64 = 10_000
    /// The size of one segment; any entry fits.
    package var segmentBytes = LogLimits.segmentBytes

    package init() {}
}
