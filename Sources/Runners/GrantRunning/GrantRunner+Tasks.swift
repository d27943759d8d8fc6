import Bytes
import Consumers
import ContainerRunning
import HostAccess
import Meanings
import Model
import Platform

// MARK: - Runner
//
// A grant's task has no program. Its commands and signals go to all consumers of its folder.

extension GrantRunner {
    package var name: String { GrantSpec.runner }
    package var unavailable: String? { nil }
    package var attributes: [(name: String, value: String)] { [] }
    package var containerEngine: (any ContainerEngine)? { nil }
    package var socketFaults: [Fault] { [] }
    package var showsStaged: Bool { Kernel.mountsViews }
    package var showsOpeners: Bool { true }

    package func startRunner(keeping tasks: [TaskID], changed: @escaping () -> Void) { finder.startPolling() }

    package func prepareTask(
        _ launch: TaskLaunch, credentials: SecretBox?, done: @escaping (Result<PreparedTask, SystemError>) -> Void
    ) {
        host.time.atEndOfTurn { done(.success(PreparedTask())) }
    }

    package func startTask(_ launch: TaskLaunch, events: @escaping (TaskEvent) -> Void) {
        holdFolder(of: launch.task, isAdopted: false, events)
    }

    package func adoptTask(_ launch: TaskLaunch, events: @escaping (TaskEvent) -> Void) {
        holdFolder(of: launch.task, isAdopted: true, events)
    }

    private func holdFolder(of task: TaskID, isAdopted: Bool, _ events: @escaping (TaskEvent) -> Void) {
        do throws(RunnerError) {
            guard let position = position(of: task) else { throw .gone }
            try files.expose(position)
            endTask(at: position, .ended(code: 0, reason: ""))
            folders[position] = HeldFolder(task: task, events: events, mayHaveContainers: isAdopted)
            stepDemand(.filled(position, isAdopted: isAdopted))
            reviewConsumers(of: position)
            host.time.atEndOfTurn { [weak self] in
                events(.started(pid: 0))
                self?.reportConsumers(of: position)
            }
        } catch {
            host.time.atEndOfTurn { events(.failed(reason: Fault(text: "\(error)"))) }
        }
    }

    package func stopTask(_ task: TaskID, grace: Duration) { killTask(task) }

    package func killTask(_ task: TaskID) {
        guard let position = files.positions[task], folders[position]?.task == task else { return }
        endTask(at: position, .ended(code: 0, reason: ""))
    }

    func endTask(at position: GrantPosition, _ end: TaskEvent) {
        guard let folder = folders.removeValue(forKey: position) else { return }
        stepDemand(.revoked(position))
        host.time.atEndOfTurn { folder.events(end) }
    }

    package func cleanUp(_ task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void) {
        killTask(task)
        host.time.atEndOfTurn { done(.success(())) }
    }

    package func searchLogins(_ look: LoginLook, in task: TaskID, done: @escaping (LoginFindings?) -> Void) {
        host.time.atEndOfTurn { done(nil) }
    }

    package func usage(_ task: TaskID, done: @escaping (Result<TaskUsage, SystemError>) -> Void) {
        host.time.atEndOfTurn {
            done(.failure(SystemError("read the resource usage", detail: "a grant has no program")))
        }
    }

    /// The folder stands in for a program, and can't end unnoticed.
    package func programRuns(_ task: TaskID) -> Bool { true }
    package func proveMounts(of launch: TaskLaunch, done: @escaping (Fault?) -> Void) { done(nil) }
    package func attach(to task: TaskID, events: @escaping (ExecEvent) -> Void) -> (any Execution)? { nil }

    package func logs(
        _ launch: TaskLaunch, _ query: LogQuery, events: @escaping (LogEvent) -> Void
    ) -> (any LogReading)? { nil }

    // MARK: - Changes

    package func folder(of tree: FileTree, in launch: TaskLaunch) -> String { ConsumerAccess.folderMark }

    package func refreshFiles(of task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void) {
        if let position = position(of: task) { folders[position]?.notices.noteSwap(at: host.time.wallClock) }
        kernel.searchSoon()
        done(.success(()))
    }

    /// The worst forecast among the consumers, with the age of the youngest that is in doubt.
    package func forecastSignal(_ number: Int32, to task: TaskID) -> SignalForecast {
        let doubts = accesses(of: task).map { $0.forecastSignal(number) }.filter { $0.effect != .received }
        guard let age = doubts.map(\.age).min() else { return SignalForecast(.received) }
        return SignalForecast(doubts.first { $0.effect != .unhandled }?.effect ?? .unhandled, age: age)
    }

    package func signalTask(_ task: TaskID, _ number: Int32) -> Bool {
        guard let position = position(of: task) else { return false }
        folders[position]?.notices.noteNotice(.signal(number))
        for access in accesses(of: task) { _ = try? access.process?.signal(number) }
        return true
    }

    package func exec(_ task: TaskID, _ launch: ExecLaunch, events: @escaping (ExecEvent) -> Void) -> any Execution {
        let action = ConsumerAction(launch)
        guard let position = position(of: task) else { return ConsumerRound(action, in: [], host.time, events: events) }
        if action.isNotice { folders[position]?.notices.noteNotice(action) }
        guard action == .restart else {
            return ConsumerRound(action, in: accesses(of: task), host.time, events: events)
        }
        let all = folders[position]?.notices.beginRestart(of: roll.consumers(of: position), at: host.time.wallClock)
        folders[position]?.restarts += 1
        let accesses = (all ?? []).map { ConsumerAccess(seen: $0, position: position, runner: self) }
        let round = ConsumerRound(action, in: accesses, host.time, events: events)
        round.ended = { [weak self] in
            guard let self, folders[position]?.task == task else { return }
            folders[position]?.restarts -= 1
            reportConsumers(of: position)
        }
        return round
    }

    /// Gives a consumer, one by one, the notices that went out before it was known.
    func catchUp(_ consumer: ConsumerState, on missed: [ConsumerAction], at position: GrantPosition) {
        guard let action = missed.first else { return }
        let visit = ConsumerVisit(ConsumerAccess(seen: consumer, position: position, runner: self))
        let timer = host.time.after(Reaction().effectiveTimeout) { visit.abandon() }
        visit.begin(action) { [weak self] failure in
            timer.cancel()
            for event in visit.takeOutput() { event.wipe() }
            if let failure {
                self?.reportFailure(of: consumer, at: position, failure.reason)
            } else {
                self?.catchUp(consumer, on: Array(missed.dropFirst()), at: position)
            }
        }
    }

    private func position(of task: TaskID) -> GrantPosition? {
        files.positions[task].flatMap { files.owners[$0] == task ? $0 : nil }
    }

    private func accesses(of task: TaskID) -> [ConsumerAccess] {
        guard let position = position(of: task) else { return [] }
        return roll.consumers(of: position).map { ConsumerAccess(seen: $0, position: position, runner: self) }
    }
}
