import Bytes
import Text

/// The parts of a secret's value that are confidential by themselves. Programs often print one without the rest.
///
/// Other pieces are never searched for. That would hide ordinary words, and whoever can get text logged could guess a
/// value piece by piece.
struct ValueParts<Value: RandomAccessCollection<UInt8>> where Value.Index == Int {
    private let value: Value

    init(of value: Value) { self.value = value }

    /// The value without the blanks around it; `nil`: it is public, as certificates are.
    var whole: Range<Int>? {
        guard let first = value.firstIndex(where: { $0 > 0x20 }), let last = value.lastIndex(where: { $0 > 0x20 })
        else { return nil }
        let labels = lines.filter { value[$0].starts(with: "-----BEGIN ".utf8) }
        let isPublic = labels.first?.lowerBound == first && labels.allSatisfy(isPublicLabel)
        return isPublic ? nil : first..<last + 1
    }

    /// As they are written, and so perhaps percent-encoded.
    var urlPasswords: [Range<Int>] {
        value.indices.lazy.filter { value[$0] == UInt8(ascii: ":") }
            .compactMap { CredentialSigns.urlPassword(in: value, at: $0) }
            .filter { CredentialSigns.mayBeCredential(bytes: value[$0]) }
    }

    // MARK: - Keys in PEM

    /// The full lines of private keys. A logger may put its own prefix before each, and a reader may ask for only the last.
    var keyLines: [Range<Int>] {
        var found: [Range<Int>] = []
        var label: Range<Int>?
        var body: [Range<Int>] = []
        for line in lines {
            guard value[line].starts(with: "-----".utf8) else {
                if label != nil, !value[line].contains(UInt8(ascii: " ")) { body.append(line) }
                continue
            }
            if let label { found += privateLines(among: body, below: label).filter { $0.count >= 40 } }
            label = value[line].starts(with: "-----BEGIN ".utf8) && contains("PRIVATE KEY", in: line) ? line : nil
            body = []
        }
        return found
    }

    /// A key has its public half too, whose lines may recur in its certificate. That is the first quarter of an RSA key,
    /// and the end of a key for an elliptic curve, which is much shorter.
    private func privateLines(among body: [Range<Int>], below label: Range<Int>) -> ArraySlice<Range<Int>> {
        if contains("OPENSSH", in: label) { return body[...] }
        return body.count > 8 ? body.dropFirst(body.count / 4) : body.prefix((body.count + 1) / 2)
    }

    private var lines: [Range<Int>] {
        value.split { $0 == 0x0a || $0 == 0x0d }.map { $0.startIndex..<$0.endIndex }
    }

    private func isPublicLabel(_ line: Range<Int>) -> Bool {
        ["CERTIFICATE", "PUBLIC KEY", "PARAMETERS", "CRL"].contains { contains($0, in: line) }
    }

    private func contains(_ word: String, in range: Range<Int>) -> Bool {
        value[range].firstRange(of: word.utf8) != nil
    }

    // MARK: - Documents in JSON

    /// The members, at any depth, that are credentials, or whose escapes may hide one from the search in the whole.
    var members: [SearchedValues.Value] {
        guard value.first(where: { $0 > 0x20 }) == UInt8(ascii: "{") else { return [] }
        var found: [SearchedValues.Value] = []
        var offset = value.startIndex
        while let quote = value[offset...].firstIndex(of: UInt8(ascii: "\"")),
            let text = QuotedText(in: value, at: quote)
        {
            if let member = member(named: text) { found.append(member) }
            offset = text.end
        }
        return found
    }

    /// `nil` also if the text is not a name.
    private func member(named name: QuotedText<Value>) -> SearchedValues.Value? {
        let colon = value[name.end...].drop { $0 <= 0x20 }
        guard colon.first == UInt8(ascii: ":"), name.written.count < 100 else { return nil }
        let rest = colon.dropFirst().drop { $0 <= 0x20 }
        let text = QuotedText(in: value, at: rest.startIndex)
        let written = text?.written ?? rest.prefix { (0x30...0x39).contains($0) }
        guard written.count >= SearchedValues.shortestBytes else { return nil }
        let content = text?.unescaped ?? copy(of: written.startIndex..<written.endIndex)
        let isCredential = unsafe content.borrow { unsafe Self.isCredential($0, named: name.name) }
        guard isCredential || written.contains(UInt8(ascii: "\\")) else { return nil }
        return SearchedValues.Value(content, isConfidential: isCredential)
    }

    /// The rule by which `stack secure` takes a whole variable for a secret.
    private static func isCredential(_ bytes: some Collection<UInt8>, named name: String) -> Bool {
        (CredentialSigns.isCredential(name: name) || CredentialSigns.isWebhook(name: name, bytes: bytes))
            && CredentialSigns.mayBeCredential(bytes: bytes)
    }

    // MARK: - Copies in locked memory

    func copy(of range: Range<Int>) -> SecretBox {
        .written { put in for byte in value[range] { put(byte) } }
    }

    func percentDecoded(_ range: Range<Int>) -> SecretBox {
        .written { put in
            var rest = value[range]
            while let byte = rest.first {
                let escaped = Percent.byte(escapedAtStartOf: rest)
                rest = rest.dropFirst(escaped == nil ? 1 : 3)
                put(escaped ?? byte)
            }
        }
    }
}
