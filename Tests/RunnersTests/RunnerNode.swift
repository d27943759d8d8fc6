import Bytes
import Linux
import Meanings
import Model
import Platform
import TestSupport

@testable import HostAccess
@testable import SecretFiles

/// One daemon's worth of folders, with a runner whose agent can die and come back.
///
/// `TestNode` runs processes, `ContainerNode` containers.
class RunnerNode<R: Runner> {
    let scratch: Scratch
    let host: TestHost
    /// The daemon's state directory.
    let state: String
    /// The folder in which the tasks' in-memory file systems are mounted.
    let tasks: String
    private(set) var runner: R
    private(set) var events: [TaskID: [TaskEvent]] = [:]
    /// The runner's result for each task that it prepared.
    private(set) var facts: [TaskID: PreparedTask] = [:]
    /// The tasks that were not finished.
    private(set) var launches: [TaskID: TaskLaunch] = [:]
    private var files: [TaskID: SecretsFileSystem] = [:]
    private let makeRunner: () -> R
    private let timeout: Duration

    /// - Parameters:
    ///   - timeout: how long a test waits for an expected event on an idle machine.
    ///   - makeRunner: creates a runner from the scratch folder and state directory; called for each agent.
    init(host: TestHost, timeout: Duration, makeRunner: @escaping (_ scratch: Scratch, _ state: String) -> R) throws {
        let scratch = Scratch()
        let state = scratch.folder("state")
        _ = scratch.folder("state/tasks")
        _ = scratch.folder("run", mode: 0o711)
        tasks = "\(scratch.path)/run/tasks"
        try TasksFolder.open(tasks)
        self.scratch = scratch
        self.state = state
        self.host = host
        self.timeout = scaled(timeout)
        self.makeRunner = { makeRunner(scratch, state) }
        runner = self.makeRunner()
    }

    // MARK: A task's life

    /// A new task's name and folder.
    func newTask() -> TaskLaunch {
        var chance = SystemRandomNumberGenerator()
        var launch = TaskLaunch()
        launch.task = TaskID(random: &chance)
        launch.name = "web.1"
        launch.hostname = "web-1"
        launch.stateDirectory = scratch.folder("state/tasks/\(launch.task)")
        return launch
    }

    /// Mounts the task's file system, in which the secret `db` has `value`.
    func mount(_ launch: inout TaskLaunch, value: String, allowsPrograms: Bool = false) throws {
        let memory = try SecretsFileSystem.mount(
            at: "\(tasks)/\(launch.task)", capacity: 4 << 20, demand: .required, allowsPrograms: allowsPrograms)
        files[launch.task] = memory
        try give(value, to: launch)
        launch.secretsDirectory = memory.path(of: .secrets)
        launch.configsDirectory = memory.path(of: .configs)
        launches[launch.task] = launch
    }

    /// Writes the task's file; for a host program, only the task's user can read it.
    func give(
        _ value: String, to launch: TaskLaunch, in tree: FileTree = .secrets, path: String = "db",
        mode: UInt32? = nil
    ) throws {
        let mode = mode ?? (launch.spec.container == nil ? 0o400 : 0o444)
        let file = TaskFile(path: path, content: secret(value), uid: launch.uid, gid: launch.gid, mode: mode)
        try files[launch.task]!.replace([file], in: tree, now: host.time.now)
    }

    /// Stages a generation in which each of `values` is at its place; a verification with the result sees it.
    func stage(_ values: [(location: FileLocation, value: String)], for launch: TaskLaunch) throws -> [FileTree: String]
    {
        var names: [FileTree: String] = [:]
        for tree in FileTree.allCases {
            let staged = values.filter { $0.location.tree == tree }.map {
                TaskFile(
                    path: $0.location.path, content: secret($0.value), uid: launch.uid, gid: launch.gid, mode: 0o444)
            }
            let number = try files[launch.task]!.stage(staged, in: tree, now: host.time.now)
            try files[launch.task]!.linkToItself(number, in: tree)
            names[tree] = Generations.name(number)
        }
        return names
    }

    /// Removes the old generations as if their retention had expired.
    func removeOldGenerations(of launch: TaskLaunch) {
        files[launch.task]?.collect(now: host.time.now + SecretsFileSystem.retention)
    }

    func prepare(_ launch: TaskLaunch, credentials: SecretBox? = nil) throws {
        var result: Result<PreparedTask, SystemError>?
        runner.prepareTask(launch, credentials: credentials) { result = $0 }
        wait { result != nil }
        facts[launch.task] = try result!.get()
    }

    /// Why the launch's mounts fail its proof; `nil`: they pass.
    func proveMounts(of launch: TaskLaunch) -> String? {
        var answers: [Fault?] = []
        runner.proveMounts(of: launch) { answers.append($0) }
        wait { !answers.isEmpty }
        return answers[0]?.text
    }

    /// Why the launch's image or networks fail its proof; `nil`: they pass.
    func prove(_ launch: TaskLaunch, credentials: SecretBox? = nil) -> ProofFailure? where R: ContainerEngine {
        var result: Result<PreparedTask, ProofFailure>?
        runner.proveTask(launch, credentials: credentials) { result = $0 }
        wait { result != nil }
        if case .failure(let failure)? = result { return failure }
        return nil
    }

    func start(_ launch: TaskLaunch) throws {
        try prepare(launch)
        begin(launch)
    }

    /// Starts a task that is already prepared.
    func begin(_ launch: TaskLaunch) {
        runner.startTask(launch) { [weak self] in self?.events[launch.task, default: []].append($0) }
    }

    func usage(_ launch: TaskLaunch) throws -> TaskUsage {
        var result: Result<TaskUsage, SystemError>?
        runner.usage(launch.task) { result = $0 }
        wait { result != nil }
        return try result!.get()
    }

    /// Replaces the agent with a new one, which knows only what is on disk and what an engine reports.
    func replaceAgent() {
        runner = makeRunner()
        events = [:]
    }

    func adopt(_ launch: TaskLaunch) {
        runner.adoptTask(launch) { [weak self] in self?.events[launch.task, default: []].append($0) }
    }

    func cleanUp(_ launch: TaskLaunch) -> Result<Void, SystemError> {
        var result: Result<Void, SystemError>?
        runner.cleanUp(launch.task) { result = $0 }
        wait { result != nil }
        return result!
    }

    /// Cleans up and wipes the task, and returns any leftovers: errors and mounts.
    func finish(_ launch: TaskLaunch) -> [String] {
        var left: [String] = []
        if case .failure(let error) = cleanUp(launch) { left.append("\(error)") }
        files[launch.task]?.wipe()
        launches[launch.task] = nil
        for mount in MountTable.current()?.mounts ?? [] where mount.point.contains("\(launch.task)") {
            left.append(mount.point)
        }
        return left
    }

    // MARK: Observing a task

    func wait(_ condition: () -> Bool) {
        // Forces a turn of the loop, so that end-of-turn handlers run.
        host.time.after(.zero) {}
        precondition(host.linux.loop.run(until: condition, limit: timeout), "waited for \(timeout) in vain")
    }

    /// Whether `condition` comes true before the timeout; for a change that no event of the loop announces.
    func eventually(_ condition: () throws -> Bool) rethrows -> Bool {
        let deadline = ContinuousClock.now + timeout
        while try !condition() {
            guard ContinuousClock.now < deadline else { return false }
            var isDue = false
            host.linux.time.after(.milliseconds(20)) { isDue = true }
            wait { isDue }
        }
        return true
    }

    /// Waits for the task's last event.
    func end(_ launch: TaskLaunch) -> TaskEvent {
        wait {
            switch events[launch.task]?.last {
            case .ended, .failed: true
            case .started, nil: false
            }
        }
        return events[launch.task]!.last!
    }

    /// The program's process; `nil`: the runner has not said that it runs.
    func pid(_ launch: TaskLaunch) -> Int32? {
        if case .started(let pid) = events[launch.task]?.first { pid } else { nil }
    }

    func isRunning(_ launch: TaskLaunch) -> Bool { pid(launch) != nil }

    /// Runs `launch` inside the task and returns how it ended and what it wrote.
    func exec(
        _ task: TaskLaunch, _ launch: ExecLaunch, then: (any Execution) -> Void = { _ in }
    ) -> (end: ExecEvent, output: String, errors: String) {
        var output: [UInt8] = []
        var errors: [UInt8] = []
        var end: ExecEvent?
        let session = runner.exec(task.task, launch) { event in
            switch event {
            case .output(let bytes): output += bytes
            case .errorOutput(let bytes): errors += bytes
            case .ended, .failed, .unreachable: end = event
            case .started, .inputDrained: break
            }
        }
        then(session)
        wait { end != nil }
        return (end!, String(decoding: output, as: UTF8.self), String(decoding: errors, as: UTF8.self))
    }
}

extension ExecLaunch {
    init(_ script: String, staged: [FileTree: String] = [:]) {
        self.init()
        self.staged = staged
        arguments = ["/bin/sh", "-c", script]
    }
}
