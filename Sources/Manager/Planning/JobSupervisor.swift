import Model
import Store

/// Drives a job: when a run begins, which positions still need a task, and when a scheduled run has ended.
///
///     no run ──put, or due──▶ running ──every position has finished──▶ ended ──due, or forced──▶ running
///                               ⟲ a new task spec, forced, or due: the tasks are stopped for the next run
///
/// A position has finished once its task of the latest run has succeeded, or has failed for the last time. Only a
/// scheduled run is recorded as ended: a job without a schedule also runs in slots and on nodes that come later. All state
/// is read from the tasks and from `Service.jobStatus`, so that a new leader carries on where the old one stopped.
struct JobSupervisor {
    /// The next step of a schedule.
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

    /// Whether a task that has not ended must give way.
    func mustStop(_ task: StoredTask) -> Bool {
        guard !task.isBegunStep else { return false }
        guard service.isOfLatestRun(task) else {
            // A task from before the labels made the service a job may finish, until the first run begins.
            return status.started != .zero || !task.spec.isMeantToEnd
        }
        guard task.slot <= service.spec?.replicated?.replicas ?? 0 else { return true }
        return task.nodeID == .none ? task.spec != spec : view.store.isOutdated(task) && !view.awaitsVerification(task)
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

    /// - Parameter isBusy: whether a task has not ended, or a position still needs one.
    func decideSchedule(isBusy: Bool) -> Decision {
        guard job.isScheduled, service.jobStatus != nil else { return Decision() }
        var decision = Decision()
        var run = JobRun()
        (run.serviceID, run.after, run.scheduled) = (service.id, status.scheduled, status.scheduled)
        let isGoing = isBusy || service.openRun != nil && awaitsNodes
        if !isGoing { run.endedIteration = service.openRun ?? 0 }
        let timetable = try? Timetable(job, zones: view.zones)
        if status.scheduled > view.time.adding(milliseconds: PlanLimits.clockCorrectionMilliseconds) {
            (run.scheduled, run.isSkipped) = (view.time, true)
        } else if let timetable, let due = timetable.nextRun(after: status.scheduled) {
            if due <= view.time {
                run.scheduled = timetable.resumption(after: status.scheduled, at: view.time)
                run.isSkipped = isGoing && job.skipsWhileRunning
            } else {
                decision.wakeAt = due
            }
        } else {
            // This leader lacks the zone's file, which may yet be installed.
            decision.wakeAt = view.time.adding(milliseconds: PlanLimits.zoneRetryMilliseconds)
        }
        if run.scheduled != run.after || run.endedIteration != 0 { decision.run = run }
        return decision
    }

    /// After a restore, a global run waits until every node has either registered or been marked down.
    private var awaitsNodes: Bool {
        service.spec?.global != nil
            && view.store.allNodes.contains { $0.status?.mayHoldLease == true && $0.status?.state != .ready }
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
