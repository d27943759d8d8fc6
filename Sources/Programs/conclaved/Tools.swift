import Bytes
import CommandLine
import Glibc
import Linux
import Platform

import struct Model.Failure
import struct Model.FailureCode

/// The work that a command line of `conclaved` starts.
enum Work: Sendable {
    /// The daemon, which runs when no command is given.
    case daemon
    /// A tool beside the daemon; returns the exit code.
    case tool(@Sendable (Parsed<Work>) throws(Failure) -> Int32)
}

typealias Tool = Command<Work>

/// The commands other than the daemon.
enum Tools {
    static let all: [Tool] = [completion, ConfigCommands.group, Diagnose.command, LogCommands.group, Recover.command]

    private static let completion = Tool(
        "completion", "Print a completion script, or the manual page",
        arguments: [Argument("bash|zsh|fish|man", offering: [.words(Tool.supportFiles)])],
        action: .tool { parsed throws(Failure) in
            guard let text = DaemonOptions.declaration.supportFile(parsed.arguments[0], section: 8) else {
                throw Failure(.invalid, "unknown shell \(parsed.arguments[0])", try: "bash, zsh, fish or man")
            }
            printText(text)
            return 0
        })

    /// The daemon's options, for a tool that takes them all.
    static func daemonOptions(_ parsed: Parsed<Work>) throws(Failure) -> DaemonOptions {
        do throws(UsageError) { return try DaemonOptions(parsed) } catch {
            throw Failure(.invalid, error.message, try: error.advice)
        }
    }

    /// Carries out `tool`, with its failure on standard error, and ends the process.
    static func runTool(_ tool: (Parsed<Work>) throws(Failure) -> Int32, _ parsed: Parsed<Work>) -> Never {
        // Before any key is in memory. If hardening fails, running the tool matters more.
        try? leaveNoTraces()
        try? hardenProcess()
        do throws(Failure) {
            exit(try tool(parsed))
        } catch {
            Main.printFailure(error)
            exit(error.code.exitCode)
        }
    }

    /// Writes data to standard output.
    static func printText(_ text: String) {
        do throws(SystemError) {
            try StandardOutput.write(.init(utf8: text))
        } catch {
            // The reader is gone, or the disk is full.
            exit(FailureCode.unspecified.exitCode)
        }
    }
}
