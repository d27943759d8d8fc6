import Text

extension Command {
    /// `conclave secret ls [OPTIONS]`.
    package func usageLine(_ path: String) -> String {
        if action == nil { return path + (commands.isEmpty ? "" : " COMMAND") }
        var words = [path]
        if !flags.isEmpty { words.append("[OPTIONS]") }
        return (words + arguments.map(\.usage)).joined(separator: " ")
    }

    /// The text of `--help`, in lines of at most `width` columns, the last one ended by a newline.
    func help(path: String, program: Command, width: Int) -> String {
        var sections = ["Usage:  \(usageLine(path))"]
        sections.append(Wrap.paragraphs(discussion.isEmpty ? summary : discussion, width: width))
        if !aliases.isEmpty {
            let stem = path.split(separator: " ").dropLast().joined(separator: " ")
            sections.append("Aliases:\n  " + ([name] + aliases).map { "\(stem) \($0)" }.joined(separator: ", "))
        }
        if !examples.isEmpty {
            let lines = examples.map { example in
                Wrap.lines(example.note, width: width - 4).map { "  # \($0)" }.joined(separator: "\n")
                    + "\n  $ " + example.line
            }
            sections.append((topics.isEmpty ? "Examples:\n" : "First steps:\n") + lines.joined(separator: "\n\n"))
        }
        sections += topics.map { "Commands to \($0.purpose):\n" + list($0.commands, width: width) }
        let isProgram = path == program.name
        if !flags.isEmpty {
            sections.append(
                (isProgram && program.sharesFlags ? "Global Options:\n" : "Options:\n")
                    + Self.table(flags, width: width))
        }
        if !isProgram, program.sharesFlags, !program.flags.isEmpty {
            sections.append("Global Options:\n" + Self.table(program.flags, width: width))
        }
        if !commands.isEmpty {
            if topics.isEmpty { sections.append("Commands:\n" + list(commands, width: width)) }
            sections.append("Run '\(path) COMMAND --help' for more information on a command.")
        }
        return sections.joined(separator: "\n\n") + "\n"
    }

    /// Some of the subcommands. The summaries of all lists begin in the same column.
    private func list(_ listed: [Command], width: Int) -> String {
        let indent = (commands.map(\.name.count).max() ?? 0) + 5
        return listed.map { Wrap.hanging("  " + $0.name, $0.summary, indent: indent, width: width) }
            .joined(separator: "\n")
    }

    private static func table(_ flags: [Flag], width: Int) -> String {
        let sorted = flags.sorted { $0.name < $1.name }
        let heads = sorted.map { flag in
            (flag.short.map { "  -\($0), " } ?? "      ") + "--" + flag.name
                + (flag.placeholder.isEmpty ? "" : " " + flag.placeholder)
        }
        // An option whose name is longer than this gets a line of its own, which leaves room for the help text.
        let indent = min((heads.map(\.count).max() ?? 0) + 3, 34)
        return zip(sorted, heads).map { flag, head in
            Wrap.hanging(head, flag.helpText, indent: indent, width: width)
        }.joined(separator: "\n")
    }
}

extension Flag {
    /// The help text, followed by the choices, the default and the variable.
    var helpText: String {
        var text = help
        var notes: [String] = []
        if case .choice(let words) = value { notes.append(words.map { "\"\($0)\"" }.joined(separator: ", ")) }
        if !defaultValue.isEmpty { notes.append("default \(value == .text ? "\"\(defaultValue)\"" : defaultValue)") }
        if !variable.isEmpty { notes.append("or $\(variable)") }
        if !notes.isEmpty { text += " (\(notes.joined(separator: "; ")))" }
        return text
    }
}
