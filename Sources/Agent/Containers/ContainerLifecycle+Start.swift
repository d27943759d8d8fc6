import DockerJSON
import Meanings
import Model

// MARK: - Start and adoption
//
//     start ──▶ requesting ─────────────────▶ polling ◀──▶ attaching ──▶ running
//                                                ▲                          ▲
//     adopt ──▶ adopting ──missing──▶ awaitingEngine                        │
//                   └───────found───▶ resuming ─────────────────────────────┘
//
// A start with an obstacle, and an adoption without a record, go through `failing` to `over`.

extension ContainerLifecycle {
    enum StartStage {
        case failing(Fault)
        case requesting
        case adopting
        case resuming(RecordedProcess, hasWatchdog: Bool)
        case awaitingEngine
        case polling(Poll)
        /// The engine says that the container runs, and its process is looked for.
        case attaching(ContainerState, since: Moment)
    }

    mutating func startContainer(unless obstacle: Fault?) -> [Effect] {
        guard let containerID else { preconditionFailure("task \(task) is ready without a container") }
        if let obstacle { return enter(.starting(.failing(obstacle)), awaiting: .waitForEndOfTurn) }
        return enter(.starting(.requesting), awaiting: .engine(.startContainer(containerID)))
    }

    mutating func adoptContainer(_ found: ContainerRecord?) -> [Effect] {
        guard let found else {
            return enter(.starting(.failing("there is no trace of the task on this node")), awaiting: .waitForEndOfTurn)
        }
        record = found
        stopSignal = found.stopSignal ?? stopSignal
        guard found.boot == boot, let program = found.program else { return resumeProgram(.missing) }
        state = .starting(.adopting)
        return [.findRecorded(program: program, watchdog: found.watchdog)]
    }

    /// A recorded program that still runs is adopted without the engine, which may be away (E7).
    mutating func resumeProgram(_ search: ProgramSearch) -> [Effect] {
        guard case .found(let program, let hasWatchdog) = search else {
            return enter(.starting(.awaitingEngine), awaiting: .waitForEngineSearch)
        }
        return enter(.starting(.resuming(program, hasWatchdog: hasWatchdog)), awaiting: .waitForEndOfTurn)
    }

    mutating func continueStart(_ stage: StartStage, _ answer: EngineAnswer, at now: Moment) -> [Effect] {
        noteStart(stage, answer)
        switch (stage, answer) {
        case (.failing(let reason), _): return reportFailure(reason)
        // An engine that did not answer may have started the container.
        case (.requesting, .success), (.requesting, .failure(.unreachable)), (.awaitingEngine, _):
            return beginPoll(at: now)
        case (.requesting, .failure(let error)) where error.isRemoved: return reportFailure(.pruned(error))
        case (.requesting, .failure(let error)):
            state = .over
            return [.reportRefusedStart("\(error)")]
        case (.resuming(let program, let hasWatchdog), _): return enterRunning(program, hasWatchdog: hasWatchdog)
        case (.polling(let poll), _): return continuePoll(poll, answer, at: now)
        case (.adopting, _), (.attaching, _): preconditionFailure("the driver of task \(task) owes `programSought`")
        }
    }

    /// Only the engine's refusal, or its word that the container has not run, shows that the program never began.
    private mutating func noteStart(_ stage: StartStage, _ answer: EngineAnswer) {
        switch (stage, answer) {
        case (.requesting, .failure(.refused)): mayHaveStarted = false
        case (.requesting, _): mayHaveStarted = true
        case (.polling(let poll), .success(let container)) where poll.lookup == .inspecting:
            if !ContainerState(dockerJSON: container).hasRun { mayHaveStarted = false }
        case (.polling, _), (.failing, _), (.adopting, _), (.resuming, _), (.awaitingEngine, _), (.attaching, _): break
        }
    }

    mutating func attachProgram(
        _ search: ProgramSearch, _ found: ContainerState, since: Moment, at now: Moment
    ) -> [Effect] {
        switch search {
        case .missing:
            // The program has already exited, and the engine has not noticed yet.
            return pollAgain("its process \(found.pid) was not found on this host", since: since, at: now)
        case .wronglyMounted(let reason): return [.killProgram] + reportFailure(Fault(text: reason))
        case .found(let program, let hasWatchdog):
            stopSignal = SignalName.number(found.stopSignal) ?? stopSignal
            record?.stopSignal = stopSignal
            record?.program = program
            return enterRunning(program, hasWatchdog: hasWatchdog)
        }
    }

    private mutating func enterRunning(_ program: RecordedProcess, hasWatchdog: Bool) -> [Effect] {
        state = .running
        hasProgram = true
        var effects: [Effect] = hasWatchdog ? [] : [.spawnWatchdog]
        effects += [.watchProgram, .report(.started(pid: program.pid))]
        if isKilled {
            effects.append(.killProgram)
        } else if isInGracePeriod {
            effects.append(.signalProgram(stopSignal))
        }
        return effects
    }

    /// One write saves the program, its stop signal and its watchdog.
    mutating func recordWatchdog(_ watchdog: RecordedProcess?) -> [Effect] { updateRecord { $0.watchdog = watchdog } }
}
