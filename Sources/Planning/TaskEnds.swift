import Model
import Store
import Wire

/// Judges what the tasks that have ended by themselves at one position say about a rollout's versions.
///
/// A job that finishes has passed. Any other clean end proves nothing, since some programs end regularly, and neither
/// does the failure of a task that was still starting when the versions came. Then the replacement is watched, and
/// compared with how long the position's tasks lived before.
struct TaskEnds {
    enum Verdict {
        /// No end has a bearing.
        case none
        /// `hasTried`: the task started with the versions.
        case passed(hasTried: Bool)
        /// The replacement of this task will tell.
        case open(StoredTask)
        case failed(StoredTask, String)

        var isOpen: Bool { if case .open = self { true } else { false } }
    }

    let rollout: Rollout
    let batch: RolloutBatch
    let view: PlanView

    /// A difference between two short lives that is only the time that reports take.
    private static let slackMilliseconds: UInt64 = 250

    /// - Parameters:
    ///   - tasks: those of the position.
    ///   - isMonitored: whether a task ended before its batch's monitoring did.
    ///   - others: the tasks of the service's first position, for one that has none from before the batch.
    func judge(_ tasks: [StoredTask], isMonitored: (StoredTask) -> Bool, others: () -> [StoredTask]) -> Verdict {
        guard tasks.contains(where: hasBearing) else { return .none }
        let tasks = tasks.sorted { $0.meta?.specRevision ?? .max < $1.meta?.specRevision ?? .max }
        var verdict = Verdict.none
        for (place, task) in tasks.enumerated() where hasBearing(task) {
            let isWatched = verdict.isOpen
            guard isWatched ? life(of: task) <= rollout.pace.effectiveMonitorMilliseconds : isMonitored(task) else {
                if isWatched { verdict = .passed(hasTried: true) }
                continue
            }
            guard task.state == .complete else {
                // A task that was failing before says nothing.
                guard isWatched || task.failures == 0 || RestartSupervisor.wasHealthy(task, RestartPolicy()) else {
                    continue
                }
                guard isOld(task), task.state == .failed, !hasRun(task), isReplaced(task) else {
                    return .failed(task, "it ended: \(task.status?.error ?? "")")
                }
                verdict = .open(task)
                continue
            }
            let usual = isOld(task) ? nil : lifeBefore(among: tasks) ?? lifeBefore(among: others())
            if task.isMeantToEnd
                || (isOld(task) ? endsAsUsual(task, after: tasks[..<place].last) : !isShort(task, usual))
            {
                verdict = .passed(hasTried: !isOld(task))
            } else if isWatched, let usual {
                let lives = "after \(life(of: task)) ms, and ran for \(usual) ms before the change"
                return .failed(task, "it ended again with exit code 0, \(lives)")
            } else if isReplaced(task) {
                verdict = .open(task)
            } else {
                return .failed(task, "it ended with exit code 0, and is not restarted")
            }
        }
        return verdict
    }

    private func hasBearing(_ task: StoredTask) -> Bool {
        RestartSupervisor.endedByItself(task) && task.meta?.revision ?? .zero > max(batch.index, rollout.attempt)
            && !view.store.isOutdated(task)
    }

    private func isOld(_ task: StoredTask) -> Bool { task.meta?.specRevision ?? .max < batch.index }
    private func hasRun(_ task: StoredTask) -> Bool { task.status?.started ?? .zero != .zero }

    private func isReplaced(_ task: StoredTask) -> Bool {
        RestartSupervisor.successor(after: task, task.spec?.restart ?? RestartPolicy(), at: view.time) != .never
    }

    /// The milliseconds for which a task ran; for one that still does, until the batch began.
    private func life(of task: StoredTask) -> UInt64 {
        let status = view.status(task)
        let (start, end) = task.hasEnded ? (status.started, status.since) : (status.since, batch.begun)
        return start == .zero ? 0 : (end.rawValue - min(start, end).rawValue) / 1_000_000
    }

    private func lifeBefore(among tasks: [StoredTask]) -> UInt64? {
        tasks.last { isOld($0) && ($0.state == .complete || hasRun($0) || view.runs($0)) }.map(life)
    }

    private func isShort(_ task: StoredTask, _ usual: UInt64?) -> Bool {
        life(of: task) + Self.slackMilliseconds < (usual ?? 0) / 2
    }

    private func endsAsUsual(_ task: StoredTask, after predecessor: StoredTask?) -> Bool {
        guard let predecessor, predecessor.state == .complete else { return false }
        return !isShort(task, life(of: predecessor)) && !isShort(predecessor, life(of: task))
    }
}

extension StoredTask {
    /// Whether the task's restart condition makes a clean end its last.
    fileprivate var isMeantToEnd: Bool {
        let condition = (spec?.restart ?? RestartPolicy()).condition
        return condition == .none || condition == .onFailure
    }
}

extension Index {
    /// Stands for the entry of a task that the plan in hand creates.
    fileprivate static var max: Index { Index(.max) }
}
