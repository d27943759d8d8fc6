import Bytes
import Glibc
import Model
import Platform

/// Runs the hooks in one folder of a manager's host, as a user without privileges.
package final class HookRunner: Hooks {
    package struct Options: Hashable, Sendable {
        /// Has a folder for each hook, with the programs `prepare` and `retire`.
        package var folder = "/etc/conclave/hooks"
        package var limit = Duration.seconds(30)

        package init() {}
    }

    private let host: any Host
    private let options: Options
    private let user: (uid: UInt32, gid: UInt32)

    package init(host: any Host, options: Options, user: (uid: UInt32, gid: UInt32)) {
        self.host = host
        self.options = options
        self.user = user
    }

    package func runHook(_ launch: HookLaunch, done: @escaping (String?) -> Void) -> () -> Void {
        let run = HookRun(launch.value, done: done)
        let program = "\(options.folder)/\(launch.hook)/\(launch.program)"
        do {
            // Whoever can change a hook learns every value that it is given.
            try HostPath.checkProgram(program)
            var request = SpawnRequest(
                program: try Helper.path(on: host),
                arguments: [
                    "conclave-hook", "hook", "uid=\(user.uid)", "gid=\(user.gid)", "directory=/", "--", program,
                ],
                environment: launch.environment + ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"])
            request.diesWithParent = true
            try run.startHook(request, within: options.limit, on: host)
        } catch {
            host.time.atEndOfTurn { done("\(error)") }
        }
        return run.killHook
    }
}

/// One hook from its start until it has ended and its output is read.
private final class HookRun: ConnectionEvents {
    private let value: SecretBox
    private var done: ((String?) -> Void)?
    private var process: (any ProcessHandle)?
    private var timer: (any Platform.Timer)?
    private var input: (any Connection)?
    private var output: (any Connection)?
    private let inputEvents = EndOfStream {}
    private var tail = OutputTail()
    private var status: ExitStatus?
    private var overrun: Duration?

    init(_ value: SecretBox, done: @escaping (String?) -> Void) {
        self.value = value
        self.done = done
    }

    func startHook(_ request: SpawnRequest, within limit: Duration, on host: any Host) throws(SystemError) {
        var request = request
        let processes = host.processes
        let inward = try processes.openPipe()
        defer { processes.closeDescriptor(inward.read) }
        input = try processes.openPipeStream(inward.write)
        input?.startEvents(inputEvents)
        defer { input?.close() }
        let outward = try processes.openPipe()
        defer { processes.closeDescriptor(outward.write) }
        output = try processes.openPipeStream(outward.read)
        output?.startEvents(self)
        request.descriptors = [(0, inward.read), (1, outward.write), (2, outward.write)]
        process = try processes.spawn(request)
        input?.write(wiping: [unsafe value.borrow { unsafe Bytes($0) }])
        timer = host.time.after(limit) { [self] in
            overrun = limit
            killHook()
        }
        process?.onExit { [self] in
            status = $0
            finishIfOver()
        }
    }

    func killHook() { _ = try? process?.signal(SIGKILL) }

    func bytesReceived(_ bytes: Bytes) {
        tail.appendOutput(bytes)
        bytes.wipe()
    }

    func receivedEnd() { output?.close() }
    func writesDrained() {}

    func connectionClosed(_ reason: CloseReason) {
        output = nil
        finishIfOver()
    }

    private func finishIfOver() {
        guard let status, output == nil, let done = done.take() else { return }
        timer?.cancel()
        timer = nil
        process = nil
        let words = tail.takeText(hiding: [value])
        guard status != .exited(0) else { return done(nil) }
        let cause = overrun.map { "it took over \($0.milliseconds) ms" } ?? "exit code \(status.code ?? -1)"
        done(words.isEmpty ? cause : "\(cause): \(words)")
    }
}
