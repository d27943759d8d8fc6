import Bytes
import Meanings
import Model

/// Decides whether a task that has ended gets a successor, and after which delay.
///
/// A program that crashes at its start must not be restarted in a tight loop. So after a task's own failure the
/// service's restart policy applies, and its delay doubles with each failure in a row. A task that was ended by an
/// update, a drain, a lost node or a reboot is replaced at once. The count of failures is stored in the tasks, so that
/// a new leader continues it.
enum RestartSupervisor {
    enum Next: Equatable {
        /// The policy allows no more restarts: the position stays vacant.
        case never
        case create(after: Timestamp, failures: UInt32)
    }

    /// Decides about the successor of `last`, the task that a position's restart depends on. That task has ended, or
    /// was stopped before it had a node.
    static func successor(after last: StoredTask, _ policy: RestartPolicy, at time: Timestamp) -> Next {
        guard !last.isBygone else { return .create(after: .zero, failures: 0) }
        guard !last.isLostWithHost else { return .never }
        if wasRefusedByNode(last) {
            return .create(after: time.adding(milliseconds: nodeDelay(after: last)), failures: last.failures)
        }
        guard endedByItself(last) else {
            return .create(after: .zero, failures: wasHealthy(last, policy) ? 0 : last.failures)
        }
        switch policy.condition {
        case .none: return .never
        case .onFailure where last.state == .complete: return .never
        default: break
        }
        let ended = last.status?.since ?? time
        let failures = wasHealthy(last, policy) ? 1 : last.failures == .max ? .max : last.failures + 1
        guard policy.maxAttempts == 0 || failures <= policy.maxAttempts else { return .never }
        let base = policy.effectiveDelayMilliseconds
        // An agent's clock may be ahead: the delay starts no later than now.
        let start = min(ended, time).adding(milliseconds: delay(after: failures, base: base))
        return .create(after: start, failures: failures)
    }

    /// Decides when a grant's folder that has ended is made again. Unlike a task, the next folder is not created until
    /// its delay is over, so every plan must compute the same time. The delay therefore depends only on the folder's
    /// end and its count of failures.
    static func successor(afterFolder last: StoredTask, at ended: Timestamp) -> (start: Timestamp, failures: UInt32) {
        guard !wasRefusedByNode(last) else {
            let failures = max(last.failures, last.failures &+ 1)
            let range = PlanLimits.nodeDelayMilliseconds
            let milliseconds = min(delay(after: failures, base: range.lowerBound), range.upperBound)
            return (ended.adding(milliseconds: milliseconds), failures)
        }
        guard case .create(let start, let failures) = successor(after: last, RestartPolicy(), at: ended) else {
            return (.zero, 0)
        }
        return (start, failures)
    }

    /// Whether a failure of its node kept a task from ever running. That uses up no attempt, whatever the policy says.
    private static func wasRefusedByNode(_ task: StoredTask) -> Bool {
        guard task.hasEnded, let status = task.status else { return false }
        return status.nodeFault != nil && status.started == .zero && status.exitCode == nil
    }

    /// The delay after a task that its node could not start: twice that task's own delay. Otherwise a node that does
    /// not know of its fault would be given new tasks in a tight loop.
    private static func nodeDelay(after task: StoredTask) -> UInt64 {
        let last = task.startAfter.rawValue - min(task.meta?.created ?? task.startAfter, task.startAfter).rawValue
        return min(
            max(last / 500_000, PlanLimits.nodeDelayMilliseconds.lowerBound),
            PlanLimits.nodeDelayMilliseconds.upperBound)
    }

    /// Whether a task ended without being asked to. A task that was stopped with an error in its status counts as
    /// failed too: it was too slow, or its node no longer suits it.
    static func endedByItself(_ task: StoredTask) -> Bool {
        switch task.state {
        case .complete, .failed, .rejected: true
        case .shutdown: task.status?.error.isEmpty == false
        default: false
        }
    }

    /// Whether the task ran long enough to reset the failure count. A policy that limits attempts and sets no window
    /// never resets it: otherwise a task that always fails late would restart for ever.
    static func wasHealthy(_ task: StoredTask, _ policy: RestartPolicy) -> Bool {
        guard policy.maxAttempts == 0 || policy.windowMilliseconds > 0 else { return false }
        guard let status = task.status, status.started != .zero else { return false }
        return status.started.adding(milliseconds: policy.effectiveWindowMilliseconds) <= status.since
    }

    /// The delay before the attempt that follows `failures` failures in a row.
    static func delay(after failures: UInt32, base: UInt64) -> UInt64 {
        guard failures > 0 else { return 0 }
        let maxDelay = max(base, PlanLimits.maxRestartDelayMilliseconds)
        return Backoff(from: base, upTo: maxDelay).doubled(times: Int(failures) - 1).pause
    }
}
