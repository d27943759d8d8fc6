import Meanings
import Model
import SharedRules
import Store

/// Decides whether a rollout's new versions are to blame when a task ends by itself.
///
/// A server that crashes right after it got a new password has probably failed because of it. But a job that finishes
/// has passed, and some programs exit every few minutes anyway. So a failure counts against the versions, unless the
/// task was failing before, was lost with its host, or was still starting. In the last two cases, and after a clean
/// exit, the task's replacement is watched, and its life is compared with those of the position's earlier tasks.
///
/// Only the store is read, so no report of an agent changes a verdict (O7).
struct TaskEnds {
    enum Verdict {
        /// No task has ended in a way that says anything about the versions.
        case none
        /// The ends are no failure of the versions. `hasTried`: a task has started with them.
        case passed(hasTried: Bool)
        /// The verdict depends on this task's replacement, unless its restart delay is longer than the timeout.
        indirect case open(StoredTask, timeoutMilliseconds: UInt64)
        indirect case failed(StoredTask, Fault)

        var isOpen: Bool { if case .open = self { true } else { false } }
    }

    /// How a position's tasks lived before the versions came, in milliseconds.
    private enum Habit {
        /// They ended cleanly, the quickest after this time.
        case ends(after: UInt64)
        /// No task ended cleanly, and the last one ran for this time.
        case runs(atLeast: UInt64)
        case fails

        /// A difference between two short lives that is only the time that reports take.
        static let slack: UInt64 = 250
        /// A program that runs for less than this has quit at its start.
        static let briefest: UInt64 = 500

        /// Whether a clean end after `life` milliseconds is usual for this position.
        func explains(life: UInt64) -> Bool {
            switch self {
            case .ends(let usual): life + Self.slack >= usual / 2
            case .runs(let shortest): life >= Self.briefest && life + Self.slack >= shortest / 4 * 3
            case .fails: true
            }
        }
    }

    let rollout: Rollout
    let batch: RolloutBatch
    let view: PlanView

    /// Goes through the ends at one position, oldest first, and returns what they say together.
    ///
    /// - Parameters:
    ///   - isMonitored: whether a task ended before its batch's monitoring did.
    ///   - first: the service's first position, which stands in for one that had no task before the batch.
    func evaluate(
        _ slot: RolloutSlot, isMonitored: (StoredTask) -> Bool,
        first: () -> RolloutSlot?
    ) -> Verdict {
        guard slot.tasks.contains(where: hasBearing) else { return .none }
        let tasks = slot.history
        lazy var habit = findHabit(tasks) ?? first().flatMap { findHabit($0.history) } ?? .runs(atLeast: 0)
        var verdict = Verdict.none
        var hasQuit = false
        for task in slot.tasks.filter(hasBearing).byAge {
            let isWatched = verdict.isOpen
            guard isWatched ? life(of: task) <= rollout.pace.effectiveMonitorMilliseconds : isMonitored(task) else {
                if isWatched {
                    verdict = .passed(hasTried: true)
                    hasQuit = false
                }
                continue
            }
            if case .notItsFault = TaskJudge.verdict(onEndOf: task) {
                if isReplaced(task) {
                    verdict = .open(task, timeoutMilliseconds: PlanLimits.maxRestartDelayMilliseconds)
                }
            } else if task.isStep, task.state != .complete {
                // A migration fails for its own reasons, which hold its deploy back.
                verdict = .passed(hasTried: false)
            } else if task.state != .complete {
                guard isWatched || !wasFailing(task, among: tasks) else { continue }
                let wasStillStarting = isOlderThanBatch(task) && !hasRun(task)
                // Without an exit code the task was lost, as in a reboot; with -1, it was killed together with its monitor.
                let isFirstLoss = task.status?.exitCode ?? -1 == -1 && !isWatched
                let saysNothing = wasStillStarting || isFirstLoss
                guard saysNothing, task.state != .rejected, isReplaced(task) else {
                    return .failed(task, (task.status?.fault ?? Fault()).prefixed("it ended: "))
                }
                verdict = .open(task, timeoutMilliseconds: PlanLimits.maxRestartDelayMilliseconds)
            } else if task.isMeantToEnd {
                verdict = .passed(hasTried: !startedBefore(task))
            } else if !startedBefore(task), habit.explains(life: life(of: task)) {
                verdict = .passed(hasTried: true)
                hasQuit = false
            } else if case .ends = habit, habit.explains(life: life(of: task)) {
                // The restart delay of a program that ends often has grown, and must not hold every rollout.
                verdict = .open(task, timeoutMilliseconds: PlanLimits.pendingMilliseconds)
            } else if hasQuit {
                return .failed(task, "it ended again with exit code 0, after \(life(of: task)) ms")
            } else if isReplaced(task) {
                verdict = .open(task, timeoutMilliseconds: PlanLimits.maxRestartDelayMilliseconds)
                hasQuit = true
            } else {
                return .failed(task, "it ended with exit code 0, and is not restarted")
            }
        }
        return verdict
    }

    // MARK: - One task

    /// Whether a task's end may say something about the versions: it ended by itself, after the rollout had reached it.
    private func hasBearing(_ task: StoredTask) -> Bool {
        RestartSupervisor.endedByItself(task) && task.meta?.revision ?? .zero > max(batch.index, rollout.attempt)
            && !view.store.versionChoice.isOutdated(task)
    }

    private func isOlderThanBatch(_ task: StoredTask) -> Bool { task.creation < batch.index }
    private func hasRun(_ task: StoredTask) -> Bool { task.status?.started ?? .zero != .zero }

    /// Whether a task started before its batch, and so with the earlier versions. Its age does not tell: a task that
    /// waited out its restart delay may be older than the batch, and yet have started with the new versions.
    private func startedBefore(_ task: StoredTask) -> Bool {
        isOlderThanBatch(task) && task.nodeID != .none && start(of: task) <= batch.begun
    }

    /// When a task started. The store has that time only once the task has ended; until then, the time of its
    /// assignment is used.
    private func start(of task: StoredTask) -> Timestamp {
        (hasRun(task) ? task.status?.started : task.status?.since) ?? .zero
    }

    /// The milliseconds for which a task ran; for one that still does, until the batch began.
    private func life(of task: StoredTask) -> UInt64 {
        let end = task.hasEnded ? task.status?.since ?? .zero : batch.begun
        return start(of: task).milliseconds(until: end)
    }

    private func isReplaced(_ task: StoredTask) -> Bool {
        RestartSupervisor.successor(after: task, task.restartPolicy, at: view.time) != .never
    }

    /// Whether a task was already in a series of failures: its predecessor failed, and it did not run for long either.
    /// The count of failures alone does not tell, since it includes clean ends.
    private func wasFailing(_ task: StoredTask, among tasks: [StoredTask]) -> Bool {
        task.failures > 0 && !RestartSupervisor.wasHealthy(task, RestartPolicy())
            && tasks.last { $0.creation < task.creation && RestartSupervisor.endedByItself($0) }?.state != .complete
    }

    // MARK: - Before the batch

    /// Finds out how a position's tasks usually ended before the rollout reached it.
    ///
    /// - Returns: `nil` if none of `tasks`, which are ordered by age, started before the batch.
    private func findHabit(_ tasks: [StoredTask]) -> Habit? {
        let earlier = tasks.filter(startedBefore)
        guard let last = earlier.last else { return nil }
        let lives = earlier.filter { $0.state == .complete && endedUndisturbed($0) }.map(life)
        if let shortest = lives.min(), let longest = lives.max(), life(of: last) / 2 <= longest + Habit.slack {
            return .ends(after: shortest)
        }
        let hasFailed = RestartSupervisor.endedByItself(last) && last.state != .complete && endedUndisturbed(last)
        return hasFailed ? .fails : .runs(atLeast: life(of: last))
    }

    /// Whether a task ended before the batch, and not during an abandoned rollout: a server that quit for one bad value
    /// must not excuse the next.
    private func endedUndisturbed(_ task: StoredTask) -> Bool {
        guard let end = task.meta?.revision, end < batch.index else { return false }
        return !view.store.rollouts.contains { _, other in
            other.state.hasEnded && other.state != .completed && other.meta?.specRevision ?? .zero < end
                && end <= other.meta?.revision ?? .zero && other.steps.contains { rollout.steps[$0.source] != nil }
        }
    }
}

extension StoredTask {
    /// Whether the task's restart condition makes a clean end its last.
    fileprivate var isMeantToEnd: Bool { kind == .job || spec.isMeantToEnd }

}

extension [StoredTask] {
    var byAge: Self { sorted { ($0.creation, $0.id) < ($1.creation, $1.id) } }
}
