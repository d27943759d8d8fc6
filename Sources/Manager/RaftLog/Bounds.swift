import Bytes
import Cryptography
import Model

/// Upper bounds on every term and ordinal ever used, and how often the log was opened: the pages `meta-A` and `meta-B`.
/// `proto/README.md`, "Bounds".
struct Bounds: Equatable {
    static let magic: StaticString = "CNCLMET1"
    static let personal: StaticString = "conclave/bounds"
    static let names = ["meta-A", "meta-B"]

    var term = Term.zero
    var ordinal: UInt64 = 0
    /// Counts the openings of the log.
    var life: UInt64 = 0
    /// Counts the writes of these pages; an odd generation is in `meta-A`.
    var generation: UInt64 = 0

    var name: String { Self.names[generation % 2 == 1 ? 0 : 1] }

    func page(_ key: LogKey, _ identity: LogIdentity, random: inout some RandomNumberGenerator) -> [UInt8] {
        let fileID = FileID(random: &random)
        let fileKey = LogKeys.deriveFileKey(key, fileID, identity, personal: Self.personal)
        var page = [UInt8](page: Self.magic, keyID: key.id, identity: identity, fileID: fileID)
        page.put(generation, at: 72)
        page.put(fileKey.commitment, at: 80)
        var text = [UInt8](repeating: 0, count: 24)
        text.put(term.rawValue, at: 0)
        text.put(ordinal, at: 8)
        text.put(life, at: 16)
        let sealed = XChaCha.seal(
            Bytes(text), associated: Self.associated(Bytes(page)), key: fileKey.key, random: &random)
        page.put(sealed, at: 112)
        page.putChecksum()
        return page
    }

    static func openPage(_ page: Bytes, _ keys: LogKeys, _ identity: LogIdentity, file: String) throws(LogError)
        -> Bounds
    {
        let head = try PageHead(page, magic: magic, identity: identity, file: file)
        let key = try keys.fileKey(
            head.keyID, head.fileID, identity, personal: personal, commitment: page.digest(at: 80), name: file)
        // The first version of the page did not count lives.
        func text(to end: Int) -> Bytes? {
            try? XChaCha.open(page.slice(112..<end), associated: associated(page), key: key.key)
        }
        guard let text = text(to: 176) ?? text(to: 168) else { throw .forged(file: file, offset: 112) }
        let bounds = Bounds(
            term: Term(text.number(at: 0)), ordinal: text.number(at: 8),
            life: text.count == 24 ? text.number(at: 16) : 0, generation: page.number(at: 72))
        guard bounds.name == file else { throw .forged(file: file, offset: 72) }
        return bounds
    }

    /// Whether the log was last opened at level 1, which kept no tail: its pages end before the life. Needs no key.
    static func predateTail(_ files: any SegmentFiles, _ present: [String]) -> Bool {
        let pages = names.filter(present.contains).compactMap { try? files.read($0, at: 0, count: LogLimits.pageBytes) }
            .filter(\.hasGoodSum)
        return !pages.isEmpty && pages.allSatisfy { $0.number(at: 168, as: UInt64.self) == 0 }
    }

    private static func associated(_ page: Bytes) -> Bytes {
        Bytes(Array("conclave/meta/v1".utf8) + page.slice(0..<112))
    }
}
