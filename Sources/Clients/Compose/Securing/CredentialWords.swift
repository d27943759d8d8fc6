import Bytes
import Model

/// Guesses which names stand for credentials, and which parts of a text are credentials. All places are offsets in
/// UTF-8.
enum CredentialWords {
    /// A credential inside a text.
    struct Part: Equatable {
        var range: Range<Int>
        /// Whether it is the password of a URL, and so may be encoded.
        var isInURL = false
    }

    private static let credentials: Set = [
        "password", "passwords", "passwd", "pass", "pw", "pwd", "passphrase", "secret", "secrets", "token", "apikey",
        "salt", "credentials", "psk", "pepper", "requirepass", "masterauth",
    ]
    /// Words that mean a credential even at the end of another, as in `PGPASSWORD`.
    private static let endings = [
        "password", "passwd", "secret", "token", "apikey", "secretkey", "privatekey", "authkey",
    ]
    /// The words that make a following `key` public, or no credential at all.
    private static let harmlessKeys: Set = [
        "public", "pub", "publishable", "site", "partition", "routing", "sort", "primary", "cache", "index", "row",
        "host", "ssh", "tls", "ssl",
    ]
    /// Words that, after a credential's word, make the name a setting about that credential.
    private static let settings: Set = [
        "file", "path", "dir", "folder", "location", "id", "name", "user", "username", "length", "len", "size",
        "enabled", "enable", "disabled", "required", "type", "algorithm", "algo", "url", "uri", "endpoint", "host",
        "port", "ttl", "timeout", "lifetime", "expiry", "expiration", "expires", "expire", "age", "policy", "header",
        "prefix", "mode", "method", "format", "provider", "backend", "rounds", "min", "max", "reset", "encryption",
        "converter", "serializer", "deserializer", "issuer", "audience", "authentication", "auth", "login", "access",
        "interval", "days", "minutes", "seconds", "source", "class", "realm", "service", "region", "bucket",
    ]
    private static let switches: Set = [
        "allow", "random", "use", "enable", "disable", "require", "no", "skip", "generate", "empty",
    ]

    static func isCredential(name: String) -> Bool {
        let words = words(of: name)
        guard words != ["pwd"], switches.isDisjoint(with: words) else { return false }
        let place = words.indices.last { place in
            let word = words[place]
            if word == "key" {
                return place > 0 && harmlessKeys.isDisjoint(with: words[..<place]) || words.contains("private")
                    || words.contains("encryption")
            }
            if word == "users" { return words.contains("basicauth") || words.contains("basic") }
            if word == "cookie" { return words.contains("erlang") }
            if word == "auth" { return words.starts(with: ["rediscli"]) }
            return credentials.contains(word) || endings.contains(where: word.hasSuffix)
        }
        guard let place, words[place] != "pass" || !words.contains("proxy") || place + 1 < words.count else {
            return false
        }
        return settings.isDisjoint(with: words[(place + 1)...])
    }

    /// Whether a value is not a switch, a path or a reference to something else.
    static func mayBeCredential(_ value: String) -> Bool {
        let isPath = [
            "/run/", "/etc/", "/var/", "/opt/", "/home/", "/usr/", "/data/", "/certs/", "/config/", "./", "file:",
        ].contains(where: value.hasPrefix)
        return !value.allSatisfy(\.isWhitespace) && !isPath && !value.contains("{{") && !value.hasPrefix("$(")
            && !["true", "false", "yes", "no", "on", "off", "0", "1", "none", "null"].contains(value.lowercased())
    }

    /// Whether a value has `{{` by chance, and names no secret, config, variable or placeholder.
    static func hasStrayBraces(_ value: String) -> Bool {
        let actions = value.split(separator: "{{", omittingEmptySubsequences: false).dropFirst()
        return actions.contains { action in
            let start = action.drop { $0 == " " || $0 == "-" }
            return ![".", "secret ", "config ", "env ", "index "].contains(where: start.hasPrefix)
        }
    }

    /// The credentials in a variable: all of it, or parts.
    static func parts(ofVariable name: String, _ value: String) -> [Part] {
        let inner = parts(in: value)
        // Anybody who knows the URL of a webhook can post to it.
        let isWebhook =
            value.hasPrefix("https://") && value.split(separator: "/").count > 2
            && !["slack", "discord", "webhook"].allSatisfy { !words(of: name).contains($0) }
        guard isWebhook || isCredential(name: name), !inner.contains(where: \.isInURL) else { return inner }
        return whole(value)
    }

    static func whole(_ value: String) -> [Part] { mayBeCredential(value) ? [Part(range: 0..<value.utf8.count)] : [] }

    /// A template drops a secret's last newline, so a credential's newlines stay in the template's text.
    static func withoutFinalNewlines(_ range: Range<Int>, in value: String) -> Range<Int> {
        let newlines = Array(value.utf8)[range].reversed().prefix { $0 == 0x0a }
        return range.lowerBound..<range.upperBound - newlines.count
    }

    /// The passwords of URLs, and the values after `password=`, `--password` and similar words, in order.
    static func parts(in text: String) -> [Part] {
        let bytes = Array(text.utf8)
        var found: [Part] = []
        var place = 0
        while place < bytes.count {
            guard let part = urlPassword(bytes, at: place) ?? assignedValue(bytes, at: place) else {
                place += max(1, bytes[place...].prefix(while: isNameByte).count)
                continue
            }
            let value = String(decoding: bytes[part.range], as: UTF8.self)
            // A shell's variable stands for a credential that is elsewhere.
            if mayBeCredential(value), !value.hasPrefix("$"), !value.hasPrefix("`") { found.append(part) }
            place = part.range.upperBound
        }
        return found
    }

    private static func urlPassword(_ bytes: [UInt8], at place: Int) -> Part? {
        guard bytes[place...].starts(with: "://".utf8) else { return nil }
        let authority = bytes[(place + 3)...].prefix { !"/?# \t\n\"".utf8.contains($0) }
        guard let end = authority.lastIndex(of: UInt8(ascii: "@")),
            let colon = authority[..<end].firstIndex(of: UInt8(ascii: ":")), colon + 1 < end
        else { return nil }
        return Part(range: colon + 1..<end, isInURL: true)
    }

    private static func assignedValue(_ bytes: [UInt8], at place: Int) -> Part? {
        let name = bytes[place...].prefix(while: isNameByte)
        guard !name.isEmpty, name.count < 100, name.endIndex + 1 < bytes.count else { return nil }
        let isOption =
            name.starts(with: "--".utf8) && bytes[name.endIndex] == 0x20
            && bytes[name.endIndex + 1] != UInt8(ascii: "-")
        // As in `pg://db?u=shop&p=hunter2`.
        let followsUser =
            name.elementsEqual("p".utf8) && bytes[..<place].last == UInt8(ascii: "&")
            && bytes[..<place].suffix(100).firstRange(of: "?u=".utf8) != nil
        guard isOption || bytes[name.endIndex] == UInt8(ascii: "="),
            followsUser || isCredential(name: String(decoding: name, as: UTF8.self))
        else { return nil }
        let start = name.endIndex + 1
        let isQuoted = "\"'".utf8.contains(bytes[start])
        let value =
            isQuoted
            ? bytes[(start + 1)...].prefix { $0 != bytes[start] }
            : bytes[start...].prefix { !" \t\n;&\"'".utf8.contains($0) }
        return value.isEmpty ? nil : Part(range: value.startIndex..<value.endIndex)
    }

    private static func isNameByte(_ byte: UInt8) -> Bool { byte.isAlphanumeric || "_.-".utf8.contains(byte) }

    /// In lowercase; `dbPassword2` has `db` and `password`.
    static func words(of name: String) -> [String] {
        var words = [""]
        var wasSmall = false
        for character in name {
            if !character.isLetter || wasSmall && character.isUppercase { words.append("") }
            if character.isLetter { words[words.count - 1] += character.lowercased() }
            wasSmall = character.isLowercase
        }
        return words.filter { !$0.isEmpty }
    }
}

// MARK: - Passwords in URLs

extension CredentialWords {
    /// The value that the template function `url` encodes as exactly `text`; `nil`: there is none.
    static func decoded(_ text: String) -> String? {
        var (bytes, rest) = ([UInt8](), Array(text.utf8)[...])
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "%") else {
                bytes.append(byte)
                continue
            }
            guard let code = UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16), code >= 0x20 else {
                return nil
            }
            bytes.append(code)
            rest = rest.dropFirst(2)
        }
        return String(validating: bytes, as: UTF8.self).flatMap { Percent.encoded($0) == text ? $0 : nil }
    }
}
