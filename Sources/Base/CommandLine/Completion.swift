/// A source of completions for an argument, or for the value of an option.
package enum Offer: Equatable, Sendable {
    case words([String])
    /// Files of this host.
    case files
    /// Files, once the word begins with a slash: other words are not paths.
    case absolutePaths
    /// Names of one kind, which the program looks up; `suffix` follows each, such as the `=` of `web=3`.
    case names(String, suffix: String = "")
    /// Comma-separated `key=value` fields: the keys, each with the offers for its value.
    case fields([String: [Offer]])
}

/// The completions that a shell offers for the word at the cursor.
package struct Completion: Equatable {
    package struct Candidate: Equatable {
        /// The whole word.
        package var word: String
        /// A one-line description; may be empty.
        package var help = ""
    }

    package var candidates: [Candidate] = []
    /// Whether the shell adds files.
    package var offersFiles = false

    /// The form that the scripts of `Shell` read: a line `files` or `words`, then one line for each candidate, with its
    /// help after a tab.
    package var text: String {
        (offersFiles ? "files\n" : "words\n")
            + candidates.map { $0.word + ($0.help.isEmpty ? "" : "\t" + $0.help) + "\n" }.joined()
    }
}

extension Command {
    /// Completes the last of `words`, which is the word at the cursor and may be empty. `self` is the program.
    ///
    /// The parser reads the words before it, so completion understands exactly the lines that the program does. A line
    /// that is already invalid gets no completions.
    ///
    /// - Parameter names: looks up the names of a kind; it is also given the options that the line has so far.
    package func complete(
        _ words: [String], names: (_ kind: String, _ options: [String: [String]]) -> [String]
    ) -> Completion {
        let typed = words.last ?? ""
        var parser = Parser(program: self, words: words.dropLast())
        do { try parser.parseWords() } catch { if parser.unfinished == nil { return Completion() } }
        let givenValues = parser.givenValues
        func lookUp(_ kind: String) -> [String] { names(kind, givenValues) }
        var completion = Completion()
        if let flag = parser.unfinished {
            completion.addCandidates(flag.offers, for: typed[...], names: lookUp)
        } else if typed.hasPrefix("-"), !parser.isPastOptions {
            completion.addOptionCandidates(options: parser.known, for: typed, names: lookUp)
        } else if !parser.command.commands.isEmpty {
            completion.candidates = parser.command.commands.map { .init(word: $0.name, help: $0.summary) }
        } else {
            completion.addCandidates(parser.nextArgument?.offers ?? [], for: typed[...], names: lookUp)
            completion.candidates.removeAll { parser.arguments.contains($0.word) }
        }
        completion.candidates.removeAll { !$0.word.hasPrefix(typed) }
        return completion
    }
}

extension Completion {
    fileprivate mutating func addOptionCandidates(options flags: [Flag], for typed: String, names: (String) -> [String])
    {
        guard let equals = typed.firstIndex(of: "=") else {
            candidates = flags.sorted { $0.name < $1.name }.map { Candidate(word: "--" + $0.name, help: $0.help) }
            return candidates.append(Candidate(word: "--help", help: "Show help"))
        }
        let flag = flags.first { $0.answers(to: String(typed[..<equals].dropFirst(2))) }
        addCandidates(flag?.offers ?? [], for: typed[typed.index(after: equals)...], names: names)
    }

    /// - Parameter typed: the end of the word at the cursor; the part of the word before it is kept.
    fileprivate mutating func addCandidates(_ offers: [Offer], for typed: Substring, names: (String) -> [String]) {
        let head = String(typed.base[..<typed.startIndex])
        for offer in offers {
            switch offer {
            case .words(let words): candidates += words.map { Candidate(word: head + $0) }
            case .files: offersFiles = true
            case .absolutePaths: offersFiles = offersFiles || typed.hasPrefix("/")
            case .names(let kind, let suffix):
                candidates += names(kind).filter(Self.isPlain).map { Candidate(word: head + $0 + suffix) }
            case .fields(let fields):
                let field = typed[(typed.lastIndex(of: ",").map(typed.index(after:)) ?? typed.startIndex)...]
                if let equals = field.firstIndex(of: "=") {
                    addCandidates(
                        fields[String(field[..<equals])] ?? [], for: field[field.index(after: equals)...], names: names)
                } else if field.startIndex != typed.startIndex
                    || !candidates.contains(where: { $0.word.hasPrefix(typed.base) })
                {
                    // Keys are offered only if they would not crowd out matching names.
                    addCandidates([.words(fields.keys.sorted().map { $0 + "=" })], for: field, names: names)
                }
            }
        }
    }

    /// Whether a shell reads `name` literally. Other users choose names, and a completed word must not run anything.
    private static func isPlain(_ name: String) -> Bool {
        guard let first = name.first, first.isLetter || first.isNumber else { return false }
        return name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-#".contains($0)) }
    }
}
