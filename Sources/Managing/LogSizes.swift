import Segments

/// When a manager's log is cut. Simulations choose small sizes, so that every part of a log's life comes soon.
package struct LogSizes: Sendable {
    /// Entries between two snapshots in a cluster that is founded here.
    package var snapshotEntries: UInt64 = 10_000
    /// Of one segment; any entry fits.
    package var segmentBytes = LogLimits.segmentBytes

    package init() {}
}
