import CommandLine
import Glibc
import Model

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

    /// Runs a program, and warns once if input waits that the program does not get. Such a program often does nothing
    /// and exits with 0, so that a dump would seem to be loaded.
    static func watchingInput<Value>(_ session: Session, _ run: () throws(Failure) -> Value) throws(Failure) -> Value {
        let hasWarned = warnOfWaitingInput(session)
        // The writer of a pipe may need a moment for its first bytes.
        defer { if !hasWarned { _ = warnOfWaitingInput(session) } }
        return try run()
    }

    /// An empty pipe does not count: a script or a CI job may hand any command one.
    private static func warnOfWaitingInput(_ session: Session) -> Bool {
        var input = stat()
        guard !passesInput(session.parsed), unsafe fstat(STDIN_FILENO, &input) == 0 else { return false }
        var waiting: Int32 = 0
        let isFile = input.st_mode & S_IFMT == S_IFREG
        if !isFile, !Output.isTerminal(STDIN_FILENO) { _ = unsafe ioctl(STDIN_FILENO, UInt(FIONREAD), &waiting) }
        guard isFile ? input.st_size > 0 : waiting > 0 else { return false }
        let condition = session.parsed.has("detach") ? "with -d" : "without -i"
        session.printWarning(
            "standard input is a \(isFile ? "file" : "pipe"), and the command does not get it \(condition)")
        return true
    }
}
