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

    /// The texts of the members, at any depth, whose names stand for credentials; between their quotes, and still escaped.
    var credentialMembers: [Range<Int>] {
        guard value.first(where: { $0 > 0x20 }) == UInt8(ascii: "{") else { return [] }
        var found: [Range<Int>] = []
        var previous: Range<Int>?
        while let text = quotedText(from: previous.map { $0.upperBound + 1 } ?? value.startIndex) {
            if let name = previous, isCredential(text, named: name) { found.append(text) }
            previous = text
        }
        return found
    }

    private func isCredential(_ text: Range<Int>, named name: Range<Int>) -> Bool {
        let between = value[name.upperBound + 1..<text.lowerBound - 1].lazy.filter { $0 > 0x20 }
        return between.elementsEqual(":".utf8) && name.count < 100
            && CredentialSigns.isCredential(name: String(decoding: value[name], as: UTF8.self))
            && CredentialSigns.mayBeCredential(bytes: value[text])
    }

    private func quotedText(from start: Int) -> Range<Int>? {
        guard let quote = value[start...].firstIndex(of: UInt8(ascii: "\"")) else { return nil }
        var place = quote + 1
        while place < value.endIndex {
            if value[place] == UInt8(ascii: "\"") { return quote + 1..<place }
            place += value[place] == UInt8(ascii: "\\") ? 2 : 1
        }
        return nil
    }

    // MARK: - Copies in locked memory

    func copy(of range: Range<Int>) -> SecretBox {
        .written { put in for byte in value[range] { put(byte) } }
    }

    func percentDecoded(_ range: Range<Int>) -> SecretBox {
        .written { put in
            var rest = value[range]
            while let byte = rest.popFirst() {
                let escaped = byte == UInt8(ascii: "%") ? Self.byte(ofDigits: rest) : nil
                if escaped != nil { rest = rest.dropFirst(2) }
                put(escaped ?? byte)
            }
        }
    }

    /// Undoes JSON's escapes of ASCII characters.
    func unescaped(_ range: Range<Int>) -> SecretBox {
        .written { put in
            var rest = value[range]
            while let byte = rest.popFirst() {
                guard byte == UInt8(ascii: "\\"), let letter = rest.popFirst() else {
                    put(byte)
                    continue
                }
                let isCode = letter == UInt8(ascii: "u") && rest.starts(with: "00".utf8)
                let code = isCode ? Self.byte(ofDigits: rest.dropFirst(2)) : nil
                if code != nil { rest = rest.dropFirst(4) }
                put(code ?? Self.byte(ofEscape: letter))
            }
        }
    }

    private static func byte(ofEscape letter: UInt8) -> UInt8 {
        switch Unicode.Scalar(letter) {
        case "n": 0x0a
        case "r": 0x0d
        case "t": 0x09
        default: letter
        }
    }

    private static func byte(ofDigits digits: Value.SubSequence) -> UInt8? {
        guard let high = digits.first.flatMap(Hex.digitValue),
            let low = digits.dropFirst().first.flatMap(Hex.digitValue)
        else { return nil }
        return high << 4 | low
    }
}

extension SecretBox {
    /// Runs `write` twice: to count the bytes, and to store them. So they need no buffer in between.
    static func written(by write: ((UInt8) -> Void) -> Void) -> SecretBox {
        var count = 0
        write { _ in count += 1 }
        let bytes = unsafe SecretBytes(count: count) { buffer in
            var place = 0
            write { byte in
                unsafe buffer[place] = byte
                place += 1
            }
        }
        return SecretBox(bytes)
    }
}
