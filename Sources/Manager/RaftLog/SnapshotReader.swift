import Bytes
import Compression
import Cryptography
import Model
import Wire

/// Reads a snapshot: its canonical stream, portion by portion.
///
/// One thread at a time. A file that is removed while it is read must stay readable in `SegmentFiles`, or be kept.
package final class SnapshotReader: @unchecked Sendable {
    package let name: String
    package let header: SnapshotFile
    /// Index, term and configuration.
    package let head: SnapshotMark
    private let seal: SnapshotSeal
    private let inflater = Inflater()
    private var chunks: SnapshotChunks
    /// Where in the canonical stream the next portion begins.
    private var position: UInt64 = 0
    private var isDone = false

    /// - Throws: if the file is missing, damaged, foreign, or sealed under another key.
    package init(
        _ files: any SegmentFiles, identity: LogIdentity, keys: LogKeys, name: String
    ) throws(LogError) {
        let page = try withFileErrors(name) { () throws(FileError) in try files.readPage(name) }
        header = try SnapshotFile(page, identity: identity, file: name)
        let key = try keys.fileKey(
            header.keyID, header.fileID, identity, personal: SnapshotFile.personal, commitment: header.commitment,
            name: name)
        seal = SnapshotSeal(page: page, key)
        self.name = name
        chunks = try SnapshotChunks(files, name)
        guard let first = try chunks.nextChunk(), first.kind == .head, let text = seal.open(first.bytes),
            let head = try? SnapshotMark.decode(text), head.index == header.index, head.term == header.term
        else { throw .corrupt(file: name, offset: LogLimits.pageBytes) }
        self.head = head
    }

    /// The next portion of the canonical stream, at most 64 KiB; `nil` at its authenticated end.
    ///
    /// - Throws: `corrupt` for a file that can't be opened all the way to its end.
    package func nextPortion() throws(LogError) -> Bytes? {
        if isDone { return nil }
        let offset = chunks.offset
        guard let chunk = try chunks.nextChunk(), let text = seal.open(chunk.bytes) else {
            throw .corrupt(file: name, offset: offset)
        }
        var portion = text
        switch chunk.kind {
        case .deflated:
            guard let raw = try? inflater.inflate(text, length: chunk.covers, limit: LogLimits.chunkBytes) else {
                throw .corrupt(file: name, offset: offset)
            }
            portion = raw
        case .plain:
            guard text.count == chunk.covers else { throw .corrupt(file: name, offset: offset) }
        case .end:
            guard text.count == (header.isHashed ? 40 : 8), text.number(at: 0) == position, chunks.isAtEnd else {
                throw .corrupt(file: name, offset: offset)
            }
            isDone = true
            return nil
        case .head:
            throw .corrupt(file: name, offset: offset)
        }
        guard !portion.isEmpty else { throw .corrupt(file: name, offset: offset) }
        position += UInt64(portion.count)
        return portion
    }
}
