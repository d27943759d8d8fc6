import Bytes
import CommandLine
import Glibc
import Linux
import Logging
import Model
import Platform
import Text

@main
struct Main {
    static func main() {
        let words = programArguments()
        guard words.first != Shell.request else {
            return Tools.printText(DaemonOptions.declaration.complete(Array(words.dropFirst())) { _, _ in [] }.text)
        }
        do throws(UsageError) {
            switch try DaemonOptions.parse(words, environment: environmentVariable) {
            case .text(let text):
                try? StandardOutput.write(.init(utf8: text))
                exit(0)
            case .tool(let tool, let parsed):
                try checkVariables(for: parsed)
                Tools.runTool(tool, parsed)
            case .run(let options, let parsed):
                try checkVariables(for: parsed)
                runDaemon(options, parsed)
            }
        } catch {
            try? StandardOutput.write(.init(utf8: error.text(program: "conclaved")), to: STDERR_FILENO)
            exit(FailureCode.invalid.exitCode)
        }
    }

    private static func checkVariables(for parsed: Parsed<Work>) throws(UsageError) {
        let settings = DaemonOptions.settings
        guard parsed.command.flags.contains(where: { $0.name == settings.fileFlag.name }) else { return }
        try settings.checkVariables(programEnvironment(), isStrict: parsed.command.name == ConfigCommands.check.name)
    }

    private static func runDaemon(_ options: DaemonOptions, _ parsed: Parsed<Work>) -> Never {
        let logger = Logger()
        logger.follow(options)
        // Before any thread, and before any key is in memory.
        shareOneHeap()
        do throws(SystemError) {
            try leaveNoTraces()
            try hardenProcess()
        } catch {
            logger.warning("the process could not be hardened: \(error)")
        }
        do throws(Failure) {
            let host = Running(options, parsed, logger)
            try host.startDaemon()
            host.environment.loop.run()
        } catch {
            exitWithFailure(error, logger)
        }
        exit(0)
    }

    /// Reports the failure and exits.
    static func exitWithFailure(_ failure: Failure, _ logger: Logger) -> Never {
        ServiceManager.notify("STATUS=\(failure.message.printable)")
        if logger.format == .text {
            printFailure(failure)
        } else {
            logger.error(failure.message, ["why": failure.why, "try": failure.advice])
        }
        exit(failure.code.exitCode)
    }

    /// Prints a failure: what happened, why, and what to do now.
    static func printFailure(_ failure: Failure) {
        var text = "conclaved: \(failure.message)\n"
        if !failure.why.isEmpty { text += "    why: \(failure.why)\n" }
        if !failure.advice.isEmpty { text += "    try: \(failure.advice)\n" }
        try? StandardOutput.write(.init(utf8: text), to: STDERR_FILENO)
    }
}

extension Logger {
    /// Takes the level and the format from the options.
    func follow(_ options: DaemonOptions) {
        let format = options.logFormat ?? (ServiceManager.isJournalStandardError ? .journal : .text)
        guard format == .journal else { return reconfigure(level: options.logLevel, format: format) }
        reconfigure(level: options.logLevel, format: format) { entry in
            guard !ServiceManager.sendToJournal(entry, as: "conclaved") else { return }
            Logger.standardError(String(entry.prefix { $0 != "\n" }.dropFirst("MESSAGE=".count)))
        }
    }
}
