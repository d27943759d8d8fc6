import Model
import Seams
import Worker

// MARK: - Health checks

extension AgentDriver {
    /// Runs a health check inside the task; the result goes to the core as one event.
    func runHealthCheck(_ id: TaskID, _ number: UInt64, _ check: HealthCheck) {
        let timeout = check.effectiveTimeoutMilliseconds
        let probe = HealthProbe(time: environment.time, timeout: .milliseconds(timeout)) { [weak self] result in
            self?.stepAgent(.checked(id, number: number, result))
        }
        var launch = ExecLaunch()
        launch.arguments =
            check.test.first == "CMD-SHELL"
            ? ["/bin/sh", "-c", check.test.dropFirst().joined(separator: " ")] : Array(check.test.dropFirst())
        probe.attachExecution(runner(of: id).exec(id, launch) { event in probe.handleProbeEvent(event) })
    }
}

/// One run of a check, by a program inside the task.
private final class HealthProbe {
    private var done: ((HealthWatch.Result) -> Void)?
    private var execution: (any Execution)?
    private var timer: (any Seams.Timer)?
    private var said: [UInt8] = []
    private var hasBegun = false
    private let timeout: Duration

    /// As much output as a line of `service ps` can show.
    private static let mostBytes = 200

    init(time: any Time, timeout: Duration, done: @escaping (HealthWatch.Result) -> Void) {
        self.timeout = timeout
        self.done = done
        timer = time.after(timeout) { [weak self] in self?.probeTimedOut() }
    }

    func attachExecution(_ execution: any Execution) { if done != nil { self.execution = execution } }

    func handleProbeEvent(_ event: ExecEvent) {
        switch event {
        case .started: hasBegun = true
        case .inputDrained: break
        case .output(let bytes), .errorOutput(let bytes):
            said += bytes.prefix(Self.mostBytes - said.count)
            event.wipe()
        case .ended(let code): endProbe(code == 0 ? .passed : .failed("exit code \(code)\(words)"))
        case .failed(_, let reason): endProbe(.failed(reason))
        case .unreachable: endProbe(.unknown)
        }
    }

    private func endProbe(_ result: HealthWatch.Result) {
        reportResult(result)
        execution = nil
    }

    private func probeTimedOut() {
        // The execution is kept until its end is reported: a program that is still starting must be killed too.
        execution?.kill()
        reportResult(hasBegun ? .failed("the health check took over \(timeout.components.seconds) s") : .unknown)
    }

    /// The first line of the program's output.
    private var words: String {
        let line = String(decoding: said.prefix { $0 != 10 && $0 != 13 }, as: UTF8.self)
        return line.isEmpty ? "" : ": \(line)"
    }

    private func reportResult(_ result: HealthWatch.Result) {
        timer?.cancel()
        done?(result)
        done = nil
    }
}
