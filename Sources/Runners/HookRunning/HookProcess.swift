import Bytes
import DriverContract
import Glibc
import HostAccess
import Masking
import Model
import Platform

/// One hook from its start until it has ended and its output is read.
final class HookProcess: ConnectionEvents {
    private let launch: HookLaunch
    private let collector = HookCollector()
    private var done: ((HookEnd) -> Void)?
    private var process: (any ProcessHandle)?
    private var timer: (any Platform.Timer)?
    private var input: (any Connection)?
    private var output: (any Connection)?
    private let inputEvents = EndOfStream {}
    private var tail = OutputTail()
    private var status: ExitStatus?
    private var overrun: Duration?
    private(set) var isKilled = false

    init(_ launch: HookLaunch, done: @escaping (HookEnd) -> Void) {
        self.launch = launch
        self.done = done
    }

    func startHook(_ request: SpawnRequest, within limit: Duration, on host: any Host) throws(SystemError) {
        var request = request
        let processes = host.processes
        let inward = try processes.openPipe()
        defer { inward.read.close() }
        input = try processes.openPipeStream(inward.write)
        input?.startEvents(inputEvents)
        defer { input?.close() }
        let outward = try processes.openPipe()
        defer { outward.write.close() }
        output = try processes.openPipeStream(outward.read)
        output?.startEvents(self)
        let files = launch.collected.isEmpty ? nil : try processes.openPipe()
        defer { if let files { files.write.close() } }
        if let files { collector.startCollecting(from: try processes.openPipeStream(files.read), then: finishIfOver) }
        request.descriptors = [(0, inward.read), (1, files?.write ?? outward.write), (2, outward.write)]
        process = try processes.spawn(request)
        // The helper takes the files, and leaves the value to the program.
        for value in inputs { input?.write(wiping: [unsafe value.borrow { unsafe Bytes($0) }]) }
        timer = host.time.after(limit) { [self] in
            overrun = limit
            killHook()
        }
        process?.onExit { [self] in
            status = $0
            finishIfOver()
        }
    }

    func killHook() {
        isKilled = true
        _ = try? process?.signal(SIGKILL)
    }

    /// Ends a hook that was not started.
    func abandonHook(_ end: HookEnd, on host: any Host) {
        if let done = done.take() { host.time.atEndOfTurn { done(end) } }
    }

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

    private var inputs: [SecretBox] { launch.files.map(\.content) + [launch.value].compactMap { $0 } }

    private func finishIfOver() {
        guard let status, output == nil, !collector.isOpen, let done = done.take() else { return }
        timer?.cancel()
        timer = nil
        process = nil
        var end = HookEnd(failure: nil)
        end.files = collector.takeFiles(launch.collected)
        let values = end.files.filter { $0.key == launch.collected.first || $0.key.hasPrefix("values/") }
        let given = launch.files.filter { !$0.path.hasPrefix(HookNames.folder) }.map(\.content)
        let hidden = (given + [launch.value].compactMap(\.self)).filter { !launch.unmasked.contains($0) }
        var said = tail.takeOutput(hiding: hidden + Array(values.values))
        guard status != .exited(0) else { return done(end) }
        // The values of a killed program are not known, and so can't be hidden.
        if overrun != nil, !launch.collected.isEmpty { said = MaskedOutput() }
        let cause = overrun.map { "it took over \($0.milliseconds) ms" } ?? "exit code \(status.code ?? -1)"
        end.failure = Fault(text: cause, output: said.oneLine().shown)
        // A hook without seeds may predate the special meanings of the exit codes.
        if launch.isOfDriver || !launch.files.isEmpty || !launch.collected.isEmpty {
            end.code = status.code.flatMap(DriverExit.init)
        }
        done(end)
    }
}
