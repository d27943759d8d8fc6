import Bytes
import Text

/// Takes the blocks of PEM (RFC 7468) from a text, whatever stands between them, also from a string of JSON.
struct PEMReader {
    struct Block {
        /// The words after `BEGIN`.
        var label: ByteWindow
        var body: ByteWindow
        /// Whether the block has its first and its last line.
        var isWhole: Bool
    }

    private static let dashes = Array("-----".utf8)
    private static let opening = Array("-----BEGIN ".utf8)
    private static let closing = Array("-----END ".utf8)
    private static let maxLabelBytes = 64

    private var rest: ByteWindow
    private var hasTakenBlock = false

    init(_ text: ByteWindow) { rest = text }

    mutating func takeBlock() -> Block? {
        let nothing = rest.part(from: 0, limit: 0)
        var start = 0
        while let skipped = rest.part(from: start).offset(of: Self.dashes) {
            start += skipped
            let line = rest.part(from: start)
            if line.starts(with: Self.opening) {
                rest = line.part(from: Self.opening.count)
                hasTakenBlock = true
                return takeOpenedBlock()
            }
            if line.starts(with: Self.closing) {
                rest = line.part(from: Self.closing.count)
                return Block(label: nothing, body: nothing, isWhole: false)
            }
            start += 1
        }
        defer { rest = nothing }
        return hasTakenBlock && isCutInOpening ? Block(label: nothing, body: nothing, isWhole: false) : nil
    }

    /// Whether the text's last line is the beginning of a block's first line.
    private var isCutInOpening: Bool {
        let text = rest.trimmed
        return (1..<Self.opening.count).contains { count in
            text[text.count - count - 1] ?? 0xff <= 0x20
                && text.part(from: text.count - count).equals(Array(Self.opening.prefix(count)))
        }
    }

    private mutating func takeOpenedBlock() -> Block {
        let nothing = rest.part(from: 0, limit: 0)
        guard let length = rest.part(from: 0, limit: Self.maxLabelBytes).offset(of: Self.dashes) else {
            return Block(label: nothing, body: nothing, isWhole: false)
        }
        let label = rest.part(from: 0, limit: length)
        rest = rest.part(from: length + Self.dashes.count)
        let body = rest.part(from: 0, limit: rest.offset(of: Self.dashes) ?? .max)
        rest = rest.part(from: body.count)
        let lastLine = Self.closing + label.publicCopy + Self.dashes
        let isWhole = rest.starts(with: lastLine)
        if isWhole { rest = rest.part(from: lastLine.count) }
        return Block(label: label, body: body, isWhole: isWhole)
    }
}

extension PEMReader.Block {
    /// Decodes the body into locked memory, which is wiped when `read` returns.
    ///
    /// - Parameter read: gets the bytes up to the first that is not base64, and whether those are all.
    func withDecodedBody(_ read: (ByteWindow, _ isAll: Bool) -> Void) {
        var count = 0
        var offset = 0
        let decoded = unsafe SecretBytes(count: body.count / 4 * 3 + 3) { output in
            var decoder = Base64.Decoder()
            let alphabet = Base64.Alphabet.standard
            while let byte = body[offset] {
                if let value = alphabet.value(of: byte) {
                    if let decoded = decoder.takeValue(value) {
                        unsafe output[count] = decoded
                        count += 1
                    }
                } else if byte == UInt8(ascii: "\\") {
                    if let next = body[offset + 1], "nrt".utf8.contains(next) { offset += 1 }
                } else if byte > 0x20, byte != Base64.padding {
                    return
                }
                offset += 1
            }
        }
        unsafe decoded.borrow { read(unsafe ByteWindow($0).part(from: 0, limit: count), offset >= body.count) }
    }
}
