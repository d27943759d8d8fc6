/// Takes the elements of ASN.1 in DER (X.690) one by one, and those of indefinite length, which CMS allows.
struct DERReader {
    enum Tag: UInt8 {
        case boolean = 1, integer, bits, octets
        case identifier = 6
        case shortTime = 23, longTime
        case sequence = 0x30, set
        /// Numbered fields that hold bytes.
        case plain0 = 0x80, plain1, plain2
        case plain7 = 0x87
        /// Numbered fields that hold elements.
        case nested0 = 0xa0, nested1, nested2, nested3
    }

    /// How deeply elements of indefinite length may nest; CMS needs seven levels at most.
    private static let maxDepth = 16

    private(set) var rest: ByteWindow

    init(_ bytes: ByteWindow) { rest = bytes }

    /// The next element's content; `nil`, and nothing is taken: it has another tag, or is not whole.
    mutating func take(_ tag: Tag) -> ByteWindow? { rest[0] == tag.rawValue ? takeAny() : nil }

    /// A reader of the next element's content.
    mutating func enter(_ tag: Tag) -> DERReader? { take(tag).map(DERReader.init) }

    mutating func takeAny(depth: Int = 0) -> ByteWindow? {
        guard let first = rest[1] else { return nil }
        if first == 0x80 { return takeIndefinite(depth: depth) }
        let more = first < 0x80 ? 0 : Int(first - 0x80)
        guard more <= 4 else { return nil }
        let length = more == 0 ? Int(first) : (0..<more).reduce(0) { $0 << 8 | Int(rest[2 + $1] ?? 0) }
        guard 2 + more + length <= rest.count else { return nil }
        defer { rest = rest.part(from: 2 + more + length) }
        return rest.part(from: 2 + more, limit: length)
    }

    private mutating func takeIndefinite(depth: Int) -> ByteWindow? {
        guard depth < Self.maxDepth else { return nil }
        var inner = DERReader(rest.part(from: 2))
        while !inner.rest.starts(with: [0, 0]) {
            guard inner.takeAny(depth: depth + 1) != nil else { return nil }
        }
        defer { rest = inner.rest.part(from: 2) }
        return rest.part(from: 2, limit: rest.count - 2 - inner.rest.count)
    }
}
