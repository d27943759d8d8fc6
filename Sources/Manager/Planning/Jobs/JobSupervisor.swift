import Model
import Queries
import SharedRules
import Store

/// Decides when a job runs, and which of its tasks are still to be done.
///
/// Unlike a service's tasks, a job's tasks are meant to end, and one that has succeeded must not be started again. For
/// example, a nightly backup begins a *run* at three o'clock, retries its task if that fails, and then does nothing
/// until the next night.
///
///     no run ──put, or due──▶ running ──every position has finished──▶ ended ──due, or forced──▶ running
///                               ⟲ a new task spec, forced, or due: the tasks are stopped for the next run
///
/// A position has finished once its task of the latest run has succeeded, or has failed for the last time. Only a
/// scheduled run is recorded as ended: a job without a schedule also runs in slots and on nodes that come later. All
/// state is read from the tasks and from `Service.jobStatus`, so that a new leader carries on where the old one
/// stopped.
struct JobSupervisor {
    /// What the schedule asks for now.
    struct Decision {
        /// The progress to commit; `nil`: there is none.
        var run: JobRun?
        var wakeAt: Timestamp?

        var beginsRun: Bool { run.map { $0.scheduled > $0.after && !$0.isSkipped } ?? false }
    }

    let service: Service
    let job: JobSpec
    let spec: TaskSpec
    private let status: JobStatus
    private let view: PlanView

    /// `nil`: the service is not a job.
    init?(_ service: Service, _ view: PlanView) {
        guard let job = service.spec?.job, let spec = service.spec?.task else { return nil }
        self.service = service
        self.job = job
        self.spec = spec
        self.view = view
        status = service.jobStatus ?? JobStatus()
    }

    // MARK: - Tasks

    /// Whether a task that has not ended must be stopped: it belongs to an earlier run, to a slot that was scaled away,
    /// or to an outdated spec or version. A migration that has begun is not stopped for these reasons.
    func mustStop(_ task: StoredTask) -> Bool {
        guard !task.isBegunMigration else { return false }
        guard service.isOfLatestRun(task) else {
            // A task from before the labels made the service a job may finish, until the first run begins.
            return status.started != .zero || !task.spec.isMeantToEnd
        }
        guard task.slot <= service.spec?.replicated?.replicas ?? 0 else { return true }
        return task.nodeID == .none
            ? task.spec != spec : view.store.versionChoice.isOutdated(task) && !view.awaitsVerification(task)
    }

    /// The positions of a run, in order.
    func wantedPositions(_ positions: [Position: Occupied]) -> [Position] {
        guard service.spec?.global == nil else { return view.suitingNodes(spec, positions) }
        return (0..<(service.spec?.replicated?.replicas ?? 0)).map { Position(slot: $0 + 1) }
    }

    /// The task that a position needs once it is vacant.
    func nextTask(at occupied: Occupied?) -> RestartSupervisor.Next {
        guard service.openRun != nil else { return .never }
        guard let last = occupied?.tasks.last(where: service.isOfLatestRun) else {
            return .create(after: .zero, failures: 0)
        }
        // A one-off command may have run in part, so it is never retried automatically.
        guard !job.isOneOff else { return .never }
        return RestartSupervisor.successor(after: last, last.restartPolicy, at: view.time)
    }

    // MARK: - The schedule

    /// Records the end of the open run, and begins or skips the next one if its time has come.
    ///
    /// - Parameters:
    ///   - isBusy: whether a task has not ended, or a position still needs one.
    ///   - hasSucceeded: whether every position's task of the latest run has succeeded.
    func decideSchedule(isBusy: Bool, hasSucceeded: @autoclosure () -> Bool) -> Decision {
        guard job.isScheduled, service.jobStatus != nil else { return Decision() }
        var decision = Decision()
        var record = status.record ?? JobRecord()
        var run = JobRun()
        run.serviceID = service.id
        run.after = status.scheduled
        run.scheduled = status.scheduled
        let mayGetMoreNodes = service.openRun != nil && awaitsNodes
        let isGoing = isBusy || mayGetMoreNodes
        let lasted = status.started.milliseconds(until: view.time)
        if !isGoing, let open = service.openRun {
            run.endedIteration = open
            record.noteEnd(succeededAfter: hasSucceeded() ? lasted : nil, at: view.time)
        }
        let timetable = try? Timetable(job, zones: view.zones)
        if isScheduleAhead(record) {
            run.scheduled = view.time
            run.isSkipped = true
        } else if let timetable, let due = timetable.nextRun(after: status.scheduled) {
            if due > view.time {
                decision.wakeAt = due
            } else if let served = record.servedTime(after: status.scheduled, timetable, at: view.time) {
                run.scheduled = served
                run.isSkipped = true
            } else {
                run.scheduled = timetable.resumption(after: status.scheduled, at: view.time)
                run.isSkipped = isGoing && job.skipsWhileRunning
                record.lastDue = run.scheduled
                if timetable.nextRun(after: due).map({ $0 <= view.time }) == true { record.leaptTo = run.scheduled }
                if isGoing { record.noteOverrun(isSkipped: run.isSkipped, lasted: lasted, at: view.time) }
            }
        } else {
            // This leader lacks the zone's file, which may yet be installed.
            decision.wakeAt = view.time.adding(milliseconds: PlanLimits.zoneRetryMilliseconds)
        }
        run.record = record
        if run.scheduled != run.after || run.endedIteration != 0 { decision.run = run }
        return decision
    }

    /// Whether a clock that was ahead has left the schedule in the future, so that it must go back to the present.
    /// After a small correction of the clock the schedule stays where it is, provided that the times in between have
    /// had their runs.
    private func isScheduleAhead(_ record: JobRecord) -> Bool {
        let soon = view.time.adding(milliseconds: RotationQueries.clockSlackMilliseconds)
        let isFarAhead = status.scheduled > view.time.adding(milliseconds: PlanLimits.clockCorrectionMilliseconds)
        let hasLeftOutRuns = status.iteration == 0 || record.leaptTo > soon
        let wouldMissRuns = status.scheduled > soon && hasLeftOutRuns
        return isFarAhead || wouldMissRuns
    }

    /// After a restore, a global run waits until every node has either registered or been marked down.
    /// Reading `status` twice in one closure crashes Swift 6.3 in the build of `Tools/fuzz`.
    private var awaitsNodes: Bool {
        service.spec?.global != nil
            && view.store.allNodes.compactMap(\.status).contains { $0.mayHoldLease && $0.state != .ready }
    }
}

extension StoredTask {
    /// The policy for the task's successor. A job's task that has succeeded has none, whatever its spec says (J1).
    var restartPolicy: RestartPolicy {
        var policy = spec?.restart ?? RestartPolicy()
        if jobIteration > 0, policy.condition != .none { policy.condition = .onFailure }
        return policy
    }
}
