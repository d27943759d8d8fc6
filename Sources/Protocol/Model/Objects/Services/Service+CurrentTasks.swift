// A service keeps the tasks of its earlier specs and runs for a while. Whoever waits for the service, or explains its
// failure, must leave those out: an old task that still runs is no sign that the new spec works.

extension Service {
    /// Whether a task belongs to the job's latest run. Apply uses this, so its result must never change.
    package func isOfLatestRun(_ task: StoredTask) -> Bool {
        task.jobIteration > 0 && task.jobIteration == jobStatus?.iteration
    }

    /// Whether a task does what the present spec asks for or, for a job, belongs to the latest run. Apply uses this, so
    /// its result must never change.
    ///
    /// - Parameter status: the task's status as far as the caller knows it, which may be newer than the stored one.
    package func isCurrent(_ task: StoredTask, status: TaskStatus?) -> Bool {
        kind == .job ? isOfLatestRun(task) : isRun(by: task, status)
    }
}
