import Bytes
import Text

/// The values that a log is searched for, each in the forms in which programs print one. All stay in locked memory.
///
/// No form has a line break, since a `ValueFinder` joins the lines that it searches.
package struct SearchedValues {
    package struct Value {
        let content: SecretBox
        let isConfidential: Bool

        /// - Parameter isConfidential: `false`: it is a name or an address, and only a password inside it counts.
        package init(_ content: SecretBox, isConfidential: Bool = true) {
            self.content = content
            self.isConfidential = isConfidential
        }
    }

    /// What a form was made from.
    package struct Origin: Hashable {
        /// The position among the values that were given.
        package let value: Int
        /// `false`: a password or a key inside the value.
        package let isWhole: Bool
    }

    /// A shorter value could be an ordinary word.
    package static let shortestBytes = 12
    /// Only the beginning of a longer value is searched for, which bounds the output that must be held back.
    package static let longestBytes = 16 * 1024

    /// The values as they are, and in base64.
    let plain: FormTable
    /// For text whose percent-encoding is undone: the values with a character that some encoder would escape.
    let decoded: FormTable

    package init(_ values: [Value]) {
        var forms = Forms()
        for (index, value) in values.enumerated() {
            let part = Origin(value: index, isWhole: false)
            forms.addValue(value.content, as: value.isConfidential ? Origin(value: index, isWhole: true) : nil, part)
            let members = unsafe value.content.borrow { unsafe Self.members(of: $0) }
            for member in members { forms.addValue(member.content, as: member.isConfidential ? part : nil, part) }
        }
        plain = FormTable(forms.plain)
        decoded = FormTable(forms.decoded)
    }

    package var isEmpty: Bool { plain.longest == 0 }

    /// The most bytes of a log that one value can take up.
    package var reach: Int { max(plain.longest + 2, 3 * decoded.longest) }

    private static func members<Content: RandomAccessCollection<UInt8>>(of content: Content) -> [Value]
    where Content.Index == Int {
        ValueParts(of: content).members
    }
}

private struct Forms {
    typealias Origin = SearchedValues.Origin

    private(set) var plain: [FormTable.Form] = []
    private(set) var decoded: [FormTable.Form] = []

    /// - Parameter whole: `nil`: only the parts count.
    mutating func addValue(_ value: SecretBox, as whole: Origin?, _ part: Origin) {
        let texts = unsafe value.borrow { unsafe Self.texts(of: $0, as: whole, part) }
        for (text, origin) in texts where text.count >= SearchedValues.shortestBytes {
            unsafe text.borrow { unsafe addForms(of: $0, origin) }
        }
    }

    private static func texts<Content: RandomAccessCollection<UInt8>>(
        of content: Content, as whole: Origin?, _ part: Origin
    )
        -> [(SecretBox, Origin)] where Content.Index == Int
    {
        let parts = ValueParts(of: content)
        let passwords = parts.urlPasswords.map { $0.prefix(SearchedValues.longestBytes) }
        let encoded = passwords.filter { content[$0].contains(UInt8(ascii: "%")) }
        let keyLines = parts.keyLines.map { $0.prefix(SearchedValues.longestBytes) }
        var texts = ((passwords + keyLines).map(parts.copy) + encoded.map(parts.percentDecoded)).map { ($0, part) }
        if let whole, let range = parts.whole {
            texts.append((parts.copy(of: range.prefix(SearchedValues.longestBytes)), whole))
        }
        return texts
    }

    private mutating func addForms(of text: some Collection<UInt8>, _ origin: Origin) {
        let joined = SecretBox.written { put in
            for line in text.split(separator: 0x0a) {
                for byte in line.dropLast(line.reversed().prefix { $0 == 0x0d }.count) { put(byte) }
            }
        }
        guard joined.count >= SearchedValues.shortestBytes else { return }
        plain.append(FormTable.Form(bytes: joined, origin: origin))
        for skippedBits in [0, 2, 4] { addBase64(of: text, skipping: skippedBits, origin) }
        guard text.contains(where: { !Self.isAlphanumeric($0) }) else { return }
        let folded = SecretBox.written { put in for byte in text.lazy.compactMap(ValueFinder.folded) { put(byte) } }
        if folded.count >= SearchedValues.shortestBytes {
            decoded.append(FormTable.Form(bytes: folded, origin: origin))
        }
    }

    /// A value may begin at any offset of an encoded text, as in `user:password`. Its first and last bits then share a
    /// digit with their neighbours, so the form has only the digits in between.
    private mutating func addBase64(of text: some Collection<UInt8>, skipping skippedBits: Int, _ origin: Origin) {
        let hasLastBits = (8 * text.count - skippedBits) % 6 != 0
        for alphabet in [Base64.Alphabet.standard, .url] {
            let digits = SecretBox.written {
                Base64.write(text, in: alphabet, skippingBits: skippedBits, ending: .open, to: $0)
            }
            guard digits != plain.last?.bytes else { continue }
            plain.append(
                FormTable.Form(
                    bytes: digits, origin: origin, before: skippedBits > 0 ? 1 : 0, after: hasLastBits ? 1 : 0))
        }
    }

    private static func isAlphanumeric(_ byte: UInt8) -> Bool {
        (0x30...0x39).contains(byte) || (0x61...0x7a).contains(byte | 0x20)
    }
}
