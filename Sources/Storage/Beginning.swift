import Model
import Primitives
import Segments
import Store

/// A store as the beginning of a log: what restoring a backup and forcing a new cluster have in common.
package enum Beginning {
    /// Writes `store` as the snapshot that the log of a new member begins behind, and that log, into empty folders. All of it
    /// is durable when this returns; one that broke off is to be removed whole.
    ///
    /// Bug: a store whose configuration has another voter than the member that `identity` names.
    package static func write(
        _ store: consuming ReplicatedStore, log: any SegmentFiles, snapshots: any SegmentFiles, identity: LogIdentity,
        keys: LogKeys, random: SecureGenerator
    ) throws(LogError) {
        precondition(store.configuration.voters == [identity.member], "a beginning with \(store.configuration.voters)")
        let head = SnapshotMark(index: store.index, term: store.term, configuration: store.configuration)
        var saved = store.snapshot()
        _ = consume store
        let snapshot = try SnapshotWriter(snapshots, identity: identity, keys: keys, head: head, random: random)
        while try snapshot.appendNext(of: &saved) {}
        let mark = try snapshot.finish(reset: true)
        let (writer, _) = try LogWriter.open(
            log, snapshots: snapshots, identity: identity, keys: keys, random: random)
        var state = HardState()
        state.term = head.term
        state.commit = head.index
        try writer.append(LogBatch(hardState: state, snapshot: mark))
    }
}
