import Bytes
import Containers
import HTTP
import Meanings
import Model
import Platform
import Text
import Wire

@testable import ContainerRunning

/// A node that runs containers.
final class ContainerNode: RunnerNode<ContainerRunner> {
    let socket: String
    /// Whether the engine was available, at each change that the runner has announced.
    private(set) var availabilities: [Bool] = []
    /// Objects that must live as long as this node.
    var belongings: [AnyObject] = []
    private var tidied: Set<TaskID> = []

    init(socket: String, host: TestHost = TestHost(cgroups: NoCgroups()), mountsBeneath: Bool = true) throws {
        self.socket = socket
        try super.init(host: host, timeout: .seconds(60)) { scratch, state in
            var options = ContainerRunner.Options(stateDirectory: state)
            options.sockets = [.unix(path: socket)]
            options.mountsBeneath = mountsBeneath
            options.emulatorsFolder = scratch.folder("emulators")
            return ContainerRunner(host: host, options: options)
        }
        begin([])
    }

    deinit {
        for launch in launches.values { _ = cleanUp(launch) }
    }

    private func begin(_ kept: [TaskID]) {
        var isKnown = false
        runner.startRunner(keeping: kept) { [weak self] in
            guard let self, case let isAvailable = runner.unavailable == nil, availabilities.last != isAvailable else {
                return
            }
            availabilities.append(isAvailable)
        }
        runner.whenKnown { isKnown = true }
        wait { isKnown }
    }

    func replaceAgent(keeping kept: [TaskID]) {
        replaceAgent()
        begin(kept)
    }

    /// A task that runs `script` in the container's shell, with one secret `db` of value `hello`.
    func launch(_ script: String, image: String = "centos", value: String = "hello", allowsPrograms: Bool = false)
        throws -> TaskLaunch
    {
        var launch = newTask()
        launch.logPath = "\(launch.stateDirectory)/log"
        launch.spec.container = ContainerSpec { $0.image = image }
        launch.spec.program = ProgramSpec {
            $0.command = ["/bin/sh", "-c", script]
            $0.environment = ["GREETING=good day"]
            $0.secrets = [SecretReference(target: "db")]
        }
        var none = NetworkAttachment()
        none.network = "none"
        launch.spec.networks = [none]
        try mount(&launch, value: value, allowsPrograms: allowsPrograms)
        return launch
    }

    /// Starts the task, and waits until it runs.
    func run(_ launch: TaskLaunch) throws {
        try start(launch)
        wait { !(events[launch.task] ?? []).isEmpty }
        guard case .started = events[launch.task]?.first else {
            throw SystemError("run", detail: "\(events[launch.task] ?? [])")
        }
    }

    /// Whether `script` succeeds inside the task before the timeout.
    func asks(for task: TaskLaunch, _ script: String) -> Bool {
        eventually { exec(task, ExecLaunch(script)).end == .ended(code: 0) }
    }

    /// Reads a task's output until `stop` returns true or the output ends. Returns the lines (`!` marks standard
    /// error), the final event, and the position to resume from.
    func logs(
        _ launch: TaskLaunch, _ change: (inout LogQuery) -> Void = { _ in },
        until stop: ([String]) -> Bool = { _ in false }
    ) -> (lines: [String], end: LogEvent?, next: UInt64?) {
        var query = LogQuery()
        change(&query)
        var lines: [String] = []
        var end: LogEvent?
        var next: UInt64?
        let reading = runner.logs(launch, query) { event in
            switch event {
            case .lines(let new, _, let position):
                lines += new.map { ($0.error ? "!" : "") + ($0.data.text ?? "?") }
                next = position
            case .ended, .failed: end = event
            }
        }
        wait { end != nil || stop(lines) }
        reading?.stopReading()
        return (lines, end, next)
    }

    /// Sends a request to the engine; throws unless it succeeds.
    @discardableResult
    func ask(_ request: HTTPRequest) throws -> JSON {
        var answer: Result<JSON, EngineError>?
        runner.engine?.requestJSON(request) { answer = $0 }
        wait { answer != nil }
        return try answer!.get()
    }

    func read(_ task: TaskLaunch, _ path: String) -> String { exec(task, ExecLaunch("cat \(path)")).output }

    override func finish(_ launch: TaskLaunch) -> [String] { super.finish(launch) + containers(of: launch) }

    /// Starts the cleanup of an ended task without waiting for it.
    func tidy(_ launch: TaskLaunch) {
        guard tidied.insert(launch.task).inserted else { return }
        runner.cleanUp(launch.task) { _ in }
    }

    /// Bytes in the files in which the engine keeps a task's output.
    func engineLogBytes(of launch: TaskLaunch) -> Int? {
        guard let id = containers(of: launch).first else { return nil }
        let path = try? ask(HTTPRequest(.get, "containers", id, "json"))["LogPath"]?.string
        return path.map { path in
            ["", ".1", ".2"].reduce(0) { $0 + ((try? host.files.read(path + $1, limit: 1 << 28).count) ?? 0) }
        }
    }

    /// The IDs of the engine's containers for a task.
    func containers(of launch: TaskLaunch) -> [String] {
        var found: [String]?
        runner.engine?.send(.listContainers(label: "conclave.task=\(launch.task)")) { result in
            found = (try? result.get())?.array?.compactMap { $0["Id"]?.string } ?? ["the engine does not answer"]
        }
        wait { found != nil }
        return found ?? []
    }

    /// The number of networks with a name.
    func networks(_ name: String) throws -> Int {
        try ask(HTTPRequest(.get, "networks")).array?.count { $0["Name"]?.string == name } ?? 0
    }
}

extension SecretReference {
    init(target name: String) {
        self.init()
        target = FileTarget()
        target?.name = name
    }
}
