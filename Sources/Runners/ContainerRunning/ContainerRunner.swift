import Bytes
import Containers
import DockerJSON
import HostAccess
import Meanings
import Model
import Platform
import Supervision
import Text
import UnnamedVolumes

/// Runs images as containers in this host's engine, Docker or Podman.
///
///     daemon ──HTTP over a unix socket──▶ engine ──▶ container
///        └────────────pidfd of the container's process 1──┘
///
/// The engine creates, starts, inspects and removes containers. Anything that must not depend on the engine bypasses
/// it: a pidfd detects a task's end and delivers its signals, and the task's secrets are in a file system that the
/// daemon owns and the container bind-mounts. So tasks survive an engine restart, unless the engine stops them itself.
package final class ContainerRunner: Runner, TaskKeeper {
    package struct Options {
        static let usualSockets = ["/var/run/docker.sock", "/run/docker.sock", "/run/podman/podman.sock"]

        /// The sockets at which to look for the engine, in order; empty: this node runs no containers.
        package var sockets: [SocketAddress] = Options.usualSockets.map { .unix(path: $0) }
        /// The daemon's state directory, which identifies it among the daemons that share an engine.
        package var stateDirectory: String
        /// The folder for the self-test that runs when the engine refuses to start tasks; `nil`: no self-test runs.
        package var selfTestFolder: String?
        /// Whether the images that the node has pulled are removed once nothing needs them.
        package var removesImages = true
        /// `false`: mounted files are replaced as on a kernel before 6.5, so that tests cover that path on any kernel.
        var mountsBeneath = true
        /// `false`: as on a kernel before 5.12.
        package var showsStaged = Kernel.mountsViews
        /// Where the kernel lists its emulators.
        var emulatorsFolder = "/proc/sys/fs/binfmt_misc"

        package init(stateDirectory: String) {
            self.stateDirectory = stateDirectory
        }
    }

    package let name = "container"
    package let host: any Host
    let options: Options
    package let networks: ContainerNetworks
    let finder: EngineFinder
    let doubt: RuntimeDoubt?
    let volumeWatch: VolumeWatch
    let engineVolumes = RunnerVolumes()
    let unnamed: VolumeKeeper
    let binds: GuardedBinds
    let pulled: PulledImages
    package var tasks: [TaskID: ContainerTask] = [:]
    var proofs: [SharedProof] = []
    /// The tasks inherited from an earlier agent.
    private var kept: Set<TaskID> = []

    /// The interval between sweeps for orphans.
    private static let sweepPause = Duration.seconds(60)

    /// - Parameter finder: a search with the same options that has begun earlier.
    package init(host: any Host, options: Options, finder: EngineFinder? = nil) {
        self.host = host
        self.options = options
        let finder = finder ?? EngineFinder(host: host, options: options)
        self.finder = finder
        volumeWatch = VolumeWatch(finder: finder, time: host.time)
        unnamed = VolumeKeeper(host, engineVolumes, stateDirectory: options.stateDirectory)
        binds = GuardedBinds(host: host, stateDirectory: options.stateDirectory)
        pulled = PulledImages(host: host, finder: finder, options: options)
        doubt = options.selfTestFolder.map { RuntimeDoubt(host: host, finder: finder, folder: $0) }
        networks = ContainerNetworks(node: options.stateDirectory, time: host.time)
        engineVolumes.runner = self
        volumeWatch.unnamedVolumes = { [unnamed] in unnamed.volumeNames }
    }

    package var unavailable: String? { finder.reason ?? doubt?.reason }

    package var containerEngine: (any ContainerEngine)? { self }
    package var socketFaults: [Fault] { [] }
    package var attributes: [(name: String, value: String)] {
        finder.socket.map { [(name: NodeDescription.engineAttribute, value: "\($0)")] } ?? []
    }

    package var showsStaged: Bool { options.showsStaged && engine?.sharesKernel != false }

    package var showsOpeners: Bool { engine?.sharesKernel != false }

    /// The engine, once it has been found; requests fail while it is unavailable.
    package var engine: Engine? { finder.contact?.engine }
    var engineSocket: String? { if case .unix(let path)? = finder.socket { path } else { nil } }
    var limits: EngineLimits { finder.contact?.limits ?? EngineLimits(parsing: "") }

    /// Calls `body` once it is known whether there is an engine.
    package func whenKnown(_ body: @escaping () -> Void) { finder.whenKnown(body) }

    /// Calls `done` if the engine answers.
    package func listNetworks(done: @escaping ([EngineNetwork]) -> Void) {
        guard unavailable == nil else { return }
        engine?.send(.listNetworks(name: "")) { answer in
            if case .success(let list) = answer { done((list.array ?? []).map { EngineNetwork(dockerJSON: $0) }) }
        }
    }

    package var usesDefaultBridge: Bool {
        tasks.values.contains {
            $0.liveProgram != nil && $0.launch.spec.networks.allSatisfy { $0.network == "bridge" }
                && $0.launch.networks.isEmpty
        }
    }

    /// Why a running container gets no names at Docker's address; `nil`: all do.
    package var resolverFault: Fault? {
        tasks.values.filter { $0.liveProgram != nil }.compactMap(\.resolverFailure).min().map {
            Fault(.linkFailed, text: "names at 127.0.0.11 can't be set up in a container: \($0)")
        }
    }

    // MARK: - Runner

    package func startRunner(keeping tasks: [TaskID], changed: @escaping () -> Void) {
        kept = Set(tasks)
        let report = { [weak self] in
            guard let self else { return }
            changed()
            sweepOrphans()
            volumeWatch.listVolumes()
            unnamed.noteEngineChange()
        }
        binds.changed = changed
        volumeWatch.changed = { [weak self] in
            changed()
            self?.unnamed.noteEngineChange()
        }
        unnamed.startKeeping(changed: changed)
        finder.changed = report
        // An earlier search may have ended since the node described itself.
        if finder.isPolling { host.time.atEndOfTurn(report) }
        finder.startPolling()
        volumeWatch.startPolling()
        sweepLater()
    }

    package func prepareTask(
        _ launch: TaskLaunch, credentials: SecretBox?, done: @escaping (Result<PreparedTask, SystemError>) -> Void
    ) {
        precondition(tasks[launch.task] == nil, "task \(launch.task) is prepared a second time")
        let task = ContainerTask(launch, runner: self)
        tasks[launch.task] = task
        unnamed.admitTask(launch)
        task.prepare(credentials: credentials, done: done)
    }

    package func attach(to task: TaskID, events: @escaping (ExecEvent) -> Void) -> (any Execution)? {
        tasks[task]?.attach(events: events)
    }

    package func startTask(_ launch: TaskLaunch, events: @escaping (TaskEvent) -> Void) {
        guard let task = tasks[launch.task] else { preconditionFailure("task \(launch.task) was not prepared") }
        task.startContainer(events)
    }

    package func adoptTask(_ launch: TaskLaunch, events: @escaping (TaskEvent) -> Void) {
        precondition(tasks[launch.task] == nil, "task \(launch.task) is adopted a second time")
        let task = ContainerTask(launch, runner: self)
        tasks[launch.task] = task
        unnamed.admitTask(launch)
        task.adopt(events)
    }

    package func refreshFiles(of task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void) {
        guard let task = tasks[task] else { return done(.success(())) }
        task.mountedFiles.refresh(done: done)
    }

    package func stopTask(_ task: TaskID, grace: Duration) { tasks[task]?.stop(grace: grace) }
    package func signalTask(_ task: TaskID, _ number: Int32) -> Bool { tasks[task]?.signal(number) ?? false }
    package func programRuns(_ task: TaskID) -> Bool { tasks[task]?.liveProgram != nil }

    package func forecastSignal(_ number: Int32, to task: TaskID) -> SignalForecast {
        // Under a runtime with a kernel of its own, the host's process is not the program.
        guard let task = tasks[task], let program = task.liveProgram, engine?.sharesKernel != false else {
            return SignalForecast(.received)
        }
        let role: SignalReceiver.Role = task.launch.spec.program?.usesInit == true ? .engineInit : .first
        return SignalReceiver(pid: program.pid, startTime: program.startTime, role: role).forecast(number)
    }

    package func folder(of tree: FileTree, in launch: TaskLaunch) -> String {
        ContainerLayout(launch).treeFolders[tree] ?? tree.folder
    }
    package func killTask(_ task: TaskID) { tasks[task]?.kill() }

    package func exec(
        _ task: TaskID, _ launch: ExecLaunch, events: @escaping (ExecEvent) -> Void
    ) -> any Execution {
        guard launch.staged.isEmpty, !launch.isTool else {
            let session = ExecSession(host: host, events: events)
            session.joinContainer(launch, in: tasks[task], engine)
            return session
        }
        var launch = launch
        launch.arguments = (tasks[task]?.layout.starter?.words(for: launch) ?? []) + launch.arguments
        let session = ContainerExec(launch, host: host, events: events)
        session.created = { [weak self] in self?.tasks[task]?.noteOwnExec($0) }
        session.createExec(in: tasks[task]?.runningContainer, engine)
        return session
    }

    package func logs(
        _ launch: TaskLaunch, _ query: LogQuery, events: @escaping (LogEvent) -> Void
    ) -> (any LogReading)? {
        guard launch.logPath != nil else { return nil }
        let reader = ContainerLogReader(self, launch, query, events: events)
        reader.startReading()
        return reader
    }

    /// The source of a task's output; the log file if the task is gone.
    func output(of task: TaskID) -> ContainerLifecycle.Output { tasks[task]?.lifecycle.output ?? .file }

    func logFile(_ launch: TaskLaunch) -> LogFile? {
        launch.logPath.map { LogFile(path: $0, keptBytes: LogFile.usualBytes) }
    }

    package func usage(_ task: TaskID, done: @escaping (Result<TaskUsage, SystemError>) -> Void) {
        let fail = { (why: String) in done(.failure(SystemError("read the task's resource usage", detail: why))) }
        guard let engine, let id = tasks[task]?.lifecycle.containerID else {
            host.time.atEndOfTurn { [self] in fail(unavailable ?? "it has no container") }
            return
        }
        engine.usage(of: id) { result in
            switch result {
            case .success(let usage): done(.success(usage))
            case .failure(let error): fail("\(error)")
            }
        }
    }

    package func searchLogins(_ look: LoginLook, in task: TaskID, done: @escaping (LoginFindings?) -> Void) {
        guard let task = tasks[task] else { return host.time.atEndOfTurn { done(nil) } }
        task.searchLogins(look, done: done)
    }

    package func cleanUp(_ task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void) {
        release(task) { [weak self] result in
            if case .success = result {
                self?.kept.remove(task)
                self?.unnamed.releaseTask(task)
            }
            done(result)
        }
    }

    // MARK: - Orphans

    private func sweepLater() {
        host.time.after(Self.sweepPause) { [weak self] in
            self?.sweepOrphans()
            for task in (self?.tasks ?? [:]).values { task.forbidSwap() }
            self?.sweepLater()
        }
    }

    /// Removes this daemon's containers that belong to no task, and unused networks. They are left when an agent dies
    /// between creating and recording one, when its records are lost, or when the engine creates one after a timeout.
    private func sweepOrphans() {
        guard let engine, unavailable == nil else { return }
        let label = "\(EngineLabel.node)=\(options.stateDirectory)"
        engine.send(.listContainers(label: label)) { [weak self] result in
            guard let self, case .success(let found) = result else { return }
            // An earlier version has not noted the engine of its containers.
            if found.array?.isEmpty == false { try? finder.rememberEngine() }
            removeOrphans((found.array ?? []).filter(isOrphan)[...], engine)
        }
    }

    private func isOrphan(_ container: JSON) -> Bool {
        guard container["Labels"]?[EngineLabel.probe] == nil else { return engineVolumes.probes == 0 }
        let task = container["Labels"]?[EngineLabel.task]?.string.flatMap { TaskID($0) }
        return task.map { tasks[$0] == nil && !kept.contains($0) } ?? true
    }

    /// Networks are removed last: a network that still has a container can't be removed.
    private func removeOrphans(_ orphans: ArraySlice<JSON>, _ engine: Engine) {
        guard let orphan = orphans.first else { return networks.submitJob(.sweep, engine) { _ in } }
        // Without its task nobody knows whether a volume has the only copy of some data.
        let keepsVolumes = orphan["Labels"]?[EngineLabel.probe] == nil
        engine.send(.removeContainer(orphan["Id"]?.string ?? "", keepsVolumes: keepsVolumes)) { [weak self] _ in
            self?.removeOrphans(orphans.dropFirst(), engine)
        }
    }
}
