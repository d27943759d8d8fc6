import CommandLine
import Glibc
import Linux
import Model
import Text

@main
struct Main {
    static func main() {
        // Keeps values out of core files and crash reports; if that fails, running the command matters more.
        try? leaveNoTraces()
        exit(runCommandLine(programArguments()))
    }

    /// Carries out one command line and returns the exit code.
    static func runCommandLine(_ words: [String]) -> Int32 {
        guard words.first != Shell.request else {
            CompletionCommand.complete(Array(words.dropFirst()), environment: environmentVariable)
            return 0
        }
        if let code = answerWrapper(words) { return code }
        do throws(UsageError) {
            switch try Tree.program.parse(words, environment: environmentVariable, width: Output.width) {
            case .help(let text):
                Output.writeText(text, to: STDOUT_FILENO)
                return 0
            case .run(let parsed):
                return runCommand(Session(parsed))
            }
        } catch {
            Output.writeText(error.text(program: "conclave"), to: STDERR_FILENO)
            return FailureCode.invalid.exitCode
        }
    }

    /// `nil`: the line is not one of the wrapper's requests.
    private static func answerWrapper(_ words: [String]) -> Int32? {
        let line = Array(words.dropFirst())
        switch words.first {
        case WrapperRequests.plan:
            Output.writeText(WrapperRequests.plan(for: line).text + "\n", to: STDOUT_FILENO)
            return 0
        case WrapperRequests.run:
            do { try WrapperRequests.receiveVariables() } catch {
                Output.printFailure(error)
                return error.code.exitCode
            }
            return runCommandLine(line)
        default: return nil
        }
    }

    private static func runCommand(_ session: Session) -> Int32 {
        do throws(Failure) {
            return try session.parsed.command.action?.run(session) ?? FailureCode.invalid.exitCode
        } catch {
            session.reportFailure(error)
            return error.code.exitCode
        }
    }
}
