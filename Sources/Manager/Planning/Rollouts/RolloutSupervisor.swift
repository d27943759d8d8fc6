import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

/// Decides how a rollout goes on: which positions get the new versions next, whether too many have failed, and when it
/// is over.
///
/// A wrong password must not reach all tasks at once. So a rollout gives the new versions to one batch of positions at
/// a time, and goes on only when that batch has taken them. If too many tasks refuse them or crash, it rolls back or
/// pauses.
///
/// All state is read from the rollout, the tasks and the ledger, so that a new leader carries on where the old one
/// stopped. `Manual/Contributors/Rollouts.md` has the states and the rules.
struct RolloutSupervisor {
    /// Where a position that the rollout has reached stands.
    private struct Verdict {
        /// Whether the rollout still waits for a task at this position.
        var isBehind = false
        var failure: TaskTrouble?
        var ends = TaskEnds.Verdict.none
        /// Whether a live task has the versions, or is waited for.
        var hasLiveTask = false
        /// A task that can't take the versions because its node has a fault. The rollout goes on without it.
        var obstructed: TaskTrouble?
        var batch = (index: Index.zero, isSettled: false)
        /// From when the position is monitored, unless it is behind.
        var monitorStart = Timestamp.zero

        /// Whether the position shows that the versions work: its task lives, or has started and ended well with them.
        var hasTried: Bool {
            if case .passed(hasTried: true) = ends { failure == nil } else { failure == nil && hasLiveTask }
        }

        var hasFinished: Bool { if case .passed = ends { true } else { false } }
    }

    private let rollout: Rollout
    private let view: PlanView
    private let sources: Set<Source>
    /// Ordered by position.
    let slots: [RolloutSlot]
    private var batches: Batches
    private var progress: RolloutProgress
    private let services: [ServiceID]
    private var behind: Set<TaskID> = []
    private var hasSilentNode = false
    private var hasNewReasonToWait = false
    private var passedBy: [TaskTrouble] = []
    private var judge: TaskJudge { TaskJudge(pace: rollout.pace, view: view) }

    /// The next deadline that will change the decision.
    var wakeAt: Timestamp? { batches.wakeAt }

    /// What the rollout waits for, after a decision without progress.
    var wait: RolloutWait {
        RolloutWait(
            sources: sources, services: Set(services), behind: behind, wakeAt: wakeAt,
            isUnsteady: hasSilentNode || hasTimeAhead)
    }

    /// Whether a monitor time was not counted from its start, since another clock had noted that as being in the future.
    private var hasTimeAhead: Bool {
        func isAhead(_ task: StoredTask) -> Bool { view.isAhead(task.status(observed: view.observed[task.id]).since) }
        return rollout.batches.contains { view.isAhead($0.settled) }
            || slots.contains { $0.affected.contains { isAhead($0.value) } }
    }

    /// - Parameter created: the tasks that the same plan creates.
    init(_ rollout: Rollout, _ view: PlanView, created: [StoredTask] = []) {
        self.rollout = rollout
        self.view = view
        let sources = Set(rollout.steps.map(\.source))
        self.sources = sources
        batches = Batches(rollout.pace, at: view.time)
        progress = RolloutProgress {
            $0.id = rollout.id
            $0.revision = rollout.meta?.revision ?? .zero
            $0.state = rollout.state
        }
        services = view.store.deliveries.followingServices(of: rollout)
        slots = services.flatMap { RolloutSlot.all(of: $0, following: sources, view, created: created) }
    }

    /// The progress to commit; `nil`: there is none now.
    mutating func decideRollout() -> RolloutProgress? {
        if rollout.state == .rollingBack { superviseRollback() } else { superviseBatches() }
        awaitLoginTries()
        let hasChanged =
            progress.state != rollout.state || progress.settles || progress.reachesAll || !progress.batch.isEmpty
            || !progress.troubles.isEmpty || hasNewReasonToWait || progress.triesLogins
        guard hasChanged else { return nil }
        progress.unreachable = unreachableTasks
        if progress.state == .completed { progress.opened = lastOpens }
        return progress
    }

    /// Holds the next batch or the completion back until the server has just accepted the new logins. Tasks without a health
    /// check would not show that a restored database lacks them.
    private mutating func awaitLoginTries() {
        guard progress.state == .completed || progress.reachesAll || !progress.batch.isEmpty else { return }
        let logins = view.store.rotatingLogins
        let tries = logins.logins(of: rollout).map { logins.latestTry(of: $0) ?? LoginTry() }
        let earliest = progress.state == .completed ? rollout.batches.last?.index ?? .zero : .zero
        let isTried = tries.allSatisfy { [view] tried in
            let isRecent = view.time <= tried.answered.adding(milliseconds: PlanLimits.loginTryMilliseconds)
            return isRecent && !view.isAhead(tried.answered) && tried.asked > earliest && !tried.outcome.deniesLogin
        }
        guard !isTried else { return }
        progress.state = progress.state == .completed && !rollout.isAnnouncing ? .monitoring : rollout.state
        progress.reachesAll = false
        progress.batch = []
        progress.triesLogins = !tries.contains { $0.isDue && $0.asked != .zero }
    }

    /// For each of the rollout's steps, when the last task opened the new version's file; zero: not all are known to
    /// have opened it.
    private var lastOpens: [Timestamp] {
        rollout.steps.map { step -> Timestamp in
            guard step.secretID != .none,
                case .done(let time, _) = view.store.versionReaders.lastOpen(
                    of: step.source, version: step.to, ledger: view.ledger)
            else { return .zero }
            return time
        }
    }

    static func isIdle(_ rollout: Rollout, _ view: PlanView) -> Bool {
        var supervisor = RolloutSupervisor(rollout, view)
        return supervisor.decideRollout() == nil
    }

    /// The positions that the rollout has yet to reach, in the order in which it will.
    ///
    /// A bad version should show early and cost little. So the tasks that verify a version before they use it come
    /// first. Then come those that take it while they run, those that restart for it, those that are still starting,
    /// and last those on faulty nodes.
    var dirtySlots: [RolloutSlot] {
        var verifying = [RolloutSlot]()
        var swapping = [RolloutSlot]()
        var restarting = [RolloutSlot]()
        var starting = [RolloutSlot]()
        var ailing: [RolloutSlot] = []
        for slot in slots where rollout.batch(of: slot.position) == nil && !hasOnlyLateJobTasks(slot) {
            // A migration keeps its batch waiting until it has ended, so it comes last too.
            guard !isOnSickNode(slot), !slot.affected.contains(where: { $0.value.isStep && $0.value.isPlaced }) else {
                ailing.append(slot)
                continue
            }
            guard let task = slot.affected.first(where: { $0.value.isPlaced && isSound($0.value) })?.value else {
                if slot.hasPlaced { starting.append(slot) }
                continue
            }
            let reactions = view.store.templateUse.reactingFiles(of: task.spec, following: sources).compactMap(
                \.reaction)
            let verifies = reactions.contains { !$0.verify.isEmpty }
            if reactions.contains(where: \.restart), !(verifies && task.spec.verifiesBeforeRestart) {
                restarting.append(slot)
            } else if verifies {
                verifying.append(slot)
            } else {
                swapping.append(slot)
            }
        }
        return verifying + swapping + restarting + starting + ailing
    }

    private func isOnSickNode(_ slot: RolloutSlot) -> Bool {
        slot.affected.contains { $0.value.isPlaced && view.isOnSickNode($0.value, for: $0.value.spec) }
    }

    /// Whether the rollout leaves out a position, because its only tasks with a node are a job's that began during the
    /// rollout. A job keeps starting tasks in new positions, and the rollout would otherwise follow them until the job
    /// ended. Such tasks get the versions when the rollout completes.
    private func hasOnlyLateJobTasks(_ slot: RolloutSlot) -> Bool {
        slot.affected.allSatisfy { row in
            let isLateJobTask = row.value.kind == .job && row.value.creation > rollout.attempt
            return !row.value.isPlaced || isLateJobTask
        }
    }

    /// Whether a task runs and its end would count against a version; see `TaskEnds`.
    private func isSound(_ task: StoredTask) -> Bool {
        let recovered = view.status(task).since.adding(milliseconds: RestartPolicy().effectiveWindowMilliseconds)
        let isStable = task.failures == 0 || recovered <= view.time
        return view.runs(task) && !view.isUnattended(task) && isStable
    }

    // MARK: - Forward

    /// Judges the positions that the rollout has reached. Then the rollout fails, waits, completes, or goes on to its
    /// next batch.
    private mutating func superviseBatches() {
        var verdicts: [Verdict] = []
        verdicts.reserveCapacity(slots.count)
        behind.reserveCapacity(slots.count)
        for slot in slots {
            if let batch = rollout.batch(of: slot.position) { verdicts.append(evaluateSlot(slot, in: batch)) }
        }
        let isSettled = !verdicts.contains { $0.isBehind }
        progress.settles = isSettled && rollout.batches.last?.settled == .zero
        let dirty = verdicts.count == slots.count ? [] : dirtySlots
        let open = dirty.filter { [view, rollout] in
            !view.store.awaitedMigrations.isHeldBack(rollout, by: $0.position.serviceID)
        }
        let stages =
            verdicts.map { verdict -> Batches.Stage in
                let awaitsItsBatch = !verdict.batch.isSettled && !isSettled
                return verdict.isBehind || awaitsItsBatch ? .underWay : .settled(verdict.monitorStart, runs: true)
            } + dirty.map { _ in .dirty }
        let failures = verdicts.compactMap(\.failure)
        recordFailures(failures)
        let tried = verdicts.compactMap { $0.hasTried ? $0.batch.index : nil }
        let isUntried = tried.isEmpty && !verdicts.contains(where: \.hasFinished)
        let canary = Int(rollout.spec?.canary ?? 0)
        let last = rollout.batches.last?.index ?? .zero
        passedBy = verdicts.compactMap(\.obstructed)
        // Whatever failure ratio is allowed, a version that no task has accepted must not become the one that new tasks
        // start with.
        let isUntaken = tried.isEmpty && dirty.isEmpty && isSettled
        if batches.isTooMany(failures: failures.count, stages) || isUntaken,
            let first = failures.first ?? rollout.troubles.first
        {
            progress.state = rollout.pace.failureAction == .pause ? .paused : .rollingBack
            progress.fault = (first.fault ?? Fault()).prefixed("\(Self.words(forTask: first.task)) on \(first.node): ")
        } else if isUntried, !passedBy.isEmpty, dirty.first.map(isOnSickNode) != false, isSettled {
            // No sound node can judge the versions, so the rollout waits for one.
            return
        } else if dirty.isEmpty, isSettled, isAwaitedByHold {
            // The held service's new tasks will start with the versions, and may be the only ones that try them.
            return
        } else if dirty.isEmpty, isSettled, rollout.isAnnouncing, !rollout.reachesAll {
            // A task that starts at a new position from now on must get the coming keys too.
            progress.reachesAll = true
        } else if dirty.isEmpty, isSettled {
            // If a user has resumed the rollout since its last batch, it may complete although no task has tried it.
            let needsTrial = isUntried && last >= rollout.attempt && services.contains(where: isAffected)
            if needsTrial, canary > 0 {
                progress.state = .paused
                let hasGrant = services.contains { [view] in view.store.service($0)?.kind == .grant }
                progress.fault = "no task \(hasGrant ? "or consumer " : "")is left to be the canary"
            } else if needsTrial, hasLostVerifier {
                progress.state = .paused
                progress.fault = "no task has verified it, since their nodes are down"
            } else {
                progress.state = batches.isMonitored(stages) ? .completed : .monitoring
                if progress.state == .completed, rollout.isAnnouncing { awaitEveryTask() }
            }
        } else if !open.isEmpty, batches.countBusy(stages) == 0, !isOnTrial(verdicts, before: open) {
            if canary == 0 || tried.contains(where: { $0 != last }) || batches.isMonitored(stages) {
                reachNextBatch(of: open, stages, canary: tried.isEmpty ? canary : 0, isLast: open.count == dirty.count)
            }
        }
    }

    /// Keeps the first round of a signing key from ending while `KeyProgress` finds an obstacle, and says why.
    private mutating func awaitEveryTask() {
        let keys = view.store.keyProgress
        let orphans = view.store.signingKeys.steps(of: rollout).map(\.source).compactMap(view.stoppingOrphan)
        guard let obstacle = orphans.first ?? keys.obstacle(toSwitching: rollout, ledger: view.ledger, at: view.time)
        else { return }
        if let end = obstacle.end { _ = batches.isBefore(end) }
        let reason = keys.explanation(of: obstacle).abridged
        progress.state = .running
        progress.fault = Fault(text: reason)
        hasNewReasonToWait = reason != rollout.message
    }

    /// Whether a service that follows the rollout, and has run before, is held back.
    private var isAwaitedByHold: Bool {
        services.contains { [view, rollout] in
            view.store.awaitedMigrations.isHeldBack(rollout, by: $0) && view.store.service($0)?.kind == .service
                && view.store.service($0)?.hold?.spec != nil
        }
    }

    /// Whether the next batch must wait, because a service's first tasks have only just taken the versions and may
    /// still crash. Each service has its own trial, since a value that one program accepts may make another fail.
    private mutating func isOnTrial(_ verdicts: [Verdict], before dirty: [RolloutSlot]) -> Bool {
        var trials: [ServiceID: [TaskVerdict]] = [:]
        let reached = slots.filter { rollout.batch(of: $0.position) != nil }
        for (slot, verdict) in zip(reached, verdicts) where verdict.hasLiveTask && verdict.failure == nil {
            guard let task = slot.affected.last(where: { $0.value.isPlaced })?.value else { continue }
            if view.isSilent(task.nodeID) { hasSilentNode = true }
            let trial = judge.verdict(
                on: task, since: verdict.monitorStart, isNewProgram: task.creation >= verdict.batch.index)
            if trial != .waiting { trials[task.serviceID, default: []].append(trial) }
        }
        let judge = judge
        return dirty.contains {
            judge.awaitsTrial(of: trials.removeValue(forKey: $0.position.serviceID) ?? [], &batches)
        }
    }

    /// `task web.1`, or `grant db, volume v,` for a folder.
    private static func words(forTask storedName: String) -> String {
        let owner = Workload(storedName: storedName)
        guard owner.kind == .grant else { return "task \(storedName)" }
        let name = owner.name
        let parts = name[..<(name.lastIndex(of: ".") ?? name.endIndex)].split(separator: "@")
        return "grant " + parts.joined(separator: ", volume ") + (parts.count > 1 ? "," : "")
    }

    /// Adds new failures to the rollout at once, since the ledger forgets a task's refusal when the task ends. One
    /// entry in the list stays free for a failure during the rollback.
    private mutating func recordFailures(_ failures: [TaskTrouble]) {
        let new = failures.lazy.filter { [rollout] failure in !rollout.troubles.contains { $0.task == failure.task } }
        progress.troubles = Array(new.prefix(max(0, StoreLimits.rolloutFailures - 1 - rollout.troubles.count)))
        // Returns to `running`, because a newer rollout would count this one as completed if it were only being
        // monitored.
        if !progress.troubles.isEmpty { progress.state = .running }
    }

    /// Whether a service would start tasks that follow the rollout; a removed one may still have stopping tasks. A job
    /// is not waited for, since its next task may be months away.
    private func isAffected(_ id: ServiceID) -> Bool {
        guard let spec = view.store.service(id)?.spec, spec.kind != .job else { return false }
        return spec.task.follows(sources)
    }

    /// Chooses the positions of the next batch.
    ///
    /// - Parameter isLast: whether `dirty` has all positions that are left, so that none is held back.
    private mutating func reachNextBatch(of dirty: [RolloutSlot], _ stages: [Batches.Stage], canary: Int, isLast: Bool)
    {
        progress.state = .running
        progress.reachesAll = isLast && canary == 0 && rollout.pace.effectiveParallelism == 0
        guard !progress.reachesAll else { return }
        let size = canary > 0 ? canary : batches.countRoom(stages)
        progress.batch = dirty.prefix(min(size, PlanLimits.batchPositions)).map(\.position)
    }

    /// When all tasks of a batch had taken the versions; the present time if that is not recorded yet.
    private func settleTime(of batch: RolloutBatch) -> Timestamp {
        if batch.settled == .zero { return view.time }
        return view.isAhead(batch.settled) ? view.begun : batch.settled
    }

    /// From when a task's monitor time counts.
    ///
    /// It usually counts from when the batch settled, but begins again for a task that replaces a sound one. It does
    /// not begin again for a restart after a failure, or for a job's task. Otherwise a position that keeps failing
    /// within the allowed ratio, or a frequent job, would keep the rollout from ever completing.
    ///
    /// - Parameter isWatched: whether the task replaces one whose end said nothing about the versions.
    private func monitorStart(of task: StoredTask, in batch: RolloutBatch, isWatched: Bool = false) -> Timestamp {
        let status = view.status(task)
        let started = status.state == .running ? status.since : status.started
        let replacesSoundTask = task.failures == 0 && task.kind != .job
        let beginsAgain = replacesSoundTask || isWatched
        return beginsAgain && !view.isAhead(started) ? max(settleTime(of: batch), started) : settleTime(of: batch)
    }

    private func evaluateEnds(of slot: RolloutSlot, in batch: RolloutBatch) -> TaskEnds.Verdict {
        TaskEnds(rollout: rollout, batch: batch, view: view).evaluate(slot) { task in
            let end = monitorStart(of: task, in: batch).adding(milliseconds: rollout.pace.effectiveMonitorMilliseconds)
            return batch.settled == .zero || view.status(task).since <= end
        } first: {
            slots.first { $0.position.serviceID == slot.position.serviceID }
        }
    }

    /// Judges a position that the rollout has reached, by its live tasks and by those that have ended since.
    private mutating func evaluateSlot(_ slot: RolloutSlot, in batch: RolloutBatch) -> Verdict {
        let ends = slot.hasOwnEnd ? evaluateEnds(of: slot, in: batch) : .none
        var verdict = evaluateLiveTasks(of: slot, since: ends.isOpen ? nil : max(batch.index, rollout.attempt))
        verdict.ends = ends
        switch ends {
        case .none, .passed: break
        case .open(let task, let timeout):
            if awaitsReplacement(of: task, in: slot, within: timeout) { verdict.isBehind = true }
        case .failed(let task, let reason):
            verdict.failure = verdict.failure ?? view.store.deliveries.taskFailure(of: task, reason)
        }
        verdict.batch = (batch.index, batch.settled != .zero)
        verdict.monitorStart = settleTime(of: batch)
        for row in slot.affected where !verdict.isBehind { monitorIfPlaced(row.value, in: batch, &verdict) }
        guard !rollout.troubles.isEmpty else { return verdict }
        verdict.failure = verdict.failure ?? rollout.troubles.first { $0.task == slot.affected[0].value.name }
        return verdict
    }

    @inline(never)
    private func monitorIfPlaced(_ task: StoredTask, in batch: RolloutBatch, _ verdict: inout Verdict) {
        guard task.isPlaced else { return }
        verdict.monitorStart = max(
            verdict.monitorStart, monitorStart(of: task, in: batch, isWatched: verdict.ends.isOpen))
    }

    /// Whether the rollout waits for the replacement of an ended task. It waits through a restart delay of up to
    /// `milliseconds`, and then for as long as it would for any task without a node.
    private mutating func awaitsReplacement(of ended: StoredTask, in slot: RolloutSlot, within milliseconds: UInt64)
        -> Bool
    {
        guard ended.desired != .remove, !slot.hasPlaced else { return false }
        let end = view.status(ended).since
        let due = slot.tasks.filter(\.isActive).map(\.startAfter).reduce(end, max)
        // The delay counts from the plan that saw the end.
        return due <= end.adding(milliseconds: milliseconds + 1000)
            && batches.isBefore(due.adding(milliseconds: PlanLimits.pendingMilliseconds))
    }

    /// Judges a position by its tasks that have not ended.
    ///
    /// - Parameter index: once a task that was created after this entry has ended by itself, its successors are not
    ///   waited for. Tasks that keep restarting would otherwise hold the rollout for ever.
    private mutating func evaluateLiveTasks(of slot: RolloutSlot, since index: Index?) -> Verdict {
        var verdict = Verdict()
        let firstTry = (slot.hasOwnEnd ? index : nil).flatMap { index in
            slot.tasks.lazy.filter { RestartSupervisor.endedByItself($0) && $0.creation > index }.map(\.creation).min()
        }
        for row in slot.affected { judgeIfLive(row.value, in: slot, firstTry: firstTry, &verdict) }
        return verdict
    }

    private mutating func judgeIfLive(
        _ task: StoredTask, in slot: RolloutSlot, firstTry: Index?, _ verdict: inout Verdict
    ) {
        guard task.isAlive, !slot.hasLoss || view.loss(task) != .gone else { return }
        guard task.isPlaced else {
            if task.isActive, case .notItsFault(let fault?) = judge.verdict(on: task) {
                verdict.obstructed = view.store.deliveries.taskFailure(of: task, fault)
            } else if isAwaited(task, in: slot) {
                verdict.isBehind = true
            }
            return
        }
        switch judge.verdict(on: task, taking: sources) {
        case .waiting where firstTry ?? Index(.max) < task.creation: break
        case .waiting:
            verdict.isBehind = true
            verdict.hasLiveTask = !view.isUnattended(task)
            behind.insert(task.id)
        case .onTrial, .sound: verdict.hasLiveTask = !view.isUnattended(task)
        case .failed(let fault): verdict.failure = view.store.deliveries.taskFailure(of: task, fault)
        case .notItsFault(let fault): verdict.obstructed = fault.map { view.store.deliveries.taskFailure(of: task, $0) }
        }
    }

    /// Whether a task that is stopping, or has no node, is part of a replacement that the rollout waits for. Otherwise a
    /// position could pass its batch while no program is there to try the version.
    private mutating func isAwaited(_ task: StoredTask, in slot: RolloutSlot) -> Bool {
        let isVacant = rollout.state != .rollingBack && !slot.hasPlaced
        guard isVacant || task.spec.restartsOnChange || !task.frozen.isEmpty else { return false }
        guard task.isActive else { return task.desired != .remove }
        // A task that every node has refused, and that replaces nothing, may wait for days.
        guard task.status?.error.isEmpty != false || slot.history.contains(where: { $0.nodeID != .none }) else {
            return false
        }
        // A replacement gets its node only once the old task has ended.
        let ends = slot.tasks.filter(\.hasEnded).compactMap { $0.status?.since }
        let since = ends.reduce(task.meta?.created ?? view.time, max)
        return task.failures == 0
            && batches.isBefore(
                (view.isAhead(since) ? view.begun : since).adding(milliseconds: PlanLimits.pendingMilliseconds))
    }

    // MARK: - Back

    /// Ends a rollback once every task has the earlier versions again, or has failed to take them.
    private mutating func superviseRollback() {
        let verdicts = slots.map { evaluateLiveTasks(of: $0, since: rollout.attempt) }
        // A task that is stopping is sent nothing, and may have the new version, or a superseded one, until it ends.
        let isStopping = slots.lazy.flatMap(\.tasks).contains { $0.isAlive && !$0.isActive && view.loss($0) != .gone }
        guard !verdicts.contains(where: \.isBehind), !isStopping else { return }
        progress.state = .rolledBack
        passedBy = verdicts.compactMap(\.obstructed)
        progress.troubles = verdicts.compactMap(\.failure).prefix(StoreLimits.rolloutFailures).map { failure in
            var failure = failure
            failure.fault = failure.fault?.prefixed("while rolling back: ", as: .rollbackFailed)
            return failure
        }
    }

    // MARK: - Lost and sick nodes

    private var unreachableTasks: [TaskTrouble] {
        let lost = lostTasks.prefix(StoreLimits.rolloutFailures).map {
            view.store.deliveries.taskFailure(of: $0, "its node is down")
        }
        return Array((lost + passedBy).prefix(StoreLimits.rolloutFailures))
    }

    private var hasLostVerifier: Bool {
        lostTasks.contains {
            view.store.templateUse.reactingFiles(of: $0.spec, following: sources).contains {
                $0.reaction?.verify.isEmpty == false
            }
        }
    }

    private var lostTasks: some Sequence<StoredTask> {
        let begun = rollout.meta?.specRevision ?? .zero
        return slots.lazy.filter(\.hasLoss).flatMap(\.tasks).filter { [view] task in
            task.hasEnded ? task.state == .orphaned && task.meta?.revision ?? .zero > begun : view.loss(task) == .gone
        }
    }
}
