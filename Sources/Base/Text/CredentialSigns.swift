/// Guesses which names stand for credentials, and which values may be one.
package enum CredentialSigns {
    private static let credentials: Set = [
        "password", "passwords", "passwd", "pass", "pw", "pwd", "passphrase", "secret", "secrets", "token", "apikey",
        "salt", "credentials", "psk", "pepper", "requirepass", "masterauth",
    ]
    /// Words that mean a credential even at the end of another, as in `PGPASSWORD`.
    private static let endings = [
        "password", "passwd", "secret", "token", "apikey", "secretkey", "privatekey", "authkey",
    ]
    /// The words that make a following `key` or `keys` public, or no credential at all.
    private static let harmlessKeys: Set = [
        "public", "pub", "publishable", "site", "partition", "routing", "sort", "primary", "cache", "index", "row",
        "host", "ssh", "tls", "ssl", "authorized", "foreign",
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

    package static func isCredential(name: String) -> Bool {
        let words = words(of: name)
        guard words != ["pwd"], switches.isDisjoint(with: words) else { return false }
        let index = words.indices.last { index in
            let word = words[index]
            if word == "key" || word == "keys" {
                return index > 0 && harmlessKeys.isDisjoint(with: words[..<index]) || words.contains("private")
                    || words.contains("encryption")
            }
            if word == "users" { return words.contains("basicauth") || words.contains("basic") }
            if word == "cookie" { return words.contains("erlang") }
            if word == "auth" { return words.starts(with: ["rediscli"]) }
            return credentials.contains(word) || endings.contains(where: word.hasSuffix)
        }
        guard let index, words[index] != "pass" || !words.contains("proxy") || index + 1 < words.count else {
            return false
        }
        return settings.isDisjoint(with: words[(index + 1)...])
    }

    /// Such as `username`, `DB_USER` and `shop_user_name`.
    package static func isUserName(_ name: String) -> Bool {
        let words = words(of: name)
        return ["user", "username"].contains(words.last) || words.suffix(2) == ["user", "name"]
    }

    /// In lowercase; `dbPassword2` has `db` and `password`.
    package static func words(of name: String) -> [String] {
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

// MARK: - Values
//
// These take bytes, so that a secret's value need not become a string.

extension CredentialSigns {
    private static let pathStarts = [
        "/run/", "/etc/", "/var/", "/opt/", "/home/", "/usr/", "/data/", "/certs/", "/config/", "./", "file:",
    ]
    private static let switchValues = ["true", "false", "yes", "no", "on", "off", "0", "1", "none", "null"]

    /// Whether a value is not a switch, a path or a reference to something else.
    package static func mayBeCredential(_ value: String) -> Bool {
        !value.allSatisfy(\.isWhitespace) && mayBeCredential(bytes: value.utf8)
    }

    package static func mayBeCredential(bytes: some Collection<UInt8>) -> Bool {
        let isPath = pathStarts.contains { bytes.starts(with: $0.utf8) }
        let isReference = bytes.starts(with: "$(".utf8) || bytes.firstRange(of: "{{".utf8) != nil
        let lowercase = bytes.lazy.map { (0x41...0x5a).contains($0) ? $0 | 0x20 : $0 }
        return !isPath && !isReference && !switchValues.contains { lowercase.elementsEqual($0.utf8) }
    }

    /// Anybody who knows the URL of a webhook can post to it.
    package static func isWebhook(name: String, bytes: some Collection<UInt8>) -> Bool {
        bytes.starts(with: "https://".utf8) && bytes.split(separator: UInt8(ascii: "/")).count > 2
            && words(of: name).contains(where: ["slack", "discord", "webhook"].contains)
    }

    /// The password of the URL whose `://` begins at `index`.
    package static func urlPassword<Source: RandomAccessCollection<UInt8>>(in bytes: Source, at index: Int) -> Range<
        Int
    >?
    where Source.Index == Int {
        guard bytes[index...].starts(with: "://".utf8) else { return nil }
        let authority = bytes[(index + 3)...].prefix { !"/?# \t\n\"".utf8.contains($0) }
        guard let end = authority.lastIndex(of: UInt8(ascii: "@")),
            let colon = authority[..<end].firstIndex(of: UInt8(ascii: ":")), colon + 1 < end
        else { return nil }
        return colon + 1..<end
    }
}
