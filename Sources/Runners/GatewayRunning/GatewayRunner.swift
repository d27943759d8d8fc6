import Bytes
import ContainerRunning
import Gateways
import Meanings
import Model
import Platform
import Supervision

/// Wraps the runner of containers or of host programs, and gives the tasks that want Docker's socket one of their own.
/// The wrapped runner sees an ordinary bind mount.
package final class GatewayRunner: Runner {
    package struct Options {
        /// Has a folder for each task with a gateway; only root may enter it.
        let folder: String
        let discoverySocket: String
        /// The gateways' user and group, or the reason why there is none.
        let user: Result<UInt32, SystemError>
        let warn: (String) -> Void
        /// Asked only while the daemon runs.
        package var taskSockets: () -> (any TaskSockets)? = { nil }

        package init(
            runDirectory: String, discoverySocket: String, user: Result<UInt32, SystemError>,
            warn: @escaping (String) -> Void
        ) {
            folder = "\(NameResolution.resolved(runDirectory) ?? runDirectory)/gateways"
            self.discoverySocket = discoverySocket
            self.user = user
            self.warn = warn
        }
    }

    let host: any Host
    let options: Options
    let finder: EngineFinder
    private let base: any Runner
    private var tasks: [TaskID: GatewayTask] = [:]
    /// The service's name for each task of a proxy that should have had a gateway, and has none.
    private var blindProxies: [TaskID: String] = [:]
    private var changed: () -> Void = {}

    package init(around base: any Runner, host: any Host, options: Options, finder: EngineFinder) {
        self.base = base
        self.host = host
        self.options = options
        self.finder = finder
    }

    package func startRunner(keeping tasks: [TaskID], changed: @escaping () -> Void) {
        let found = ((try? host.files.list(options.folder)) ?? []).compactMap { TaskID($0) }
        for orphan in Set(found).subtracting(tasks) {
            let keeper = GatewayKeeper(of: orphan, service: .none, options: options, host: host)
            _ = keeper.adoptKeeper()
            keeper.removeKeeper()
        }
        self.changed = changed
        base.startRunner(keeping: tasks, changed: changed)
    }

    package func prepareTask(
        _ launch: TaskLaunch, credentials: SecretBox?, done: @escaping (Result<PreparedTask, SystemError>) -> Void
    ) {
        guard launch.spec.wantsDockerSocket else {
            return base.prepareTask(launch, credentials: credentials, done: done)
        }
        let task = GatewayTask(launch, runner: self)
        tasks[launch.task] = task
        task.prepareSocket { [base] result in
            switch result {
            case .success(let launch): base.prepareTask(launch, credentials: credentials, done: done)
            case .failure(let error): done(.failure(error))
            }
        }
    }

    package func startTask(_ launch: TaskLaunch, events: @escaping (TaskEvent) -> Void) {
        guard let task = tasks[launch.task] else { return base.startTask(launch, events: events) }
        base.startTask(task.addingSocket(to: launch), events: task.interceptEvents(events))
    }

    package func adoptTask(_ launch: TaskLaunch, events: @escaping (TaskEvent) -> Void) {
        let task = GatewayTask(launch, runner: self)
        guard task.adoptSocket() else {
            noteBlindness(of: launch)
            return base.adoptTask(launch, events: events)
        }
        tasks[launch.task] = task
        base.adoptTask(launch, events: task.interceptEvents(events))
    }

    package func cleanUp(_ task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void) {
        tasks.removeValue(forKey: task)?.removeSocket()
        if blindProxies.removeValue(forKey: task) != nil { host.time.atEndOfTurn(changed) }
        base.cleanUp(task, done: done)
    }
}

// MARK: - Proxies without a gateway

extension GatewayRunner {
    package var socketFaults: [Fault] {
        let own = Set(blindProxies.values).sorted().map { name in
            var fault = Fault(
                .proxyBlind,
                text: "service \(name) has the engine's own socket, which shows Docker Swarm's services or none, "
                    + "instead of this cluster's")
            fault.subject = name
            return fault
        }
        return own + base.socketFaults
    }

    /// Only a known proxy is reported: other programs mount the socket for the engine's sake.
    func noteBlindness(of launch: TaskLaunch) {
        guard launch.spec.usesGateway, launch.spec.hasProxyImage else { return }
        blindProxies[launch.task] = launch.serviceName
        host.time.atEndOfTurn(changed)
    }
}

// MARK: - Calls that are passed on

extension GatewayRunner {
    package var name: String { base.name }
    package var unavailable: String? { base.unavailable }
    package var containerEngine: (any ContainerEngine)? { base.containerEngine }
    package var attributes: [(name: String, value: String)] { base.attributes }
    package var showsStaged: Bool { base.showsStaged }
    package var showsOpeners: Bool { base.showsOpeners }

    package func attach(to task: TaskID, events: @escaping (ExecEvent) -> Void) -> (any Execution)? {
        base.attach(to: task, events: events)
    }

    package func proveMounts(of launch: TaskLaunch, done: @escaping (Fault?) -> Void) {
        base.proveMounts(of: launch, done: done)
    }

    package func stopTask(_ task: TaskID, grace: Duration) { base.stopTask(task, grace: grace) }
    package func killTask(_ task: TaskID) { base.killTask(task) }
    package func signalTask(_ task: TaskID, _ number: Int32) -> Bool { base.signalTask(task, number) }
    package func programRuns(_ task: TaskID) -> Bool { base.programRuns(task) }
    package func folder(of tree: FileTree, in launch: TaskLaunch) -> String { base.folder(of: tree, in: launch) }

    package func forecastSignal(_ number: Int32, to task: TaskID) -> SignalForecast {
        base.forecastSignal(number, to: task)
    }

    package func refreshFiles(of task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void) {
        base.refreshFiles(of: task, done: done)
    }

    package func exec(_ task: TaskID, _ launch: ExecLaunch, events: @escaping (ExecEvent) -> Void) -> any Execution {
        base.exec(task, launch, events: events)
    }

    package func logs(
        _ launch: TaskLaunch, _ query: LogQuery, events: @escaping (LogEvent) -> Void
    ) -> (any LogReading)? {
        base.logs(launch, query, events: events)
    }

    package func usage(_ task: TaskID, done: @escaping (Result<TaskUsage, SystemError>) -> Void) {
        base.usage(task, done: done)
    }

    package func searchLogins(_ look: LoginLook, in task: TaskID, done: @escaping (LoginFindings?) -> Void) {
        base.searchLogins(look, in: task, done: done)
    }
}
