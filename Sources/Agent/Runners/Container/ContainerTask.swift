import Bytes
import DockerJSON
import Glibc
import Model
import Platform
import Text

/// One task of the container runner, from its preparation, or its adoption, to its end.
///
///     prepare ──▶ preparing ──image, networks, container──▶ ready ──start──▶ starting ──▶ running ──▶ over
///                     └──────────────────────failed────────────┴───────────────┘
///     adopt ──▶ running | over
///
/// After any failure `cleanUp` removes the container, even one that was created and never started.
final class ContainerTask: KeptTask {
    private enum State {
        case preparing, ready, starting, running, over
    }

    let launch: TaskLaunch
    let layout: ContainerLayout
    let mountedFiles: MountedFiles
    /// The engine's ID of the container; `nil`: the container is not known to exist.
    var id: String? { record?.id }
    private unowned let runner: ContainerRunner
    private var events: (TaskEvent) -> Void = { _ in }
    private var state = State.preparing
    /// `nil`: no container was asked for.
    private var record: ContainerRecord?
    private var program: (any ProcessHandle)?
    private var watchdog: Watchdog?
    private var stopSignal: Int32
    private var graceTimer: (any Platform.Timer)?
    private var isKilled = false
    private var thawTimer: (any Platform.Timer)?
    /// Whether the container's output has been saved to the task's own log.
    private var isSaved = false

    /// How long the engine may take to report a program's exit status or state: the engine may be restarting.
    private static let timeout = Duration.seconds(20)
    private static let pause = Duration.milliseconds(50)
    /// The delay between a kill and an attempt to unpause a container that survived it.
    private static let thawPause = Duration.seconds(1)
    /// The number of retries to remove a container whose program has just ended.
    private static let maxTries = 40

    init(_ launch: TaskLaunch, runner: ContainerRunner) {
        self.launch = launch
        self.runner = runner
        stopSignal = launch.stopSignal
        layout = ContainerLayout(launch)
        mountedFiles = MountedFiles(layout.files, host: runner.host, options: runner.options)
    }

    private var host: any Host { runner.host }
    private var recordPath: String { "\(launch.stateDirectory)/container" }
    private var plan: ContainerPlan {
        ContainerPlan(
            launch: launch, limits: runner.limits, node: runner.options.stateDirectory,
            isForPodman: runner.engine?.isPodman ?? false)
    }

    var isRunning: Bool { state == .running }
    /// The container's process 1, while it lives.
    var liveProgram: (any ProcessHandle)? { signal(0) ? program : nil }

    /// The source of a task's output.
    enum Output {
        /// There is no source until the task runs.
        case nobody
        case engine(container: String, isOver: Bool)
        case file
    }

    var output: Output {
        switch state {
        case .preparing, .ready, .starting: .nobody
        case .running, .over:
            if let id, !isSaved { .engine(container: id, isOver: state == .over) } else { .file }
        }
    }

    // MARK: - Preparation

    func prepare(credentials: SecretBox?, done: @escaping (Result<PreparedTask, SystemError>) -> Void) {
        let plan = plan
        do throws(SystemError) {
            if let unavailable = runner.unavailable { throw Self.error(unavailable) }
            try Self.checkCredentials(credentials)
            guard !plan.container.image.isEmpty else { throw Self.error("no image is specified") }
            do throws(RunnerError) { try layout.prepareSources() } catch { throw Self.error("\(error)") }
        } catch {
            host.time.atEndOfTurn { done(.failure(error)) }
            return
        }
        guard let engine = runner.engine else { preconditionFailure("an engine that is available was not found") }
        let fail = { (error: EngineError) in done(.failure(Self.error("\(error)"))) }
        ensureImage(plan.image, engine, credentials) { result in
            switch result {
            case .success(let prepared):
                self.provideNetworksAndVolumes(plan, engine) { result in
                    switch result {
                    case .success: self.createContainer(plan, engine, prepared, done)
                    case .failure(let error): fail(error)
                    }
                }
            case .failure(let error): fail(error)
            }
        }
    }

    /// Creates the networks and the prerequisites of the mounts.
    private func provideNetworksAndVolumes(_ plan: ContainerPlan, _ engine: Engine, done: @escaping Engine.Answer<Void>)
    {
        runner.networks.ensureNetworks(plan.networks.map { $0.network }, for: launch.task, engine) { [self] result in
            guard case .success = result, engine.isPodman else { return done(result) }
            PodmanMounts(mounts: plan.program.mounts).provide(by: engine, on: host, done: done)
        }
    }

    private static func error(_ detail: String) -> SystemError { SystemError("start a task", detail: detail) }

    /// Refuses credentials with bytes that could end their header; the error does not quote them.
    private static func checkCredentials(_ credentials: SecretBox?) throws(SystemError) {
        let isPlain = unsafe credentials?.borrow { bytes in unsafe bytes.allSatisfy { (0x21...0x7e).contains($0) } }
        guard isPlain ?? true else {
            throw error("the registry credentials are invalid: X-Registry-Auth must be one line of base64")
        }
    }

    /// Provides the image, pulling it if it is missing or its tag must be resolved again.
    private func ensureImage(
        _ name: ImageName, _ engine: Engine, _ credentials: SecretBox?, done: @escaping Engine.Answer<PreparedTask>
    ) {
        let looksUp = name.digest == nil && plan.container.lookup > 0
        engine.image(name) { found in
            switch found {
            case .success(let image) where !looksUp:
                return self.describeImage(image, name, engine, isFetched: false, done: done)
            case .failure(let error) where !error.isMissing: return done(.failure(error))
            case .success, .failure: break
            }
            engine.pull(name, credentials: credentials) { pulled in
                switch (pulled, found) {
                case (.success, _): self.inspectPulledImage(name, engine, done: done)
                // If the registry is unreachable, the node's local image is run, as in Swarm.
                case (.failure, .success(let image)):
                    self.describeImage(image, name, engine, isFetched: false, done: done)
                case (.failure(let error), .failure):
                    done(.failure(error.prefixed("image \(name.reference) can't be fetched")))
                }
            }
        }
    }

    private func inspectPulledImage(_ name: ImageName, _ engine: Engine, done: @escaping Engine.Answer<PreparedTask>) {
        engine.image(name) { result in
            switch result {
            case .success(let image): self.describeImage(image, name, engine, isFetched: true, done: done)
            case .failure(let error): done(.failure(error))
            }
        }
    }

    private func describeImage(
        _ image: JSON, _ name: ImageName, _ engine: Engine, isFetched: Bool, done: @escaping Engine.Answer<PreparedTask>
    ) {
        var prepared = PreparedTask(dockerJSON: image, name: name)
        prepared.imageFetched = isFetched && name.digest == nil
        guard name.digest == nil, image["RepoDigests"]?.array?.count ?? 0 > 1 else { return done(.success(prepared)) }
        engine.digest(name) { digest in
            if let digest { prepared.imageDigest = "\(name.repository)@\(digest)" }
            done(.success(prepared))
        }
    }

    private func createContainer(
        _ plan: ContainerPlan, _ engine: Engine, _ prepared: PreparedTask,
        _ done: @escaping (Result<PreparedTask, SystemError>) -> Void, isAgain: Bool = false
    ) {
        record = ContainerRecord()
        record?.boot = Boot.id
        guard saveRecord() else {
            return done(
                .failure(SystemError("write", recordPath, detail: "without it the container would not be found")))
        }
        engine.createContainer(plan.name, plan.body()) { result in
            switch result {
            case .success(let id):
                self.record?.id = id
                self.saveRecord()
                var prepared = prepared
                prepared.containerID = id
                self.joinNetworks(plan.networks.filter { $0.network != plan.mode }[...], id, engine) { result in
                    if case .success = result { self.state = .ready }
                    done(result.map { prepared }.mapError { Self.error("\($0)") })
                }
            case .failure(let error) where error.status == 409 && !isAgain:
                // A container from an earlier attempt has the name. It is this task's, since the name contains its ID.
                engine.removeContainer(plan.name) { _ in
                    self.createContainer(plan, engine, prepared, done, isAgain: true)
                }
            case .failure(let error): done(.failure(Self.error("\(error)")))
            }
        }
    }

    private func joinNetworks(
        _ networks: ArraySlice<NetworkAttachment>, _ id: String, _ engine: Engine, done: @escaping Engine.Answer<Void>
    ) {
        guard let next = networks.first else { return done(.success(())) }
        engine.connectContainer(id, to: next.network, next.engineEndpointJSON) { result in
            guard case .success = result else { return done(result) }
            self.joinNetworks(networks.dropFirst(), id, engine, done: done)
        }
    }

    // MARK: - Start

    func startContainer(_ events: @escaping (TaskEvent) -> Void) {
        self.events = events
        state = .starting
        guard let id, let engine = runner.engine else { preconditionFailure("task \(launch.task) is not ready") }
        do {
            // New values may have come while the image was fetched, and many programs read them only once.
            try layout.prepareSources()
        } catch {
            host.time.atEndOfTurn { self.reportFailure("\(error)") }
            return
        }
        engine.startContainer(id) { result in
            switch result {
            // An engine that did not answer may have started the container.
            case .success, .failure(.unreachable): self.pollState(since: self.host.time.now)
            case .failure(let error): self.reportFailure(self.layout.explain(startFailure: "\(error)"))
            }
        }
    }

    /// Finds and checks the program of a container that was just seen running.
    private func attachToProgram(_ found: ContainerState, _ since: Moment) {
        guard let handle = try? host.processes.adoptProcess(pid: found.pid, startTime: nil) else {
            // The program has already exited, and the engine has not noticed yet.
            return pollStateAgain(since, "its process \(found.pid) was not found on this host")
        }
        if let why = MountTable.current(of: found.pid).flatMap(layout.covered)
            ?? Self.wrongFolderReason(launch, in: found.pid)
        {
            _ = try? handle.signal(SIGKILL)
            return reportFailure(why)
        }
        if let signal = SignalName.number(found.stopSignal) { stopSignal = signal }
        record?.stopSignal = stopSignal
        record?.program = TaskRecord.Process(pid: handle.pid, startTime: handle.startTime)
        enterRunning(handle)
    }

    private func enterRunning(_ handle: any ProcessHandle) {
        program = handle
        state = .running
        if watchdog == nil {
            watchdog = Watchdog.spawnWatchdog(for: launch, endingWith: handle, host)
            record?.watchdog = watchdog?.noted
            saveRecord()
        }
        handle.onExit { [weak self] _ in self?.programExited() }
        mountedFiles.attachToProgram(handle)
        events(.started(pid: handle.pid))
        if isKilled { kill() }
    }

    /// Checks which folders the container really has: an engine that resolves the secrets folder in a different mount
    /// namespace silently mounts another folder. A folder that can't be inspected, because the program has ended or
    /// changed its root, passes the check.
    static func wrongFolderReason(_ launch: TaskLaunch, in pid: Int32) -> String? {
        for (ours, theirs) in ContainerLayout(launch).folders {
            guard let expected = FolderIdentity(ours),
                let found = FolderIdentity("/proc/\(pid)/root\(theirs)")
            else { continue }
            if found != expected {
                return
                    "the container engine mounted the wrong folder at \(theirs): it sees different mounts "
                    + "than this daemon"
            }
        }
        return nil
    }

    // MARK: - Adoption

    func adopt(_ events: @escaping (TaskEvent) -> Void) {
        self.events = events
        state = .starting
        for network in plan.networks { runner.networks.addUser(network.network, by: launch.task) }
        guard let text = SmallFile.text(recordPath) else {
            host.time.atEndOfTurn { self.reportFailure("there is no trace of the task on this node") }
            return
        }
        let noted = ContainerRecord(parsing: text)
        record = noted
        if let signal = noted.stopSignal { stopSignal = signal }
        if noted.boot == Boot.id, let program = noted.program,
            let handle = try? host.processes.adoptProcess(pid: program.pid, startTime: program.startTime)
        {
            watchdog = Watchdog.find(noted.watchdog, for: launch, host)
            // The engine is not needed here, and may be unavailable.
            host.time.atEndOfTurn { self.enterRunning(handle) }
            return
        }
        runner.whenKnown { self.pollState(since: self.host.time.now) }
    }

    // MARK: - Signals

    func stop(grace: Duration) {
        guard state != .over, graceTimer == nil else { return }
        guard state == .running else { return kill() }
        signal(stopSignal)
        // Process 1 of a PID namespace ignores signals for which it has no handler.
        graceTimer = host.time.after(grace) { [weak self] in self?.kill() }
    }

    @discardableResult
    func signal(_ number: Int32) -> Bool { (try? program?.signal(number)) ?? false }

    /// Kills the task. A container that is just starting may still start, and is killed then.
    func kill() {
        guard state != .over else { return }
        isKilled = true
        if let program, (try? program.signal(SIGKILL)) == true { return unpauseUntilDead() }
        if let id { runner.engine?.removeContainer(id) { _ in } }
    }

    /// Unpauses the container: under cgroups v1, a paused process does not die even of SIGKILL.
    private func unpauseUntilDead() {
        guard thawTimer == nil else { return }
        thawTimer = host.time.after(Self.thawPause) { [weak self] in
            guard let self, state == .running else { return }
            thawTimer = nil
            if let id { runner.engine?.unpause(id) { _ in } }
            unpauseUntilDead()
        }
    }

    // MARK: - End

    private func programExited() {
        guard state == .running else { return }
        graceTimer?.cancel()
        graceTimer = nil
        pollState(since: host.time.now)
    }

    /// Polls the engine until it knows the container's state.
    private func pollState(since: Moment) {
        guard state == .starting || state == .running else { return }
        findContainer { result in
            switch result {
            case .success(let found) where found.isRunning && self.program == nil: self.attachToProgram(found, since)
            case .success(let found) where found.isRunning:
                self.pollStateAgain(since, "the container engine reports that it is still running")
            case .success(let found) where found.isPassing:
                self.pollStateAgain(since, "the container is being stopped or removed")
            case .success(let found) where !found.hasRun:
                self.reportFailure(found.error.isEmpty ? "the container was never started" : found.error)
            case .success(let found):
                self.reportEnd(found.exitCode, found.ranOutOfMemory ? "killed: out of memory" : found.error)
            case .failure(let error) where error.isMissing:
                self.program == nil
                    ? self.reportFailure("the container is gone") : self.reportEnd(-1, "the container was removed")
            case .failure(let error):
                // The container may be running; if it were given up, it would run beside its replacement.
                let mayRun =
                    error.isUnreachable && self.program == nil && self.record?.program == nil
                    && self.record?.boot == Boot.id
                self.pollStateAgain(mayRun ? self.host.time.now : since, "\(error)")
            }
        }
    }

    private func pollStateAgain(_ since: Moment, _ why: String) {
        guard host.time.now < since + Self.timeout else {
            return program == nil ? reportFailure(why) : reportEnd(-1, "the exit status is unknown: \(why)")
        }
        host.time.after(Self.pause) { self.pollState(since: since) }
    }

    /// Finds the container by its ID, or by its label if the response with the ID was lost.
    private func findContainer(done: @escaping Engine.Answer<ContainerState>) {
        guard let engine = runner.engine else { return done(.failure(.unreachable(runner.unavailable ?? ""))) }
        if let id { return engine.inspectContainer(id, done: done) }
        engine.containers(labels: ["\(EngineLabel.task)=\(launch.task)"]) { result in
            switch result {
            case .success(let found):
                guard let id = found.first?["Id"]?.string else { return done(.failure(.refused(status: 404, "gone"))) }
                self.record?.id = id
                engine.inspectContainer(id, done: done)
            case .failure(let error): done(.failure(error))
            }
        }
    }

    private func reportEnd(_ code: Int32, _ reason: String) {
        guard state != .over else { return }
        if state == .starting { events(.started(pid: 0)) }
        state = .over
        events(.ended(code: code, reason: reason))
    }

    private func reportFailure(_ reason: String) {
        guard state != .over else { return }
        state = .over
        events(.failed(reason: reason))
    }

    /// Removes the container in any state, then the resources that only it used.
    func cleanUp(done: @escaping (Result<Void, SystemError>) -> Void) {
        state = .over
        graceTimer?.cancel()
        mountedFiles.close()
        guard record != nil else { return leaveNetworks(done) }
        _ = try? program?.signal(SIGKILL)
        guard let engine = runner.engine else {
            return done(.failure(SystemError("remove a container", detail: runner.unavailable ?? "")))
        }
        saveOutput(engine) {
            self.removeContainer(engine, tries: Self.maxTries) { result in
                switch result {
                case .success:
                    self.record = nil
                    self.watchdog?.killIfUnmounted()
                    _ = unsafe unlink(self.recordPath)
                    self.leaveNetworks(done)
                case .failure(let error): done(.failure(SystemError("remove a container", detail: "\(error)")))
                }
            }
        }
    }

    private func saveOutput(_ engine: Engine, then: @escaping () -> Void) {
        guard let id, !isSaved, let file = runner.logFile(launch) else { return then() }
        let saver = ContainerLogSaver(host, file) { isAll in
            self.isSaved = isAll
            then()
        }
        saver.startSaving(engine, id, terminal: plan.program.terminal)
    }

    /// An engine that has not yet processed a container's exit briefly refuses to remove it.
    private func removeContainer(_ engine: Engine, tries: Int, done: @escaping Engine.Answer<Void>) {
        findContainer { result in
            switch result {
            case .success(let found):
                engine.removeContainer(self.id ?? found.id) { result in
                    guard case .failure(.refused) = result, tries > 0 else { return done(result) }
                    self.host.time.after(Self.pause) { self.removeContainer(engine, tries: tries - 1, done: done) }
                }
            case .failure(let error) where error.isMissing: done(.success(()))
            case .failure(let error): done(.failure(error))
            }
        }
    }

    private func leaveNetworks(_ done: @escaping (Result<Void, SystemError>) -> Void) {
        guard let engine = runner.engine else {
            host.time.atEndOfTurn { done(.success(())) }
            return
        }
        runner.networks.leaveNetworks(launch.task, engine) { done(.success(())) }
    }

    /// Writes the record and returns whether that worked. If a write after the first fails, the container is still
    /// found by its label.
    @discardableResult
    private func saveRecord() -> Bool {
        guard let record else { return false }
        return (try? SmallFile.replace(recordPath, Array(record.text.utf8))) != nil
    }
}

/// Identifies a folder regardless of the paths that lead to it.
private struct FolderIdentity: Equatable {
    var device: UInt
    var inode: UInt

    init?(_ path: String) {
        var facts = stat()
        guard unsafe stat(path, &facts) == 0 else { return nil }
        device = UInt(facts.st_dev)
        inode = UInt(facts.st_ino)
    }
}
