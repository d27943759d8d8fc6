import Meanings
import Model

/// Finds the tasks that take too long to start.
///
/// A task can hang on its way to running, for example while it fetches an image from a registry that does not answer.
/// Its position would then never get a working task. So each state before running has a time limit. A task that exceeds
/// it is stopped, and its status says why.
enum TimeLimits {
    /// The verdict on a task that has a node: its deadline, or how it overran it.
    enum Verdict: Equatable {
        case inTime(until: Timestamp)
        case overrun(String)
    }

    /// Compares the time that a task has spent in its present state with that state's limit.
    ///
    /// - Returns: `nil` for a state without a time limit.
    static func checkTimeLimit(_ task: StoredTask, _ view: PlanView) -> Verdict? {
        let status = view.status(task)
        guard task.nodeID != .none, var limit = limit(status.state, status.health ?? task.spec?.program?.health) else {
            return nil
        }
        // The task waits for an earlier one to stop. That is most likely of the same service, with the same grace period.
        if status.reason == .awaitsPredecessor || status.reason == .awaitsVolume {
            limit = PlanLimits.preparingMilliseconds + min(task.graceMilliseconds, 86_400_000)
        }
        if status.reason == .awaitsListening { limit += min(task.handover?.listenMilliseconds ?? 0, 86_400_000) }
        // The running state is not stored: a new leader must wait for the node to report, or to count as lost.
        let end = max(status.since, view.begun).adding(milliseconds: limit)
        guard end <= view.time else { return .inTime(until: end) }
        return .overrun("task was stopped: \(stateName(status.state)) for more than \(limit / 1000) s")
    }

    private static func limit(_ state: TaskState, _ health: HealthCheck?) -> UInt64? {
        switch state {
        case .assigned, .accepted, .ready: PlanLimits.assignedMilliseconds
        case .preparing: PlanLimits.preparingMilliseconds
        case .starting: PlanLimits.startingMilliseconds.saturating(health: health)
        default: nil
        }
    }

    private static func stateName(_ state: TaskState) -> String {
        switch state {
        case .assigned: "assigned"
        case .accepted: "accepted"
        case .ready: "ready"
        case .preparing: "preparing"
        default: "starting"
        }
    }
}

extension UInt64 {
    /// Adds the time of a health check: such a task is starting until it is healthy or has failed its checks.
    fileprivate func saturating(health: HealthCheck?) -> UInt64 {
        guard let health, health.test.first != "NONE" else { return self }
        let once = health.effectiveIntervalMilliseconds.addingReportingOverflow(health.effectiveTimeoutMilliseconds)
        let all = once.partialValue.multipliedReportingOverflow(by: UInt64(health.effectiveRetries) + 1)
        let sum = all.partialValue.addingReportingOverflow(health.startPeriodMilliseconds)
        let total = sum.partialValue.addingReportingOverflow(self)
        return once.overflow || all.overflow || sum.overflow || total.overflow ? .max : total.partialValue
    }
}
