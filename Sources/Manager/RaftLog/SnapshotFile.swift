import Bytes
import Cryptography
import Model

/// A snapshot's first page and the framing of its chunks. `proto/README.md`, "Snapshot".
package struct SnapshotFile {
    static let magic: StaticString = "CNCLSNP1"
    static let personal: StaticString = "conclave/snap"
    static let clearBytes = 40
    static let tagBytes = XChaCha.tagBytes

    enum Kind: UInt8 {
        case head = 0
        case deflated = 1
        case plain = 2
        case end = 3
    }

    /// Whether the end has a hash of the canonical stream, which releases before level 13 demand. It proves nothing that the
    /// chained seals of the chunks don't, and costs more than they do.
    let isHashed: Bool
    package let keyID: UInt32
    let fileID: FileID
    package let index: Index
    package let term: Term
    let commitment: Digest

    /// A name that no other snapshot ever has: one index can have both a local snapshot and the leader's.
    package static func name(_ mark: LogMark) -> String { "\(stem(mark))-\(Hex.text(mark.file.prefix(8))).csnap" }

    private static func stem(_ mark: LogMark) -> String {
        "snap-\(SegmentHeader.hex(mark.index.rawValue))-\(SegmentHeader.hex(mark.term.rawValue))"
    }

    func page(_ identity: LogIdentity) -> [UInt8] {
        var page = [UInt8](
            page: Self.magic, version: isHashed ? 1 : 2, keyID: keyID, identity: identity, fileID: fileID)
        page.put(index.rawValue, at: 72)
        page.put(term.rawValue, at: 80)
        page.put(commitment, at: 88)
        page.putChecksum()
        return page
    }

    init(isHashed: Bool, keyID: UInt32, fileID: FileID, index: Index, term: Term, commitment: Digest) {
        self.isHashed = isHashed
        self.keyID = keyID
        self.fileID = fileID
        self.index = index
        self.term = term
        self.commitment = commitment
    }

    init(_ page: Bytes, identity: LogIdentity, file: String) throws(LogError) {
        let head = try PageHead(page, magic: Self.magic, newest: 2, identity: identity, file: file)
        self.init(
            isHashed: head.version == 1, keyID: head.keyID, fileID: head.fileID, index: Index(page.number(at: 72)),
            term: Term(page.number(at: 80)),
            commitment: page.digest(at: 88))
        guard self.page(identity) == page.array else { throw .corrupt(file: file, offset: 0) }
    }

    /// Whether the snapshot that `mark` names exists, judged by its header; the rest is checked when it is read.
    static func exists(
        _ mark: LogMark, _ files: any SegmentFiles, _ identity: LogIdentity
    ) throws(LogError) -> Bool {
        let name = name(mark)
        try renameFromOldFormat(mark, files)
        do throws(LogError) {
            let page = try withFileErrors(name) { () throws(FileError) in try files.readPage(name) }
            let header = try SnapshotFile(page, identity: identity, file: name)
            guard header.mark.file == mark.file, header.index == mark.index, header.term == mark.term else {
                throw .forged(file: name, offset: 56)
            }
            return true
        } catch {
            switch error {
            case .corrupt, .missing, .failed(_, FileError.unreadableCode): return false
            default: throw error
            }
        }
    }

    /// Renames a snapshot from an earlier version, whose name had only its index and term, to its current name.
    private static func renameFromOldFormat(_ mark: LogMark, _ files: any SegmentFiles) throws(LogError) {
        let name = name(mark)
        let old = "\(stem(mark)).csnap"
        try withFileErrors(name) { () throws(FileError) in
            let names = try files.list()
            guard !names.contains(name), names.contains(old) else { return }
            try files.rename(old, to: name)
            try files.syncFolder()
        }
    }

    /// The mark of this file, without a configuration.
    var mark: LogMark {
        var mark = LogMark()
        mark.index = index
        mark.term = term
        mark.file = unsafe Bytes(fileID.withUnsafeBytes { unsafe [UInt8]($0) })
        return mark
    }

    /// Reads the snapshot `name` to its end and returns its header and size, for tools. Opens every chunk or, without
    /// `keys`, checks only the framing.
    package static func verifyFile(
        _ name: String, _ files: any SegmentFiles, _ keys: LogKeys?
    ) throws(LogError) -> (file: SnapshotFile, bytes: Int) {
        let (page, size) = try withFileErrors(name) { () throws(FileError) in
            (try files.readPage(name), try files.size(name))
        }
        guard let identity = LogIdentity(page) else { throw .corrupt(file: name, offset: 0) }
        let file = try SnapshotFile(page, identity: identity, file: name)
        if let keys {
            let reader = try SnapshotReader(files, identity: identity, keys: keys, name: name)
            while try reader.nextPortion() != nil {}
            return (file, size)
        }
        var chunks = try SnapshotChunks(files, name)
        var last: Kind?
        while !chunks.isAtEnd {
            guard last != .end, let chunk = try chunks.nextChunk() else {
                throw .corrupt(file: name, offset: chunks.offset)
            }
            last = chunk.kind
        }
        guard last == .end else { throw .corrupt(file: name, offset: size) }
        return (file, size)
    }

    /// Makes a file that was read durable: it may have been only in the page cache.
    package static func synchronise(_ name: String, _ files: any SegmentFiles) throws(LogError) {
        try withFileErrors(name) { () throws(FileError) in
            try files.sync(name)
            try files.syncFolder()
        }
    }

    /// The finished snapshots, whole or damaged, other than `named`.
    package static func listUnnamed(_ files: any SegmentFiles, except named: [String]) throws(LogError) -> [String] {
        try listFiles(files, except: named).filter { $0.hasSuffix(".csnap") }
    }

    /// Removes the files that no mark names: other snapshots with their copies, and unfinished ones.
    package static func removeUnnamed(_ files: any SegmentFiles, keeping keep: [String]) throws(LogError) {
        try remove(listFiles(files, except: keep), files)
    }

    /// Removes the snapshots, copies and unfinished files that are not sealed with the key `keyID`, except `keep` and
    /// their copies. Always synchronises the folder, since an earlier removal may not have been.
    package static func removeOlder(
        thanKey keyID: UInt32, _ files: any SegmentFiles, keeping keep: [String]
    ) throws(LogError) {
        for name in try listFiles(files, except: keep) {
            try withFileErrors(name) { () throws(FileError) in
                if try !isSealed(name, withKey: keyID, files) { try files.remove(name) }
            }
        }
        try withFileErrors("snapshots") { () throws(FileError) in try files.syncFolder() }
    }

    /// Whether the file's header names the key. An empty file counts: its writer has not stored the header yet.
    private static func isSealed(
        _ name: String, withKey keyID: UInt32, _ files: any SegmentFiles
    ) throws(FileError) -> Bool {
        do throws(FileError) {
            let page = try files.read(name, at: 0, count: LogLimits.pageBytes)
            return page.isEmpty || page.hasGoodSum && page.number(at: 12) == keyID
        } catch {
            guard error == .unreadable else { throw error }
            return false
        }
    }

    /// The snapshots, copies and unfinished files in the folder, without `keep` and their copies.
    private static func listFiles(_ files: any SegmentFiles, except keep: [String]) throws(LogError) -> [String] {
        let names = try withFileErrors("snapshots") { () throws(FileError) in try files.list() }
        let kept = keep + keep.map(SnapshotCopy.name)
        let ours = [".tmp", ".csnap", SnapshotCopy.suffix]
        return names.filter { name in !kept.contains(name) && ours.contains { name.hasSuffix($0) } }
    }

    /// Removes `names` with their copies; some may be gone already.
    package static func remove(_ names: [String], _ files: any SegmentFiles) throws(LogError) {
        var isChanged = false
        for name in names.flatMap({ [$0, SnapshotCopy.name(of: $0)] }) {
            do throws(FileError) {
                try files.remove(name)
                isChanged = true
            } catch {
                guard error == .missing else { throw LogError(error, name) }
            }
        }
        if isChanged { try withFileErrors("snapshots") { () throws(FileError) in try files.syncFolder() } }
    }
}

/// The seal of one snapshot's chunks: each is bound to the file, its number and the chunk before.
final class SnapshotSeal {
    private let key: CommittedKey
    private let digest: Digest
    private(set) var number: UInt64 = 0
    private var tag = Bytes([UInt8](repeating: 0, count: 16))

    init(page: Bytes, _ key: consuming CommittedKey) {
        digest = BLAKE2b.digest(page)
        self.key = key
    }

    /// Appends the whole chunk to `buffer`.
    func seal(
        _ kind: SnapshotFile.Kind, _ text: Bytes, covers: Int, random: inout some RandomNumberGenerator,
        to buffer: inout [UInt8]
    ) {
        precondition(text.count <= LogLimits.storedChunkBytes, "a chunk of \(text.count) bytes")
        let start = buffer.count
        buffer.appendZeros(SnapshotFile.clearBytes)
        buffer.put(UInt32(text.count), at: start)
        buffer.put(UInt32(covers), at: start + 4)
        buffer[start + 8] = kind.rawValue
        buffer.append(contentsOf: text)
        buffer.appendZeros(SnapshotFile.tagBytes)
        unsafe buffer.withUnsafeMutableBytes { all in
            let chunk = unsafe UnsafeMutableRawBufferPointer(rebasing: all[start...])
            unsafe Random.fill(UnsafeMutableRawBufferPointer(rebasing: chunk[16..<40]), from: &random)
            let associated = unsafe associated(Bytes(UnsafeRawBufferPointer(rebasing: chunk[..<40])))
            unsafe associated.withUnsafeBytes { associated in
                unsafe XChaCha.seal(
                    UnsafeRawBufferPointer(rebasing: chunk[40..<chunk.count - 16]),
                    into: UnsafeMutableRawBufferPointer(rebasing: chunk[40...]),
                    nonce: UnsafeRawBufferPointer(rebasing: chunk[16..<40]), associated: associated, key: key.key)
            }
        }
        advance(past: Bytes(buffer[(buffer.count - 16)...]))
    }

    /// The text of the whole chunk `chunk`, or `nil`.
    func open(_ chunk: Bytes) -> Bytes? {
        let associated = associated(chunk.slice(0..<40))
        guard let text = try? XChaCha.open(chunk.slice(16..<chunk.count), associated: associated, key: key.key) else {
            return nil
        }
        advance(past: chunk.slice(chunk.count - 16..<chunk.count).copied())
        return text
    }

    private func advance(past tag: Bytes) {
        self.tag = tag
        number += 1
    }

    private func associated(_ clear: Bytes) -> Bytes {
        var array = Array("conclave/snap/v1".utf8)
        array.reserveCapacity(112)
        array += unsafe digest.withUnsafeBytes { unsafe [UInt8]($0) }
        array.appendZeros(8)
        array.put(number, at: 48)
        array += clear
        array += tag
        return Bytes(array)
    }
}
