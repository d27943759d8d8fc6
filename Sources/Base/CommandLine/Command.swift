/// A declared command: its name, its options and arguments, and its action. A command has subcommands or an action; if
/// it has both, the action runs when the line has no subcommand.
///
/// Help, errors, completion scripts and manual pages all come from this declaration.
package struct Command<Action> {
    /// A newcomer knows the task, but not the command's name. So help lists the commands for one task together.
    package struct Topic {
        /// Completes the heading "Commands to", such as `run applications`.
        package var purpose: String
        package var commands: [Command<Action>]

        package init(_ purpose: String, _ commands: [Command<Action>]) {
            self.purpose = purpose
            self.commands = commands
        }
    }

    package var name: String
    package var aliases: [String] = []
    /// One line for the list of commands, without a full stop.
    package var summary: String
    /// Paragraphs after the usage line; empty: the summary.
    package var discussion = ""
    /// Example lines, each with an explanation.
    package var examples: [Example] = []
    package var flags: [Flag] = []
    /// Whether the program's subcommands accept its options too.
    package var sharesFlags = true
    /// Options that Docker's command has but that are not supported here, each with the reason. The keys are long or
    /// short names without dashes.
    package var refused: [String: String] = [:]
    /// Subcommands that people expect here but that do not exist, each with one line of advice.
    package var refusedCommands: [String: String] = [:]
    package var arguments: [Argument] = []
    package var action: Action?
    package var commands: [Command<Action>] = []
    /// The same commands, as help groups them; empty: help shows one list.
    package private(set) var topics: [Topic] = []

    /// A command with an action.
    package init(
        _ name: String, aliases: [String] = [], _ summary: String, discussion: String = "",
        examples: [Example] = [], flags: [Flag] = [], arguments: [Argument] = [], action: Action
    ) {
        self.name = name
        self.aliases = aliases
        self.summary = summary
        self.discussion = discussion
        self.examples = examples
        self.flags = flags
        self.arguments = arguments
        self.action = action
    }

    /// This program with `commands` in addition to its own action; they do not share its options.
    package func with(commands: [Command<Action>]) -> Command<Action> {
        var program = self
        program.commands = commands
        program.sharesFlags = false
        return program
    }

    /// A command that only has subcommands.
    package init(
        _ name: String, aliases: [String] = [], _ summary: String, discussion: String = "", flags: [Flag] = [],
        refused: [String: String] = [:], commands: [Command<Action>], refusedCommands: [String: String] = [:]
    ) {
        self.name = name
        self.aliases = aliases
        self.summary = summary
        self.discussion = discussion
        self.flags = flags
        self.refused = refused
        self.commands = commands
        self.refusedCommands = refusedCommands
    }

    /// A program with too many commands for one list. Its help begins with `firstSteps`.
    package init(
        _ name: String, _ summary: String, firstSteps: [Example], flags: [Flag] = [], refused: [String: String] = [:],
        topics: [Topic], refusedCommands: [String: String] = [:]
    ) {
        self.init(
            name, summary, flags: flags, refused: refused, commands: topics.flatMap(\.commands),
            refusedCommands: refusedCommands)
        examples = firstSteps
        self.topics = topics
    }
}

extension Command: Sendable where Action: Sendable {}
extension Command.Topic: Sendable where Action: Sendable {}

/// An example command line and its explanation.
package struct Example: Sendable {
    package var line: String
    package var note: String

    package init(_ line: String, _ note: String) {
        self.line = line
        self.note = note
    }
}

/// A positional argument.
package struct Argument: Sendable {
    package enum Count: Equatable, Sendable {
        case one, optional
        /// One or more.
        case several
        /// Zero or more.
        case any
        /// Zero or more, whatever they look like: the command's first argument ends its options.
        case rest
    }

    /// The name as help shows it: `SECRET`.
    package var name: String
    package var count: Count
    /// The completions that a shell offers for the argument.
    package var offers: [Offer]

    package init(_ name: String, _ count: Count = .one, offering offers: [Offer] = []) {
        self.name = name
        self.count = count
        self.offers = offers
    }

    var least: Int { count == .one || count == .several ? 1 : 0 }
    /// `nil`: any number.
    var maxCount: Int? { count == .one || count == .optional ? 1 : nil }

    /// The argument as the usage line shows it, in Docker's form: `SECRET [SECRET...]`.
    var usage: String {
        switch count {
        case .one: name
        case .optional: "[\(name)]"
        case .several: "\(name) [\(name)...]"
        case .any, .rest: "[\(name)...]"
        }
    }
}

extension Command {
    func command(named name: String) -> Command? {
        commands.first { $0.name == name || $0.aliases.contains(name) }
    }

    /// Whether options end at the first argument.
    var endsOptionsEarly: Bool { arguments.contains { $0.count == .rest } }
}
