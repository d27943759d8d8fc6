import Bytes
import Dispatching
import Meanings
import Model
import Reporting
import Store
import Testing

@testable import Planning

// MARK: - Rules that no plan may break (P2), and work that no plan may leave (P3)

extension World {
    /// Checks a plan's changes against the rules.
    mutating func check(since earlier: World) {
        guard store.allTasks.count < Self.maxCheckedTasks else { return }
        for task in store.allTasks {
            let before = earlier.store.task(task.id)
            if task.nodeID != .none, (before?.nodeID ?? NodeID.none) == NodeID.none { checkPlacement(of: task) }
            if let before, before.desired <= .running, task.desired > .running { checkStop(of: before, earlier) }
        }
        checkProgress(earlier.status, status)
    }

    /// Compares the idle planner with a fresh one: a planner that examines only changes must overlook nothing, and
    /// sleep no longer.
    mutating func checkRest() {
        guard overdue == nil else { return }
        checkSuspects()
        var fresh = Planner(generator: SplitMix(seed: 5))
        fresh.begun = planner.begun
        let plan = fresh.plan(store, observed: reported, ledger: ledger, at: now)
        // A clock that was set back revives expired deadlines, and starts tasks whose start time is now far ahead.
        if !plan.isEmpty, now > latest { fault("P3: the planner overlooks \(plan.changes) \(plan.updates)") }
        if let wake = plan.wakeAt, now > latest, wakeAt.map({ $0 > wake }) ?? true {
            fault("P3: the planner sleeps until \(wakeAt?.rawValue ?? 0) instead of \(wake.rawValue)")
        }
        let ended = Dictionary(grouping: store.allTasks.filter { !$0.isAlive }, by: \.serviceID)
            .values.flatMap { Dictionary(grouping: $0, by: Position.init) }
        // A running update keeps one more task, from which it measures progress.
        let kept = ClusterSpec().effectiveTaskHistory + ([.updating, .rollbackStarted].contains(status?.state) ? 1 : 0)
        for (position, tasks) in ended where tasks.count > kept {
            fault("P2: \(position) keeps \(tasks.count) ended tasks")
        }
    }

    /// A status that examines only the suspects must find every problem.
    private mutating func checkSuspects() {
        guard changedTasks.isEmpty, now > latest else { return }
        var seen = Observations(tasks: reported)
        let all = ProblemFinder(store, seen, at: now).problems
        seen.suspects = suspects.update(store, observed: seen.tasks, at: now)
        if ProblemFinder(store, seen, at: now).problems != all { fault("a status overlooks one of \(all)") }
    }

    /// Checks that a task was assigned to a node that is available, suits it and has room.
    private mutating func checkPlacement(of task: StoredTask) {
        guard let node = store.node(task.nodeID), let spec = task.spec else { return fault("P2: no such node") }
        let others = store.tasks(on: node.id).filter { !$0.hasEnded }
        if node.status?.state != .ready || node.spec?.availability != .active {
            fault("P2: \(node.name) takes no tasks")
        }
        if !spec.constraints.allSatisfy({ $0.matches(node) }) { fault("P2: \(node.name) does not suit the task") }
        let memory = others.reduce(0) { $0 + ($1.spec?.reservations?.memoryBytes ?? 0) }
        if spec.reservations != nil, memory > node.description?.memoryBytes ?? 0 {
            fault("P2: \(memory) bytes are reserved on \(node.name)")
        }
        let count = others.count { $0.serviceID == task.serviceID }
        if let maxReplicas = spec.placement?.maxReplicas, maxReplicas > 0, count > maxReplicas {
            fault("P2: \(count) on \(node.name)")
        }
    }

    /// Checks that a running task is not stopped for a time limit, and that a paused update replaces nothing: a task
    /// that is asked to stop then has to leave its node, is scaled away, or has failed.
    private mutating func checkStop(of task: StoredTask, _ earlier: World) {
        if earlier.observed[task.id]?.state == .running, let error = store.task(task.id)?.status?.error,
            error.contains("for more than")
        {
            fault("P2: \(task.name) runs, and \(error)")
        }
        guard let state = earlier.status?.state, state == .paused || state == .rollbackPaused,
            let after = store.task(task.id), !after.hasEnded, after.status?.error.isEmpty != false,
            let node = store.node(task.nodeID), node.status?.state == .ready, node.spec?.availability != .drain,
            task.boundNode == .none || spec.task?.constraints.allSatisfy({ $0.matches(node) }) == true
        else { return }
        let slots = Set(earlier.store.tasks(of: task.serviceID).filter { $0.desired != .remove }.map(\.slot))
        if store.task(task.id)?.desired == .remove, slots.count > spec.replicated?.replicas ?? .max { return }
        // Stopping one of the two tasks that start-first allowed is fine.
        let beside = earlier.store.tasks(of: task.serviceID).filter {
            $0.slot == task.slot && $0.boundNode == task.boundNode && !$0.hasEnded && $0.desired <= .running
        }
        if beside.count == 1 { fault("P2: a paused update replaces \(task.name)") }
    }

    private mutating func checkProgress(_ before: UpdateStatus?, _ after: UpdateStatus?) {
        let (before, after) = (before?.state ?? .unspecified, after?.state ?? .unspecified)
        let next: [UpdateState] =
            switch before {
            case .unspecified: [.updating]
            case .updating: [.completed, .paused, .rollbackStarted]
            case .rollbackStarted: [.rollbackCompleted, .rollbackPaused]
            default: []
            }
        guard before != after, !next.contains(after) else { return }
        fault("P2: an update goes from \(before) to \(after)")
    }

    /// Records a violation; only the first one is reported.
    mutating func fault(_ what: String) {
        if !isFaulty { Issue.record("\(what)") }
        isFaulty = true
    }
}
