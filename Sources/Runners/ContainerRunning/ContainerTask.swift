import Bytes
import Containers
import DockerJSON
import Glibc
import HostAccess
import Meanings
import Model
import Platform
import SecretFiles
import Supervision
import Text
import UnnamedVolumes

/// One task of the container runner: carries out the effects of its `ContainerLifecycle`.
package final class ContainerTask: KeptTask {
    let launch: TaskLaunch
    let layout: ContainerLayout
    let mountedFiles: MountedFiles
    private(set) var lifecycle: ContainerLifecycle
    unowned let runner: ContainerRunner
    private var attachment: ContainerAttachment?
    private var credentials: SecretBox?
    private var program: (any ProcessHandle)?
    private var systemdForbidsSwap = false
    private(set) var resolverFailure: String?
    /// The engine's IDs of the last programs that this daemon has run in the container.
    private(set) var ownExecs: [String] = []
    /// Whether the engine did not answer when the program ended. An engine stops its containers when it stops or returns.
    private var hasEndedWithEngine = false
    private var isAdopted = false
    /// The user of its program, as the host sees it; `nil`: the program had ended before it was looked at.
    private(set) var user: SavedLoginSearch.Reader?
    /// Its writable mounts, once the engine has named them.
    var writableMounts: [WritableMount]?
    private var watchdog: Watchdog?
    private var timers: [ContainerLifecycle.Timer: any Platform.Timer] = [:]
    private var prepared: ((Result<PreparedTask, ContainerLifecycle.PreparationFailure>) -> Void)?
    private var events: (TaskEvent) -> Void = { _ in }
    private var cleaned: [(Result<Void, SystemError>) -> Void] = []

    init(_ launch: TaskLaunch, runner: ContainerRunner) {
        self.launch = launch
        self.runner = runner
        lifecycle = ContainerLifecycle(task: launch.task, boot: Boot.id, stopSignal: launch.stopSignal)
        layout = ContainerLayout(launch)
        mountedFiles = MountedFiles(layout.files, host: runner.host, options: runner.options)
    }

    private static let nanoCPUs = UInt64(max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN)))) * 1_000_000_000

    private var host: any Host { runner.host }
    private var recordPath: String { "\(launch.stateDirectory)/container" }
    private var plan: ContainerPlan {
        ContainerPlan(
            launch: launch, limits: runner.limits, node: runner.options.stateDirectory,
            isForPodman: runner.engine?.isPodman ?? false, version: runner.engine?.version ?? APIVersion(1, 41),
            nanoCPUs: Self.nanoCPUs, hasChosenLogs: runner.finder.contact?.logDefaults.areChosen == true)
    }

    /// Podman lists a program for five minutes after its end.
    func noteOwnExec(_ id: String) { ownExecs = ownExecs.suffix(runner.engine?.isPodman == true ? 1023 : 15) + [id] }

    /// The engine's ID of the container, while the task runs.
    var runningContainer: String? { lifecycle.isRunning ? lifecycle.containerID : nil }
    /// The container's process 1, while it lives.
    var liveProgram: (any ProcessHandle)? { signal(0) ? program : nil }

    // MARK: - The runner's calls

    func prepare(credentials: SecretBox?, done: @escaping (Result<PreparedTask, SystemError>) -> Void) {
        if let obstacle = findObstacle(credentials) { return host.time.atEndOfTurn { done(.failure(obstacle)) } }
        self.credentials = credentials
        prepared = { [unowned self] in done($0.mapError(describe)) }
        stepCore(.prepare(plan.needs))
    }

    /// Takes only the first stages of a preparation; a cleanup gives the networks back.
    func prove(credentials: SecretBox?, done: @escaping (Result<PreparedTask, ProofFailure>) -> Void) {
        if let why = runner.unavailable {
            return done(.failure(ProofFailure(SystemError("fetch an image", reason: .engineFailed, detail: why))))
        }
        if let why = plan.refusal(credentials: credentials) {
            return done(.failure(ProofFailure(SystemError("fetch an image", detail: why))))
        }
        self.credentials = credentials
        prepared = { [unowned self] in done($0.mapError(describeInProof)) }
        var needs = plan.needs
        needs.isProof = true
        stepCore(.prepare(needs))
    }

    func attach(events: @escaping (ExecEvent) -> Void) -> (any Execution)? {
        guard attachment == nil, let id = lifecycle.containerID, let engine = runner.engine else { return nil }
        attachment = ContainerAttachment(to: id, of: self, engine, events: events)
        return attachment
    }

    func startContainer(_ events: @escaping (TaskEvent) -> Void) {
        self.events = events
        // New values may have come while the image was fetched, and many programs read them only once.
        stepCore(.start(obstacle: prepareSources().map { Fault($0.fault.reason, text: $0.detail) }))
    }

    func adopt(_ events: @escaping (TaskEvent) -> Void) {
        self.events = events
        isAdopted = true
        let record = SmallFile.text(recordPath).map { ContainerRecord(parsing: $0) }
        stepCore(.adopt(record, networks: plan.networks.map(\.network)))
    }

    func abandonPull() { stepCore(.abandonPull) }
    func stop(grace: Duration) { stepCore(.stop(grace: grace)) }
    func kill() { stepCore(.kill) }
    func signal(_ number: Int32) -> Bool { lifecycle.hasProgram && sendSignal(number) }

    package func cleanUp(done: @escaping (Result<Void, SystemError>) -> Void) {
        attachment?.taskEnded()
        cleaned.append(done)
        stepCore(.cleanUp(noEngine: runner.engine == nil ? runner.unavailable ?? "" : nil))
    }

    // MARK: - Effects

    private func stepCore(_ event: ContainerLifecycle.Event) {
        for effect in lifecycle.step(event, at: host.time.now) { carryOut(effect) }
    }

    private func carryOut(_ effect: ContainerLifecycle.Effect) {
        switch effect {
        case .perform(let operation, let number):
            perform(operation) { [weak self] answer in
                guard let self else { return }
                if case .failure(.unreachable) = answer, program != nil, liveProgram == nil {
                    hasEndedWithEngine = true
                }
                stepCore(.answered(number, answer))
            }
        case .send(let request): perform(.engine(request)) { _ in }
        case .startTimer(let timer, let delay):
            timers[timer] = host.time.after(delay) { [weak self] in self?.stepCore(.timerFired(timer)) }
        case .cancelTimer(let timer): timers.removeValue(forKey: timer)?.cancel()
        case .dropCredentials: credentials = nil
        case .retainNetworks(let names): runner.networks.retainNetworks(names, for: launch.task)
        case .createRecord(let record): stepCore(.recordCreated(writeRecord(record)))
        case .saveRecord(let record): _ = writeRecord(record)
        case .deleteRecord: _ = unsafe unlink(recordPath)
        case .findProgram(let pid): stepCore(.programSought(findProgram(pid)))
        case .findRecorded(let program, let watchdog): stepCore(.programSought(findRecorded(program, watchdog)))
        case .spawnWatchdog:
            watchdog = program.flatMap { Watchdog.spawnWatchdog(for: launch, endingWith: $0, host) }
            stepCore(.watchdogSpawned(watchdog?.noted))
        case .dismissWatchdog: watchdog?.killIfUnmounted()
        case .watchProgram:
            forbidSwap()
            user = program.flatMap { SmallFile.text("/proc/\($0.pid)/status") }.flatMap(
                SavedLoginSearch.Reader.init(status:))
            runner.binds.protectSources(of: launch, isAdopted: isAdopted)
            runner.binds.noteRunning(launch, isAdopted: isAdopted)
            program?.onExit { [weak self] _ in
                self?.hasEndedWithEngine = self?.runner.fault != nil
                self?.attachment?.programEnded()
                self?.stepCore(.programExited)
            }
            if let program { mountedFiles.attachToProgram(program) }
        case .closeMountedFiles: mountedFiles.close()
        case .signalProgram(let number): _ = sendSignal(number)
        case .killProgram: stepCore(.killSent(wasAlive: sendSignal(SIGKILL)))
        case .reportPrepared(let result): prepared.take()?(result)
        case .report(.ended(let code, var fault)) where hasEndedWithEngine:
            fault.reason = .engineFailed
            events(.ended(code: code, reason: fault))
        case .report(.ended(let code, let fault)):
            attachment?.programEnded()
            reportEnd(code, fault)
        case .report(.failed(let fault)): reportFailure(fault)
        case .report(let event):
            if case .started = event {
                runner.doubt?.containerStarted()
                runner.unnamed.noteContainer(of: launch.task)
            }
            if case .started(let pid) = event, let command = plan.loopbackResolver(pid: pid) {
                leadLoopbackResolver(command)
            }
            events(event)
        case .reportRefusedStart(let reason):
            runner.doubt?.startRefused(reason)
            let explained = layout.explain(startFailure: reason)
            reportFailure(explained == reason ? .refusedStart(reason) : Fault(text: explained))
        case .reportCleanUp(let failure):
            if launch.bindGuard != nil { HeldSource.release("\(launch.task)-", in: launch.bindsDirectory) }
            for done in exchange(&cleaned, with: []) {
                done(failure.map { .failure(SystemError("remove a container", detail: $0)) } ?? .success(()))
            }
        }
    }

    /// `failed` promises that the program never ran, and the leader may then run an earlier spec on the task's data.
    private func reportFailure(_ fault: Fault) {
        events(lifecycle.mayHaveStarted ? .ended(code: -1, reason: fault) : .failed(reason: fault))
    }

    private func reportEnd(_ code: Int32, _ fault: Fault) {
        let usesInit = launch.spec.program?.usesInit == true
        let launcher: ExecFailure.Launcher = layout.starter != nil ? .starter : usesInit ? .engineInit : .runtime
        guard fault.reason == .unspecified, let program = lifecycle.programName,
            let failure = ExecFailure(of: program, by: launcher, code: code), let engine = runner.engine,
            let container = lifecycle.containerID
        else { return events(.ended(code: code, reason: fault)) }
        ShortOutput(host.time) { [weak self] lines in
            var fault = fault
            if failure.isShown(by: lines) { fault.reason = .execFailed }
            self?.events(.ended(code: code, reason: fault))
        }.startReading(engine, container, terminal: plan.program.terminal)
    }

    private func perform(_ operation: ContainerLifecycle.Operation, done: @escaping (EngineAnswer) -> Void) {
        switch (operation, runner.engine) {
        case (.engine(.removeContainer(let id, _)), let engine?): removeContainer(id, engine, done: done)
        case (.engine(.pullImage(let name)), let engine?):
            let login = launch.spec.container?.registry?.secretID ?? .none
            runner.pulled.pull(name, credentials: credentials, of: login, engine, done: done)
        case (.findVolumes(let targets, let mounted, let image), .some):
            findVolumes(at: targets, beside: mounted, image: image, done: done)
        case (.engine(let request), let engine?): engine.send(request, done: done)
        case (.ensureNetworks(let names), let engine?):
            runner.networks.submitJob(.ensure(names, launch.task), engine, done: done)
        case (.leaveNetworks, let engine?): runner.networks.submitJob(.leave(launch.task), engine, done: done)
        case (.saveOutput(let id), let engine?):
            guard let file = runner.logFile(launch) else { return done(.done) }
            ContainerLogSaver(host, file, done: done).startSaving(engine, id, terminal: plan.program.terminal)
        case (.findIndex(let image, let digests), let engine?):
            engine.readInfo { [host] info in
                guard case .success(let info) = info else { return done(.done) }
                let manifests = PodmanManifests(folder: "\(info.imagesFolder)/\(image)")
                host.work.diskJob {
                    manifests.portableDigest(among: digests)
                } done: { digest in
                    done(.success(digest.map { JSON($0) } ?? .null))
                }
            }
        case (.findMemoryKill(let id), _):
            host.work.diskJob {
                KernelLog.hasMemoryKill(in: id)
            } done: {
                done(.success(JSON($0)))
            }
        case (.engine, nil), (.findIndex, nil), (.ensureNetworks, nil), (.saveOutput, nil), (.findVolumes, nil):
            done(.failure(.unreachable(runner.unavailable ?? "")))
        case (.checkMounts(let mounts), _): checkMounts(mounts, done: done)
        case (.wait(let delay), _): host.time.after(delay) { done(.done) }
        case (.waitForEndOfTurn, _), (.leaveNetworks, nil): host.time.atEndOfTurn { done(.done) }
        case (.waitForEngineSearch, _): runner.whenKnown { done(.done) }
        }
    }

    private func checkMounts(_ mounts: [Mount], done: @escaping (EngineAnswer) -> Void) {
        runner.binds.checkSources(of: launch, engineSocket: runner.engineSocket) { [weak self] in
            self?.prepared != nil
        } done: { [host] sources in
            guard case .success = sources else { return done(sources) }
            PodmanMounts.check(mounts, on: host) { answer in
                if case .success = answer { done(sources) } else { done(answer) }
            }
        }
    }

    private func describe(_ failure: ContainerLifecycle.PreparationFailure) -> SystemError {
        switch failure {
        case .engine(let error): SystemError("start a task", reason: error.reason, detail: "\(error)")
        case .imageMissing(let error): SystemError("start a task", reason: .imageMissing, detail: "\(error)")
        case .wrongProcessor(let image, let processor):
            SystemError(
                "start a task", reason: .wrongProcessor,
                detail: "image \(image.reference) has no variant for \(processor.rawValue), so the task is passed on")
        case .pruned(let error): SystemError("start a task", reason: .pruned, detail: "\(error)")
        case .network(let error): SystemError("set up a network", reason: error.reason, detail: "\(error)")
        case .recordNotWritten:
            SystemError("write", recordPath, reason: .diskFailed, detail: "without it the container would not be found")
        case .abandoned: SystemError("start a task", detail: "\(RunnerError.gone)")
        }
    }

    private func describeInProof(_ failure: ContainerLifecycle.PreparationFailure) -> ProofFailure {
        let isOfNetwork = if case .network = failure { true } else { false }
        return ProofFailure(describe(failure), isNoPull: isOfNetwork)
    }

    // MARK: - System calls

    /// It fails also if the program has ended already, so a failure counts only for one that still runs a while later.
    private func leadLoopbackResolver(_ command: HostCommand, isRetry: Bool = false) {
        HostPrograms(host: host).run(command) { [weak self] outcome in
            guard let self, let why = outcome.failure else { return }
            host.time.after(.seconds(2)) { [weak self] in
                guard let self, liveProgram != nil else { return }
                if isRetry { resolverFailure = why } else { leadLoopbackResolver(command, isRetry: true) }
            }
        }
    }

    /// Keeps the memory of a running container with secrets out of swap space, where the host allows that.
    func forbidSwap() {
        guard launch.limits.forbidsSwap, launch.spec.program?.secrets.isEmpty == false, let id = runningContainer,
            let program, let command = SwapLimit(process: program.pid)?.forbidSwap(container: id), !systemdForbidsSwap
        else { return }
        // After a failure, the runner's next sweep tries again.
        HostPrograms(host: host).run(command) { [weak self] in self?.systemdForbidsSwap = $0.failure == nil }
    }

    /// Why the task can't be prepared; `nil`: it can.
    private func findObstacle(_ credentials: SecretBox?) -> SystemError? {
        if let why = runner.unavailable { return SystemError("start a task", reason: .engineFailed, detail: why) }
        if let why = plan.refusal(credentials: credentials) { return SystemError("start a task", detail: why) }
        do { try runner.finder.rememberEngine() } catch {
            return SystemError("start a task", code: error.code, detail: "\(error)")
        }
        return prepareSources()
    }

    /// Brings the sources of the task's mounts up to date, and returns the error if that fails.
    private func prepareSources() -> SystemError? {
        do throws(RunnerError) {
            try layout.prepareSources()
            guard plan.hasOwnResolver,
                let text = TaskResolver.text(for: launch, host: SmallFile.text(TaskResolver.path) ?? "")
            else { return nil }
            try SmallFile.replace(plan.resolverPath, Array(text.utf8), mode: 0o644)
            return nil
        } catch {
            return SystemError("start a task", code: error.code, detail: "\(error)")
        }
    }

    private func writeRecord(_ record: ContainerRecord) -> Bool {
        (try? SmallFile.replace(recordPath, Array(record.text.utf8))) != nil
    }

    private func sendSignal(_ number: Int32) -> Bool { (try? program?.signal(number)) ?? false }

    private func findProgram(_ pid: Int32) -> ContainerLifecycle.ProgramSearch {
        program = try? host.processes.adoptProcess(pid: pid, startTime: nil)
        guard let program else {
            attachment?.programEnded()
            return .missing
        }
        if let reason = MountTable.current(of: pid).flatMap(layout.covered) ?? layout.wrongFolderReason(in: pid) {
            return .wronglyMounted(reason)
        }
        if let reason = SmallFile.text("/proc/\(pid)/uid_map").flatMap(launch.wrongOwnerReason) {
            return .wronglyMounted(reason)
        }
        return .found(RecordedProcess(pid: program.pid, startTime: program.startTime), hasWatchdog: false)
    }

    private func findRecorded(
        _ recorded: RecordedProcess, _ recordedWatchdog: RecordedProcess?
    ) -> ContainerLifecycle.ProgramSearch {
        program = try? host.processes.adoptProcess(pid: recorded.pid, startTime: recorded.startTime)
        guard program != nil else { return .missing }
        watchdog = Watchdog.find(recordedWatchdog, for: launch, host)
        return .found(recorded, hasWatchdog: watchdog != nil)
    }
}
