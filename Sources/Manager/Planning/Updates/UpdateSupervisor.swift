import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// Decides how a service's update goes on: which tasks are replaced next, whether too many have failed, and when it is
/// complete.
///
/// When a user changes a service, for example its image, a mistake must not stop all replicas. So the tasks are
/// replaced a few at a time, and each new one is watched. If too many fail, the update pauses or rolls back:
///
///     none ──tasks differ──▶ updating ──all watched──▶ completed
///                               ├──too many failed──▶ paused
///                               └──too many failed──▶ rollback started ──all watched──▶ rollback completed
///                                                           └──too many failed──▶ rollback paused
///
/// All state is read from the tasks and from `Service.updateStatus`, so that a new leader carries on where the old one
/// stopped. The planner never resumes a paused update. The messages and rules are Swarm's, except that the first
/// new task must pass a trial (see `TaskJudge`).
struct UpdateSupervisor {
    /// What the update does next.
    struct Decision {
        /// The progress to commit; `nil`: unchanged.
        var progress: UpdateProgress?
        /// Positions whose task is to be replaced.
        var replace: [Position] = []
        /// The running tasks for which a node is to be asked whether it could start the successor, each with that node.
        var successorNodes: [(task: TaskID, node: NodeID)] = []
        var batches: Batches
        /// Whether the progress of tasks can change the decision too.
        var awaitsTasks = false
        /// Whether the spec's first task has only just started, so that no running task may give way yet.
        var isOnTrial = false
        /// Whether other services' tasks can change the decision too.
        var awaitsRoom = false
        /// The scheduler that has chosen the successors' nodes so far, and so knows the room that they will take.
        var scheduler: Scheduler?
    }

    /// A position is under way while its old task stops or its new one starts, and settles when that runs or ends.
    typealias Stage = Batches.Stage

    /// The reason why a position is blocked, and until when an update waits for it.
    private struct Obstacle {
        var end: Timestamp
        /// `nil`: a node has failed, so the update goes on without the position, and without a failure.
        var reason: Fault?
    }

    let service: Service
    let spec: TaskSpec
    let config: UpdateConfig
    let view: PlanView
    let revision: Revision
    let isRollback: Bool

    init?(_ service: Service, _ view: PlanView) {
        guard let spec = service.spec?.task else { return nil }
        self.service = service
        self.spec = spec
        self.view = view
        revision = service.meta?.specRevision ?? .zero
        let state = service.updateStatus?.state ?? .unspecified
        isRollback = state == .rollbackStarted || state == .rollbackPaused || state == .rollbackCompleted
        config = (isRollback ? service.spec?.rollback : service.spec?.update) ?? UpdateConfig()
    }

    private var judge: TaskJudge { TaskJudge(pace: config, view: view) }
    var startsFirst: Bool { config.order == .startFirst }
    var state: UpdateState { service.updateStatus?.state ?? .unspecified }
    var isPaused: Bool { service.updateStatus?.isPaused == true }
    private var isRunning: Bool { state == .updating || state == .rollbackStarted }
    private var monitor: UInt64 { config.effectiveMonitorMilliseconds }

    /// Whether a task is up to date: it matches the service's spec and image, and keeps no outdated version.
    /// A job that has finished is not run again for a version, and neither is a migration that has failed.
    func isCurrent(_ task: StoredTask) -> Bool {
        guard isOfSpec(task), !hasAnotherImage(task) else { return false }
        return task.state == .complete || !view.store.versionChoice.isOutdated(task) || isFailedMigration(task)
    }

    private func isFailedMigration(_ task: StoredTask) -> Bool {
        guard !task.isStep else { return task.hasEnded }
        return task.state == .failed && spec.restart?.condition == RestartCondition.none
            && view.store.awaitedMigrations.isAwaited(service)
    }

    /// Whether a task matches the spec. A changed placement matters only if the task's node no longer suits it.
    func isOfSpec(_ task: StoredTask) -> Bool {
        // While a deploy is held back, no task is replaced for its spec.
        if task.serviceRevision == revision || task.spec == spec || service.hold != nil { return true }
        guard let node = view.store.node(task.nodeID), service.isRun(by: task, view.status(task)) else { return false }
        return spec.allows(node)
    }

    /// Whether a task was already starting when the digest was pinned, and fetched a different image.
    func hasAnotherImage(_ task: StoredTask) -> Bool {
        guard !service.imageDigest.isEmpty, task.imageDigest != service.imageDigest,
            task.spec?.isOfSameImage(as: spec) == true,
            let digest = view.status(task).fetchedDigest
        else { return false }
        return digest != service.imageDigest
    }

    /// The tasks of a position that were made from this spec since its versions last changed, oldest first.
    func attempts(_ occupied: Occupied) -> [StoredTask] {
        // If the position has returned to its earlier spec, all attempts count: a new version would not make this spec start.
        let hasReturned = occupied.active.contains { !isOfSpec($0) } && failedStart(at: occupied) != nil
        let first =
            hasReturned ? 0 : occupied.tasks.lastIndex(where: view.store.versionChoice.isOutdated).map { $0 + 1 } ?? 0
        return occupied.tasks[first...].filter { $0.serviceRevision == revision && !hasAnotherImage($0) }
    }

    /// A task of this spec that could not start, for a reason other than its node.
    func failedStart(at occupied: Occupied) -> StoredTask? {
        occupied.tasks.first { $0.serviceRevision == revision && $0.neverBegan && $0.status?.nodeFault == nil }
    }

    /// The first task that the running update has started at a position. It shows when the position was replaced, so
    /// the task history must keep it.
    func firstAttempt(_ occupied: Occupied) -> TaskID? {
        isRunning ? attempts(occupied).first { !wasTakenAway($0) }?.id : nil
    }

    /// Decides which positions are replaced now, and whether the update's state changes.
    func decideUpdate(_ positions: [Occupied]) -> Decision {
        var decision = Decision(batches: Batches(config, at: view.time))
        // A migration that has begun is not interrupted. Its position gets the next task once it has ended.
        let positions = positions.filter { !$0.active.contains { $0.isBegunMigration && !isCurrent($0) } }
        // Without an update or an old task, no position can be dirty.
        guard isRunning || positions.contains(where: { !$0.active.allSatisfy(isCurrent) }) else { return decision }
        decision.isOnTrial = judge.awaitsTrial(of: trials(positions), &decision.batches)
        guard !isPaused else { return decision }
        return advance(withoutRoomless(positions), decision)
    }

    private func advance(_ positions: [Occupied], _ begun: Decision) -> Decision {
        var decision = begun
        let stages = positions.map { stage($0, &decision) }
        let dirty = positions.indices.filter { stages[$0] == .dirty }
        decision.awaitsTasks = isRunning || !dirty.isEmpty || decision.isOnTrial
        // Replacing tasks only for their image or their secrets is not an update: there is no spec to roll back to.
        if state == .unspecified, positions.contains(where: { !$0.active.allSatisfy(isOfSpec) }) {
            decision.progress = progress(.updating, "update in progress")
        }
        let refused = dirty.isEmpty ? [] : replaceDueTasks(at: dirty, of: positions, stages, &decision)
        guard isRunning else {
            // The next plan counts the failures, before any other task is stopped.
            if decision.progress != nil, !refused.isEmpty { decision.replace = [] }
            return decision
        }
        if let verdict = failureProgress(positions, stages, refused.map(\.fault), decision.batches) {
            decision.progress = verdict
        } else if dirty.count == refused.count, decision.progress == nil, decision.batches.isMonitored(stages) {
            decision.progress = lastProgress(positions, refused, &decision.batches)
        }
        if decision.progress?.status?.isPaused == true || decision.progress?.rollback == true {
            decision.replace = []
            decision.successorNodes = []
        }
        return decision
    }

    /// The verdicts on the tasks that try the spec. Tasks that are replaced only for a version have their rollout's trial.
    private func trials(_ positions: [Occupied]) -> [TaskVerdict] {
        let mayLoseOldTask = positions.contains { occupied in
            let mayGoOn = !isPaused || occupied.active.count > 1
            return mayGoOn && !occupied.active.allSatisfy(isOfSpec)
        }
        guard mayLoseOldTask else { return [] }
        return positions.lazy.flatMap(\.active).filter(triesSpec).map { judge.verdict(on: $0) }
    }

    /// Whether a task counts for the spec's trial. Retries of tolerated failures don't, and neither do tasks that will
    /// not get a node soon, since those could keep an update waiting for ever.
    private func triesSpec(_ task: StoredTask) -> Bool {
        guard isOfSpec(task), task.failures == 0 || config.maxFailureRatio == 0 else { return false }
        let getsNodeSoon =
            task.status?.error.isEmpty != false
            && task.startAfter <= view.time.adding(milliseconds: PlanLimits.pendingMilliseconds)
        return task.nodeID != .none || getsNodeSoon
    }

    /// Leaves out the positions for which no node had room even before the update, since they say nothing about the new
    /// spec. A position that lost its node in an earlier update still counts, or each bad update would cost another
    /// replica.
    private func withoutRoomless(_ positions: [Occupied]) -> [Occupied] {
        guard positions.contains(where: \.isRefused) else { return positions }
        var oldSpecs: [Revision: TaskSpec?] = [:]
        for task in positions.flatMap(\.active) where !isOfSpec(task) { oldSpecs[task.serviceRevision] = task.spec }
        let counted = positions.filter { occupied in
            guard occupied.isRefused, occupied.active.allSatisfy(isCurrent) else { return true }
            guard let before = occupied.tasks.dropLast().last else { return isRunning || !oldSpecs.isEmpty }
            return before.nodeID != .none || oldSpecs.values.contains { $0 != before.spec }
        }
        return counted.isEmpty ? positions : counted
    }

    // MARK: - Specs that have worked

    /// Reports that a spec has worked outside an update, as after a service's first start. A later update may then roll
    /// back to it. `nil`: there is nothing to report.
    ///
    /// - Parameter awaited: is set to a task whose status must change, or whose monitor time must pass, before that.
    func reportConvergence(_ positions: [Occupied], _ batches: inout Batches, awaited: inout TaskID?) -> UpdateProgress?
    {
        guard service.isUnproven, !isRunning else { return nil }
        if let lagging = firstLagging(positions, &batches) {
            awaited = lagging.active.last?.id
            return nil
        }
        guard !positions.allSatisfy(isExcused) else { return nil }
        return UpdateProgress {
            $0.serviceID = service.id
            $0.specRevision = revision
            $0.isProven = true
        }
    }

    /// Whether the spec has run for the monitor time, or to a good end, at every position that has room for it.
    func hasConverged(_ positions: [Occupied], _ batches: inout Batches) -> Bool {
        !positions.allSatisfy(isExcused) && firstLagging(positions, &batches) == nil
    }

    private func firstLagging(_ positions: [Occupied], _ batches: inout Batches) -> Occupied? {
        positions.first { !isExcused($0) && !hasConverged($0, &batches) }
    }

    /// Whether a position is not waited for, because no node takes its task, and none of its tasks has failed.
    private func isExcused(_ occupied: Occupied) -> Bool { occupied.isRefused && occupied.active[0].failures == 0 }

    private func hasConverged(_ occupied: Occupied, _ batches: inout Batches) -> Bool {
        guard let task = occupied.active.last else {
            return occupied.tasks.last.map { $0.state == .complete && isOfSpec($0) } == true
        }
        return occupied.active.allSatisfy(isOfSpec) && view.runs(task)
            && !batches.isBefore(view.status(task).since.adding(milliseconds: monitor))
    }

    // MARK: - Stages

    /// How far the update has come at a position. One that has been blocked for too long counts as settled.
    private func stage(_ occupied: Occupied, _ decision: inout Decision) -> Stage {
        let stage = stage(occupied)
        guard stage == .underWay, let obstacle = obstacle(occupied) else { return stage }
        // Past the deadline the other positions stop waiting for this one, whether or not its failure ends the update.
        return decision.batches.isBefore(obstacle.end) ? .underWay : .settled(obstacle.end, runs: false)
    }

    private func stage(_ occupied: Occupied) -> Stage {
        let attempts = attempts(occupied)
        // A task that was stopped through no fault of its own says nothing about the spec; its successor does.
        guard let first = attempts.first(where: { !wasTakenAway($0) }) else {
            guard occupied.active.contains(where: { !isCurrent($0) }) else {
                let awaitsSuccessor = !attempts.isEmpty || !occupied.stopping.isEmpty
                return occupied.active.isEmpty && awaitsSuccessor ? .underWay : .untouched
            }
            guard attempts.isEmpty else { return .underWay }
            // No update order allows a third task at one position.
            return startsFirst && !occupied.hasRoomBeside ? .underWay : .dirty
        }
        let status = view.status(first)
        switch judge.verdict(on: first) {
        case .waiting: return .underWay
        case .notItsFault where first.isActive: return .underWay
        // A task that is stopped for its failure counts as failed only once it has ended.
        case .failed where first.isAlive: return .underWay
        case .onTrial, .sound, .failed, .notItsFault: return .settled(status.since, runs: status.state == .running)
        }
    }

    /// Whether a task was asked to stop, or was lost, through no fault of its own, and gets a successor.
    private func wasTakenAway(_ task: StoredTask) -> Bool {
        guard !task.isActive, case .notItsFault = judge.verdict(on: task) else { return false }
        return RestartSupervisor.successor(after: task, task.restartPolicy, at: view.time) != .never
    }

    /// What blocks a position: its new task finds no node, or its old task does not stop. `nil`: nothing does, or the
    /// update waits for it without a time limit.
    private func obstacle(_ occupied: Occupied) -> Obstacle? {
        let attempts = attempts(occupied)
        if let waiting = attempts.last, waiting.isAlive, waiting.nodeID == .none {
            // Its predecessor is being stopped for it, and may take its time.
            guard waiting.status?.reason != .awaitsVolume else { return nil }
            // Only the node's return, or a person, ends that wait.
            guard waiting.status?.fault?.reason != .nodeSilent else { return nil }
            let created = waiting.meta?.created ?? view.time
            let begin = view.isAhead(created) ? view.begun : max(waiting.startAfter, created, view.begun)
            let end = begin.adding(milliseconds: PlanLimits.pendingMilliseconds)
            if case .notItsFault = judge.verdict(on: waiting) {
                // For a replicated service the next slot would only lose its task too; a global service can continue on
                // its other nodes.
                return waiting.boundNode == .none ? nil : Obstacle(end: end)
            }
            return Obstacle(
                end: end, reason: "task \(waiting.id), which waits for a node: \(waiting.status?.error ?? "")")
        }
        guard attempts.isEmpty, let task = occupied.stopping.first else { return nil }
        guard !view.isOnSickNode(task, for: task.spec) else { return nil }
        let (limit, isHuge) = task.graceMilliseconds.addingReportingOverflow(PlanLimits.stoppingMilliseconds)
        let asked = task.meta?.updated ?? .zero
        return Obstacle(
            end: max(view.isAhead(asked) ? .zero : asked, view.begun).adding(milliseconds: isHuge ? .max : limit)
                .adding(milliseconds: task.drainMilliseconds),
            reason: "task \(task.id), which does not stop")
    }

    // MARK: - Failures

    /// The update's next state, if the share of failed positions among those that it affects exceeds the allowed ratio,
    /// or if the files that were deployed with it were rolled back.
    private func failureProgress(_ positions: [Occupied], _ stages: [Stage], _ refusals: [Fault], _ batches: Batches)
        -> UpdateProgress?
    {
        var failures = positions.compactMap(failureReason) + refusals
        if !batches.isTooMany(failures: failures.count, stages) { failures = [] }
        let reversed =
            config.failureAction == .continue ? nil : view.store.rolloutQueries.reversedRollout(deployedWith: service)
        guard let last = failures.last ?? reversed.map({ Fault(text: "the rollback of \($0.name)") }) else {
            return nil
        }
        if isRollback { return progress(.rollbackPaused, "rollback paused due to \(last)", last) }
        guard config.failureAction == .rollback else { return progress(.paused, "update paused due to \(last)", last) }
        let losesSoundTasks =
            service.previousIsUnproven
            && positions.flatMap(\.active).contains { isOfSpec($0) && view.runs($0) && $0.failures == 0 }
        guard service.canRollBack, !losesSoundTasks else {
            return progress(.paused, "update paused due to \(last); there is no spec to roll back to", last)
        }
        var rollback = progress(.rollbackStarted, "update rolled back due to \(last)", last)
        rollback.rollback = true
        rollback.status?.started = view.time
        return rollback
    }

    /// The reason why a position failed. A position counts as one failure, however often it is retried.
    func failureReason(_ occupied: Occupied) -> Fault? {
        if let task = attempts(occupied).last(where: isFailure), !isExpectedEnd(task, occupied) {
            var fault: Fault = "failure or early termination of task \(task.id)"
            fault.subject = task.id.description
            return fault
        }
        return obstacle(occupied).flatMap { $0.end <= view.time ? $0.reason : nil }
    }

    /// Whether a task's clean exit is usual for its program, and so is no failure of the update.
    ///
    /// Some programs do their work, exit with 0 and are restarted. But a server that suddenly exits with 0 has failed.
    /// So the exit is excused only if the spec states a restart condition, and the program also exited quickly before
    /// the update.
    private func isExpectedEnd(_ task: StoredTask, _ occupied: Occupied) -> Bool {
        guard task.state == .complete, task.spec?.restart?.condition ?? .unspecified != .unspecified else {
            return false
        }
        let earlier = occupied.tasks.last { $0.serviceRevision != revision && RestartSupervisor.endedByItself($0) }
        return earlier?.isQuickExit == true
    }

    /// Whether a task of this update ended by itself while it was watched, which lasts until the next batch is due.
    private func isFailure(_ task: StoredTask) -> Bool {
        guard task.hasEnded, case .failed = judge.verdict(on: task), let status = task.status else { return false }
        let watch = max(monitor, config.delayMilliseconds)
        return status.started == .zero || status.since <= status.started.adding(milliseconds: watch)
    }

    func progress(_ state: UpdateState, _ message: String, _ cause: Fault? = nil) -> UpdateProgress {
        var status = service.updateStatus ?? UpdateStatus()
        status.state = state
        status.message = message
        status.recordedFault = cause
        status.recordedFault?.text = message
        if status.started == .zero { status.started = view.time }
        if state == .completed || state == .rollbackCompleted { status.completed = view.time }
        return UpdateProgress {
            $0.serviceID = service.id
            $0.specRevision = revision
            $0.status = status
        }
    }
}
