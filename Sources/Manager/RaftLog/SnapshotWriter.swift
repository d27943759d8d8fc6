import Bytes
import Compression
import Cryptography
import Model
import Wire

/// Writes a snapshot: piece by piece from the store, or portion by portion of the canonical stream from a leader.
///
/// One thread at a time, and not the log's, which it would hold up. If dropped unfinished it leaves a `.tmp` file,
/// which `discard` or `SnapshotFile.removeUnnamed` removes.
package final class SnapshotWriter: @unchecked Sendable {
    private let files: any SegmentFiles
    private let identity: LogIdentity
    private let keys: LogKeys
    private let header: SnapshotFile
    private let head: SnapshotMark
    /// The snapshot's file name once it is finished.
    package let name: String
    private let temporary: String
    private let seal: SnapshotSeal
    /// Fast: a snapshot is written again and again, and read once.
    private let deflater = Deflater(level: 1)
    private var random: any RandomNumberGenerator
    /// The hash of the canonical stream so far, if the file is to have one.
    private var hash: HashStream?
    private var incoming = SnapshotPieces()
    /// The content of the next chunk, and whether any of it must never be compressed.
    private var gathered: [UInt8] = []
    private var hasRaw = false
    /// The chunks that were compressed, and those that will not be, since the last one shrank too little.
    private var deflatedChunks = 0
    private var skippedChunks = 0
    /// Sealed chunks that are not written yet, and where they begin in the file.
    private var sealed: [UInt8] = []
    private var offset = 0
    private var syncBytes = LogLimits.snapshotSyncBytes
    /// The length of the canonical stream so far: the offset at which a transfer resumes.
    package private(set) var count: UInt64 = 0

    /// - Parameter level: the cluster's feature level, or a lower one; every release of that level can read the file.
    /// - Throws: `full` or `failed`.
    package init(
        _ files: any SegmentFiles, identity: LogIdentity, keys: LogKeys, head: SnapshotMark,
        level: UInt32 = FeatureLevel.lowest,
        random: any RandomNumberGenerator = SecureGenerator()
    ) throws(LogError) {
        var random = random
        let key = keys.current
        let fileID = FileID(random: &random)
        let fileKey = LogKeys.deriveFileKey(key, fileID, identity, personal: SnapshotFile.personal)
        header = SnapshotFile(
            isHashed: EarlierRules(level: level).hashesSnapshots, keyID: key.id, fileID: fileID, index: head.index,
            term: head.term, commitment: fileKey.commitment)
        let page = header.page(identity)
        seal = SnapshotSeal(page: Bytes(page), fileKey)
        hash = header.isHashed ? HashStream() : nil
        self.files = files
        self.identity = identity
        self.keys = keys
        self.head = head
        self.random = random
        name = SnapshotFile.name(header.mark)
        let temporary = "\(name).tmp"
        self.temporary = temporary
        try withFileErrors(temporary) { () throws(FileError) in try files.create(temporary, bytes: 0) }
        gathered.reserveCapacity(LogLimits.chunkBytes)
        sealed = page
        try sealChunk(.head, head.encoded(), covers: 0)
    }

    /// Adds one piece, at most 1 MiB.
    ///
    /// Records share chunks with the sealed values among them, although such chunks are not compressed: otherwise each
    /// small secret would cost two chunks. A long run of one kind gets chunks of its own.
    package func append(_ piece: SnapshotPieces.Piece) throws(LogError) {
        if piece.isRaw != hasRaw, max(piece.content.count, hasRaw ? 0 : gathered.count) >= Self.worthBytes {
            try flushChunk()
        }
        try gatherIntoChunk(piece.head, isRaw: piece.isRaw)
        try gatherIntoChunk(piece.content, isRaw: piece.isRaw)
        count += 4 + UInt64(piece.content.count)
    }

    /// The smallest run of bytes that is worth a chunk of its own for the sake of compression.
    private static let worthBytes = 8192

    private func gatherIntoChunk(_ bytes: Bytes, isRaw: Bool) throws(LogError) {
        var position = 0
        while position < bytes.count {
            let end = min(bytes.count, position + LogLimits.chunkBytes - gathered.count)
            gathered.append(contentsOf: bytes.slice(position..<end))
            hasRaw = hasRaw || isRaw
            position = end
            if gathered.count == LogLimits.chunkBytes { try flushChunk() }
        }
    }

    /// Adds a portion of a canonical stream, cut anywhere.
    ///
    /// - Throws: `corrupt` if the bytes are not a canonical stream.
    package func append(stream portion: Bytes) throws(LogError) {
        syncBytes = LogLimits.receivedSyncBytes
        incoming.addPortion(portion)
        while let piece = try incoming.nextPiece() { try append(piece) }
    }

    /// Stores the snapshot under its name and verifies it by reading it back. When this returns, its mark may be
    /// written to the log; after that, older snapshots and segments may be removed.
    package func finish(reset: Bool = false) throws(LogError) -> LogMark {
        guard incoming.isWhole else { throw .corrupt(file: temporary, offset: offset + sealed.count) }
        try flushChunk()
        var text = [UInt8](repeating: 0, count: 8)
        text.put(count, at: 0)
        if let whole = hash.take() { text += whole.digest().bytes }
        try sealChunk(.end, Bytes(text), covers: 0)
        try writeSealedChunks()
        let name = name
        try withFileErrors(name) { () throws(FileError) in
            try files.rename(temporary, to: name)
            try files.syncFolder()
        }
        let reader = try SnapshotReader(files, identity: identity, keys: keys, name: name)
        while try reader.nextPortion() != nil {}
        var mark = header.mark
        mark.reset = reset
        mark.configuration = head.configuration
        return mark
    }

    /// Abandons the snapshot and removes its file, even if it is already renamed, to free space on a full disk.
    package func discard() throws(LogError) { try SnapshotFile.remove([temporary, name], files) }

    /// Seals the gathered bytes as a chunk.
    private func flushChunk() throws(LogError) {
        guard !gathered.isEmpty else { return }
        defer {
            gathered.removeAll(keepingCapacity: true)
            hasRaw = false
        }
        try compressAndSeal(Bytes(gathered), isRaw: hasRaw)
    }

    private func compressAndSeal(_ text: Bytes, isRaw: Bool) throws(LogError) {
        hash?.update(text)
        if skippedChunks > 0 {
            skippedChunks -= 1
        } else if !isRaw {
            let deflated = deflater.deflate(text)
            deflatedChunks += 1
            // Compressing takes five times as long as storing. Beyond 4 MiB, that is spent only where it saves much: a long
            // history is mostly IDs and digests.
            if deflatedChunks > 64, deflated.count > text.count / 4 { skippedChunks = 15 }
            if deflated.count < text.count { return try sealChunk(.deflated, deflated, covers: text.count) }
        }
        try sealChunk(.plain, text, covers: text.count)
    }

    private func sealChunk(_ kind: SnapshotFile.Kind, _ text: Bytes, covers: Int) throws(LogError) {
        seal.seal(kind, text, covers: covers, random: &random, to: &sealed)
        // Syncing a whole snapshot at once would keep the log waiting.
        if sealed.count >= syncBytes { try writeSealedChunks() }
    }

    /// Writes and synchronises the chunks that are sealed.
    private func writeSealedChunks() throws(LogError) {
        try withFileErrors(temporary) { () throws(FileError) in
            try sealed.write(to: files, temporary, at: offset)
            try files.sync(temporary)
        }
        offset += sealed.count
        sealed.removeAll(keepingCapacity: true)
    }
}
