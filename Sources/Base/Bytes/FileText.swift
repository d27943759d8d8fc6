/// How the bytes of a file that a person has saved become text.
///
/// Text is UTF-8. A byte order mark at its start is no part of it. UTF-16 is refused by name, since some editors and
/// shells of Windows write it unasked. A secret's value does not pass through here: it keeps its exact bytes.
package enum FileText {
    package enum Refusal: Error { case utf16, invalidUTF8 }

    /// The character that `ByteOrderMark` encodes. Where files were concatenated, any line may begin with it.
    package static let mark: Unicode.Scalar = "\u{feff}"

    /// - Parameter repairing: whether invalid UTF-8 is replaced instead of refused, for files whose comments may be in
    ///   any encoding.
    package static func read(_ bytes: some Collection<UInt8>, repairing: Bool = false) throws(Refusal) -> String {
        guard !isUTF16(bytes) else { throw .utf16 }
        let content = content(of: bytes)
        if repairing { return String(decoding: content, as: UTF8.self) }
        guard let text = String(validating: content, as: UTF8.self) else { throw .invalidUTF8 }
        return text
    }

    /// The bytes after the mark of UTF-8. They are not copied, so they may lie in locked memory.
    package static func content<Source: Collection<UInt8>>(of bytes: Source) -> Source.SubSequence {
        bytes.dropFirst(ByteOrderMark(startOf: bytes) == .utf8 ? UTF8.width(mark) : 0)
    }

    /// The same without the white space around it, for a file that holds one word.
    package static func trimmedContent<Source: BidirectionalCollection<UInt8>>(of bytes: Source) -> Source.SubSequence {
        var rest = content(of: bytes).drop { $0 <= 0x20 }
        while let last = rest.last, last <= 0x20 { rest = rest.dropLast() }
        return rest
    }

    /// Without a mark, UTF-16 shows in the zero half of its first character.
    package static func isUTF16(_ bytes: some Collection<UInt8>) -> Bool {
        ByteOrderMark(startOf: bytes) == .utf16 || bytes.prefix(2).contains(0)
    }

    /// A line of a file that may have been concatenated from several.
    package static func withoutMarks(_ line: Substring) -> Substring { line.drop { $0 == Character(mark) } }
}

/// The first bytes by which an editor names a file's encoding.
///
/// Apply refuses a template or a certificate by this, so its answers must never change (S1).
package enum ByteOrderMark {
    case utf8
    /// In either order of bytes.
    case utf16

    package init?(startOf bytes: some Sequence<UInt8>) {
        var rest = bytes.makeIterator()
        switch (rest.next(), rest.next(), rest.next()) {
        case (0xef, 0xbb, 0xbf): self = .utf8
        case (0xff, 0xfe, _), (0xfe, 0xff, _): self = .utf16
        default: return nil
        }
    }
}
