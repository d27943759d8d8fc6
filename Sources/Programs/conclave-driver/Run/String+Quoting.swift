import Bytes

// These work on scalars: to a server, a quote is a quote even if a combining mark follows it.
extension String {
    var isOneLine: Bool { !utf8.contains { $0 < 0x20 && $0 != 9 || $0 == 0x7f } }

    /// The lines that are not empty.
    var lines: [String] { unicodeScalars.split { $0 == "\n" || $0 == "\r" }.map { String($0) } }

    /// The texts of a row whose columns are in hexadecimal, so that no name can be mistaken for a separator.
    func hexColumns(separator: Character) -> [String] {
        split(separator: separator, omittingEmptySubsequences: false).map {
            String(decoding: Hex.bytes(String($0)) ?? [], as: UTF8.self)
        }
    }

    /// The text with a backslash before each backslash, and before each of `special`.
    func escaping(_ special: Unicode.Scalar...) -> String {
        unicodeScalars.map { $0 == "\\" || special.contains($0) ? "\\\($0)" : String($0) }.joined()
    }

    /// The text between two of `quote`, in SQL's way: a quote inside is doubled.
    func enclosed(in quote: Unicode.Scalar) -> String {
        "\(quote)" + unicodeScalars.map { $0 == quote ? "\($0)\($0)" : String($0) }.joined() + "\(quote)"
    }

    /// One line as one word for redis-cli, and for the option files of MariaDB.
    var doubleQuoted: String { "\"" + escaping("\"") + "\"" }
}
