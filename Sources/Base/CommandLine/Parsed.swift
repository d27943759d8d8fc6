/// A parsed command line: the command, its arguments and its options.
package struct Parsed<Action> {
    /// The command that is to be carried out.
    package let command: Command<Action>
    /// The command's full path: `conclave secret ls`.
    package let path: String
    /// The positional arguments, in order.
    package let arguments: [String]
    /// The number of arguments before a `--`; all of them if there is no `--`.
    package let beforeDashes: Int
    /// The values given on the line or by `Settings`, by option and in order.
    var givenValues: [String: [String]]
    /// The value of each option that the line omits, from the environment or the declaration.
    var defaults: [String: String]
    /// The values in `said` that are not from the line.
    var settings: [String: [Setting]] = [:]

    /// The text of an option; `nil` when neither line, environment nor declaration has one.
    package func text(_ name: String) -> String? { givenValues[name]?.last ?? defaults[name] }

    /// Every text of a repeatable option, in order.
    package func list(_ name: String) -> [String] { givenValues[name] ?? defaults[name].map { [$0] } ?? [] }

    /// Whether a Boolean option is set.
    package func has(_ name: String) -> Bool { text(name).flatMap(Flag.boolean(of:)) ?? false }

    /// The value of a number option, which the parser has checked.
    package func number(_ name: String) -> UInt64? { text(name).flatMap { UInt64($0) } }

    /// Whether the option was given, on the line itself or by `Settings`.
    package func isGiven(_ name: String) -> Bool { givenValues[name] != nil }

    /// Where an option's value comes from, as text for people.
    package func origin(of name: String) -> String {
        settings[name]?.first?.location ?? (isGiven(name) ? "the command line" : "default")
    }

    /// The error for an argument or option that parses but is invalid.
    ///
    /// - Parameter flag: the option at fault, whose location is reported if it is not on the command line.
    package func failure(_ message: String, at flag: String = "", try advice: String = "") -> UsageError {
        if let setting = settings[flag]?.first { return UsageError("\(setting.location): \(message)", try: advice) }
        return UsageError(message, try: advice, path: path, usage: command.usageLine(path))
    }

    /// The error for the value of an option.
    package func failure(_ value: String, of flag: String, _ reason: String) -> UsageError {
        settings[flag]?.first { $0.value == value }?.failure(of: flag, reason)
            ?? failure("invalid argument \"\(value)\" for \"--\(flag)\" flag: \(reason)")
    }
}

/// The result of parsing a command line: a command to run, or help to show.
package enum Outcome<Action> {
    case run(Parsed<Action>)
    /// The text of `--help`.
    case help(String)
}
