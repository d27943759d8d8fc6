import CommandLine
import Glibc

/// The options by which `exec` and `service run` pass standard input on.
enum InputFlags {
    /// Compose passes input on unasked, and its users add `-T` whenever that input is a file or a pipe.
    static var noTerminal: Flag {
        var flag = Flag.boolean("no-tty", "T", "Pass standard input on, without a terminal, as in Compose")
        flag.aliases = ["no-TTY"]
        return flag
    }

    /// Whether the program gets standard input. As in Compose, `-T --interactive=false` passes none.
    static func passesInput(_ parsed: Parsed<Handler>) -> Bool {
        guard !parsed.has("detach") else { return false }
        return parsed.isGiven("interactive") ? parsed.has("interactive") : parsed.has("no-tty")
    }

    /// A program that lacks its input often does nothing and exits with 0, so that a dump would seem to be loaded.
    ///
    /// Only a file counts: a script or a CI job may hand any command a pipe that is not meant for it.
    static func warnOfIgnoredInput(_ session: Session) {
        guard !passesInput(session.parsed) else { return }
        var input = stat()
        guard unsafe fstat(STDIN_FILENO, &input) == 0, input.st_mode & S_IFMT == S_IFREG, input.st_size > 0 else {
            return
        }
        let condition = session.parsed.has("detach") ? "with -d" : "without -i"
        session.printWarning("standard input is a file, and the command does not get it \(condition)")
    }
}
