import Bytes
import Model
import Platform
import TaskHelper

/// Runs a manager's unlock command, or `systemd-creds`, as root. Like a hook it has temporary files only in memory, and leaves no
/// process behind.
package final class UnlockRunner: UnlockCommands {
    private let host: any Host
    private let limit: Duration

    private static let output = "output/value"
    private static let outputBytes = 4096

    package init(host: any Host, limit: Duration) {
        self.host = host
        self.limit = limit
    }

    package func runUnlockCommand(_ line: String, done: @escaping (UnlockOutput) -> Void) {
        runLine(line, input: nil, done: done)
    }

    func runLine(_ line: String, input: SecretBox?, done: @escaping (UnlockOutput) -> Void) {
        var launch = HookLaunch(hook: "", program: "", environment: [], value: input)
        launch.collected = [Self.output]
        let process = HookProcess(launch) { end in
            if let fault = end.failure { return done(.failure(fault)) }
            guard let text = end.files[Self.output] else { return done(.failure("it prints nothing")) }
            done(text.count < Self.outputBytes ? .text(text) : .failure("it prints 4 KiB or more"))
        }
        let folder = DriverAndHookRunner.runFolder
        let arguments = [
            "conclave-hook", "hook", "keeps-root", "uid=0", "gid=0", "directory=/", "folder=\(folder)",
            "collect=\(Self.outputBytes):\(Self.output)", "--", "/bin/sh", "-c", line,
        ]
        do {
            var request = SpawnRequest(
                program: try Helper.path(on: host), arguments: arguments,
                environment: ["PATH=\(DriverAndHookRunner.searchPath)", "HOME=/root", "TMPDIR=\(folder)/tmp"])
            request.diesWithParent = true
            try process.startHook(request, within: limit, on: host)
        } catch {
            process.abandonHook(HookEnd(failure: "\(error)"), on: host)
        }
    }
}
