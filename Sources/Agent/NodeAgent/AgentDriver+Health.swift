import Masking
import Meanings
import Model
import Platform
import Worker

// MARK: - Health checks

extension AgentDriver {
    /// Runs a health check inside the task; the result goes to the core as one event.
    func runHealthCheck(_ id: TaskID, _ number: UInt64, _ check: HealthCheck) {
        var launch = ExecLaunch()
        launch.arguments = check.arguments
        let limit = Duration.milliseconds(check.effectiveTimeoutMilliseconds)
        runProbe(launch, in: id, as: .check, within: limit) { [weak self] end, output in
            let start = output.oneLine(Self.maxHealthBytes)
            let result: HealthWatch.Result =
                switch end {
                case .exited(0): .passed
                case .exited(let code): .failed(Fault(text: "exit code \(code)", output: start.shown))
                case .failed(let reason): .failed(Fault(text: "", output: ProgramOutput(reason)))
                case .timedOut: .failed("the health check took over \(limit.components.seconds) s")
                case .unreachable(let fault): .unknown(fault)
                case .noView: .unknown(Fault(.hostFailed, text: "the task can't be entered"))
                }
            if case .unreachable(let fault) = end, fault.reason == .engineFailed,
                self?.agent.task(id)?.task.kind == .grant
            {
                self?.retryLater(in: id) { $0.runHealthCheck(id, number, check) }
            }
            self?.noteCheck(result, saying: output, of: id)
            self?.stepAgent(.checked(id, number: number, result))
        }
    }

    /// As much output as a line of `service ps` can show.
    private static let maxHealthBytes = 200
}
