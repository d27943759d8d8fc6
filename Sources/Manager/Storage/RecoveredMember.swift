import Cryptography
import Model
import RaftLog
import Store

/// The state that a member finds on its disk when it starts: its log, and the store in the log's snapshot.
package struct RecoveredMember {
    package let writer: LogWriter
    package let log: RecoveredLog
    package let store: ReplicatedStore
    /// After damage, the snapshots that the log does not name. A recovery may need them, so they stay for now.
    package let leftovers: [String]
    /// The snapshot that was damaged or missing, and has been replaced by its second copy.
    package let restored: String?

    /// Opens log and snapshot, and removes the snapshots that the log does not name.
    ///
    /// A snapshot that does not open counts as ordinary damage: the part of the log that it covers is lost with it, and
    /// the other managers have both. A member without peers has a copy of the snapshot instead.
    ///
    /// - Parameter hasBegun: whether the log ever had a record.
    /// - Throws: `lost` for a member without peers that has lost data; any error of `LogWriter.open`.
    package static func open(
        _ log: any SegmentFiles, snapshots: any SegmentFiles, identity: LogIdentity, keys: LogKeys,
        segmentBytes: Int = LogLimits.segmentBytes, initialConfiguration: Configuration? = nil, hasBegun: Bool = false,
        random: () -> any RandomNumberGenerator = { SecureGenerator() }
    ) throws(LogError) -> RecoveredMember {
        var distrusted: LogMark?
        var restored: String?
        var damagedOffsets: [String: Int] = [:]
        while true {
            var opened: (writer: LogWriter, log: RecoveredLog)
            do throws(LogError) {
                opened = try LogWriter.open(
                    log, snapshots: snapshots, identity: identity, keys: keys, segmentBytes: segmentBytes,
                    random: random(), initialConfiguration: initialConfiguration, distrusting: distrusted,
                    hasBegun: hasBegun)
            } catch {
                guard case .lost(let file, _) = error, try SnapshotCopy.restore(file, snapshots) else { throw error }
                restored = file
                distrusted = nil
                continue
            }
            let name = opened.log.snapshot.map(SnapshotFile.name)
            var store = ReplicatedStore()
            do throws(LogError) {
                if let name {
                    store = try ReplicatedStore(
                        SnapshotReader(snapshots, identity: identity, keys: keys, name: name))
                }
            } catch {
                switch error {
                case .corrupt(let file, let offset): damagedOffsets[file] = offset
                case .missing, .failed(_, FileError.unreadableCode): break
                default: throw error
                }
                guard let mark = opened.log.snapshot, distrusted != mark else { throw error }
                distrusted = mark
                continue
            }
            if let name { try SnapshotFile.synchronise(name, snapshots) }
            // The log knows which snapshot is damaged, but not where.
            if let file = opened.log.damage?.file, let offset = damagedOffsets[file] {
                opened.log.damage?.offset = offset
            }
            let named = name.map { [$0] } ?? []
            if opened.log.damage == nil { try SnapshotFile.removeUnnamed(snapshots, keeping: named) }
            let leftovers = opened.log.damage == nil ? [] : try SnapshotFile.listUnnamed(snapshots, except: named)
            return RecoveredMember(
                writer: opened.writer, log: opened.log, store: store, leftovers: leftovers, restored: restored)
        }
    }
}
