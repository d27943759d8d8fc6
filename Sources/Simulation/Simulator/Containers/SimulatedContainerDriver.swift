import Containers
import Meanings
import Model

/// Runs the real `ContainerLifecycle` of one task for one life of a daemon, in place of the agent and `ContainerTask`.
final class SimulatedContainerDriver {
    let task: SimulatedContainerTask
    let checks: ContainerChecks
    private let daemon: SimulatedContainerDaemon
    private var core: ContainerLifecycle
    private var timers: [ContainerLifecycle.Timer: Int] = [:]
    private var isCleaning = false

    private var simulation: ContainerSimulation { daemon.simulation }

    init(_ daemon: SimulatedContainerDaemon, _ task: SimulatedContainerTask) {
        self.daemon = daemon
        self.task = task
        checks = ContainerChecks(daemon, task)
        core = ContainerLifecycle(task: task.id, boot: daemon.simulation.boot, stopSignal: 15)
    }

    // MARK: - The agent

    func prepareTask() { stepCore(.prepare(task.needs)) }

    func adoptTask() {
        stepCore(.adopt(task.record.map { ContainerRecord(parsing: $0) }, networks: task.networks))
        daemon.after(simulation.below(simulation.pick([1, 30, 1000]))) { [self] in
            if task.isOver { cleanUp() } else if !task.isWanted { stopTask() }
        }
    }

    func stopTask() {
        task.isWanted = false
        if simulation.strikes(.earlyCleanUp) { return cleanUp() }
        stepCore(simulation.pick([.kill, .stop(grace: .zero), .stop(grace: .seconds(1)), .stop(grace: .seconds(10))]))
    }

    private func startTask() {
        guard task.isWanted, !isCleaning else { return cleanUp() }
        stepCore(.start(obstacle: simulation.strikes(.fullDisk) ? "no space" : nil))
    }

    private func cleanUp(isRetry: Bool = false) {
        guard isRetry || !isCleaning else { return }
        isCleaning = true
        task.isOver = true
        stepCore(.cleanUp(noEngine: daemon.findEngine()))
    }

    /// The agent reacts to a report from inside it, or later.
    private func react(_ reaction: @escaping () -> Void) {
        if simulation.below(2) == 0 { reaction() } else { daemon.after(simulation.below(100), reaction) }
    }

    // MARK: - Effects

    private func stepCore(_ event: ContainerLifecycle.Event) {
        guard daemon.isAlive, !task.isCleaned else { return }
        checks.observe(event)
        let effects = core.step(event, at: Moment(milliseconds: simulation.milliseconds))
        simulation.note("\(self.task.needs.name): \(event) → \(effects)")
        for effect in effects { checks.check(effect) }
        for effect in effects where daemon.isAlive {
            if simulation.strikes(.crashBetweenEffects) { return simulation.restartDaemon() }
            carryOut(effect)
        }
    }

    private func carryOut(_ effect: ContainerLifecycle.Effect) {
        switch effect {
        case .perform(let operation, let number): perform(operation) { self.stepCore(.answered(number, $0)) }
        case .send(let request): daemon.send(request) { _ in }
        case .startTimer(let timer, let delay):
            let cancellations = timers[timer]
            daemon.after(delay.milliseconds) { [self] in
                if timers[timer] == cancellations { stepCore(.timerFired(timer)) }
            }
        case .cancelTimer(let timer): timers[timer, default: 0] += 1
        case .retainNetworks(let names): daemon.networks.addUser(task.id, to: names)
        case .createRecord(let record): stepCore(.recordCreated(writeRecord(record)))
        case .saveRecord(let record): _ = writeRecord(record)
        case .deleteRecord: task.record = nil
        case .findProgram(let pid): stepCore(.programSought(findProgram(pid, hasWatchdog: false)))
        case .findRecorded(let program, let watchdog):
            stepCore(.programSought(findProgram(program.pid, hasWatchdog: watchdog != nil)))
        case .spawnWatchdog: stepCore(.watchdogSpawned(simulation.pick([nil, RecordedProcess(pid: 2, startTime: 0)])))
        case .watchProgram:
            guard task.isAlive else { return daemon.after(0) { self.stepCore(.programExited) } }
            task.started?.exited = { self.stepCore(.programExited) }
        case .signalProgram(let number): _ = task.started?.signal(number)
        case .killProgram: stepCore(.killSent(wasAlive: task.started?.signal(9) ?? false))
        case .reportPrepared(.success): react { self.startTask() }
        case .report(.started): if simulation.strikes(.earlyStop) { react { self.stopTask() } }
        case .reportPrepared(.failure), .report(.ended), .report(.failed), .reportRefusedStart: react { self.cleanUp() }
        case .reportCleanUp(failure: .some): daemon.after(1000) { self.cleanUp(isRetry: true) }
        case .reportCleanUp(failure: .none):
            task.isCleaned = true
            daemon.drivers.removeAll { $0 === self }
        case .dropCredentials, .dismissWatchdog, .closeMountedFiles: break
        }
    }

    private func perform(_ operation: ContainerLifecycle.Operation, done: @escaping (EngineAnswer) -> Void) {
        switch operation {
        case .engine(let request):
            if let reason = daemon.findEngine() { return done(.failure(.unreachable(reason))) }
            daemon.send(request, done: done)
        case .ensureNetworks(let names): daemon.submitJob(.ensure(names, task.id), done: done)
        case .leaveNetworks: daemon.submitJob(.leave(task.id), done: done)
        // Reading the output fails in the same ways as any other request about the container.
        case .saveOutput(let id): daemon.send(.inspectContainer(id), done: done)
        case .wait(let delay): daemon.after(delay.milliseconds) { done(.done) }
        case .waitForEndOfTurn: daemon.after(0) { done(.done) }
        case .checkMounts, .findVolumes, .findIndex, .findMemoryKill, .waitForEngineSearch:
            daemon.after(simulation.below(20)) { done(.done) }
        }
    }

    private func writeRecord(_ record: ContainerRecord) -> Bool {
        guard !simulation.strikes(.fullDisk) else { return false }
        task.record = record.text
        return true
    }

    private func findProgram(_ pid: Int32, hasWatchdog: Bool) -> ContainerLifecycle.ProgramSearch {
        guard task.isAlive, let process = task.started?.process, process.pid == pid else { return .missing }
        return task.isWronglyMounted ? .wronglyMounted("wrong folder") : .found(process, hasWatchdog: hasWatchdog)
    }
}
