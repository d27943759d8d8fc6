import Bytes
import Cryptography
import Model

/// The first page of a segment. `proto/README.md`, "Segment".
struct SegmentHeader: Equatable {
    static let magic: StaticString = "CNCLSEG1"
    static let personal: StaticString = "conclave/segment"

    var keyID: UInt32
    var identity: LogIdentity
    var fileID: FileID
    var seq: UInt64
    /// The index of the next entry when the segment began.
    var firstIndex: Index
    var firstOrdinal: UInt64
    /// Where the segment before ends: its last record that counts, its file and that record's tag.
    var previousOrdinal: UInt64
    var previousFile: FileID
    var previousTag: Bytes
    var salt: UInt64
    var commitment: Digest
    var bytes: Int
    /// The first of the void segments before this one; 0: there are none.
    var voidFrom: UInt64 = 0

    /// The sequence number of the segment that this one continues.
    var predecessor: UInt64 { (voidFrom == 0 ? seq : voidFrom) - 1 }

    var name: String { Self.name(seq, firstIndex) }

    static func name(_ seq: UInt64, _ firstIndex: Index) -> String {
        "seg-\(hex(seq))-\(hex(firstIndex.rawValue)).clog"
    }

    /// The sequence number and first index in a file's name, or `nil` if it is not a segment's name.
    static func parseName(_ name: String) -> (seq: UInt64, firstIndex: Index)? {
        let text = Array(name.utf8)
        guard text.count == 42, name.hasPrefix("seg-"), name.hasSuffix(".clog"), text[20] == UInt8(ascii: "-") else {
            return nil
        }
        guard let seq = UInt64(String(decoding: text[4..<20], as: UTF8.self), radix: 16),
            let first = UInt64(String(decoding: text[21..<37], as: UTF8.self), radix: 16),
            name == Self.name(seq, Index(first))
        else { return nil }
        return (seq, Index(first))
    }

    /// The name of a segment from when it becomes void until it is removed.
    static func voidName(_ name: String) -> String { "void-\(name.dropFirst(4))" }

    /// 16 digits, zero-padded, so that names sort as numbers do.
    static func hex(_ value: UInt64) -> String {
        let digits = String(value, radix: 16)
        return String(repeating: "0", count: 16 - digits.utf8.count) + digits
    }

    var page: [UInt8] {
        var page = [UInt8](page: Self.magic, keyID: keyID, identity: identity, fileID: fileID)
        page.put(seq, at: 72)
        page.put(firstIndex.rawValue, at: 80)
        page.put(firstOrdinal, at: 88)
        page.put(previousOrdinal, at: 96)
        page.put(previousFile, at: 104)
        page.put(previousTag, at: 120)
        page.put(salt, at: 136)
        page.put(commitment, at: 144)
        page.put(UInt64(bytes), at: 176)
        page.put(voidFrom, at: 184)
        page.putChecksum()
        return page
    }

    /// Reads the header of `file`, whose name must agree with it.
    static func parsePage(_ page: Bytes, identity: LogIdentity, file: String) throws(LogError) -> SegmentHeader {
        let head = try PageHead(page, magic: magic, identity: identity, file: file)
        let header = SegmentHeader(
            keyID: head.keyID, identity: identity, fileID: head.fileID, seq: page.number(at: 72),
            firstIndex: Index(page.number(at: 80)), firstOrdinal: page.number(at: 88),
            previousOrdinal: page.number(at: 96), previousFile: page.fixed(at: 104),
            previousTag: page.slice(120..<136), salt: page.number(at: 136), commitment: page.digest(at: 144),
            bytes: Int(clamping: page.number(at: 176, as: UInt64.self)), voidFrom: page.number(at: 184))
        guard header.name == file else { throw .forged(file: file, offset: 0) }
        let numbers = [header.seq, header.firstIndex.rawValue, header.firstOrdinal]
        guard (LogLimits.pageBytes...LogLimits.maxSegmentBytes).contains(header.bytes),
            numbers.allSatisfy({ (1..<LogLimits.numbers).contains($0) }),
            header.firstOrdinal > header.previousOrdinal, header.voidFrom < header.seq, header.page == page.array
        else {
            throw .corrupt(file: file, offset: 0)
        }
        return header
    }

    /// The segment's bytes, and which of its pages can't be read. A file that is shorter than it was created is padded
    /// with zeros, like space that was never written.
    func readSegment(_ files: any SegmentFiles) throws(LogError) -> (bytes: Bytes, unreadable: [Int]) {
        let (found, unreadable) = try withFileErrors(name) { () throws(FileError) in
            try files.readZeroingBadPages(name, at: 0, count: bytes)
        }
        guard found.count < bytes else { return (found, unreadable) }
        return (Bytes(found.array + [UInt8](repeating: 0, count: bytes - found.count)), unreadable)
    }
}
