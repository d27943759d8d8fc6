import Containers
import Glibc
import HostAccess
import Meanings
import Model
import Platform
import SecretFiles
import Supervision
import TaskHelper

/// One task of the process runner, from its start, or its adoption, to its end.
///
///     start ──▶ starting ──helper executed──▶ running ──monitor gone──▶ ended
///                  └─────────monitor gone──────────────────────────────▶ failed
///     adopt ──▶ running | ended | failed
package final class SandboxedTask: KeptTask {
    private enum State {
        case new, starting, running, over
    }

    /// The child's descriptors, in addition to the standard three.
    private enum Child {
        static let status: Descriptor = 3
        static let helper: Descriptor = 4
        static let environment: Descriptor = 5
        static let report: Descriptor = 6
        static let log: Descriptor = 7
        static let alive: Descriptor = 8
        static let firstGroup: Descriptor = 9
        static let maxGroups = 6
        static let bubblewrap: Descriptor = 15
        static let firstStream: Descriptor = 16
    }

    let launch: TaskLaunch
    private(set) var record = TaskRecord()
    /// Process 1 of the sandbox: `exec` joins its namespaces, and killing it ends every process inside.
    private(set) var reaper: (any ProcessHandle)?
    /// `reaper`, until its process ends.
    var liveReaper: (any ProcessHandle)? { (try? reaper?.signal(0)) == true ? reaper : nil }
    var liveProgram: (any ProcessHandle)? { signal(0) ? program : nil }
    private unowned let runner: ProcessRunner
    private let events: (TaskEvent) -> Void
    private var state = State.new
    var isOver: Bool { state == .over }
    private var monitor: (any ProcessHandle)?
    private var program: (any ProcessHandle)?
    private var watchdog: Watchdog?
    private var group: (any Cgroup)?
    var attachment: SandboxAttachment?
    private var wantsKill = false
    /// Called once the start has succeeded or failed.
    private var startOver: (() -> Void)?
    private var graceTimer: (any Platform.Timer)?
    private var aliveStream: (any Connection)?
    /// 0: the task was adopted.
    private var spawns = 0

    private static let maxSpawns = 5

    init(_ launch: TaskLaunch, runner: ProcessRunner, events: @escaping (TaskEvent) -> Void) {
        self.launch = launch
        self.runner = runner
        self.events = events
    }

    private var host: any Host { runner.host }
    private var statusPath: String { "\(launch.stateDirectory)/status" }
    private var reportPath: String { "\(launch.stateDirectory)/report" }
    private var recordPath: String { "\(launch.stateDirectory)/record" }
    private var environmentPath: String { "\(launch.stateDirectory)/environment" }
    /// The usage of the program and its children; empty without a control group.
    var usage: TaskUsage { group?.usage() ?? TaskUsage() }
    /// The control groups' lists of members, for the helper to join.
    var groupFiles: [String] { (group?.directories ?? []).map { "\($0)/cgroup.procs" } }

    // MARK: - Start

    /// - Parameter over: called once, as soon as the program runs or is known not to.
    func startSandbox(over: @escaping () -> Void) {
        state = .starting
        startOver = over
        do {
            try spawn()
        } catch {
            atEndOfTurn { $0.reportFailure(error.fault) }
        }
    }

    private func spawn() throws(SystemError) {
        guard let bubblewrap = runner.support.bubblewrap else {
            throw SystemError("start a task", detail: runner.unavailable ?? "")
        }
        spawns += 1
        let processes = host.processes
        group = host.cgroups.findCgroup(ProcessRunner.groupName(launch.task))
        for path in [reportPath, recordPath] { _ = unsafe unlink(path) }
        // Allocates the disk block now: bwrap exits silently if it can't write its status.
        try replaceFile(statusPath, [UInt8(ascii: "\n")])
        let helper = try Helper.path(on: host)
        let account = TaskAccount(uid: launch.uid, gid: launch.gid)
        try replaceFile(environmentPath, account.addingHome(to: launch.environment).flatMap { Array($0.utf8) + [0] })
        var descriptors: [(child: Descriptor, ours: OwnedDescriptor)] = []
        defer { for each in descriptors { each.ours.close() } }
        func pass(_ path: String, append: Bool, as child: Descriptor) throws(SystemError) {
            let ours = try processes.openFile(path, append: append)
            descriptors.append((child: child, ours: ours))
        }
        try pass("/dev/null", append: false, as: 0)
        try pass("/dev/null", append: true, as: 1)
        // Error messages from bwrap and the helper explain why the task did not start.
        try pass(reportPath, append: true, as: 2)
        try pass(statusPath, append: true, as: Child.status)
        try pass(helper, append: false, as: Child.helper)
        try pass(environmentPath, append: false, as: Child.environment)
        try pass(reportPath, append: true, as: Child.report)
        try pass(launch.logPath ?? "/dev/null", append: true, as: Child.log)
        if bubblewrap.isCopy { try pass(bubblewrap.path, append: false, as: Child.bubblewrap) }
        let bubblewrapPath = bubblewrap.isCopy ? "/proc/self/fd/\(Child.bubblewrap)" : bubblewrap.path
        let pipe = try processes.openPipe()
        descriptors.append((child: Child.alive, ours: pipe.write))
        var drop = self.dropOptions(report: Child.report)
        drop += ["environment=\(Child.environment)", "log=\(Child.log)"]
        drop.append("kept=\(2 * runner.options.logBytes + LogFile.slackBytes)")
        let streams = zip(Child.firstStream..., attachment?.ends ?? []).map { (child: $0, ours: $1) }
        if !streams.isEmpty { drop.append("streams=\(Child.firstStream)") }
        let files = groupFiles
        guard files.count <= Child.maxGroups else {
            throw SystemError("start a task", detail: "too many control groups (\(files.count))")
        }
        for (offset, file) in files.enumerated() {
            let child = Child.firstGroup + Int32(offset)
            try pass(file, append: true, as: child)
            drop.append("cgroup=\(child)")
        }
        let sandbox = try sandbox(account, drop: drop)
        let network = launch.networkNamespace.map { ["network=\($0)"] } ?? []
        let start = ["conclave-start", "start"] + network + hiding + sandbox.sourceOptions
        var request = SpawnRequest(
            program: helper,
            arguments: start + ["--", bubblewrapPath, "bwrap"] + sandbox.arguments(),
            // Never the task's environment: it could control the libraries that bwrap loads as root.
            environment: ["PATH=/usr/bin:/bin", "LANG=C"])
        request.directory = "/"
        request.descriptors = descriptors + streams
        let spawned = try processes.spawn(request)
        monitor = spawned
        record.boot = Boot.id
        record.uid = launch.uid
        record.gid = launch.gid
        record.groups = launch.groups
        record.monitor = .init(pid: spawned.pid, startTime: spawned.startTime)
        saveRecord()
        spawned.onExit { [weak self, pid = spawned.pid] _ in
            // A child that bwrap has not yet reported waits for bwrap forever; only its process group reaches it.
            if let self, reaper == nil { Glibc.kill(-pid, SIGKILL) }
            self?.monitorEnded()
        }
        // Every copy of the write end is closed once the program is executed or all processes are dead.
        let watch = EndOfStream { [weak self, spawns] in if self?.spawns == spawns { self?.executed() } }
        let stream = try processes.openPipeStream(pipe.read)
        aliveStream = stream
        watch.connection = stream
        stream.startEvents(watch)
    }

    private func endStart() {
        guard let startOver else { return }
        self.startOver = nil
        startOver()
    }

    private func sandbox(_ account: TaskAccount, drop: [String]) throws(SystemError) -> Sandbox {
        var sandbox = Sandbox(statusDescriptor: Child.status, helperDescriptor: Child.helper)
        sandbox.hostname = launch.hostname
        sandbox.masks = runner.masks(launch)
        let program = launch.spec.program ?? ProgramSpec()
        // Checked again: a path may resolve differently now than when the task was prepared.
        let rules = ProcessRules(masks: sandbox.masks, gatewaySocket: launch.gatewaySocket, bindGuard: launch.bindGuard)
        sandbox.mounts = try rules.checkedMounts(program.mounts)
        sandbox.shmBytes = program.shmBytes
        var files = account.tables
        if !program.hosts.isEmpty {
            files.append(("hosts", (SmallFile.text("/etc/hosts") ?? "").appending(lines: program.hosts)))
        }
        let resolver = TaskResolver.text(for: launch, host: SmallFile.text(TaskResolver.path) ?? "")
        if let resolver { files.append(("resolv.conf", resolver)) }
        // Process 1 mounts these by path, with all capabilities, while the task runs.
        for (name, text) in files where !sandbox.isLeftToSpec("/etc/\(name)") {
            let path = "\(launch.stateDirectory)/\(name)"
            try replaceFile(path, Array(text.utf8), mode: 0o444)
            sandbox.ownFiles[name] = path
        }
        // The host's resolvers and its cache of names would answer in place of the task's own file.
        if resolver == nil { sandbox.runPaths = NameResolution.paths() }
        if let target = NameResolution.resolved(TaskResolver.path), target.hasPrefix("/run/"),
            let own = sandbox.ownFiles.removeValue(forKey: "resolv.conf")
        {
            sandbox.resolver = [own, target]
        }
        sandbox.secrets = launch.secretsDirectory
        sandbox.configs = launch.configsDirectory
        sandbox.drop = drop
        sandbox.command = launch.arguments
        return sandbox
    }

    /// The helper's options that hide the files of all other tasks.
    private var hiding: [String] {
        guard let folder = launch.memoryFolder, MemoryMount.isMounted(at: folder), let slash = folder.lastIndex(of: "/")
        else { return [] }
        return ["tasks=\(folder[..<slash])", "keep=\(folder[folder.index(after: slash)...])"]
    }

    /// The helper's options for the task's user, groups, limits, working directory and variables.
    private func dropOptions(report: Descriptor) -> [String] {
        var words = ["uid=\(launch.uid)", "gid=\(launch.gid)", "report=\(report)"]
        words += launch.groups.map { "group=\($0)" }
        words += ResourceLimits.options(launch.spec.program?.ulimits ?? []) ?? []
        if let directory = launch.directory { words.append("directory=\(directory)") }
        return words + launch.variableOptions()
    }

    /// Called when the helper has executed the program or reported a failure, or bwrap has failed before that.
    private func executed() {
        aliveStream = nil
        endStart()
        guard state == .starting else { return }
        let report = SmallFile.text(reportPath) ?? ""
        if !report.contains("helper: ") { findSandboxProcesses() }
        if program != nil { enterRunning() }
        if wantsKill { kill() }
    }

    /// Looks up the reaper and the program, and records them.
    private func findSandboxProcesses() {
        // PIDs from another boot may belong to any process by now.
        guard reaper == nil, record.boot == Boot.id,
            let status = SmallFile.text(statusPath).map({ TaskStatus(parsing: $0) }),
            let pid = status.reaper, Self.isNamespace(status.pidNamespace, of: pid)
        else { return }
        reaper = try? host.processes.adoptProcess(pid: pid, startTime: nil)
        guard let reaper else { return }
        record.reaper = .init(pid: pid, startTime: reaper.startTime)
        if let first = host.processes.children(of: pid).first {
            program = try? host.processes.adoptProcess(pid: first, startTime: nil)
            if let program { record.program = .init(pid: first, startTime: program.startTime) }
        }
        saveRecord()
    }

    private func enterRunning() {
        state = .running
        attachment?.closeEnds()
        startWatchdog()
        events(.started(pid: program?.pid ?? reaper?.pid ?? 0))
    }

    /// Starts the watchdog, so that the task's files are wiped after its end even if the daemon dies.
    private func startWatchdog() {
        guard watchdog == nil, let reaper = liveReaper else { return }
        watchdog = Watchdog.spawnWatchdog(for: launch, endingWith: reaper, host)
        record.watchdog = watchdog?.noted
        saveRecord()
    }

    // MARK: - Adoption

    func adopt() {
        group = host.cgroups.findCgroup(ProcessRunner.groupName(launch.task))
        if let text = SmallFile.text(recordPath) {
            record = TaskRecord(parsing: text)
        } else {
            // The disk was full, or the last daemon died before writing the record. bwrap's status file has the PID.
            record.boot = Boot.id
            record.uid = launch.uid
            record.gid = launch.gid
            record.groups = launch.groups
            findSandboxProcesses()
            guard reaper != nil || exitCode != nil else {
                return atEndOfTurn { $0.reportFailure("there is no trace of the task on this node") }
            }
        }
        let isThisBoot = record.boot == Boot.id
        if isThisBoot {
            monitor = Self.adoptProcess(record.monitor, host)
            reaper = Self.adoptProcess(record.reaper, host)
            program = Self.adoptProcess(record.program, host)
            watchdog = Watchdog.find(record.watchdog, for: launch, host)
            if reaper == nil { findSandboxProcesses() }
        }
        state = .starting
        atEndOfTurn { task in
            if task.reaper != nil || task.monitor != nil { task.enterRunning() }
            if let monitor = task.monitor {
                monitor.onExit { [weak task] _ in task?.monitorEnded() }
            } else if let reaper = task.reaper {
                // The monitor is unknown or was killed; if it was killed, no exit code will be written.
                reaper.onExit { [weak task] _ in task?.reaperEnded() }
            } else {
                task.monitorEnded()
            }
        }
    }

    private static func adoptProcess(_ process: RecordedProcess?, _ host: any Host) -> (any ProcessHandle)? {
        guard let process else { return nil }
        return try? host.processes.adoptProcess(pid: process.pid, startTime: process.startTime)
    }

    // MARK: - Signals

    func stop(grace: Duration) {
        guard state != .over, graceTimer == nil else { return }
        // The program may already be running, with the notification still in flight.
        if state == .starting { findSandboxProcesses() }
        guard state != .new, let program else { return kill() }
        _ = try? program.signal(launch.stopSignal)
        graceTimer = host.time.after(grace) { [weak self] in self?.kill() }
    }

    func signal(_ number: Int32) -> Bool { (try? program?.signal(number)) ?? false }

    /// Kills the control group's processes and process 1 of the sandbox, which takes all the others with it.
    func kill() {
        guard state != .over else { return }
        if state == .new { return atEndOfTurn { $0.reportFailure("the task was stopped before it started") } }
        wantsKill = true
        if reaper == nil { findSandboxProcesses() }
        try? group?.kill()
        // bwrap's monitor alone is never killed: its child would live on, without a handle.
        guard let program else { return killReaper() }
        // The reaper ends by itself once the program's last output is in the log.
        _ = try? program.signal(SIGKILL)
        host.time.after(Self.drainTimeout) { [weak self] in self?.killReaper() }
    }

    private static let drainTimeout = Duration.seconds(2)

    private func killReaper() { _ = try? reaper?.signal(SIGKILL) }

    // MARK: - End

    /// The program's exit code, as the monitor wrote it.
    private var exitCode: Int32? { SmallFile.text(statusPath).flatMap { TaskStatus(parsing: $0).exitCode } }

    /// Waits briefly for the monitor, if it is alive, to write the program's exit code.
    private func reaperEnded(tries: Int = 25) {
        guard exitCode == nil, tries > 0 else { return monitorEnded() }
        host.time.after(.milliseconds(20)) { [weak self] in self?.reaperEnded(tries: tries - 1) }
    }

    private func monitorEnded() {
        guard state != .over else { return }
        let status = TaskStatus(parsing: SmallFile.text(statusPath) ?? "")
        let report = SmallFile.text(reportPath) ?? ""
        // The monitor may have been killed from outside: the processes inside must not keep running unmonitored.
        if status.exitCode == nil { findSandboxProcesses() }
        killReaper()
        if state == .starting {
            if respawn(after: report) { return }
            if !report.isEmpty || status.reaper == nil {
                if !report.contains("helper: the program ") { runner.support.doubtSandbox() }
                return reportFailure(report.isEmpty ? "the sandbox could not be created" : reason(for: report))
            }
            events(.started(pid: status.reaper ?? 0))
        }
        enterOver()
        let code = status.exitCode ?? -1
        let isMemory = code == 137 && (group?.memoryKills() ?? 0) > 0
        let reason: Fault = isMemory ? .outOfMemory : code == -1 ? "the task's monitor was lost" : ""
        events(.ended(code: code, reason: reason))
    }

    private func reason(for report: String) -> Fault {
        let line = report.split(separator: "\n").last ?? ""
        let program = launch.arguments.first ?? ""
        // A path below one of the spec's mounts is not a host path.
        let isMounted = (launch.spec.program?.mounts ?? []).contains {
            MountTable.relativePath(of: program, below: $0.target) != nil
        }
        return HelperReport.fault(line, of: isMounted ? nil : program) { unsafe access($0, F_OK) == 0 }
    }

    /// Creates the sandbox again if a host mount vanished just after bwrap listed it, because another daemon or an
    /// engine removed it. The program has not run. `false`: the failure stands.
    private func respawn(after report: String) -> Bool {
        guard !wantsKill, (1..<Self.maxSpawns).contains(spawns), report.hasPrefix("bwrap: "),
            report.contains("Unable to apply mount flags"), report.contains("No such file or directory")
        else { return false }
        reaper = nil
        program = nil
        record = TaskRecord()
        do { try spawn() } catch { reportFailure(error.fault) }
        return true
    }

    private func reportFailure(_ reason: Fault) {
        guard state != .over else { return }
        enterOver()
        events(.failed(reason: reason))
    }

    private func enterOver() {
        state = .over
        attachment?.closeEnds()
        endStart()
        graceTimer?.cancel()
        graceTimer = nil
        // A program that left the sandbox's process group is still in its control group.
        try? group?.kill()
    }

    /// Removes the control group and the state files. The watchdog exits by itself once the files are unmounted.
    package func cleanUp(done: @escaping (Result<Void, SystemError>) -> Void) { cleanUp(tries: 50, done) }

    private func cleanUp(tries: Int, _ done: @escaping (Result<Void, SystemError>) -> Void) {
        guard state == .over else {
            kill()
            return retryCleanUp(
                tries, SystemError("clean up", "\(launch.task)", detail: "the task is still running"), done)
        }
        do {
            try group?.destroy()
        } catch {
            // The kernel takes a moment to release dead processes.
            return retryCleanUp(tries, error, done)
        }
        group = nil
        watchdog?.killIfUnmounted()
        for path in [statusPath, reportPath, recordPath, environmentPath] { _ = unsafe unlink(path) }
        for name in ["hosts", "passwd", "group", "resolv.conf"] {
            _ = unsafe unlink("\(launch.stateDirectory)/\(name)")
        }
        atEndOfTurn { _ in done(.success(())) }
    }

    private func retryCleanUp(
        _ tries: Int, _ error: SystemError, _ done: @escaping (Result<Void, SystemError>) -> Void
    ) {
        guard tries > 0 else { return done(.failure(error)) }
        host.time.after(.milliseconds(20)) { self.cleanUp(tries: tries - 1, done) }
    }

    // MARK: - Records

    private func saveRecord() {
        // Without its record a task can't be adopted, but it runs; the next `saveRecord` may succeed.
        try? SmallFile.replace(recordPath, Array(record.text.utf8))
    }

    private func replaceFile(_ path: String, _ bytes: [UInt8], mode: mode_t = 0o600) throws(SystemError) {
        do {
            try SmallFile.replace(path, bytes, mode: mode)
        } catch {
            throw SystemError("write", path, code: error.code, detail: "\(error)")
        }
    }

    private func atEndOfTurn(_ body: @escaping (SandboxedTask) -> Void) {
        host.time.atEndOfTurn { body(self) }
    }

    /// Whether `pid` is in the PID namespace `number`; a process that merely reuses the PID is not.
    private static func isNamespace(_ number: UInt64?, of pid: Int32) -> Bool {
        guard let number, let opened = try? Folder("/proc/\(pid)/ns") else { return false }
        return opened.target(of: "pid") == "pid:[\(number)]"
    }
}
