import Bytes
import CommandLine
import Compose
import Glibc
import Linux
import Model
import Platform
import Text

/// The outputs of the commands of a stack file or a set.
///
/// All commands run before anything is sent, so one that fails changes nothing. No message quotes a command: a file's
/// variables may have put a password into it.
struct CommandValues {
    /// A secret or a config, as `kind` says.
    typealias Member = (kind: String, name: String, command: ValueCommand)

    static let flag = Flag.text(
        "from-command", nil, "command",
        "Use the output of this shell command as the content, provided that the command succeeds")
    static let allowFlag = Flag.boolean("allow-commands", nil, "Allow the commands in the file to run, as your user")

    private var outputs: [[String]: SecretBox] = [:]

    /// In a dry run nothing runs, and a text that is never published stands in for each output.
    mutating func runCommands(of members: [Member], _ session: Session) throws(Failure) {
        let isDry = session.parsed.has("dry-run")
        guard members.isEmpty || isDry || session.parsed.has("allow-commands") else {
            throw Failure(
                .invalid, "the file has commands, and none was run",
                why: "they would run as you, for "
                    + members.map { "\($0.kind) \($0.name.printable)" }.joined(separator: ", "),
                try: "read them in the file; if you trust them, add --allow-commands")
        }
        for (kind, name, command) in members {
            if isDry {
                session.printNote(
                    "A dry run runs no command, so the content of \(kind) \(name.printable) is not compared")
                outputs[[kind, name]] = SecretBox(text: "the output of a command")
            } else {
                outputs[[kind, name]] = try Self.output(of: (kind, name, command))
            }
        }
    }

    func secret(_ name: String) -> SecretBox { output("secret", name) }
    func config(_ name: String) -> Bytes { unsafe output("config", name).borrow { unsafe Bytes($0) } }

    private func output(_ kind: String, _ name: String) -> SecretBox {
        guard let output = outputs[[kind, name]] else {
            preconditionFailure("the command of \(kind) \(name) never ran")
        }
        return output
    }

    /// The output of `--from-command`; `nil`: the option is not given.
    static func outputOfFlag(_ session: Session) throws(Failure) -> SecretBox? {
        let parsed = session.parsed
        guard let line = parsed.text("from-command") else { return nil }
        let other = ["generate", "driver"].first(where: parsed.isGiven).map { "--\($0)" }
        guard parsed.arguments.count == 1, other == nil else {
            throw Failure(
                .invalid, "--from-command can't be combined with \(other ?? "a file")",
                try: other == nil ? "quotes around the whole command" : "")
        }
        return try output(of: ("secret", parsed.arguments[0], ValueCommand(line: line, folder: ".")))
    }

    private static func output(of member: Member) throws(Failure) -> SecretBox {
        let limit = (member.kind == "secret" ? StoreLimits.secretBytes : StoreLimits.configBytes) - 1
        let why: String
        do throws(SystemError) {
            switch try SecretInput.readOutput(of: member.command.words, in: member.command.folder, limit: limit) {
            case (let output?, .exited(0)): return output
            case (nil, .exited(0)): why = "it wrote nothing to its standard output"
            case (_, .exited(141)):
                why =
                    "it ended with exit code 141: part of its pipeline was cut off, for example by head; for a "
                    + "random value use --generate"
            case (_, .exited(let code)): why = "it ended with exit code \(code)"
            case (_, .signalled(let signal)): why = "it was ended by signal \(signal)"
            case (_, .unknown): why = "its exit code is not known"
            }
        } catch {
            why = error.code == EFBIG ? "it wrote more than \(limit) bytes" : "\(error)"
        }
        throw Failure(
            .unspecified, "the command for \(member.kind) \(member.name.printable) failed, and nothing was stored",
            why: why, try: "run it yourself, with its output sent to wc -c")
    }
}
