import Model
import Testing
import Wire

@testable import conclave

/// A job in its second run, as the daemon shows it.
private struct ShownJob {
    var shown = ShownService()
    /// Newest first.
    var tasks: [ShownTask] = []

    init(_ spec: ServiceSpec) {
        shown.service = Service { ($0.spec, $0.jobStatus) = (spec, JobStatus { $0.iteration = 2 }) }
    }

    mutating func add(_ slot: UInt64, _ state: TaskState, run: UInt64 = 2, failures: UInt32 = 0) {
        var task = StoredTask { ($0.serviceName, $0.slot, $0.jobIteration, $0.failures) = ("web", slot, run, failures) }
        (task.id, task.spec) = (TaskID(high: 1, low: UInt64(tasks.count)), shown.service?.spec?.task)
        task.status = TaskStatus { ($0.state, $0.error) = (state, state == .failed ? "exit 1" : "") }
        tasks.insert(ShownTask { $0.task = task }, at: 0)
    }

    func progress(run: UInt64? = 2) -> ServiceProgress { ServiceProgress(job: shown, tasks, run: run, now: 0) }
}

@Test func `a job's options are taken only in the modes that have them`() throws {
    let job = try created("--mode", "replicated-job", "--max-concurrent", "2", "app")
    #expect(job.job?.maxConcurrent == 2 && job.replicated?.replicas == 2)
    #expect(try changed(job, "--replicas", "9").replicated?.replicas == 9)
    let nightly = try created("--schedule", "@daily", "--time-zone", "Asia/Tokyo", "--skip-running", "app")
    #expect(
        nightly.job == JobSpec { ($0.schedule, $0.timeZone, $0.skipsWhileRunning) = ("@daily", "Asia/Tokyo", true) })
    #expect(try changed(nightly, "--schedule", "").job == JobSpec())
    #expect(try created("app").job == nil)
    let refused = [
        complaint { _ = try created("--mode", "global-job", "--max-concurrent", "2", "app") },
        complaint { _ = try created("--mode", "global-job", "--replicas", "2", "app") },
        complaint { _ = try created("--mode", "global", "--schedule", "@daily", "app") },
        complaint { _ = try changed(try created("app"), "--schedule", "@daily") },
        complaint { _ = try changed(job, "--skip-running") },
    ]
    #expect(refused.allSatisfy { $0.contains("can only be used with") }, "\(refused)")
}

@Test func `a job is awaited until each slot has completed in this run`() throws {
    var job = ShownJob(try created("--mode", "replicated-job", "--replicas", "2", "app"))
    job.add(2, .complete, run: 1)
    job.add(3, .complete)
    job.add(1, .complete)
    job.add(2, .failed)
    #expect(job.progress().outcome == .underWay && job.progress().done == 1)
    #expect(job.progress().hint.hasPrefix("a failed task is tried again"))
    job.add(2, .running)
    #expect(job.progress().outcome == .underWay)
    job.tasks.removeFirst()
    job.add(2, .complete)
    #expect(job.progress().outcome == .finished("Job web completed"))
    job.shown.completed = 2
    #expect(ServiceCommands.replicas(job.shown) == "0/0 (2/2 completed)")
}

@Test func `a job fails with its last allowed try, or when the next run replaces the awaited one`() throws {
    var job = ShownJob(try created("--mode", "replicated-job", "--restart-max-attempts", "1", "app"))
    job.add(1, .failed)
    #expect(job.progress().outcome == .underWay)
    job.add(1, .failed, failures: 1)
    #expect(job.progress().outcome == .failed("job web failed: task web.1 ended and is not restarted", why: "exit 1"))
    #expect(
        job.progress(run: 1).outcome
            == .failed("run 1 of job web ended with 0 of 1 tasks complete", why: "the next run has replaced it"))
}

@Test func `a scheduled job is not awaited, and says when it runs`() throws {
    var job = ShownJob(try created("--schedule", "@daily", "app"))
    job.shown.nextRun = Timestamp(seconds: 7200)
    let progress = job.progress(run: nil)
    let sentence = "Job web runs next at 1970-01-01T02:00:00Z, in 2 hours"
    #expect(progress.outcome == .finished(sentence))
    var written = ""
    var display = ProgressDisplay(terminal: { nil }, write: { written += $0 })
    display.showProgress([ProgressDisplay.Section(progress: progress, note: sentence, isOver: true)])
    #expect(written == sentence + "\n")
}
