extension String {
    /// The text as one word of a POSIX shell.
    package var shellQuoted: String {
        // By bytes: a quote and an accent after it are one character.
        "'" + String(decoding: utf8.flatMap { $0 == 39 ? Array(#"'\''"#.utf8) : [$0] }, as: UTF8.self) + "'"
    }

    /// The same for people to read: with quotes only if they are needed.
    package var shellWord: String {
        let isPlain = unicodeScalars.allSatisfy {
            $0.isASCII && ($0.properties.isAlphabetic || "0123456789_-./:@=+,".unicodeScalars.contains($0))
        }
        return isPlain && !isEmpty ? self : shellQuoted
    }
}
