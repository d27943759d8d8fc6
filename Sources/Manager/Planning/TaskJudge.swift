import Meanings
import Model
import Queries
import Store

/// What one task shows about a change, which is a service's new spec or a new version of its files.
enum TaskVerdict: Equatable {
    /// The task has yet to start, or to take the change.
    case waiting
    /// It runs with the change, but has not for long enough.
    case onTrial(until: Timestamp)
    case sound
    case failed(Fault)
    /// It was stopped for another reason, or its node has the given fault. So it says nothing about the change.
    case notItsFault(Fault?)
}

/// Decides whether a task shows that a change works, that it fails, or neither yet.
///
/// Services' updates and secrets' rollouts both ask this, and must get the same answer. A running task is not enough,
/// since a program with a wrong setting often runs for a second before it exits. So a task is first *on trial* for a
/// short time, and only then counts as sound. A task that fails because of its node does not count against the change.
struct TaskJudge {
    let pace: UpdateConfig
    let view: PlanView

    /// The verdict on a task's program.
    ///
    /// - Parameters:
    ///   - since: when it took the change; `nil`: when it began to run.
    ///   - isNewProgram: `false` if it ran before, and has only been notified of the change.
    func verdict(on task: StoredTask, since: Timestamp? = nil, isNewProgram: Bool = true) -> TaskVerdict {
        guard task.isActive else { return Self.verdict(onEndOf: task) }
        let status = view.status(task)
        guard status.state == .running else { return status.nodeFault.map(TaskVerdict.notItsFault) ?? .waiting }
        guard hasTrials else { return .sound }
        let trial = isNewProgram ? PlanLimits.startTrialMilliseconds : PlanLimits.reloadTrialMilliseconds
        // The task of a silent node may have ended unseen, and there is no event when the node answers again.
        let start =
            view.isSilent(task.nodeID)
            ? view.time.adding(milliseconds: PlanLimits.reloadTrialMilliseconds) : since ?? status.since
        let end = start.adding(milliseconds: min(trial, pace.effectiveMonitorMilliseconds))
        return view.time < end ? .onTrial(until: end) : .sound
    }

    /// The verdict on a task that has a node, by the versions of `sources` that are due at its position.
    func verdict(on task: StoredTask, taking sources: Set<Source>) -> TaskVerdict {
        switch view.deliveryStatus(of: sources, by: task) {
        case .behind: .waiting
        case .confirmed: verdict(on: task)
        case .failed(let fault): .failed(fault)
        case .obstructed(let fault): .notItsFault(fault)
        }
    }

    /// The verdict on a task that has ended, or was asked to. Only the store is read.
    static func verdict(onEndOf task: StoredTask) -> TaskVerdict {
        let status = task.status ?? TaskStatus()
        if task.isStep, status.state == .complete { return .sound }
        if status.nodeFault != nil || status.reason == .endedWithEngine { return .notItsFault(status.nodeFault) }
        if let fault = status.fault { return .failed(fault) }
        return RestartSupervisor.endedByItself(task) ? .failed(Fault()) : .notItsFault(nil)
    }

    /// Whether a service's other tasks must wait, because no task with the change is sound yet.
    ///
    /// - Parameter batches: wakes the planner when a trial ends.
    func awaitsTrial(of verdicts: [TaskVerdict], _ batches: inout Batches) -> Bool {
        guard hasTrials, !verdicts.isEmpty, !verdicts.contains(.sound) else { return false }
        for case .onTrial(let end) in verdicts { _ = batches.isBefore(end) }
        return true
    }

    private var hasTrials: Bool { pace.failureAction != .continue && pace.effectiveMonitorMilliseconds > 0 }
}

extension TaskStatus {
    /// The failure of a node for which the task has ended, or gets no node.
    var nodeFault: Fault? { fault.flatMap { $0.reason.isOfNode ? $0 : nil } }
}
