import Model
import Schedules

extension Service {
    /// The latest run of a job that may still get tasks; `nil`: there is none.
    package var openRun: UInt64? {
        jobStatus.flatMap { $0.iteration > 0 && $0.ended == .zero ? $0.iteration : nil }
    }

    /// Whether a task belongs to the job's latest run.
    package func isOfLatestRun(_ task: StoredTask) -> Bool {
        task.jobIteration > 0 && task.jobIteration == jobStatus?.iteration
    }

    /// When the job's schedule is next due; `nil`: it has none, or none that this manager can follow.
    package func nextRun(zones: (any ZoneDatabase)?) -> Timestamp? {
        guard let job = spec?.job, job.isScheduled, let status = jobStatus else { return nil }
        return (try? Timetable(job, zones: zones))?.nextRun(after: status.scheduled)
    }
}

extension JobSpec {
    package var isScheduled: Bool { !schedule.isEmpty }
}

extension ServiceSpec {
    /// The mode in the words of the command line, such as `replicated-job`.
    package var modeName: String { (global == nil ? "replicated" : "global") + (job == nil ? "" : "-job") }

    /// Whether this spec may replace `old`: only the labels `swarm.cronjob.*` turn a service into a job and back.
    func keepsMode(of old: ServiceSpec?) -> Bool {
        (global == nil) == (old?.global == nil)
            && ((job == nil) == (old?.job == nil) || (job ?? old?.job)?.isFromLabels == true)
    }
}
