import Bytes
import Consumers
import ContainerRunning
import Containers
import Glibc
import HTTP
import Meanings
import Model
import Platform
import Supervision

/// One action in one consumer. A consumer that ends meanwhile does not fail the action: `ConsumerRoll` judges its end.
final class ConsumerVisit {
    struct Failure {
        /// As in `ExecEvent.failed`.
        var code: Int32 = 125
        var reason: String
        /// Whether the engine did not answer, which says nothing about the consumer.
        var isOfEngine = false
    }

    private(set) var execution: (any Execution)?
    private let access: ConsumerAccess
    private var done: ((Failure?) -> Void)?
    private var isOver = false
    private var output: [ExecEvent] = []
    private var outputBytes = 0

    /// A longer output is dropped whole: a cut could leave a part of a value.
    private static let maxOutputBytes = 256 << 10
    private static let lookPause = Duration.milliseconds(100)
    private static let checkPause = Duration.seconds(1)
    /// Less than the agent waits for the check of a folder.
    private static let longestCheck = Duration.seconds(100)
    /// How long a program may take to set up its handlers, and a restarted consumer to be found.
    private static let startTime = Duration.seconds(10)

    init(_ access: ConsumerAccess) {
        self.access = access
    }

    private var runner: GrantRunner { access.runner }
    private var time: any Time { runner.host.time }
    private var seen: ConsumerState { access.seen }

    func begin(_ action: ConsumerAction, done: @escaping (Failure?) -> Void) {
        self.done = done
        // A job runs to its end with what it has read.
        if seen.isJob, action.isNotice || action == .check { return finish(nil) }
        switch (action, seen.id) {
        case (.signal(let number), _): sendSignal(number)
        case (.reload, .container), (.reload, .process): sendSignal(SIGHUP)
        case (.reload, .unit(let name)): control("reload", name, then: finishUnlessEnded)
        case (.restart, .process): finish(failure("the node's engine does not list it, and can't restart it"))
        case (.restart, .container) where seen.isOrchestrated:
            finish(failure("only its swarm may restart it; use an on-change with a signal or a command"))
        case (.restart, .container(let id)): restartContainer(id)
        case (.restart, .unit(let name)): restartUnit(name)
        case (.check, _): checkAfterChange()
        // A command may need what the program makes while it starts.
        case (.run(let launch), _) where seen.health == .starting:
            awaitHealth { [self] _ in run(launch, then: finishUnlessEnded) }
        case (.run(let launch), _): run(launch, then: finishUnlessEnded)
        }
    }

    func abandon() {
        execution?.kill()
        finish(failure("it took too long"))
    }

    /// The caller wipes the output.
    func takeOutput() -> [ExecEvent] { exchange(&output, with: []) }

    private func finish(_ failure: Failure?) {
        isOver = true
        done.take()?(failure)
    }

    private func finishUnlessEnded(_ failure: Failure?) {
        guard failure != nil || access.process == nil else { return finish(nil) }
        // The end of a container shows a moment after that of its commands.
        later(Self.lookPause) { [self] in
            if access.process != nil { return finish(failure) }
            if runner.isHolding, runner.roll[seen.id]?.pid == seen.pid { finishUnlessEnded(nil) } else { finish(nil) }
        }
    }

    private func failure(_ reason: String, isOfEngine: Bool = false) -> Failure {
        Failure(reason: "\(seen.name): \(reason)", isOfEngine: isOfEngine)
    }

    private func later(_ delay: Duration, _ body: @escaping () -> Void) {
        time.after(delay) { [self] in if !isOver { body() } }
    }

    // MARK: - Signals and commands

    /// - Parameter looks: how often a doubtful forecast is repeated, since one look can mislead.
    private func sendSignal(_ number: Int32, looks: Int = 3) {
        let forecast = access.forecastSignal(number)
        guard forecast.effect == .received || looks <= 0 && forecast.age >= Self.startTime else {
            return later(Self.lookPause) { [self] in sendSignal(number, looks: looks - 1) }
        }
        if case .lost(let reason) = forecast.effect { return finish(Failure(reason: reason)) }
        _ = try? access.process?.signal(number)
        finish(nil)
    }

    private func run(_ launch: ExecLaunch, then next: @escaping (Failure?) -> Void) {
        for event in takeOutput() { event.wipe() }
        outputBytes = 0
        execution = access.exec(launch) { [self] event in
            let end: Failure?
            switch event {
            case .started, .inputDrained: return
            case .output(let bytes), .errorOutput(let bytes): return keepOutput(event, bytes: bytes.count)
            case .ended(let code): end = code == 0 ? nil : failure("exit code \(code)")
            case .failed(let code, let reason): end = Failure(code: code, reason: failure(reason).reason)
            case .unreachable(let fault): end = failure(fault.text, isOfEngine: fault.reason == .engineFailed)
            }
            execution = nil
            if !isOver { next(end) }
        }
    }

    private func keepOutput(_ event: ExecEvent, bytes: Int) {
        output.append(event)
        outputBytes += bytes
        if isOver || outputBytes > Self.maxOutputBytes { for event in takeOutput() { event.wipe() } }
    }

    private func control(_ verb: String, _ unit: String, then next: @escaping (Failure?) -> Void) {
        HostPrograms(host: runner.host).run(HostCommand(["systemctl", verb, "--", unit])) { [self] in
            next($0.failure.map { failure($0) })
        }
    }

    // MARK: - Health

    private func checkAfterChange() {
        if !seen.refreshesCopies, runner.folders[access.position]?.notices.predatesNotices(seen) == true,
            access.copiesFolder != nil
        {
            return finish(
                failure("LoadCredential= keeps the old files; use --on-change restart, or BindReadOnlyPaths="))
        }
        // A container that was unhealthy before says nothing about the change.
        if seen.health == .unhealthy { finish(nil) } else { awaitHealth(then: finishUnlessEnded) }
    }

    /// Runs the container's own check now, whatever its interval, until it passes or the engine would have given up.
    private func awaitHealth(until end: Moment? = nil, then next: @escaping (Failure?) -> Void) {
        guard let check = seen.check, access.process != nil else { return next(nil) }
        let end = end ?? time.now + min(seen.healthAllowance(at: access.age), Self.longestCheck)
        var launch = ExecLaunch()
        launch.arguments = check.arguments
        let timer = time.after(.milliseconds(check.effectiveTimeoutMilliseconds)) { [self] in execution?.kill() }
        run(launch) { [self] failure in
            timer.cancel()
            guard let failure, !failure.isOfEngine else { return next(failure) }
            guard time.now < end else { return next(Failure(reason: "the health check of \(failure.reason)")) }
            later(Self.checkPause) { [self] in awaitHealth(until: end, then: next) }
        }
    }

    // MARK: - Restarts

    private func restartUnit(_ name: String) {
        runner.stepRoll(.stopping(seen.id, time.wallClock))
        // A bad value may have used up the starts that systemd allows.
        control("reset-failed", name) { [self] _ in control("restart", name, then: restartEnded) }
    }

    private func restartContainer(_ id: String) {
        guard let engine = runner.containers.engine else {
            return finish(failure("its engine does not answer", isOfEngine: true))
        }
        runner.stepRoll(.stopping(seen.id, time.wallClock))
        engine.requestAction(HTTPRequest(.post, "containers", id, "restart")) { [self] answer in
            switch answer {
            case .success: restartEnded(nil)
            case .failure(let error) where error.status == 404: finish(nil)
            case .failure(let error) where error.isUnreachable: finish(failure("\(error)", isOfEngine: true))
            case .failure(let error): restartEnded(failure("\(error)"))
            }
        }
    }

    private func restartEnded(_ failure: Failure?) {
        runner.lookAgain(at: seen.id)
        if let failure { failRestart(failure) } else { awaitReturn(until: time.now + Self.startTime) }
    }

    private func awaitReturn(until end: Moment) {
        if let now = runner.roll[seen.id], now.pid != seen.pid { return finish(nil) }
        guard time.now < end else { return failRestart(failure("it ended right after its restart")) }
        time.after(Self.lookPause) { [self] in awaitReturn(until: end) }
    }

    private func failRestart(_ failure: Failure) {
        runner.folders[access.position]?.notices.noteFailure(of: seen, at: time.wallClock)
        finish(failure)
    }
}
