import Bytes
import HostAccess
import Meanings
import Model
import Platform
import Supervision

/// Runs host programs in bubblewrap's sandbox.
///
///     daemon ── monitor (bwrap, root, outside; writes the exit code to a file)
///                 └─ reaper (the helper's `init`, process 1; writes the log; the sandbox dies with it)
///                      └─ program (without privileges, behind a filter of system calls)
///
/// No process needs the daemon: when the daemon dies the task keeps running, and the next daemon finds the task by its
/// record and the exit code in the status file. Only the program is in the task's control group, so that limits count
/// and kill only the task's own processes, and the exit code is reported by processes that no limit affects.
package final class ProcessRunner: Runner, TaskKeeper {
    package struct Options {
        /// The daemon's state directory; hidden from every task.
        package var stateDirectory: String
        /// Whether a task may run as user 0.
        package var allowsRoot = false
        /// The bytes kept of a task's output once it is trimmed: at least this many, and at most twice as many.
        package var logBytes = LogFile.usualBytes
        package var registry = DaemonRegistry()
        package var bubblewrap = ["/usr/bin/bwrap", "/usr/local/bin/bwrap", "/bin/bwrap"]
        /// `false`: as on a kernel before 5.12, so that tests cover that path on any kernel.
        package var showsStaged = Kernel.mountsViews
        var hasAppArmor = SmallFile.text("/sys/module/apparmor/parameters/enabled") == "Y\n"
        /// The time from a failed sandbox to the next self-test.
        var selfTestPause = Duration.seconds(10)

        package init(stateDirectory: String) {
            self.stateDirectory = stateDirectory
        }
    }

    package let name = "process"
    package let host: any Host
    let options: Options
    let support: SandboxSupport
    private let firstUnavailable: String?
    package var tasks: [TaskID: SandboxedTask] = [:]
    /// The clients of prepared tasks; `nil` for a task that has none yet.
    private var attachments: [TaskID: (withInput: Bool, client: SandboxAttachment?)] = [:]
    /// The tasks that wait to start, in order, and the number that are starting.
    private var waiting: [SandboxedTask] = []
    private var starting = 0
    private var logTimer: (any Platform.Timer)?

    /// The interval at which the logs' sizes and times are checked.
    private static let logPause = Duration.seconds(1)
    /// The shorter interval while a task writes more than its log keeps.
    private static let floodPause = Duration.milliseconds(100)
    /// The number of sandboxes created at once. More would be no faster, since the kernel creates namespaces one at a
    /// time, and would starve the daemon of CPU until its lease expires.
    private static let maxStarting = 4

    /// - Parameter support: `nil`: an installed bubblewrap is believed to work.
    package init(host: any Host, options: Options, support: SandboxSupport? = nil) {
        self.host = host
        self.options = options
        self.support = support ?? SandboxSupport(host: host, options: options)
        firstUnavailable = self.support.unavailable
    }

    package var unavailable: String? { support.unavailable }

    package var attributes: [(name: String, value: String)] {
        [
            (name: "cgroup", value: host.cgroups.layout),
            (name: "root-tasks", value: options.allowsRoot ? "yes" : "no"),
            (name: "runner", value: name),
        ]
    }

    package var containerEngine: (any ContainerEngine)? { nil }
    package var socketFaults: [Fault] { [] }
    package var showsStaged: Bool { options.showsStaged }
    package var showsOpeners: Bool { true }

    // MARK: - Runner

    /// There are no leftovers: every running task has a record by which it is adopted.
    package func startRunner(keeping tasks: [TaskID], changed: @escaping () -> Void) {
        support.changed = changed
        // A self-test may have ended since the node was described.
        if unavailable != firstUnavailable { host.time.atEndOfTurn(changed) }
    }

    package func prepareTask(
        _ launch: TaskLaunch, credentials: SecretBox?, done: @escaping (Result<PreparedTask, SystemError>) -> Void
    ) {
        let result: Result<PreparedTask, SystemError>
        do {
            try checkLaunch(launch)
            try makeGroup(launch)
            if launch.spec.isAttached { attachments[launch.task] = (launch.spec.program?.openInput == true, nil) }
            result = .success(PreparedTask())
        } catch {
            result = .failure(error)
        }
        host.time.atEndOfTurn { done(result) }
    }

    package func proveMounts(of launch: TaskLaunch, done: @escaping (Fault?) -> Void) {
        guard let bindGuard = launch.bindGuard else { return done(nil) }
        let rules = ProcessRules(masks: masks(launch), bindGuard: bindGuard)
        let guarded = (launch.spec.program?.mounts ?? []).filter { bindGuard.sources.contains($0.source) }
        // A source may be on a file system that is slow to answer.
        host.work.diskJob { () -> Fault? in
            do throws(SystemError) {
                for mount in guarded { _ = try rules.withCheckedSource(mount) }
                return nil
            } catch {
                return Fault(text: error.detail)
            }
        } done: {
            done($0)
        }
    }

    package func startTask(_ launch: TaskLaunch, events: @escaping (TaskEvent) -> Void) {
        precondition(tasks[launch.task] == nil, "task \(launch.task) is started a second time")
        let task = SandboxedTask(launch, runner: self, events: events)
        tasks[launch.task] = task
        task.attachment = attachments.removeValue(forKey: launch.task)?.client
        task.attachment?.task = task
        waiting.append(task)
        startNext()
        watchLogs()
    }

    package func attach(to task: TaskID, events: @escaping (ExecEvent) -> Void) -> (any Execution)? {
        guard let (withInput, client) = attachments[task], client == nil else { return nil }
        attachments[task]?.client = try? SandboxAttachment(withInput: withInput, on: host, events: events)
        return attachments[task]?.client
    }

    private func startNext() {
        while starting < Self.maxStarting, !waiting.isEmpty {
            let task = waiting.removeFirst()
            // The task may have been stopped while it waited.
            guard !task.isOver else { continue }
            starting += 1
            task.startSandbox { [weak self] in
                self?.starting -= 1
                self?.startNext()
            }
        }
    }

    package func adoptTask(_ launch: TaskLaunch, events: @escaping (TaskEvent) -> Void) {
        precondition(tasks[launch.task] == nil, "task \(launch.task) is adopted a second time")
        let task = SandboxedTask(launch, runner: self, events: events)
        tasks[launch.task] = task
        task.adopt()
        watchLogs()
    }

    package func stopTask(_ task: TaskID, grace: Duration) {
        tasks[task]?.stop(grace: grace)
    }

    package func signalTask(_ task: TaskID, _ number: Int32) -> Bool { tasks[task]?.signal(number) ?? false }

    package func forecastSignal(_ number: Int32, to task: TaskID) -> SignalForecast {
        tasks[task]?.liveProgram.map { SignalReceiver(pid: $0.pid, startTime: $0.startTime).forecast(number) }
            ?? SignalForecast(.received)
    }

    package func programRuns(_ task: TaskID) -> Bool { tasks[task]?.liveProgram != nil }

    package func folder(of tree: FileTree, in launch: TaskLaunch) -> String { tree.folder }

    /// A sandbox mounts whole folders, so it sees a new generation at once.
    package func refreshFiles(of task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void) {
        done(.success(()))
    }

    package func killTask(_ task: TaskID) {
        tasks[task]?.kill()
    }

    package func exec(
        _ task: TaskID, _ launch: ExecLaunch, events: @escaping (ExecEvent) -> Void
    ) -> any Execution {
        let session = ExecSession(host: host, events: events)
        do {
            session.startExec(launch, through: try entry(for: launch, into: tasks[task]))
        } catch {
            session.refuse("\(error)")
        }
        return session
    }

    private func entry(for launch: ExecLaunch, into task: SandboxedTask?) throws(RunnerError) -> ExecSession.Entry {
        guard let task, let reaper = task.liveReaper else { throw .refused("the task is not running") }
        let uid = launch.uid ?? task.record.uid
        let gid = launch.gid ?? task.record.gid
        guard uid != 0 || options.allowsRoot else { throw .refused("user 0 is not allowed on this node") }
        var words = ["enter", "uid=\(uid)", "gid=\(gid)"]
        // A different user does not get the task's supplementary groups.
        if launch.uid == nil { words += task.record.groups.map { "group=\($0)" } }
        words += ResourceLimits.options(task.launch.spec.program?.ulimits ?? []) ?? []
        words += task.launch.variableOptions(for: launch)
        let folders = [(FileTree.secrets, task.launch.secretsDirectory), (.configs, task.launch.configsDirectory)]
        return ExecSession.Entry(
            words: words, process: reaper, groupFiles: task.groupFiles,
            environment: TaskAccount(uid: uid, gid: gid).addingHome(to: task.launch.environment),
            directory: task.launch.directory,
            view: folders.compactMap { tree, folder in
                guard let folder, let name = launch.staged[tree] else { return nil }
                return ("\(folder)/\(name)", tree.folder)
            })
    }

    package func logs(
        _ launch: TaskLaunch, _ query: LogQuery, events: @escaping (LogEvent) -> Void
    ) -> (any LogReading)? {
        guard let file = logFile(launch) else { return nil }
        let isOver = { [weak self] in self?.tasks[launch.task]?.isOver ?? true }
        let reader = LogReader(host, file, query, isOver: isOver, events: events)
        reader.startReading()
        return reader
    }

    package func usage(_ task: TaskID, done: @escaping (Result<TaskUsage, SystemError>) -> Void) {
        let usage = tasks[task]?.usage ?? TaskUsage()
        host.time.atEndOfTurn { done(.success(usage)) }
    }

    package func searchLogins(_ look: LoginLook, in task: TaskID, done: @escaping (LoginFindings?) -> Void) {
        guard let launch = tasks[task]?.launch else { return host.time.atEndOfTurn { done(nil) } }
        let mounts = (launch.spec.program?.mounts ?? []).filter { $0.type == .bind && !$0.readOnly }
        let reader = SavedLoginSearch.Reader(uid: launch.uid, gid: launch.gid, groups: launch.groups)
        SavedLoginSearch(look, in: mounts.map { .init(source: $0.source, target: $0.target) }, as: reader).run(
            on: host, done: done)
    }

    package func cleanUp(_ task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void) {
        attachments.removeValue(forKey: task)?.client?.closeEnds()
        release(task) { [host] result in
            // A task that was prepared but never started still has a control group.
            if case .success = result { try? host.cgroups.findCgroup(Self.groupName(task))?.destroy() }
            done(result)
        }
    }

    // MARK: - Preparation

    private func checkLaunch(_ launch: TaskLaunch) throws(SystemError) {
        if let unavailable { throw SystemError("start a task", detail: unavailable) }
        guard let program = launch.arguments.first, !program.isEmpty else {
            throw SystemError("start a task", detail: "no command is specified")
        }
        guard launch.uid != 0 || options.allowsRoot else {
            throw SystemError(
                "start a task", detail: "user 0 is not allowed on this node (conclaved --allow-root-tasks)")
        }
        guard launch.spec.container == nil else {
            throw SystemError("start a task", detail: "an image needs the container runner")
        }
        let joined = launch.networks.filter { $0.address != 0 }.compactMap(\.network?.name) + ["host"]
        if let other = launch.spec.networks.first(where: { !joined.contains($0.network) }) {
            throw SystemError(
                "start a task", detail: "a host program can't have a network of the engine: \(other.network)")
        }
        let mounts = launch.spec.program?.mounts ?? []
        try ProcessRules(masks: mounts.isEmpty ? [] : masks(launch), gatewaySocket: launch.gatewaySocket).checkSpec(
            launch.spec)
        for word in launch.arguments + launch.environment + [launch.hostname, launch.directory ?? ""]
        where word.utf8.contains(0) {
            throw SystemError("start a task", detail: "the command or environment contains a zero byte")
        }
    }

    /// Creates the control group. Limits that cannot be enforced are refused; without limits, the group is optional.
    private func makeGroup(_ launch: TaskLaunch) throws(SystemError) {
        do {
            _ = try host.cgroups.makeCgroup(Self.groupName(launch.task), launch.limits)
        } catch {
            guard launch.limits.isEmpty else { throw error }
        }
    }

    /// The paths that must not be seen by a task.
    func masks(_ launch: TaskLaunch) -> [String] {
        let named = launch.maskedPaths + options.registry.paths() + [options.stateDirectory]
        return Sandbox.masks(
            for: named.map { NameResolution.resolved($0) ?? $0 }, in: MountTable.current() ?? MountTable(parsing: ""),
            exists: NameResolution.isFolder)
    }

    static func groupName(_ task: TaskID) -> String { "task-\(task)" }

    // MARK: - Logs

    private func watchLogs(after pause: Duration = ProcessRunner.logPause) {
        guard logTimer == nil, !tasks.isEmpty else { return }
        logTimer = host.time.after(pause) { [weak self] in
            guard let self else { return }
            let files = tasks.values.compactMap { logFile($0.launch) }
            host.work.diskJob {
                files.reduce(false) { $1.stampAndTrim() || $0 }
            } done: { [weak self] isFlooded in
                self?.logTimer = nil
                self?.watchLogs(after: isFlooded ? Self.floodPause : Self.logPause)
            }
        }
    }

    private func logFile(_ launch: TaskLaunch) -> LogFile? {
        launch.logPath.map { LogFile(path: $0, keptBytes: options.logBytes) }
    }
}
