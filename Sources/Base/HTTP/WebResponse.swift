/// The response to a `WebRequest`.
package struct WebResponse: Equatable, Sendable {
    /// 0: the bytes are not a response.
    package private(set) var status = 0
    /// By their names in lowercase.
    package private(set) var headers: [String: String] = [:]
    package var body: [UInt8]
    /// The server's address, if the request asked for it.
    package var address = ""

    /// Reads a response as curl passes it on. The heads of proxies and redirects before it are skipped.
    package init(parsing bytes: some Sequence<UInt8>) {
        var rest = ArraySlice(bytes)
        func takeLine() -> String {
            let line = rest.prefix { $0 != UInt8(ascii: "\n") }
            rest = rest.dropFirst(line.count + 1)
            return String(decoding: line.prefix { $0 != UInt8(ascii: "\r") }, as: UTF8.self)
        }
        while rest.starts(with: "HTTP/".utf8) {
            status = takeLine().split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0
            headers = [:]
            while case let line = takeLine(), !line.isEmpty {
                let parts = line.split(separator: ":", maxSplits: 1)
                if parts.count == 2 { headers[parts[0].lowercased()] = String(parts[1].drop { $0 == " " }) }
            }
        }
        body = Array(rest)
    }

    /// The parameters of `WWW-Authenticate: Bearer realm="…",service="…"`; `nil`: no token is asked for.
    package var bearerChallenge: [String: String]? {
        guard let header = headers["www-authenticate"], header.lowercased().hasPrefix("bearer ") else { return nil }
        var fields = [""]
        var isQuoted = false
        for character in header.dropFirst(7) {
            switch character {
            case "\"": isQuoted.toggle()
            case "," where !isQuoted, " " where !isQuoted: fields.append("")
            default: fields[fields.count - 1].append(character)
            }
        }
        let pairs = fields.map { $0.split(separator: "=", maxSplits: 1) }.filter { $0.count == 2 }
        return Dictionary(pairs.map { ($0[0].lowercased(), String($0[1])) }) { first, _ in first }
    }
}
