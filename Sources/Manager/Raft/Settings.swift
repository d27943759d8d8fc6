import Model

/// How a member behaves. Times are ticks, of 50 ms unless the driver says otherwise.
extension Consensus {
    package struct Settings: Equatable, Sendable {
        /// The maximum number of members in one list of a configuration, which a hostile entry could otherwise inflate.
        package static let maxMembers = 64
        /// The maximum number of reads that may wait at once; further reads are refused as busy.
        package static let maxReads = 4096

        /// Ticks that a follower waits for its leader; each timeout is drawn between this and twice this.
        package var electionTicks: UInt64 = 10
        package var heartbeatTicks: UInt64 = 2
        /// Appends sent to one follower and not acknowledged.
        package var maxInflightMessages = 64
        /// The same in bytes: what a link of 100 MB/s carries in 40 ms.
        package var maxInflightBytes = 4 << 20
        /// Bytes of entries in one append; a single entry may be larger.
        package var maxMessageBytes = 1 << 20
        package var maxEntryBytes = 3 << 19
        /// Bytes of uncommitted entries: without this bound, a leader without followers would grow for ever.
        package var maxUncommittedBytes = 64 << 20
        /// Bytes of entries handed out and not yet reported as applied.
        package var maxApplyBytes = 8 << 20
        /// Bytes of entries that a leader keeps in memory, despite its snapshot, for members that are catching up: a
        /// few seconds of writes at any rate a disk sustains. Beyond this bound those members are sent another
        /// snapshot.
        package var maxKeptBytes = 256 << 20
        /// The highest `minLevel` that this member applies.
        package var level = FeatureLevel.own
        /// How far a learner may be behind when it is made a voter, in entries.
        package var promotionLag: UInt64 = 512
        /// The same in bytes: a learner that is sent more at once may not answer in time.
        package var promotionBytes = 2 << 20

        package init() {}
    }
}
