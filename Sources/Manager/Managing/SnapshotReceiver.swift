import Cryptography
import Model
import RaftLog
import Storage
import Store

/// A snapshot that is arriving: written as it comes, then read back and loaded. On the snapshots' thread.
final class SnapshotReceiver: @unchecked Sendable {
    private let mark: SnapshotMark
    private let files: LogFolder
    private let identity: LogIdentity
    private let keys: LogKeys
    private let level: UInt32
    private let random: SecureGenerator
    private var writer: SnapshotWriter?
    /// The snapshot's state; set with the last portion.
    private(set) var store: ReplicatedStore?

    init(
        _ mark: SnapshotMark, files: LogFolder, identity: LogIdentity, keys: LogKeys, level: UInt32,
        random: SecureGenerator
    ) {
        self.mark = mark
        self.files = files
        self.identity = identity
        self.keys = keys
        self.level = level
        self.random = random
    }

    /// Appends a portion; returns the snapshot's mark after the last one.
    func appendChunk(_ chunk: SnapshotChunk) -> Result<LogMark?, LogError> {
        do throws(LogError) {
            let writer = try openedWriter()
            try writer.append(stream: chunk.data)
            guard chunk.last else { return .success(nil) }
            let finished = try writer.finish(reset: true)
            let reader = try SnapshotReader(
                files, identity: identity, keys: keys, name: SnapshotFile.name(finished))
            store = try ReplicatedStore(reader)
            return .success(finished)
        } catch {
            return .failure(error)
        }
    }

    private func openedWriter() throws(LogError) -> SnapshotWriter {
        if let writer { return writer }
        try files.recreateFolder()
        let writer = try SnapshotWriter(files, identity: identity, keys: keys, head: mark, level: level, random: random)
        self.writer = writer
        return writer
    }

    func discardSnapshot() {
        store = nil
        try? writer?.discard()
    }
}
