import Bytes
import Model
import Primitives

/// How far a log was durable, apart from the log itself: the file `tail`. `proto/README.md`, "Tail".
///
/// The last record of a log has no later one that proves it was once synchronised. This does, so that damage there is
/// told from a write that never finished.
struct Tail: Equatable {
    /// The last record that was synchronised.
    var ordinal: UInt64 = 0
    /// The greatest position that the log, or a doubt of it, reached.
    var position = LogPosition()
    /// What the leader last told of the other members.
    var known: [MemberID: LogPosition] = [:]
}

/// The file `tail`: two pages, of which the one that was synchronised last is never written over.
///
/// Its key is derived once a start, so that noting a batch costs a keyed hash and one write of a few hundred bytes.
final class TailFile {
    static let name = "tail"
    private static let magic: StaticString = "CNCLTAL1"
    private static let personal: StaticString = "conclave/tail"
    private static let headBytes = 144
    private static let knownBytes = 24

    private let files: any SegmentFiles
    private let key: CommittedKey
    /// What the next writing changes a few numbers of.
    private var page: [UInt8]
    private var generation: UInt64
    /// The page that takes the next writings, 0 or 1.
    private var place: Int
    private(set) var content: Tail

    /// The newest page that opens, and which one it is; `nil`: none does, or none can be read. Without `keys` it may be
    /// anybody's.
    static func read(
        _ files: any SegmentFiles, _ keys: LogKeys?, _ identity: LogIdentity
    ) throws(LogError) -> (content: Tail, generation: UInt64, place: Int)? {
        var best: (content: Tail, generation: UInt64, place: Int)?
        for place in 0..<2 {
            let page: Bytes
            do throws(FileError) {
                page = try files.read(name, at: place * LogLimits.pageBytes, count: LogLimits.pageBytes)
            } catch {
                guard error == .unreadable else { throw LogError(error, name) }
                continue
            }
            guard let found = open(page, keys, identity), found.generation > best?.generation ?? 0 else { continue }
            best = (found.content, found.generation, place)
        }
        return best
    }

    /// Goes on with the file behind `found`, under the newest key.
    init(
        _ files: any SegmentFiles, _ keys: LogKeys, _ identity: LogIdentity,
        after found: (content: Tail, generation: UInt64, place: Int)?, random: inout some RandomNumberGenerator
    ) {
        let fileID = FileID(random: &random)
        key = LogKeys.derive(keys.current, fileID, identity, personal: Self.personal)
        page = Array([UInt8](page: Self.magic, keyID: keys.current.id, identity: identity, fileID: fileID)[..<112])
        page.put(key.commitment, at: 80)
        generation = found?.generation ?? 0
        place = 1 - (found?.place ?? 1)
        content = found?.content ?? Tail()
        self.files = files
    }

    /// Notes `content`: found again after the end of this process, but not after that of the machine.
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
        // All of the page: for a part of one the system may have to read the rest, which the disk may not be able to.
        page.appendZeros(LogLimits.pageBytes - page.count)
        try at(Self.name) { () throws(FileError) in
            try page.write(to: files, Self.name, at: place * LogLimits.pageBytes)
        }
    }

    /// Waits until what was noted is stored; the other page takes what comes next.
    func sync() throws(LogError) {
        try at(Self.name) { () throws(FileError) in try files.sync(Self.name) }
        place = 1 - place
    }

    /// A page's content, or `nil` when it was not written whole, not here, or under a key that is gone.
    private static func open(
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
