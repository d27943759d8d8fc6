import Containers
import Meanings
import Model

/// Compares the events and effects of one `ContainerLifecycle` with what really happens to its container.
///
/// The invariants E1 to E9 are described in `Contributors/Invariants.md`.
final class ContainerChecks {
    private enum Reported {
        case nothing, started, over
    }

    private let daemon: SimulatedContainerDaemon
    private let task: SimulatedContainerTask
    private(set) var usesNetworks = false
    private var reported = Reported.nothing
    /// The moment from which the agent allows the program to be killed.
    private var killTime = UInt64.max
    /// The moment from which the program must be dead, as soon as it has been found.
    private var deadline = UInt64.max
    private var isCleaning = false
    /// The container that the engine had when the cleanup began, if a record asked for it.
    private var condemned: SimulatedContainer?
    private var hasCredentials = false
    private var hasAskedForOutput = false
    private var wasUnreachable = false

    private var simulation: ContainerSimulation { daemon.simulation }
    private var record: ContainerRecord? { task.record.map { ContainerRecord(parsing: $0) } }

    init(_ daemon: SimulatedContainerDaemon, _ task: SimulatedContainerTask) {
        self.daemon = daemon
        self.task = task
    }

    // MARK: - Events

    func observe(_ event: ContainerLifecycle.Event) {
        wasUnreachable = false
        switch event {
        case .prepare: hasCredentials = true
        case .adopt(let record, _):
            usesNetworks = true
            guard task.isAlive else { return }
            if record?.program == nil { return simulation.count(.adoptedThroughEngine) }
            if !simulation.engine.isUp { simulation.count(.adoptedWithoutEngine) }
            daemon.after(1) { [self] in task.require(reported != .nothing, "E7: a recorded program is not adopted") }
        case .stop(let grace):
            allowKill(after: grace.milliseconds)
            // A second stop does not shorten the grace period of the first.
            if deadline == .max { requireDeath(at: killTime) }
        case .kill:
            allowKill(after: 0)
            requireDeath(at: killTime)
        case .abandonPull: break
        case .cleanUp:
            allowKill(after: 0)
            requireDeath(at: killTime)
            isCleaning = true
            reported = .over
            condemned = task.record == nil ? nil : simulation.engine.container(task.needs.name)
        case .answered(_, .failure(.unreachable)): wasUnreachable = true
        case .start, .answered, .timerFired, .programExited, .recordCreated, .programSought, .watchdogSpawned,
            .killSent:
            break
        }
    }

    private func allowKill(after grace: UInt64) { killTime = min(killTime, simulation.milliseconds + grace) }

    private func requireDeath(at moment: UInt64) {
        deadline = moment
        guard reported == .started else { return }
        daemon.after(moment - min(moment, simulation.milliseconds) + 1) { [self] in
            task.require(!task.isAlive || task.started?.isPaused == true, "E7: a program outlives its grace period")
        }
    }

    // MARK: - Effects

    func check(_ effect: ContainerLifecycle.Effect) {
        switch effect {
        case .perform(.engine(let request), _), .send(let request): checkRequest(request)
        case .perform(.ensureNetworks, _): usesNetworks = true
        case .perform(.leaveNetworks, _): usesNetworks = false
        case .perform(.saveOutput, _): hasAskedForOutput = true
        case .dropCredentials: hasCredentials = false
        case .deleteRecord: task.require(!task.isAlive, "E1: the record of a live program is deleted")
        case .findRecorded: task.require(record?.boot == simulation.boot, "E6: a PID of another boot is trusted")
        case .signalProgram(let number):
            task.require(killTime < .max && number == task.stopSignal, "E6: a program gets the signal \(number)")
        case .killProgram: checkKill()
        case .reportPrepared(let result):
            task.require(!hasCredentials, "E5: the registry's credentials outlive the preparation")
            if case .failure(let error) = result { requireFault("\(error)") }
        case .report(let event): checkReport(event)
        case .reportRefusedStart(let reason): checkReport(.failed(reason: .refusedStart(reason)))
        case .reportCleanUp(let failure?):
            simulation.count(.cleanUpFailed)
            requireFault(failure)
        case .reportCleanUp(.none):
            task.require(!task.isAlive, "E5: a program outlives its cleanup")
            task.require(task.record == nil && !usesNetworks, "E5: a cleanup keeps the record or the networks")
            task.require(!simulation.engine.containers.contains { $0 === condemned }, "E5: the container stays")
        case .perform, .startTimer, .cancelTimer, .retainNetworks, .createRecord, .saveRecord, .findProgram,
            .spawnWatchdog, .dismissWatchdog, .watchProgram, .closeMountedFiles:
            break
        }
    }

    private func checkRequest(_ request: EngineRequest) {
        if case .createContainer = request { task.require(task.record != nil, "E1: a container has no record") }
        if case .listContainers = request { simulation.count(.soughtByLabel) }
        if case .unpauseContainer = request, task.isAlive { simulation.count(.unpaused) }
        guard case .removeContainer = request else { return }
        checkKill()
        if isCleaning, record?.id != nil { task.require(hasAskedForOutput, "E5: the output is not saved first") }
    }

    private func checkKill() {
        let isAllowed = simulation.milliseconds >= killTime || task.isWronglyMounted
        task.require(isAllowed || !task.isAlive, "E6: a program is killed unasked, or within its grace period")
    }

    private func checkReport(_ event: TaskEvent) {
        switch event {
        case .started(let pid):
            task.require(reported == .nothing, "E2: a start is reported out of order")
            task.require(task.started != nil, "E3: a program that never ran is reported as started")
            reported = .started
            if pid == 0 { simulation.count(.endedBeforeFound) }
            guard killTime < .max else { return }
            simulation.count(.stoppedWhileStarting)
            requireDeath(at: deadline)
        case .ended(let code, let reason):
            task.require(reported == .started, "E2: an end is reported out of order")
            task.require(!task.isAlive, "E3: a live program is reported as ended")
            task.require(code == -1 || task.started?.program == .exited(code), "E3: the exit code \(code) is false")
            reported = .over
            simulation.count(code == -1 ? .exitCodeLost : .exitCodeReported)
            if code == -1, task.isWanted { requireFault(reason.revealed) }
        case .failed(let reason):
            task.require(reported == .nothing, "E2: a failure is reported out of order")
            task.require(!(task.isAlive && wasUnreachable), "E4: a live program is given up while the engine is away")
            reported = .over
            requireFault(reason.revealed)
        }
    }

    private func requireFault(_ failure: @autoclosure () -> String) {
        task.require(!task.isUndisturbed, "E9: a failure without a fault: \(failure())")
    }
}
