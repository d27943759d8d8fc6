/// The limits of the storage formats, each with its reason.
package enum LogLimits {
    /// A bound on every number in a log that is added to: no real log gets this far, whatever a damaged file says.
    static let numbers: UInt64 = 1 << 62
    /// The unit that a disk writes atomically, and the offset at which a segment's records begin.
    package static let pageBytes = 4096
    /// A segment: large enough that rolling is rare, small enough that an empty log with its spares takes 12 MiB.
    package static let segmentBytes = 4 << 20
    /// The segments that earlier releases wrote, which are still read.
    package static let maxSegmentBytes = 16 << 20
    /// A record's plaintext, so that opening one takes bounded memory.
    package static let recordBytes = 2 << 20
    /// An entry's body before compression, with `sealed`; `proto/README.md`'s limit of an entry.
    package static let entryBytes = 3 << 19
    /// Entries in one record: fewer than the decoder accepts in one message.
    package static let recordEntries = 8192
    /// Spare segments that are kept; one of them is for hard states when the disk is full.
    package static let spares = 2
    /// Spare segments that a busy log keeps: it would otherwise write zeros for each segment, and then its entries.
    package static let busySpares = 40
    /// Space that entries leave free in the last segment of a full disk: enough for hundreds of votes.
    package static let votesBytes = 64 << 10
    /// Members whose positions the tail keeps: all that a cluster can have.
    package static let knownMembers = 64
    /// The part of a missing spare segment that is written at a time: about a millisecond of the disk's time.
    package static let sparePieceBytes = 256 << 10
    /// Ordinals that one bounds page reserves: one page write per million records.
    package static let reservedOrdinals: UInt64 = 1 << 20
    /// A chunk of a snapshot before compression.
    package static let chunkBytes = 65_536
    /// A stored chunk: zlib adds far less than this margin to a chunk that does not shrink.
    package static let storedChunkBytes = 66_000
    /// Snapshot bytes written between two syncs: the log's own syncs never wait behind more than this.
    package static let snapshotSyncBytes = 256 << 10
    /// The same for a leader's snapshot. The receiver's log is idle, and the cluster may be waiting for this member.
    package static let receivedSyncBytes = 8 << 20
    /// Snapshot bytes read at a time.
    package static let snapshotReadBytes = 512 << 10
    /// A piece of the canonical stream.
    package static let pieceBytes = 1 << 20
}
