import Text

extension Command {
    /// The names that `supportFile` accepts.
    package static var supportFiles: [String] { Shell.allCases.map(\.rawValue) + ["man"] }

    /// The program's completion script for a shell, or its manual page; `nil`: `name` is neither.
    package func supportFile(_ name: String, section: Int = 1) -> String? {
        name == "man"
            ? manualPage(version: programVersion, section: section) : Shell(rawValue: name)?.script(for: self.name)
    }

    /// The command `completion` of a program for administrators.
    package static func completion(_ action: Action) -> Command {
        Command(
            "completion", "Print a completion script, or the manual page",
            arguments: [Argument("bash|zsh|fish|man", offering: [.words(supportFiles)])], action: action)
    }

    /// The output of the command `completion`.
    package func supportFile(askedBy parsed: Parsed<Action>) throws(UsageError) -> String {
        guard let text = supportFile(parsed.arguments[0], section: 8) else {
            throw parsed.failure("unknown shell \(parsed.arguments[0].printable)")
        }
        return text
    }

    /// The manual page of the whole program in roff; one part for each command.
    package func manualPage(version: String, section: Int = 1) -> String {
        var page = ".TH \(name.uppercased()) \(section) \"\" \"\(Self.escaped(name)) \(Self.escaped(version))\"\n"
        // Without hyphenation and justification, which would break the names of options.
        page += ".nh\n.ad l\n"
        page += ".SH NAME\n\(Self.escaped(name)) \\- \(Self.escaped(summary))\n"
        page += ".SH SYNOPSIS\n.B \(Self.escaped(name))\n[OPTIONS] \(action == nil ? "COMMAND" : "[COMMAND]")\n"
        if !discussion.isEmpty { page += ".SH DESCRIPTION\n" + Self.roff(discussion) }
        page += ".SH OPTIONS\n" + Self.roff(flags)
        page += ".SH COMMANDS\n"
        visit(path: name) { path, command in
            guard command.action != nil, path != name else { return }
            page += ".SS \(Self.escaped(command.usageLine(path)))\n"
            page += Self.roff(command.discussion.isEmpty ? command.summary + "." : command.discussion)
            page += Self.roff(command.flags)
            for example in command.examples {
                page += ".PP\n\(Self.escaped(example.note)):\n.PP\n.EX\n    \(Self.escaped(example.line))\n.EE\n"
            }
        }
        return page
    }

    /// Visits this command and every command below it, each with its full path.
    func visit(path: String, _ body: (String, Command) -> Void) {
        body(path, self)
        for command in commands { command.visit(path: path + " " + command.name, body) }
    }

    private static func roff(_ paragraphs: String) -> String {
        paragraphs.split(separator: "\n").map { escaped(String($0)) }.joined(separator: "\n.PP\n") + "\n"
    }

    private static func roff(_ flags: [Flag]) -> String {
        flags.sorted { $0.name < $1.name }.map { flag in
            let short = flag.short.map { "\\-\($0), " } ?? ""
            let value = flag.placeholder.isEmpty ? "" : " \\fI\(flag.placeholder)\\fR"
            return ".TP\n\\fB\(short)\\-\\-\(escaped(flag.name))\\fR\(value)\n\(escaped(flag.helpText))\n"
        }.joined()
    }

    /// `text` with everything escaped that roff would interpret as a command.
    private static func escaped(_ text: String) -> String {
        var output = ""
        for character in text {
            switch character {
            case "\\": output += "\\e"
            case "-": output += "\\-"
            case "…": output += "..."
            default: output.append(character)
            }
        }
        return output.first == "." || output.first == "'" ? "\\&" + output : output
    }
}
