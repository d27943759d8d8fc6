import CommandLine
import Glibc
import Model

/// `conclave exec`.
enum ExecCommand {
    static let command: Verb = Verb(
        "exec", "Run a program inside a running task, on any node",
        discussion: """
            Run a program inside a running task, on any node.

            TASK is a task's name, such as web.1, its ID, or a prefix of its ID; where no task matches, it may be a \
            service with one task. The task need not have passed its health check. All words after TASK are passed to \
            the program, and conclave exits with the program's exit code.

            The program gets standard input only with -i or -T. Without them, conclave warns if input is waiting.

            conclave does not wait for processes that the program leaves in the background. Redirect their output: the \
            output of exec is closed shortly after the program exits.
            """,
        examples: [
            Example("conclave exec web.1 cat /run/secrets/db-password", "Read a secret as the task sees it"),
            Example("conclave exec -it web.1 sh", "Open a shell inside a task"),
            Example("conclave exec -i shop_db psql <dump.sql", "Load a dump"),
        ],
        flags: [
            .boolean("interactive", "i", "Pass standard input to the program"),
            .boolean("tty", "t", "Give the program a terminal"),
            InputFlags.noTerminal,
            .boolean("detach", "d", "Return as soon as the program runs, and discard its output"),
            .list(
                "env", "e", "list", "Environment variable, as NAME=value; NAME alone copies it from your environment"),
            .text("user", "u", "string", "User to run the program as: USER or USER:GROUP, by name or number"),
            .text("workdir", "w", "string", "Working directory of the program"),
        ],
        arguments: [Argument("TASK", offering: [.tasks]), Argument("PROGRAM"), Argument("ARG", .rest)]
    ) { session throws(Failure) in
        let parsed = session.parsed
        var start = ExecStart()
        start.task = parsed.arguments[0]
        start.command = Array(parsed.arguments.dropFirst())
        start.environment = ProgramInputs.variables(parsed.list("env"))
        start.user = parsed.text("user") ?? ""
        start.directory = parsed.text("workdir") ?? ""
        start.detached = parsed.has("detach")
        start.terminal = parsed.has("tty") && !parsed.has("no-tty") && !start.detached
        start.input = InputFlags.passesInput(parsed)
        if start.terminal, start.input, !Output.isTerminal(STDIN_FILENO) {
            throw Failure(.invalid, "the input device is not a TTY", try: "leave out -t")
        }
        if start.terminal {
            var size = winsize()
            if unsafe ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0 {
                start.rows = UInt32(size.ws_row)
                start.columns = UInt32(size.ws_col)
            }
        }
        do throws(Failure) {
            return try InputFlags.watchingInput(session) { () throws(Failure) in try session.client().exec(start) }
        } catch {
            // Any other code could be the program's own.
            session.reportFailure(error)
            return [.notExecutable, .programNotFound].contains(error.code) ? error.code.exitCode : 125
        }
    }
}
