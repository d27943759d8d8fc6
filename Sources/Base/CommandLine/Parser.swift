import Text

extension Command {
    /// Parses a command line. `self` is the program.
    ///
    /// Options of the program are understood anywhere before `--`, and before the arguments of a command that passes
    /// its arguments through. `-it` is `-i -t`; `-lx` and `-l=x` are `-l x`; `--x=y` is `--x y`; a lone `-` is an
    /// argument.
    ///
    /// - Parameter environment: looks up an environment variable.
    /// - Throws: `UsageError` in Docker's words.
    package func parse(
        _ words: [String], environment: (String) -> String? = { _ in nil }, width: Int = 80
    ) throws(UsageError) -> Outcome<Action> {
        var parser = Parser(program: self, words: words[...])
        return try parser.parse(environment, width: width)
    }
}

/// One pass over a command line.
struct Parser<Action> {
    let program: Command<Action>
    var command: Command<Action>
    var path: String
    var words: ArraySlice<String>
    var givenValues: [String: [String]] = [:]
    var arguments: [String] = []
    var wantsHelp = false
    var beforeDashes: Int?
    /// Whether all further words are arguments, whatever they look like.
    private(set) var isPastOptions = false
    /// The option at the end of the line, if its value is missing.
    private(set) var unfinished: Flag?

    init(program: Command<Action>, words: ArraySlice<String>) {
        self.program = program
        command = program
        path = program.name
        self.words = words
    }

    mutating func parse(
        _ environment: (String) -> String?, width: Int
    ) throws(UsageError) -> Outcome<Action> {
        try parseWords()
        if command.action == nil, let first = arguments.first { throw unknownCommand(first) }
        // A group of commands without a subcommand shows its help.
        if wantsHelp || command.action == nil {
            return .help(command.help(path: path, program: program, width: width))
        }
        try checkCount()
        return .run(
            Parsed(
                command: command, path: path, arguments: arguments,
                beforeDashes: beforeDashes ?? arguments.count, givenValues: givenValues,
                defaults: try defaultValues(environment)))
    }

    /// Reads all words.
    mutating func parseWords() throws(UsageError) {
        while let word = words.popFirst() {
            if word == "--" {
                beforeDashes = arguments.count
                return takeRest()
            }
            if word.hasPrefix("--") {
                try parseLongOption(String(word.dropFirst(2)))
            } else if word.hasPrefix("-"), word != "-" {
                try parseShortOptions(word)
            } else if !command.commands.isEmpty {
                try enterSubcommand(word)
            } else {
                arguments.append(word)
                if command.endsOptionsEarly {
                    // The rest belongs to another program; one `--` before it is only a separator.
                    let needed = command.arguments.reduce(0) { $0 + $1.least }
                    if words.first == "--", arguments.count < needed { words.removeFirst() }
                    return takeRest()
                }
            }
        }
    }

    // MARK: - Commands and arguments

    private mutating func takeRest() {
        arguments += words
        isPastOptions = true
    }

    /// The declaration of the next argument; `nil`: no more are allowed.
    var nextArgument: Argument? {
        let declared = command.arguments
        return arguments.count < declared.count ? declared[arguments.count] : declared.last { $0.maxCount == nil }
    }

    private mutating func enterSubcommand(_ word: String) throws(UsageError) {
        // `conclave help secret ls` is `conclave secret ls --help`.
        if word == "help", path == program.name, command.command(named: word) == nil {
            wantsHelp = true
            return
        }
        guard let next = command.command(named: word) else { throw unknownCommand(word) }
        command = next
        path += " " + next.name
    }

    private func unknownCommand(_ word: String) -> UsageError {
        if let advice = command.refusedCommands[word] {
            return UsageError("'\(path) \(word)' is not supported: \(advice)")
        }
        let near = NearestName.find(word, in: command.commands.flatMap { [$0.name] + $0.aliases })
        return failure("unknown command: \(path) \(word)", try: near.map { "\(path) \($0)" } ?? "")
    }

    private func checkCount() throws(UsageError) {
        let least = command.arguments.reduce(0) { $0 + $1.least }
        let maxCount = command.arguments.reduce(Int?(0)) { sum, argument in
            if let sum, let maxCount = argument.maxCount { sum + maxCount } else { nil }
        }
        let count = arguments.count
        func plural(_ count: Int) -> String { count == 1 ? "1 argument" : "\(count) arguments" }
        if let maxCount, maxCount == least, count != maxCount {
            throw failure(
                maxCount == 0 ? "'\(path)' accepts no arguments" : "'\(path)' requires \(plural(maxCount))")
        }
        if count < least { throw failure("'\(path)' requires at least \(plural(least))") }
        if let maxCount, count > maxCount { throw failure("'\(path)' requires at most \(plural(maxCount))") }
    }

    // MARK: - Options

    var known: [Flag] { command.flags + (path == program.name || !program.sharesFlags ? [] : program.flags) }

    private mutating func parseLongOption(_ word: String) throws(UsageError) {
        let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        if parts[0] == "help" {
            wantsHelp = true
            return
        }
        guard let flag = known.first(where: { $0.answers(to: parts[0]) }) else {
            if let refusal = refusal(of: parts[0], as: "--\(parts[0])") { throw refusal }
            let near = NearestName.find(parts[0], in: known.map(\.name) + ["help"])
            throw failure("unknown flag: --\(parts[0])", try: near.map { "--\($0)" } ?? "")
        }
        if parts.count == 2 { return try recordOption(flag, parts[1]) }
        guard flag.takesValue else { return try recordOption(flag, "true") }
        try takeValue(of: flag, named: "--\(parts[0])")
    }

    private mutating func takeValue(of flag: Flag, named givenValues: String) throws(UsageError) {
        guard let value = words.popFirst() else {
            unfinished = flag
            throw failure("flag needs an argument: \(givenValues)")
        }
        try recordOption(flag, value)
    }

    /// The error for an option that is declared as unsupported.
    private func refusal(of name: String, as givenValues: String) -> UsageError? {
        command.refused[name].map { UsageError("\(givenValues) is not supported: \($0)") }
    }

    private mutating func parseShortOptions(_ word: String) throws(UsageError) {
        var letters = word.dropFirst()
        while let letter = letters.popFirst() {
            if letter == "h", !known.contains(where: { $0.short == "h" }) {
                wantsHelp = true
                continue
            }
            guard let flag = known.first(where: { $0.short == letter }) else {
                if let refusal = refusal(of: String(letter), as: "-\(letter)") { throw refusal }
                throw failure("unknown shorthand flag: '\(letter)' in \(word)")
            }
            if letters.first == "=" {
                try recordOption(flag, String(letters.dropFirst()))
                return
            }
            guard flag.takesValue else {
                try recordOption(flag, "true")
                continue
            }
            if !letters.isEmpty {
                try recordOption(flag, String(letters))
                return
            }
            try takeValue(of: flag, named: "'\(letter)' in \(word)")
        }
    }

    private mutating func recordOption(_ flag: Flag, _ value: String) throws(UsageError) {
        if let complaint = flag.complaint(about: value) { throw invalid(value, flag, complaint) }
        if flag.isRepeatable {
            givenValues[flag.name, default: []].append(value)
        } else {
            givenValues[flag.name] = [value]
        }
    }

    private func defaultValues(_ environment: (String) -> String?) throws(UsageError) -> [String: String] {
        var defaults: [String: String] = [:]
        for flag in known {
            if !flag.variable.isEmpty, let value = environment(flag.variable), !value.isEmpty {
                if let complaint = flag.complaint(about: value) {
                    throw failure("invalid value \"\(value)\" of the variable \(flag.variable): \(complaint)")
                }
                defaults[flag.name] = value
            } else if !flag.defaultValue.isEmpty {
                defaults[flag.name] = flag.defaultValue
            }
        }
        return defaults
    }

    private func invalid(_ value: String, _ flag: Flag, _ complaint: String) -> UsageError {
        let name = flag.short.map { "-\($0), --\(flag.name)" } ?? "--\(flag.name)"
        return failure("invalid argument \"\(value)\" for \"\(name)\" flag: \(complaint)")
    }

    private func failure(_ message: String, try advice: String = "") -> UsageError {
        UsageError(message, try: advice, path: path, usage: command.usageLine(path))
    }
}
