import CommandLine
import Glibc
import HostAccess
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

    /// Runs a program, and warns once of input that it does not get. Such a program often does nothing and exits with 0,
    /// so that a dump would seem to be loaded.
    static func watchingInput<Value>(_ session: Session, _ run: () throws(Failure) -> Value) throws(Failure) -> Value {
        let hasWarned = warnOfInput(session)
        // The first command of a pipeline may not have been started yet.
        defer { if !hasWarned { _ = warnOfInput(session) } }
        return try run()
    }

    private static func warnOfInput(_ session: Session) -> Bool {
        var input = stat()
        guard !passesInput(session.parsed), unsafe fstat(STDIN_FILENO, &input) == 0 else { return false }
        let isFile = input.st_mode & S_IFMT == S_IFREG
        guard isFile ? input.st_size > 0 : input.st_mode & S_IFMT == S_IFIFO && isFed(input) else { return false }
        let condition = session.parsed.has("detach") ? "with -d" : "without -i"
        session.printWarning(
            "standard input is a \(isFile ? "file" : "pipe"), and the command does not get it \(condition)")
        return true
    }

    /// Whether the pipe has bytes, or is another program's output. A CI job or SSH may hand any command an idle one.
    private static func isFed(_ pipe: stat) -> Bool {
        var waiting: Int32 = 0
        _ = unsafe ioctl(STDIN_FILENO, UInt(FIONREAD), &waiting)
        guard waiting == 0 else { return true }
        return ((try? Folder("/proc").entries()) ?? []).contains { name, _ in
            var output = stat()
            guard Int32(name) != nil, unsafe stat("/proc/\(name)/fd/1", &output) == 0 else { return false }
            return output.st_dev == pipe.st_dev && output.st_ino == pipe.st_ino
        }
    }
}
