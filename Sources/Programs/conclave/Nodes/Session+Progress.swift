import Client
import CommandLine
import Model

extension Session {
    /// Asks the daemon to enter, leave or unlock, and shows what it waits for if that takes long.
    ///
    /// Without `--timeout`, a daemon that waits for its disk is given ten minutes.
    func askShowingProgress(_ operation: Operation) throws(Failure) -> Reply {
        let client = try client()
        let patience: Duration = parsed.isGiven("timeout") ? client.timeout + .seconds(5) : .seconds(600)
        var display = ProgressLine.standard(isQuiet: false)
        let reply = try client.sendSlowRequest(operation, patience: patience) { status in
            display.showLine("waiting: " + (status?.state ?? "the daemon is busy; its disk may be slow"))
        }
        for line in reply.warning.split(separator: "\n") { printWarning(String(line)) }
        return reply
    }
}
