import Model
import SharedRules
import Store

/// Begins and ends a job's *runs*: one for each new spec, or one each time that its schedule is due.
///
/// A run must happen only once, even if the leader changes. So runs are numbered in the store, and each task carries
/// its run's number. A run's progress is in its tasks alone.
enum JobRules {
    /// Brings the job status of a service in line with its new spec, before the service is stored.
    ///
    /// A job without a schedule runs for each new task spec. One with a schedule runs out of turn only for
    /// `update --force`, and follows a new schedule from now on.
    ///
    /// - Parameter isRollback: an earlier `forceUpdate` that comes back is not a request for a run.
    static func updateJobStatus(of service: inout Service, isRollback: Bool = false, _ tx: Transaction) {
        guard !tx.earlier.lacksJobs, let spec = service.spec, let job = spec.job else {
            service.jobStatus = nil
            return
        }
        let old = tx.store.services[service.id]?.spec
        var status = service.jobStatus ?? firstJobStatus(of: service.id, tx)
        if job.isScheduled {
            if (job.schedule, job.timeZone) != (old?.job?.schedule, old?.job?.timeZone) { status.scheduled = tx.time }
            if let old, !isRollback, spec.task?.forceUpdate ?? 0 > old.task?.forceUpdate ?? 0 {
                status.beginRun(tx.context)
            }
        } else {
            status.scheduled = .zero
            status.ended = .zero
            if spec.task != old?.task || status.started == .zero { status.beginRun(tx.context) }
        }
        service.jobStatus = status
        // A job's tasks are not replaced by a rolling update.
        service.updateStatus = nil
    }

    /// A service that was a job before may still have tasks of those runs, whose numbers must not come again.
    private static func firstJobStatus(of service: ServiceID, _ tx: Transaction) -> JobStatus {
        var status = JobStatus()
        status.iteration = tx.store.tasks(of: service).map(\.jobIteration).max() ?? 0
        if status.iteration > 0 { status.ended = tx.time }
        return status
    }

    /// Follows a job's schedule. Of two leaders that plan the same run, only the first finds `after` unchanged (J2).
    static func applyJobRun(_ run: JobRun, _ tx: inout Transaction) {
        guard var service = tx.store.services[run.serviceID], service.spec?.job?.isScheduled == true,
            var status = service.jobStatus, status.scheduled == run.after
        else { return }
        if run.endedIteration == service.openRun { status.ended = tx.time }
        if run.scheduled > run.after, !run.isSkipped { status.beginRun(tx.context) }
        status.scheduled = run.scheduled
        if let record = run.record { status.record = record }
        guard status != service.jobStatus else { return }
        service.jobStatus = status
        tx.put(service)
    }
}

extension JobStatus {
    fileprivate mutating func beginRun(_ at: ApplyContext) {
        iteration &+= 1
        started = at.time
        ended = .zero
    }
}
