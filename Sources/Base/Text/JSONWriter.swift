extension JSON {
    /// The value on one line, without spaces.
    package var text: String { String(decoding: utf8, as: UTF8.self) }

    /// The bytes of `text`.
    package var utf8: [UInt8] {
        var output: [UInt8] = []
        writeJSON(to: &output, indent: nil)
        return output
    }

    /// The value as `inspect` prints it: four spaces a level, no newline at the end.
    package var indentedText: String {
        var output: [UInt8] = []
        writeJSON(to: &output, indent: 0)
        return String(decoding: output, as: UTF8.self)
    }

    /// `indent`: the level of this value; `nil` writes everything on one line.
    private func writeJSON(to output: inout [UInt8], indent: Int?) {
        switch self {
        case .null: output += "null".utf8
        case .bool(let value): output += (value ? "true" : "false").utf8
        case .integer(let value): output += String(value).utf8
        case .number(let value): output += JSON.literal(value).utf8
        case .string(let value): JSON.quote(value, to: &output)
        case .array(let values):
            JSON.writeList("[", "]", values.count, &output, indent) { index, output, indent in
                values[index].writeJSON(to: &output, indent: indent)
            }
        case .object(let object):
            JSON.writeList("{", "}", object.count, &output, indent) { index, output, indent in
                JSON.quote(object.keys[index], to: &output)
                output.append(UInt8(ascii: ":"))
                if indent != nil { output.append(UInt8(ascii: " ")) }
                object.values[index].writeJSON(to: &output, indent: indent)
            }
        }
    }

    private static func writeList(
        _ open: Unicode.Scalar, _ close: Unicode.Scalar, _ count: Int, _ output: inout [UInt8], _ indent: Int?,
        _ element: (Int, inout [UInt8], Int?) -> Void
    ) {
        output.append(UInt8(ascii: open))
        for index in 0..<count {
            if index > 0 { output.append(UInt8(ascii: ",")) }
            if let indent { output += ("\n" + String(repeating: " ", count: 4 * (indent + 1))).utf8 }
            element(index, &output, indent.map { $0 + 1 })
        }
        if let indent, count > 0 { output += ("\n" + String(repeating: " ", count: 4 * indent)).utf8 }
        output.append(UInt8(ascii: close))
    }

    static func literal(_ value: Double) -> String {
        precondition(value.isFinite, "JSON has no \(value)")
        let text = "\(value)"
        // "-0" would be read as an integer, which has no negative zero.
        return text.hasSuffix(".0") && text != "-0.0" ? String(text.dropLast(2)) : text
    }

    private static func quote(_ text: String, to output: inout [UInt8]) {
        output.append(0x22)
        var text = text
        let isPlain = text.withUTF8 { bytes in
            guard unsafe bytes.allSatisfy({ $0 >= 0x20 && $0 < 0x7f && $0 != 0x22 && $0 != 0x5c }) else { return false }
            unsafe output.append(contentsOf: bytes)
            return true
        }
        if !isPlain { output += escaping(text).utf8 }
        output.append(0x22)
    }

    private static func escaping(_ text: String) -> String {
        var output = ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\"": output += "\\\""
            case "\\": output += "\\\\"
            case "\n": output += "\\n"
            case "\r": output += "\\r"
            case "\t": output += "\\t"
            // Escapes more than JSON requires, since a terminal may show the text.
            case _ where scalar.isUnprintable:
                let digits = String(scalar.value, radix: 16)
                output += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
            default: output.unicodeScalars.append(scalar)
            }
        }
        return output
    }
}
