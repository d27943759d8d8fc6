import Bytes
import Cryptography
import Model

/// The file `tail`, which records outside the log how far the log was durable. `proto/README.md`, "Tail".
///
/// The last record of a log has no later record to prove that it was once synchronised. The tail proves it, so that
/// damage there can be distinguished from a write that never finished.
struct Tail: Equatable {
    /// The last record that was synchronised.
    var ordinal: UInt64 = 0
    /// The greatest position that the log, or a doubt of it, reached.
    var position = LogPosition()
    /// The other members' positions, as the leader last reported them.
    var known: [MemberID: LogPosition] = [:]
}

/// The file `tail`: two pages, of which the one that was synchronised last is never overwritten.
///
/// Its key is derived once per start and log key, so that recording a batch costs a keyed hash and one small write.
final class TailFile {
    static let name = "tail"
    private static let magic: StaticString = "CNCLTAL1"
    private static let personal: StaticString = "conclave/tail"
    private static let headBytes = 144
    private static let knownBytes = 24

    private let files: any SegmentFiles
    private var key: CommittedKey
    /// The page buffer; each write changes only a few numbers in it.
    private var page: [UInt8]
    private var generation: UInt64
    /// The page that the next writes go to, 0 or 1.
    private var pageIndex: Int
    private(set) var content: Tail

    /// The newest page that opens, and which one it is; `nil`: neither opens or can be read. Without `keys` the page is
    /// not authenticated.
    static func readNewestPage(
        _ files: any SegmentFiles, _ keys: LogKeys?, _ identity: LogIdentity
    ) throws(LogError) -> (content: Tail, generation: UInt64, pageIndex: Int)? {
        var best: (content: Tail, generation: UInt64, pageIndex: Int)?
        for pageIndex in 0..<2 {
            let page: Bytes
            do throws(FileError) {
                page = try files.read(name, at: pageIndex * LogLimits.pageBytes, count: LogLimits.pageBytes)
            } catch {
                guard error == .unreadable else { throw LogError(error, name) }
                continue
            }
            guard let found = openPage(page, keys, identity), found.generation > best?.generation ?? 0 else { continue }
            best = (found.content, found.generation, pageIndex)
        }
        return best
    }

    /// Continues the file after the page `found`, under the newest key.
    init(
        _ files: any SegmentFiles, _ keys: LogKeys, _ identity: LogIdentity,
        after found: (content: Tail, generation: UInt64, pageIndex: Int)?, random: inout some RandomNumberGenerator
    ) {
        let fileID = FileID(random: &random)
        key = LogKeys.deriveFileKey(keys.current, fileID, identity, personal: Self.personal)
        page = Array([UInt8](page: Self.magic, keyID: keys.current.id, identity: identity, fileID: fileID)[..<112])
        page.put(key.commitment, at: 80)
        generation = found?.generation ?? 0
        pageIndex = 1 - (found?.pageIndex ?? 1)
        content = found?.content ?? Tail()
        self.files = files
    }

    /// Authenticates all later writes with `logKey`.
    func rotateKey(to logKey: LogKey, _ identity: LogIdentity, random: inout some RandomNumberGenerator) {
        let fileID = FileID(random: &random)
        key = LogKeys.deriveFileKey(logKey, fileID, identity, personal: Self.personal)
        page.put(logKey.id, at: 12)
        page.put(fileID, at: 56)
        page.put(key.commitment, at: 80)
    }

    /// Writes `content` without a sync: it survives the end of this process, but not a power cut.
    func write(_ content: Tail) throws(LogError) {
        self.content = content
        generation += 1
        page.removeSubrange(112...)
        let members = content.known.keys.sorted().prefix(LogLimits.knownMembers)
        page.appendZeros(32 + members.count * Self.knownBytes)
        page.put(generation, at: 72)
        page.put(content.ordinal, at: 112)
        page.put(content.position.term.rawValue, at: 120)
        page.put(content.position.index.rawValue, at: 128)
        page.put(UInt64(members.count), at: 136)
        for (number, member) in members.enumerated() {
            let position = content.known[member] ?? LogPosition()
            let offset = Self.headBytes + number * Self.knownBytes
            page.put(member.rawValue, at: offset)
            page.put(position.term.rawValue, at: offset + 8)
            page.put(position.index.rawValue, at: offset + 16)
        }
        let tag = BLAKE2b.digest(Bytes(page), key: key.key)
        unsafe tag.withUnsafeBytes { unsafe page.append(contentsOf: $0) }
        // The whole page: to write only a part, the system may have to read the rest, which the disk may fail to do.
        page.appendZeros(LogLimits.pageBytes - page.count)
        try withFileErrors(Self.name) { () throws(FileError) in
            try page.write(to: files, Self.name, at: pageIndex * LogLimits.pageBytes)
        }
    }

    /// Waits until the last write is durable; later writes go to the other page.
    func sync() throws(LogError) {
        try withFileErrors(Self.name) { () throws(FileError) in try files.sync(Self.name) }
        pageIndex = 1 - pageIndex
    }

    /// A page's content, or `nil` if the page is incomplete, belongs to another log, or its key is gone.
    private static func openPage(
        _ page: Bytes, _ keys: LogKeys?, _ identity: LogIdentity
    ) -> (content: Tail, generation: UInt64)? {
        guard page.count == LogLimits.pageBytes, page.begins(with: magic),
            let head = try? PageHead(unsummed: page, identity: identity, file: name)
        else { return nil }
        let count = page.number(at: 136, as: UInt64.self)
        guard count <= UInt64(LogLimits.knownMembers) else { return nil }
        let end = headBytes + Int(count) * knownBytes
        if let keys {
            let key = try? keys.fileKey(
                head.keyID, head.fileID, identity, personal: personal, commitment: page.digest(at: 80), name: name)
            guard let key, BLAKE2b.digest(page.slice(0..<end), key: key.key).matches(page.digest(at: end)) else {
                return nil
            }
        }
        var content = Tail(
            ordinal: page.number(at: 112),
            position: LogPosition(term: Term(page.number(at: 120)), index: Index(page.number(at: 128))))
        for offset in stride(from: headBytes, to: end, by: knownBytes) {
            content.known[MemberID(page.number(at: offset))] = LogPosition(
                term: Term(page.number(at: offset + 8)), index: Index(page.number(at: offset + 16)))
        }
        return (content, page.number(at: 72))
    }
}
