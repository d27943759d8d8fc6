import Bytes
import Glibc
import HostAccess
import Meanings
import Model
import Platform
import TaskHelper

/// An additional program inside a task: the helper's `enter` or `join`, with pipes to it.
///
/// The helper joins the task's namespaces and control groups, and the program gets no more rights than the task. A
/// terminal belongs to the sandbox, and the helper relays its bytes, so this class only ever sees pipes. When the
/// control pipe closes, because the client or the daemon is gone, the helper kills the program.
package final class ExecSession: Execution {
    /// How the helper gets into a task.
    package struct Entry {
        /// The helper's mode, and the options that depend on the kind of task.
        package var words: [String]
        /// The process whose namespaces are joined.
        var process: any ProcessHandle
        /// The control groups' lists of members, which the helper gets as descriptors.
        var groupFiles: [String] = []
        package var environment: [String]
        package var directory: String?
        /// The host's paths that the program finds in place of the task's files: `Helper/view.h`.
        var view: [(source: String, target: String)]

        package init(
            words: [String], process: any ProcessHandle, groupFiles: [String] = [], environment: [String],
            directory: String? = nil, view: [(source: String, target: String)]
        ) {
            self.words = words
            self.process = process
            self.groupFiles = groupFiles
            self.environment = environment
            self.directory = directory
            self.view = view
        }
    }

    private enum Child {
        static let task: Descriptor = 3
        static let control: Descriptor = 4
        static let report: Descriptor = 5
        static let firstGroup: Descriptor = 6
    }

    private let host: any Host
    private var events: ((ExecEvent) -> Void)?
    private var helper: (any ProcessHandle)?
    private var control: (any Connection)?
    private var standardInput: (any Connection)?
    /// Input that has come while the engine was asked about the container; its sender's credit bounds it.
    private var early: (input: [Bytes], hasEnded: Bool) = ([], false)
    private var outputs: [any Connection] = []
    /// The `outputs` that have not ended, by the child's number for them.
    private var openOutputs: [Descriptor: any Connection] = [:]
    /// The bytes still to be read from each of them; one without an entry is read to its end.
    private var remainingBytes: [Descriptor: Int] = [:]
    private var code: Int32?
    private var reason: String?
    private var isReported = false
    private var isKilled = false

    /// How long the program's children may write after its end: time for a filter to finish.
    private static let outputGrace = Duration.milliseconds(500)
    /// How long the helper may take to end after `kill`: a task can lead it into a file system that never answers.
    private static let killGrace = Duration.seconds(5)

    package init(host: any Host, events: @escaping (ExecEvent) -> Void) {
        self.host = host
        self.events = events
    }

    deinit { for bytes in early.input { bytes.wipe() } }

    private var processes: any Processes { host.processes }

    package func startExec(_ launch: ExecLaunch, through entry: Entry) {
        guard !isKilled else { return refuse("the program was killed before it started") }
        guard let program = launch.arguments.first, !program.isEmpty else { return refuse("no command is specified") }
        do {
            try spawn(launch, entry)
        } catch {
            // Streams that were opened before the failure must not deliver events after it.
            control?.abort()
            standardInput?.abort()
            for output in outputs { output.abort() }
            // The node lacks the resources to run the program.
            deliverFinalEvent(.unreachable(reason: Fault(.hostFailed, text: "\(error)")))
        }
    }

    private func spawn(_ launch: ExecLaunch, _ entry: Entry) throws(SystemError) {
        var theirs: [(child: Descriptor, ours: OwnedDescriptor)] = []
        defer { for each in theirs { each.ours.close() } }
        func pipe(as child: Descriptor, reading: Bool) throws(SystemError) -> OwnedDescriptor {
            let made = try processes.openPipe()
            theirs.append((child: child, ours: reading ? made.read : made.write))
            return reading ? made.write : made.read
        }
        let input = try pipe(as: 0, reading: true)
        let output = try pipe(as: 1, reading: false)
        let errors = try pipe(as: 2, reading: false)
        let orders = try pipe(as: Child.control, reading: true)
        let report = try pipe(as: Child.report, reading: false)
        var words = ["conclave-exec"] + entry.words
        words += ["task=\(Child.task)", "control=\(Child.control)", "report=\(Child.report)"]
        words += entry.view.flatMap { ["staged=\($0.source)", "at=\($0.target)"] }
        if launch.isTool { words.append("tool") }
        if let size = launch.terminal { words.append("terminal=\(size.rows)x\(size.columns)") }
        if let directory = launch.directory ?? entry.directory { words.append("directory=\(directory)") }
        for (offset, file) in entry.groupFiles.enumerated() {
            let group = try processes.openFile(file, append: true)
            let child = Child.firstGroup + Int32(offset)
            theirs.append((child: child, ours: group))
            words.append("cgroup=\(child)")
        }
        var request = SpawnRequest(
            program: try Helper.path(on: host), arguments: words + ["--"] + launch.arguments,
            // The helper is static, so no environment variable can affect it.
            environment: Self.environment(launch, over: entry.environment))
        request.directory = "/"
        request.descriptors = [(child: Child.task, ours: entry.process.pidfd)] + theirs
        let spawned = try processes.spawn(request)
        helper = spawned
        spawned.onExit { status in
            self.code = status.code ?? 125
            self.host.time.after(Self.outputGrace) { [weak self] in self?.limitOutputs() }
            self.finishIfComplete()
        }
        try attach(launch, input: input, outputs: [(1, output), (2, errors)])
        control = try PipeStream.open(orders, processes) { _ in }
        try awaitReport(from: report)
    }

    private func attach(_ launch: ExecLaunch, input: OwnedDescriptor, outputs pipes: [(Descriptor, OwnedDescriptor)])
        throws(SystemError)
    {
        standardInput = try PipeStream.open(input, processes) { if $0 == .drained { self.events?(.inputDrained) } }
        if !early.input.isEmpty { standardInput?.write(wiping: exchange(&early.input, with: [])) }
        if !launch.wantsInput || early.hasEnded { standardInput?.close() }
        for (pipe, ours) in pipes {
            outputs.append(
                try PipeStream.open(ours, processes) { event in
                    switch event {
                    case .bytes(let bytes):
                        let event: ExecEvent = pipe == 2 ? .errorOutput(bytes) : .output(bytes)
                        if let events = self.events { events(event) } else { event.wipe() }
                        if let rest = self.remainingBytes[pipe] { self.limit(pipe, toBytes: rest - bytes.count) }
                    case .drained: break
                    case .closed:
                        self.openOutputs[pipe] = nil
                        self.finishIfComplete()
                    }
                })
            openOutputs[pipe] = outputs.last
        }
    }

    private func awaitReport(from pipe: OwnedDescriptor) throws(SystemError) {
        let watch = EndOfStreamBox()
        let report = EndOfStream { [weak self] in self?.reportReceived(watch.stream?.content ?? []) }
        watch.stream = report
        let stream = try processes.openPipeStream(pipe)
        report.connection = stream
        stream.startEvents(report)
    }

    // MARK: - Execution

    package func writeInput(_ bytes: Bytes) {
        if let standardInput { standardInput.write(wiping: [bytes]) } else { early.input.append(bytes) }
    }
    package func endInput() {
        early.hasEnded = true
        standardInput?.close()
    }
    package func resize(_ size: WindowSize) { sendControl("w", size.rows, size.columns) }
    package func signal(_ number: Int32) { sendControl("s", UInt16(clamping: number), 0) }
    package func pauseOutput() { for output in outputs { output.pause() } }
    package func resumeOutput() { for output in outputs { output.resume() } }

    package func kill() {
        isKilled = true
        if code == nil { host.time.after(Self.killGrace) { [weak self] in _ = try? self?.helper?.signal(SIGKILL) } }
        control?.close()
        // Without a reader the rest of the output would hold up the end.
        for output in outputs { output.abort() }
    }

    private func sendControl(_ kind: Unicode.Scalar, _ first: UInt16, _ second: UInt16) {
        let words = [first, second, 0].flatMap { [UInt8(truncatingIfNeeded: $0), UInt8(truncatingIfNeeded: $0 >> 8)] }
        control?.write([Bytes([UInt8(ascii: kind), 0] + words)])
    }

    // MARK: - End

    private func reportReceived(_ content: [UInt8]) {
        isReported = true
        let text = String(decoding: content, as: UTF8.self)
        if text.isEmpty {
            events?(.started)
        } else {
            reason = HelperReport.reason(text.split(separator: "\n").first ?? "")
        }
        finishIfComplete()
    }

    /// Limits each output to the bytes now in its pipe, because a background child may keep the pipes open forever. All
    /// unread output of the program itself is in them by now, and is still read however slow the client is.
    private func limitOutputs() {
        for pipe in openOutputs.keys.sorted() { limit(pipe, toBytes: openOutputs[pipe]?.unreadBytes ?? 0) }
    }

    private func limit(_ pipe: Descriptor, toBytes count: Int) {
        remainingBytes[pipe] = count
        if count <= 0 { openOutputs[pipe]?.abort() }
    }

    /// Reports the end once all output, the start report and the helper's exit code have arrived.
    private func finishIfComplete() {
        guard let code, isReported, openOutputs.isEmpty, let events else { return }
        self.events = nil
        control?.abort()
        standardInput?.abort()
        host.time.atEndOfTurn { [reason] in
            events(reason.map { .failed(code: code, reason: $0) } ?? .ended(code: code))
        }
    }

    package func refuse(_ reason: String) { deliverFinalEvent(.failed(code: 125, reason: reason)) }

    package func deliverFinalEvent(_ event: ExecEvent) {
        host.time.atEndOfTurn {
            self.events?(event)
            self.events = nil
        }
    }

    /// The task's environment overridden by `launch`'s, plus `TERM` if there is a terminal.
    private static func environment(_ launch: ExecLaunch, over task: [String]) -> [String] {
        func key(_ word: String) -> Substring { word.prefix { $0 != "=" } }
        let mine = Set(launch.environment.map { key($0) })
        var words = task.filter { !mine.contains(key($0)) } + launch.environment
        if launch.terminal != nil, !words.contains(where: { $0.hasPrefix("TERM=") }) { words.append("TERM=xterm") }
        return words
    }
}

/// Gives the report reader's handler access to the reader itself.
private final class EndOfStreamBox {
    weak var stream: EndOfStream?
}
