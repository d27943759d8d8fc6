import Bytes
import Compose

extension FuzzTarget {
    /// The command of a `verify` or an on-change.
    static let reactions = FuzzTarget(
        name: "reactions", variants: 5,
        seeds: {
            ["A=1 a 'b c' \"$D\\\"\" 2>&1 | e; f\n`g`", "grep -E ^(a|b)$ ${CONCLAVE_SECRETS}/x", "builtin:certificate"]
                .map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            let text = unsafe String(decoding: input, as: UTF8.self)
            let split = ShellWords(text)?.words
            if let words = try? ReactionCommand.words(of: text) {
                try Broken.unless(words == split || words.count == 3 && words[2] == text, "a command was changed")
            }
            guard let split else { return }
            let quoted = split.map { word in
                "'" + word.unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'"
            }
            try Broken.unless(ShellWords(quoted.joined(separator: " "))?.words == split, "quoted words differ")
        })
}
