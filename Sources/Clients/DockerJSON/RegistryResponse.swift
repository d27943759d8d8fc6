/// A registry's response as `curl --include` prints it; the heads of proxies and redirections before it are skipped.
package struct RegistryResponse: Equatable, Sendable {
    /// 0: the text is not a response.
    package private(set) var status = 0
    /// By their names in lowercase.
    package private(set) var headers: [String: String] = [:]
    package private(set) var body = ""

    package init(parsing text: String) {
        var lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)[...]
        while let first = lines.first, first.hasPrefix("HTTP/") {
            status = first.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0
            headers = [:]
            while let line = lines.popFirst(), !line.isEmpty {
                let parts = line.split(separator: ":", maxSplits: 1)
                if parts.count == 2 { headers[parts[0].lowercased()] = String(parts[1].drop { $0 == " " }) }
            }
        }
        body = lines.joined(separator: "\n")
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
