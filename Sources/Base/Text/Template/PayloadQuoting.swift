import Bytes

/// The template functions that write a value in another language. They work byte by byte, so that no part of the value
/// reaches the heap.
enum PayloadQuoting: String, CaseIterable {
    /// Any part of a URL: all but the unreserved characters of RFC 3986 are escaped.
    case url
    /// A string in double quotes, which both languages read alike.
    case json, yaml
    /// A word in single quotes.
    case shell
    case base64
    /// Go's own three.
    case urlquery, html, js

    private static let hexDigits = Array("0123456789ABCDEF".utf8)

    func quoted(_ value: SecretBox, within left: inout Int) throws(TextError) -> SecretBox {
        var count = 0
        try write(value) { _ in count += 1 }
        try TemplateEvaluation.spend(count, of: &left)
        let bytes = try unsafe SecretBytes(count: count) { (output) throws(TextError) in
            var offset = 0
            try write(value) { byte in
                unsafe output[offset] = byte
                offset += 1
            }
        }
        return SecretBox(bytes)
    }

    private func write(_ value: SecretBox, to put: (UInt8) -> Void) throws(TextError) {
        try unsafe value.borrow { (bytes) throws(TextError) in try unsafe write(bytes: bytes, to: put) }
    }

    private func write(bytes: some Collection<UInt8>, to put: (UInt8) -> Void) throws(TextError) {
        switch self {
        case .url, .urlquery: for byte in bytes { writeInURL(byte, to: put) }
        case .html: for byte in bytes { Self.writeInHTML(byte, to: put) }
        case .base64: Base64.write(bytes, to: put)
        case .js: try writeInString(bytes, to: put)
        case .json, .yaml:
            put(UInt8(ascii: "\""))
            try writeInString(bytes, to: put)
            put(UInt8(ascii: "\""))
        case .shell:
            guard !bytes.contains(0) else { throw .invalid("shell can't quote a zero byte; base64 can") }
            put(UInt8(ascii: "'"))
            for byte in bytes { if byte == UInt8(ascii: "'") { #"'\''"#.utf8.forEach(put) } else { put(byte) } }
            put(UInt8(ascii: "'"))
        }
    }

    private func writeInURL(_ byte: UInt8, to put: (UInt8) -> Void) {
        if byte == UInt8(ascii: " "), self == .urlquery { return put(UInt8(ascii: "+")) }
        if Percent.isUnreserved(byte) { put(byte) } else { Percent.escape(byte, to: put) }
    }

    private static func writeInHTML(_ byte: UInt8, to put: (UInt8) -> Void) {
        switch Unicode.Scalar(byte) {
        case "\"": "&#34;".utf8.forEach(put)
        case "'": "&#39;".utf8.forEach(put)
        case "&": "&amp;".utf8.forEach(put)
        case "<": "&lt;".utf8.forEach(put)
        case ">": "&gt;".utf8.forEach(put)
        case "\0": "\u{fffd}".utf8.forEach(put)
        default: put(byte)
        }
    }

    private func writeInString(_ bytes: some Collection<UInt8>, to put: (UInt8) -> Void) throws(TextError) {
        var decoder = UTF8()
        var rest = bytes.makeIterator()
        while true {
            switch decoder.decode(&rest) {
            case .emptyInput: return
            case .error: throw .invalid("\(rawValue) can quote only text in UTF-8; base64 takes any bytes")
            case .scalarValue(let scalar): writeInString(scalar: scalar, to: put)
            }
        }
    }

    private func writeInString(scalar: Unicode.Scalar, to put: (UInt8) -> Void) {
        switch (scalar, self == .js) {
        case ("\"", _), ("\\", _), ("'", true):
            put(UInt8(ascii: "\\"))
            put(UInt8(ascii: scalar))
        case ("\n", false): #"\n"#.utf8.forEach(put)
        // Beyond JSON's needs: YAML forbids or folds these.
        case ("\0"..."\u{1f}", _), ("\u{7f}"..."\u{9f}", _), ("\u{2028}"..."\u{2029}", _), ("\u{feff}", _),
            ("\u{fffe}"..."\u{ffff}", _), ("<"...">", true), ("&", true):
            #"\u"#.utf8.forEach(put)
            for offset in (0..<4).reversed() { put(Self.hexDigits[Int(scalar.value) >> (4 * offset) & 15]) }
        default: UTF8.encode(scalar, into: put)
        }
    }
}
