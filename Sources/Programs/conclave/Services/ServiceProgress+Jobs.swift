import DockerJSON
import Model
import Text

extension ServiceProgress {
    /// A job's progress towards the end of one run.
    ///
    /// - Parameters:
    ///   - tasks: of the job, by position, newest first.
    ///   - run: the run's number; `nil`: no run is awaited, and only the next one is named.
    ///   - now: nanoseconds since 1970.
    init(job shown: ShownService, _ tasks: [ShownTask], run: UInt64?, now: Int64) {
        let service = shown.service ?? Service()
        let next = shown.nextRun == .zero ? nil : Self.words(for: shown.nextRun, now: now)
        guard let run else {
            kind = .schedule
            outcome =
                next.map { .finished("Job \(service.name) runs next at \($0)") }
                ?? .failed(
                    "job \(service.name) has no next run", why: "the leader can't follow its schedule or time zone")
            return
        }
        kind = .job
        let isLatest = run == service.jobStatus?.iteration
        let current = Self.tasks(ofRun: run, tasks, service)
        total = isLatest || service.spec?.global == nil ? Int(clamping: shown.totalCompletions) : current.count
        done = current.count { $0.task?.state == .complete }
        let names = Self.nodeNames(in: tasks)
        lines = current.map { task in
            var line = Self.line(of: task, total: total, tasks, names, now: now)
            if line.state == .complete { line.reason = "" }
            return line
        }
        if done >= total {
            let end = total == 0 ? "has no task to run" : "completed"
            outcome = .finished("Job \(service.name) \(end)" + (next.map { "; it runs next at \($0)" } ?? ""))
        } else if let lost = current.compactMap(\.task).first(where: \.isLastFailedTry) {
            outcome = .failed(
                "job \(service.name) failed: task \(lost.name) ended and is not restarted",
                why: TaskListing.reason(lost, now: now))
        } else if !isLatest || service.jobStatus?.ended != .zero {
            outcome = .failed(
                "run \(run) of job \(service.name) ended with \(done) of \(total) tasks complete",
                why: isLatest ? "" : "the next run has replaced it")
        } else {
            hint = Self.hint(for: lines.filter { $0.state != .complete }, service, isUpdating: false)
        }
    }

    /// The newest task of the run at each position. A slot that was scaled away keeps its task, which no longer counts.
    private static func tasks(ofRun run: UInt64, _ tasks: [ShownTask], _ service: Service) -> [ShownTask] {
        var seen: Set<String> = []
        return tasks.filter { shown in
            guard let task = shown.task, task.jobIteration == run, task.slot <= service.spec?.replicated?.replicas ?? 0
            else { return false }
            return seen.insert(task.position).inserted
        }
    }

    /// `2026-11-24T02:30:00Z, in 7 hours`.
    private static func words(for time: Timestamp, now: Int64) -> String {
        let moment = Int64(clamping: time.rawValue)
        return "\(Moments.timestamp(moment)), in \(Moments.humanDuration(max(0, moment - now)).lowercased())"
    }
}

extension StoredTask {
    /// Whether the task has failed, and its restart policy allows no further try.
    fileprivate var isLastFailedTry: Bool {
        if isLostWithHost { return true }
        guard let status, [.failed, .rejected].contains(state) || state == .shutdown && !status.error.isEmpty else {
            return false
        }
        let policy = spec?.restart ?? RestartPolicy()
        let hasLasted =
            policy.windowMilliseconds > 0 && status.started != .zero
            && status.started.adding(milliseconds: policy.windowMilliseconds) <= status.since
        return policy.condition == .none || policy.maxAttempts > 0 && failures >= policy.maxAttempts && !hasLasted
    }
}
