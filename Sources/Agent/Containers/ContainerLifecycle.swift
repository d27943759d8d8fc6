import Model

/// One task's container, from its preparation, or its adoption by a restarted daemon, to its removal.
///
///     idle ──prepare──▶ preparing ──▶ ready ──start──▶ starting ──program found──▶ running
///      │ ▲                  │                           ▲    │                        │ programExited
///      │ └──────failed──────┘                           │    │ failed or ended        ▼
///      └────────────────────adopt───────────────────────┘    └─────▶ over ◀──────── exiting
///                                                                     ▲
///     any state ──cleanUp──▶ removing ──────removed or failed─────────┘
///
/// The stages inside `preparing`, `starting` and `removing` are drawn in the extensions. The core waits for at most one
/// operation. Operations are numbered, so the answer to one that a cleanup has overtaken is dropped.
///
/// Signals and the program's exit bypass the engine, so a task can be adopted and stopped while the engine is away.
package struct ContainerLifecycle {
    enum State {
        case idle
        case preparing(PreparationStage, Preparation)
        case ready
        case starting(StartStage)
        case running
        /// The program has exited, and the engine is polled for the exit status.
        case exiting(Poll)
        /// The program died of a SIGKILL that the engine does not explain, and the kernel's log is searched.
        case explainingKill
        case over
        case removing(RemovalStage)
    }

    /// The source of a task's output.
    package enum Output: Equatable {
        /// There is no source until the task runs.
        case nobody
        case engine(container: String, isOver: Bool)
        case file
    }

    let task: TaskID
    /// The host's current boot.
    let boot: String
    var state = State.idle
    /// `nil`: no container was asked for, or the container is removed.
    var record: ContainerRecord?
    /// Whether the container's process 1 was found and is watched; it may have exited since.
    package internal(set) var hasProgram = false
    /// Whether the engine may have carried out this daemon's request to start the container.
    package internal(set) var mayHaveStarted = false
    /// The processor that the image is for, in the image's words; empty: not known.
    package internal(set) var imageArchitecture = ""
    /// The first word of the container's command; `nil`: an earlier daemon has prepared the container.
    package internal(set) var programName: String?
    var stopSignal: Int32
    var isInGracePeriod = false
    var isKilled = false
    var isUnpausing = false
    var isOutputSaved = false
    /// The number of the newest operation.
    private var awaited = 0

    /// The delay before the engine is asked again.
    static let retryDelay = Duration.milliseconds(50)

    package init(task: TaskID, boot: String, stopSignal: Int32) {
        self.task = task
        self.boot = boot
        self.stopSignal = stopSignal
    }

    /// Takes one event at `now`, which never goes back, and returns what the driver must do, in order.
    package mutating func step(_ event: Event, at now: Moment) -> [Effect] {
        switch (state, event) {
        case (.idle, .prepare(let needs)): beginPreparation(needs)
        case (.preparing(.creatingRecord, let work), .recordCreated(let isWritten)):
            createContainer(work, if: isWritten)
        case (.ready, .start(let obstacle)): startContainer(unless: obstacle)
        case (.idle, .adopt(let found, let networks)): [.retainNetworks(networks)] + adoptContainer(found)
        case (.starting(.adopting), .programSought(let search)): resumeProgram(search)
        case (.starting(.attaching(let found, let since)), .programSought(let search)):
            attachProgram(search, found, since: since, at: now)
        case (.running, .watchdogSpawned(let watchdog)): recordWatchdog(watchdog)
        case (.running, .programExited): awaitExitStatus(at: now)
        case (.over, .programExited), (.removing, .programExited): []
        case (.preparing(.fetchingImage, _), .abandonPull): abandonPull()
        case (_, .abandonPull): []
        case (_, .stop(let grace)): stopProgram(grace: grace)
        case (_, .kill), (_, .timerFired(.grace)): killProgram()
        case (_, .killSent(let wasAlive)): followKill(wasAlive: wasAlive)
        case (_, .timerFired(.unpause)): unpauseContainer()
        case (_, .cleanUp(let noEngine)): beginRemoval(noEngine: noEngine)
        case (_, .answered(let number, let answer)): number == awaited ? takeAnswer(answer, at: now) : []
        case (_, .prepare), (_, .start), (_, .adopt):
            preconditionFailure("task \(task) is neither adopted once, nor prepared once and then started once")
        case (_, .recordCreated), (_, .programSought), (_, .watchdogSpawned), (_, .programExited):
            preconditionFailure("the driver of task \(task) delivered \(event), which no effect asked for")
        }
    }

    private mutating func takeAnswer(_ answer: EngineAnswer, at now: Moment) -> [Effect] {
        switch state {
        case .preparing(let stage, let work): continuePreparation(stage, work, answer)
        case .starting(let stage): continueStart(stage, answer, at: now)
        case .exiting(let poll): continuePoll(poll, answer, at: now)
        case .explainingKill: reportKill(answer)
        case .removing(let stage): continueRemoval(stage, answer)
        // A cleanup that fails at once overtakes an operation without beginning another.
        case .over: []
        case .idle, .ready, .running: preconditionFailure("the driver of task \(task) answered an operation twice")
        }
    }

    /// The engine goes on with the pull, and its answer is dropped.
    private mutating func abandonPull() -> [Effect] {
        state = .idle
        awaited += 1
        return [.dropCredentials, .reportPrepared(.failure(.abandoned))]
    }

    /// Enters `next`, which waits for the answer to `operation`.
    mutating func enter(_ next: State, awaiting operation: Operation) -> [Effect] {
        state = next
        awaited += 1
        return [.perform(operation, number: awaited)]
    }

    /// Changes the record and saves it. If that write fails, the container is still found by its label.
    mutating func updateRecord(_ change: (inout ContainerRecord) -> Void) -> [Effect] {
        guard var changed = record else { preconditionFailure("E1: task \(task) has a container without a record") }
        change(&changed)
        record = changed
        return [.saveRecord(changed)]
    }
}

// MARK: - Queries

extension ContainerLifecycle {
    /// The engine's ID of the container; `nil`: the container is not known to exist.
    package var containerID: String? { record?.id }

    /// Whether the task was reported as started, and not yet as ended.
    package var isRunning: Bool { hasProgram && !isOver }

    var isStarting: Bool { if case .starting = state { true } else { false } }

    var isOver: Bool {
        switch state {
        case .idle, .preparing, .ready, .starting, .running, .exiting, .explainingKill: false
        case .over, .removing: true
        }
    }

    package var output: Output {
        guard isRunning || isOver else { return .nobody }
        guard let containerID, !isOutputSaved else { return .file }
        return .engine(container: containerID, isOver: isOver)
    }
}
