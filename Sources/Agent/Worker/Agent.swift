import Bytes
import Meanings
import Model

/// A node's agent: its session with the dispatcher, the tasks that it runs and the values that it holds.
///
/// The session, as the agent sees it:
///
///     idle ──wake──▶ dialling ──connected──▶ registering ──registered──▶ active ⟲ heartbeat
///      ▲                │                        │                          │
///      └──────lost──────┴──────────lost──────────┴───────────lost───────────┘
///
/// A new description leads from active back to registering.
///
/// A lost connection does not end the lease, and the lease's end does not end the tasks unless their service says so: a
/// worker that is cut off keeps its tasks and values. Slow work (opening values, mounting, running, reading records) is
/// an effect; its result comes back as an event.
///
/// Invariants: W1, a task is prepared only when every value and config it names is held; W2, its files are wiped
/// only after it ended, and always then; D2, the lease runs from the moment the answered request was made.
package struct Agent {
    package enum Event: Sendable {
        /// The agent starts; `adopted` are the tasks that an earlier agent of this node left, according to their
        /// records.
        case started(adopted: [AdoptedTask], managers: [ManagerAddress])
        /// The channel that `dial` asked for is open, or is gone.
        case connected
        case lost
        case registered(Registered)
        case redirected(Redirect)
        case heartbeatAnswered(HeartbeatAnswer)
        case unregistered(Unregistered)
        case assigned(Assignment)
        case reported(ReportTasksAnswer)
        /// The result of `open`; no value: it could not be opened.
        case opened(TaskID, SecretID, version: UInt64, SecretBox?)
        case runner(TaskID, RunnerEvent)
        /// The result of `check`, by its number.
        case checked(TaskID, number: UInt64, HealthWatch.Result)
        /// The node's description has changed.
        case described(NodeDescription)
        /// The result of `awaitWithdrawal`.
        case withdrawn(TaskID)
        case grants(GrantEvent)
        case wake
        /// The node leaves the cluster: every task is stopped.
        case leave
        /// The host shuts down: the leader is notified, and every task is stopped.
        case hostShutsDown

        /// The one task that the event is about.
        package var task: TaskID? {
            switch self {
            case .opened(let task, _, _, _), .runner(let task, _), .checked(let task, _, _): task
            case .grants(.consumers(let task, _)), .grants(.consumerFailed(let task, _)): task
            default: nil
            }
        }
    }

    package enum RunnerEvent: Equatable, Sendable {
        case prepared(PreparedTask)
        /// The program started or ended, or the task could not be prepared or started.
        case program(TaskEvent)
        /// The files of a generation are in place; the number is `publish`'s.
        case published(generation: UInt64)
        case publishFailed(generation: UInt64, Fault)
        /// The result of `verify` or `notify`.
        case actionEnded(generation: UInt64, CommandResult)
        /// An action that the node could not carry out may be tried again.
        case retry
        /// The task's own processes have opened these versions.
        case opened([SourceVersion])
        /// Opens may have gone unseen; if that lasts, also those of later versions.
        case opensMissed(isLasting: Bool)
        /// The result of `awaitIdle`.
        case idle
        /// The result of `readListeners`; `nil`: this node can't see the task's sockets.
        case listeners([UInt32]?)
        /// The result of `prove`, with the digest at which the image's tag was found, if it was looked up.
        case proved(Revision, digest: String?, fault: Fault? = nil, isNoPull: Bool = false)
        /// These values were found in the task's log, perhaps after its end.
        case logged([LoggedValue])
        /// The answer to `watchLogins`; it may change later.
        case searched(LoginFindings)
        /// A client has the streams of a task that waits for one.
        case attached
        /// Nothing of the task is left on this host but its record.
        case cleaned
    }

    package enum Effect: Sendable {
        case dial(ManagerAddress)
        case hangUp
        case register(Register)
        case heartbeat(Heartbeat)
        case acknowledge(AssignmentApplied)
        case report(ReportTasks)
        /// Opens a delivery with the key that the agent drew at its start.
        case open(AssignedValue)
        /// Writes the task's record, mounts its file system and writes `files` as the first generation.
        ///
        /// The registry's credentials are used for this effect alone.
        case prepare(StoredTask, [PublishedFile], credentials: SecretBox?)
        case start(TaskID)
        /// Shows another generation of the same task's files.
        case publish(TaskID, generation: UInt64, [PublishedFile])
        /// Writes a generation beside the one that the task sees, and runs a command on it inside the task.
        case verify(TaskID, generation: UInt64, [PublishedFile], TaskAction)
        /// Removes the generation that `verify` wrote.
        case discard(TaskID)
        /// Notifies a task that its files have changed, or verifies those that it started with.
        case notify(TaskID, generation: UInt64, TaskAction)
        /// Runs a health check of a running task.
        case check(TaskID, number: UInt64, HealthCheck)
        /// Asks for an early end of the task's preparation, which may wait for a pull of any length.
        case abandonPreparation(TaskID)
        /// Ends the program: sends its stop signal, then KILL after the grace period.
        case stop(TaskID, graceMilliseconds: UInt64)
        /// Overwrites and unmounts the task's files and removes what is left of it, keeping the record.
        case cleanUp(TaskID)
        /// Removes the record.
        case forget(TaskID)
        /// Rows of the node's view of the networks; those of a session's first assignment begin it.
        case view([NetworkRow], beginsSession: Bool)
        /// Waits until this node's names and ports follow the rows so far. After a failure there is no answer.
        case awaitWithdrawal(TaskID)
        /// Waits until a task has no client, and has had no new one for a while. If that can't be seen, there is no answer.
        case awaitIdle(TaskID, for: Duration)
        /// Finds the TCP ports on which a task listens, but for those on loopback.
        case readListeners(TaskID, after: Duration)
        /// Tries what a task's successor needs. The registry's credentials are used for this effect alone.
        case prove(NextImage, credentials: SecretBox?)
        /// The places that the node's description is to report on.
        case watchPlaces(WatchedPlaces)
        /// The logins that a task's files are to be searched for.
        case watchLogins(LoginSearch)
        /// The task's `hasPeers` or `volumeRules` have changed.
        case noteVolumeRules(TaskID)
        /// The list of managers changed; it is kept for the next start.
        case remember([ManagerAddress])
        /// The answer to `hostShutsDown`: the daemon may end.
        case releaseHost
        case wakeAt(Moment)

        /// The task whose spec the effect acts on.
        package var task: TaskID? {
            switch self {
            case .prepare(let task, _, _): task.id
            case .start(let task), .publish(let task, _, _), .check(let task, _, _), .stop(let task, _),
                .verify(let task, _, _, _), .notify(let task, _, _):
                task
            default: nil
            }
        }
    }

    enum SessionState: Equatable {
        case idle, dialling, registering
        case active(SessionID)
    }

    /// The number of events so far: as long as it stays the same, the agent's state has not changed.
    package private(set) var events: UInt64 = 0
    var description: NodeDescription
    let sealKey: Bytes
    let quarantine: CrashQuarantine
    /// Whether the driver reports the opens of files that are `watched`.
    package var watchesOpens = false
    /// The wall clock of the current event, for the ledger.
    var time = Timestamp.zero
    var generator: any RandomNumberGenerator & Sendable

    // The session.
    var session = SessionState.idle
    package internal(set) var lastSession = SessionID.none
    var managers: [ManagerAddress] = []
    var candidate = 0
    var leader: ManagerAddress?
    /// The manager that was dialled last.
    var dialled = NodeID.none
    var dialBackoff = Backoff(from: Agent.firstPause, upTo: Agent.longestPause)
    var redial: Moment?
    var lease: Duration = .zero
    /// When the lease is believed to end; `nil`: there is none.
    package internal(set) var lapse: Moment?
    var asked = Moment.zero
    /// The number of the last `Register`.
    var registration: UInt64 = 0
    var nextHeartbeat: Moment?
    var answerDue: Moment?
    /// Whether the description changed since the last `Register`.
    var owesDescription = false
    /// When the cluster was last restored or recovered; `nil`: no leader has said yet.
    var era: Timestamp?
    /// The tasks with a value that a restored cluster may lack. Assignments don't change them.
    var heldBack: Set<TaskID> = []

    // The assignment.
    var applied: UInt64 = 0
    var parts: [AssignmentChange] = []
    /// The values that are being opened.
    var opening: Set<OpeningKey> = []
    var acknowledging: UInt64 = 0
    /// The successors to prove once the values that came with them are open, each with its own login if it has one.
    var proofs: [(question: NextImage, login: SecretBox?)] = []
    /// When to ask for the proofs again that a fault of this node has left unanswered.
    var proofRetry: Moment?
    /// Each try may be a pull, and registries count requests.
    var proofBackoff = Backoff<Duration>(from: .seconds(10), upTo: .seconds(160))

    // Tasks and their configs; the dictionaries are iterated only in the order of `order`.
    var order: [TaskID] = []
    var tasks: [TaskID: HeldTask] = [:]
    var configs: [ConfigKey: Bytes] = [:]
    /// The running tasks that have a health check, in the order in which they started.
    var watched: [TaskID] = []
    /// The tasks that were asked to stop, or have ended, and are not cleaned up yet.
    var ending: Set<TaskID> = []

    /// The tasks that leave names and ports, with the moment at which each gets its stop signal, in that order.
    var leaving: [LeavingTask] = []

    var grants = GrantState()
    var shutdown = HostShutdown.notBegun

    // Reports.
    var dirty: [TaskID] = []
    var dirtyHeld: [HeldVersion] = []
    var withdrawn: [TaskID] = []
    /// The proofs for tasks of other nodes.
    var guestProofs: [TaskReport] = []
    var logged: [LoggedValue] = []
    var reportNumber: UInt64 = 0
    var reporting: UInt64 = 0

    package init(
        description: NodeDescription, sealKey: Bytes, generator: any RandomNumberGenerator & Sendable,
        quarantine: CrashQuarantine = CrashQuarantine()
    ) {
        self.quarantine = quarantine
        self.description = description
        self.sealKey = sealKey
        self.generator = generator
    }

    /// Takes one event at `now`, which never goes back, and returns what the driver must do, in order.
    package mutating func step(_ event: Event, at now: Moment, time: Timestamp = .zero) -> [Effect] {
        var effects: [Effect] = []
        self.time = time
        events += 1
        switch event {
        case .started(let adopted, let known):
            managers = known
            for one in adopted { quarantine.during(WorkItem(.running, one.task)) { adoptTask(one, at: now, &effects) } }
            indexFolders()
            dialNext(at: now, &effects)
        case .connected: managerConnected(at: now, &effects)
        case .lost: connectionLost(at: now, &effects)
        case .registered(let answer): registrationAnswered(answer, at: now, &effects)
        case .redirected(let redirect): redirected(redirect, at: now, &effects)
        case .heartbeatAnswered(let answer): heartbeatAnswered(answer, at: now, &effects)
        case .unregistered(let answer): unregistered(answer, at: now, &effects)
        case .assigned(let assignment): assignmentReceived(assignment, at: now, &effects)
        case .reported(let answer): if answer.number == reporting { reporting = 0 }
        case .opened(let task, let secret, let version, let value):
            valueOpened(task, secret, version, value, at: now, &effects)
        case .runner(let task, let event): handleRunnerEvent(task, event, at: now, &effects)
        case .checked(let task, let number, let result): healthChecked(task, number, result, at: now, &effects)
        case .described(let description): descriptionChanged(description)
        case .withdrawn(let task): if isActive { withdrawn.append(task) }
        case .grants(let event): handleGrantEvent(event, at: now, &effects)
        case .wake: handleDeadlines(at: now, &effects)
        case .leave: for id in order { endTask(id, at: now, &effects) }
        case .hostShutsDown: beginShutdown(at: now, &effects)
        }
        let concerned = event.task.map { [$0] } ?? order
        endUnusedFolders(among: concerned, at: now, &effects)
        reportFolders(among: concerned)
        sendDescription(at: now, &effects)
        sendReport(&effects)
        advanceShutdown(at: now, &effects)
        effects.append(contentsOf: nextWake())
        checkInvariants(of: concerned)
        return effects
    }
}

// MARK: - Queries

extension Agent {
    package var isActive: Bool { if case .active = session { true } else { false } }

    /// Whether the lease is believed to hold at `now`.
    package func holdsLease(at now: Moment) -> Bool { lapse.map { now < $0 } ?? false }

    /// The session's state in words, for `status`.
    package var sessionText: String {
        switch session {
        case .idle, .dialling: "looking for the leader"
        case .registering: "registering"
        case .active: "active"
        }
    }

    /// The tasks on this node that have not ended, in the order in which they came.
    package var liveTasks: [TaskID] { order.filter { tasks[$0]?.isLive ?? false } }

    /// The tasks that still have more than their record on this node, in the same order.
    package var unfinishedTasks: [TaskID] { order.filter { tasks[$0]?.phase != .cleaned } }

    package func task(_ id: TaskID) -> HeldTask? { tasks[id] }

    /// Whether a task has left names and ports, and waits for its stop signal.
    package func isLeaving(_ id: TaskID) -> Bool { leaving.contains { $0.task == id } }

    package func workItem(of id: TaskID) -> WorkItem? {
        (tasks[id]?.task.serviceID).map { WorkItem(.running, $0, tasks[id]?.task.serviceRevision) }
    }

    /// - Parameter concerned: the tasks to check; checking all for each of thousands of values would outlast the lease.
    func checkInvariants(of concerned: [TaskID]) {
        for id in concerned {
            guard let task = tasks[id] else {
                precondition(!order.contains(id), "W0: task \(id) is listed and not kept")
                continue
            }
            if task.phase == .cleaned {
                precondition(task.values.isEmpty, "W2: task \(id) is cleaned and holds \(task.values.count) values")
                precondition(task.templates.isEmpty, "W2: task \(id) is cleaned and holds a template's result")
            }
        }
        precondition(order.count == tasks.count, "W0: \(order.count) listed, \(tasks.count) kept")
    }
}

// MARK: - Bounds

extension Agent {
    /// The first pause before dialling again, doubling up to `longestPause`; a whole cluster must not dial at once.
    static let firstPause: UInt64 = 50
    static let longestPause: UInt64 = 5_000
    /// The size of each of the two lists in a message to the dispatcher; the driver's timestamps fit into the rest.
    static let listBytes = 1 << 19
    /// How much earlier than the dispatcher the agent believes its lease to end (D2): clocks may drift.
    static let leaseMargin = Duration.milliseconds(200)
    /// The longest time that all nodes get to stop sending clients to a task; as in Swarm.
    static let leavingTime = Duration.seconds(2)
    /// How long an answer to `Register` or a heartbeat may take before the manager counts as silent.
    static let answerTimeout = Duration.milliseconds(2_000)
}
