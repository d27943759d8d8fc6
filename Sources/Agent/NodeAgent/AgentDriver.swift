import Bytes
import Meanings
import Model
import Platform
import Worker

/// Carries out the effects of a node's agent: its session over an `AgentLink`, its tasks through a `Runner`, their
/// files through `TaskFiles`, and their records in the state directory.
///
/// Runs on the loop's thread. An event that arrives while effects are being carried out is queued, so the core is never
/// re-entered. Slow work runs as a job; only a task's own in-memory file system is written synchronously.
package final class AgentDriver {
    package struct Options: Hashable, Sendable {
        /// The daemon's state directory, which must exist with mode 0700; `tasks/` is created in it.
        package var stateDirectory: String
        package var runDirectory: String
        /// Paths that are hidden from every task, in addition to the two directories above.
        package var maskedPaths: [String] = []
        package var users = TaskUsers()
        /// The ID of the host's present boot; empty: not known.
        package var boot = ""

        package init(stateDirectory: String, runDirectory: String) {
            self.stateDirectory = stateDirectory
            self.runDirectory = runDirectory
        }

        var tasksFolder: String { "\(stateDirectory)/tasks" }
        func folder(of task: TaskID) -> String { "\(tasksFolder)/\(task)" }
        var logsFolder: String { "\(stateDirectory)/logs" }
        func logPath(of task: TaskID) -> String { "\(logsFolder)/\(task).log" }
    }

    /// The node's name, for people.
    let nodeName: String
    package internal(set) var description: NodeDescription
    /// Receives a one-line warning that needs no answer; never a secret's value. Does nothing by default.
    package var notice: (String) -> Void = { _ in }
    /// Like `notice`, for a line that is not a warning.
    package var inform: (String) -> Void = { _ in }

    let environment: any Environment
    let runners: [any Runner]
    /// `nil`: no runner has one.
    let engine: (any ContainerEngine)?
    /// The runner that holds granted folders; `nil`: the node asks for none.
    let grants: (any GrantHolder)?
    let taskFiles: any TaskFiles
    let plan: LaunchPlan
    let records: TaskRecords
    package unowned let link: any AgentLink
    package internal(set) var agent: Agent

    // Events, in order of arrival.
    private var waiting: [Agent.Event] = []
    private var isStepping = false
    /// Whether the tasks of an earlier agent are known; until then events are only queued.
    package private(set) var hasBegun = false
    private(set) var isShut = false
    private var timer: (any Platform.Timer)?

    // The link.
    var isLinked = false
    /// The stream that carries the session's frames.
    var sessionStream: UInt32 = 1
    var execs: [UInt32: OpenExec] = [:]
    /// The number of detached programs that run inside tasks.
    var detachedExecs = 0
    /// Readers of tasks' output, by their stream.
    var logs: [UInt32: OpenLogs] = [:]
    /// The tasks whose resource usage is being measured, by the asker's stream.
    var usages: [UInt32: TaskID] = [:]
    /// The streams that wait for a `NodeAnswer`.
    var questions: [UInt32: OpenQuestion] = [:]
    var lastOutputs = LastOutputs()
    var streamTimer: (any Platform.Timer)?
    /// A stream that has just been paused is mostly resumed at once; one that has stalled is polled less often.
    var streamBackoff = Backoff<Duration>(from: .milliseconds(1), upTo: .milliseconds(20))

    // Tasks.
    var driven: [TaskID: DrivenTask] = [:]
    var discards: [TaskID: Discard] = [:]

    // Lists of the tasks that need attention, so that no turn looks at all. Each skips a task that has been forgotten.
    /// The tasks whose records are out of date, and the timer that writes them.
    var lateNotes: Set<TaskID> = []
    var noteTimer: (any Platform.Timer)?
    /// The tasks whose opens the core has not been told of.
    var tasksWithOpens: Set<TaskID> = []
    var logSearches = LogSearches()
    var loginLooks = LoginLooks()

    // The description.
    var survey = PlaceSurvey()
    var sentDescription: NodeDescription
    /// Until when the descriptions so far use up the node's allowance, and the timer for one that waits.
    var describedUntil = Moment.zero
    var descriptionTimer: (any Platform.Timer)?
    /// Called once the agent has the present description.
    var awaitingDescription: [() -> Void] = []

    // Faults of the node.
    var diskFault: Fault?
    var isProbingDisk = false
    var diskWatch = DiskWatch()
    var fillingDisks: [Fault] = []

    // Networks.
    /// `nil`: the node has none.
    var networks: (any TaskNetworks)?
    var nodeID = NodeID.none
    /// The prepared tasks that have addresses.
    var connected: [TaskID] = []
    var isFollowDue = false

    // Users.
    var isReviewingUsers = false
    /// Whether tasks came or went during the review.
    var isReviewDue = false
    var loggedWarnings: Set<String> = []

    // Leaving.
    var isLeaving = false
    var leaveDone: (() -> Void)?
    var hostReleased: (() -> Void)?

    /// - Parameters:
    ///   - runners: the ways to run tasks, at least one; each refuses tasks that are not meant for it.
    ///   - description: as `NodeFacts.describe` makes it.
    ///   - sealKey: the public key that deliveries are sealed to, generated at this start; 32 bytes.
    ///   - link: outlives the driver.
    package init(
        environment: any Environment, runners: [any Runner], taskFiles: any TaskFiles, nodeName: String,
        options: Options, description: NodeDescription, sealKey: Bytes, link: any AgentLink
    ) {
        precondition(sealKey.count == 32, "a key to seal to has 32 bytes, not \(sealKey.count)")
        precondition(!runners.isEmpty, "no way to run tasks")
        self.environment = environment
        self.runners = runners
        engine = runners.containerEngine
        grants = runners.lazy.compactMap { $0 as? any GrantHolder }.first
        self.taskFiles = taskFiles
        self.nodeName = nodeName
        self.description = description
        sentDescription = description
        self.link = link
        plan = LaunchPlan(options: options)
        records = TaskRecords(environment, options)
        agent = Agent(
            description: description, sealKey: sealKey, generator: SplitMix(seed: environment.time.random()),
            quarantine: environment.quarantine)
        grants?.events = self
        agent.watchesOpens = taskFiles.opens != nil
        taskFiles.opens?.events = self
    }

    /// Starts the agent: adopts the tasks of an earlier agent, then dials.
    ///
    /// - Parameter managers: the managers last remembered, or learned when joining; may be empty on a manager, which
    ///   learns them later.
    package func startAgent(managers: [ManagerAddress]) {
        precondition(!hasBegun, "the agent is started a second time")
        adoptAll { [weak self] adopted in
            guard let self else { return }
            hasBegun = true
            waiting.insert(.started(adopted: adopted, managers: managers), at: 0)
            drainEvents()
            beginNetworks()
            watchDisks()
            engine?.unnamedVolumes?.namedVolumes = { [weak self] in self?.namedVolumes }
            engine?.images?.startKeeping(
                ask: { [weak self] in self?.askAboutImages($0) }, inform: { [weak self] in self?.inform($0) })
            if !isShut { grants?.startHolding() }
            if !adopted.isEmpty { reviewUsers() }
        }
    }

    /// Starts every runner; `tasks` are those of an earlier agent.
    func beginRunners(keeping tasks: [TaskID]) {
        for runner in runners {
            runner.startRunner(keeping: tasks) { [weak self] in
                guard let self else { return }
                let before = description.runners
                NodeFacts.describe(runners, in: &description)
                for each in runners.ofPrograms where before.contains(each.name) != (each.unavailable == nil) {
                    if let reason = each.unavailable {
                        notice("\(each.name) tasks can't be started: \(reason)")
                    } else {
                        inform("\(each.name) tasks can be started")
                    }
                }
                describeNode()
            }
        }
    }

    /// The entry of a task that the core has; it is made at the first call.
    func drive(_ id: TaskID) -> DrivenTask {
        if let known = driven[id] { return known }
        let new = DrivenTask()
        driven[id] = new
        return new
    }

    /// The latest records of all tasks that have one, in the order of their IDs.
    var notes: [(id: TaskID, note: TaskNote)] {
        driven.keys.sorted().compactMap { id in driven[id]?.note.map { (id, $0) } }
    }

    /// The runner for a task with this spec.
    func runner(for spec: TaskSpec?) -> any Runner {
        runners.first { $0.name == spec?.runner } ?? runners[0]
    }

    /// The runner of task `id`, which was prepared or adopted.
    func runner(of id: TaskID) -> any Runner { runner(for: driven[id]?.launch?.spec) }

    /// The engine in which task `id` runs; `nil`: it is no container.
    func engine(of id: TaskID) -> (any ContainerEngine)? { runner(of: id).containerEngine }

    /// Stops every task, wipes their files and removes their records; then calls `done`, once.
    package func leaveCluster(done: @escaping () -> Void) {
        guard !isLeaving else { return }
        isLeaving = true
        leaveDone = done
        stepAgent(.leave)
    }

    /// Stops every task because the host shuts down, and notifies the leader; then calls `done`, once.
    package func stopTasksWithHost(done: @escaping () -> Void) {
        hostReleased = done
        grants?.keepFoldersForShutdown()
        stepAgent(.hostShutsDown)
    }

    /// Stops the driver when the daemon ends: the tasks keep running, and the next agent adopts them. Nothing is called
    /// after this.
    package func shutDown() {
        isShut = true
        timer?.cancel()
        noteTimer?.cancel()
        survey.timer?.cancel()
        for task in driven.values { task.logSearchTimer?.cancel() }
        networks?.shutDown()
        grants?.stopHolding()
        unlink()
    }

    /// The agent's state in one line, for people.
    package var status: String {
        guard hasBegun else { return "looking for tasks of an earlier agent" }
        let live = agent.liveTasks.count
        let lease = agent.holdsLease(at: environment.time.now) ? "lease held" : "no lease"
        return "\(agent.sessionText), \(lease), \(live) \(live == 1 ? "task" : "tasks")"
    }

    /// Whether the session is active.
    package var isActive: Bool { agent.isActive }

    // MARK: - Events

    func stepAgent(_ event: Agent.Event) {
        waiting.append(event)
        drainEvents()
    }

    private func drainEvents() {
        guard hasBegun, !isStepping, !isShut else { return }
        isStepping = true
        var next = 0
        while next < waiting.count, !isShut {
            let event = waiting[next]
            next += 1
            if case .runner(let task, .program(.ended(let code, _))) = event {
                endLogSearch(of: task)
                keepLastOutput(of: task, code: code)
                keepPrintableValues(of: task)
            }
            let effects = working(on: event.task) {
                agent.step(event, at: environment.time.now, time: environment.time.wallClock)
            }
            rearmTimer(effects)
            for effect in effects { working(on: effect.task) { carryOut(effect) } }
            switch event {
            case .runner(let task, .program(.failed(let fault))) where fault.reason == .diskFailed:
                probeDisk()
                recordChange(of: task)
            case .runner(let task, _), .checked(let task, _, _): recordChange(of: task)
            case .started(let adopted, _): for one in adopted { recordChange(of: one.task.id) }
            default: break
            }
            switch event {
            case .runner(let task, .program), .runner(let task, .published), .opened(let task, _, _, _):
                followLogSearch(of: task)
            default: break
            }
            if case .runner(let task, .program(.started)) = event { scheduleLoginLook(at: task) }
        }
        waiting = []
        isStepping = false
        followTasksLater()
        concludeLeave()
    }

    /// Runs `body` so that a crash in it counts against the task's service.
    func working<Value, Failed>(on task: TaskID?, _ body: () throws(Failed) -> Value) throws(Failed) -> Value {
        let workItem = task.flatMap { agent.workItem(of: $0) }
        // A task whose work item is skipped is only rejected.
        guard let workItem, !environment.quarantine.omits(workItem) else { return try body() }
        return try environment.quarantine.during(workItem, body)
    }

    // MARK: - The clock

    private func rearmTimer(_ effects: [Agent.Effect]) {
        timer?.cancel()
        timer = nil
        for case .wakeAt(let moment) in effects { scheduleWake(at: moment) }
    }

    private func scheduleWake(at moment: Moment) {
        timer = environment.time.after(moment - environment.time.now) { [weak self] in
            guard let self else { return }
            timer = nil
            if environment.time.now < moment { scheduleWake(at: moment) } else { stepAgent(.wake) }
        }
    }
}
