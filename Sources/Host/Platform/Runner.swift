import Bytes
import Meanings
import Model

/// All that a runner needs to run one task; never a value.
package struct TaskLaunch: Equatable, Sendable {
    package var task = TaskID.none
    package var service = ServiceID.none
    /// `web.1`, for names that people see.
    package var name = ""
    package var serviceName = ""
    /// The spec as the user wrote it; the fields below are already resolved for this node.
    package var spec = TaskSpec()
    /// For a program on the host: the program first, then its arguments.
    package var arguments: [String] = []
    /// `NAME=value`.
    package var environment: [String] = []
    /// The user that a program on the host runs as; already resolved and allowed. For a container: its engine's `rootOwner`.
    package var uid: UInt32 = 0
    package var gid: UInt32 = 0
    package var groups: [UInt32] = []
    package var directory: String?
    package var hostname = ""
    package var limits = TaskLimits()
    /// The task's stored networks, with its addresses.
    package var networks: [TaskNetwork] = []
    /// The path of the namespace that a host program joins; `nil`: it stays in the host's.
    package var networkNamespace: String?
    /// Whether the container gets its engine's log driver, since its service is new enough and names none.
    package var usesEngineLogs = false
    package var earlierImage: EarlierImage?
    /// Whether an image for another processor is refused, as the node's fault.
    package var mayPassOn = false
    /// `nil`: its unnamed volumes end with it.
    package var keeping: VolumeKeeping?
    /// The signal that asks the task to stop.
    package var stopSignal: Int32 = 15
    /// The task's own file system in memory on the host; its directory is seen at `/run/secrets`.
    package var secretsDirectory: String?
    package var configsDirectory: String?
    /// Standard output and error are appended here; `nil`: thrown away.
    package var logPath: String?
    /// The runner's own records of the task, 0700, kept across restarts of the agent; created by the agent.
    package var stateDirectory = ""
    /// The directories of all daemons on this host, which the task must not see.
    package var maskedPaths: [String] = []
    /// `nil`: the task's host paths are mounted as they are written.
    package var bindGuard: BindGuard?
    /// Where a guarded source is held while the task starts.
    package var bindsDirectory = ""
    /// The socket of the task's gateway: the only path in those directories that a mount may show.
    package var gatewaySocket: String?
    /// Whether the task gets no gateway while its engine is in a swarm: its service is older, and may serve that swarm.
    package var keepsSwarm = false
    /// In a proof: the image that the predecessor runs on this node; empty: it runs none here.
    package var predecessorImage = ""
    package init() {}
}

/// A program to run inside a task.
package struct ExecLaunch: Hashable, Sendable {
    package var arguments: [String] = []
    package var environment: [String] = []
    /// `nil`: the same as the task's.
    package var uid: UInt32?
    package var gid: UInt32?
    /// For containers only: a user that is looked up in the container's own tables; empty: the same as the task's.
    package var user = ""
    package var directory: String?
    /// A terminal of this size; `nil`: three pipes.
    package var terminal: WindowSize?
    package var wantsInput = false
    /// Whether `arguments` name one of the helper's tools instead of a program.
    package var isTool = false
    /// A staged generation, as `TaskFiles.stageFiles` names it, that this program alone finds in place of the task's
    /// files; empty: none. Only for a runner that `showsStaged`, and with the task's own user.
    package var staged: [FileTree: String] = [:]
    /// The staged generation of secrets from which the program gets the task's variables; `nil`: the present one.
    package var stagedVariables: String?
    package init() {}

    /// The code of `ExecEvent.failed` if this task can't be shown a staged generation after all.
    package static let noView: Int32 = 124
}

/// What a signal would do to a task's program at this moment.
package struct SignalForecast: Equatable, Sendable {
    package enum Effect: Equatable, Sendable {
        /// The program has a handler for it, waits for it, or is meant to be ended by it.
        case received
        /// The program shows no handler, but may get the signal in another way.
        case unhandled
        /// The kernel would drop it, or harm the program; with the reason, and what to do.
        case lost(String)
    }

    package var effect: Effect
    /// For how long the program has run.
    package var age: Duration

    package init(_ effect: Effect, age: Duration = .zero) {
        self.effect = effect
        self.age = age
    }
}

/// A program that runs inside a task. After its last event all calls are without effect.
package protocol Execution: AnyObject {
    /// Takes `bytes` over: they are wiped once the program has them, or will not get them. `inputDrained` follows once
    /// it has all that it was given.
    func writeInput(_ bytes: Bytes)
    func endInput()
    func resize(_ size: WindowSize)
    func signal(_ number: Int32)
    /// Pauses or resumes the delivery of output: back-pressure.
    func pauseOutput()
    func resumeOutput()
    /// Kills the program, for when its client is gone.
    func kill()
}

/// A reader of a task's output, which never slows the task. After its last event all calls are without effect.
package protocol LogReading: AnyObject {
    /// Pauses or resumes delivery: back-pressure. One more event may still arrive.
    func pause()
    func resume()
    /// Stops reading for good.
    func stopReading()
}

/// A way to run tasks. On the loop's thread; events come later, never inside the call.
///
/// One runner may wrap another, and must then pass on every call. So no requirement has a default: a wrapper that
/// forgets one does not compile.
package protocol Runner: AnyObject {
    /// "process" or "container"; a node's attribute.
    var name: String { get }
    /// Why tasks can't be run here; `nil`: they can.
    var unavailable: String? { get }
    /// The features that this host has or lacks, for the node's attributes, sorted: ("cgroup", "v1").
    var attributes: [(name: String, value: String)] { get }
    /// The proxies that have the engine's own socket, although they should have a gateway; one for each service.
    var socketFaults: [Fault] { get }
    /// The engine in which the tasks run; `nil`: they are no containers.
    var containerEngine: (any ContainerEngine)? { get }
    /// Whether `exec` can show a program a staged generation at the task's own paths.
    var showsStaged: Bool { get }
    /// Whether a task's processes open its files themselves, as far as this kernel sees.
    var showsOpeners: Bool { get }
    /// Starts the runner, before any other call: removes an earlier agent's leftovers of all tasks except `tasks`, and
    /// calls `changed` whenever `unavailable` or the engine's `volumes` change.
    func startRunner(keeping tasks: [TaskID], changed: @escaping () -> Void)
    /// Makes the task ready to start: image, control group, checks. Fails with a readable reason.
    ///
    /// - Parameter credentials: for the image's registry, in the engine's format; not kept.
    func prepareTask(
        _ launch: TaskLaunch, credentials: SecretBox?, done: @escaping (Result<PreparedTask, SystemError>) -> Void)
    /// Joins the standard streams of a prepared task, before its start. `ended` says that all output has come.
    /// `nil`: the task has no streams, or another client has them.
    func attach(to task: TaskID, events: @escaping (ExecEvent) -> Void) -> (any Execution)?
    /// Checks the host paths that only the runner can find: guarded sources, and the folders of volumes. Creates nothing.
    ///
    /// - Parameter done: gets the reason why the task could not start, or `nil`. May be called inside the call.
    func proveMounts(of launch: TaskLaunch, done: @escaping (Fault?) -> Void)
    /// Starts a prepared task. `events` receives all its later events.
    func startTask(_ launch: TaskLaunch, events: @escaping (TaskEvent) -> Void)
    /// Finds a task that an earlier agent started; reports `started`, or `ended` when it ended meanwhile, or `failed`
    /// when there is no trace of it.
    func adoptTask(_ launch: TaskLaunch, events: @escaping (TaskEvent) -> Void)
    /// The task's folders have a new generation: replaces the files that are mounted into it one by one.
    ///
    /// `done` is called once, when the task sees them or has ended; inside the call if there is nothing to replace.
    func refreshFiles(of task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void)
    /// Asks the task to end, and kills it when `grace` is over. The end comes as an event.
    func stopTask(_ task: TaskID, grace: Duration)
    /// Sends a signal to the task's program; `false`: it does not run.
    func signalTask(_ task: TaskID, _ number: Int32) -> Bool
    func forecastSignal(_ number: Int32, to task: TaskID) -> SignalForecast
    /// `false`: the task's program has ended, although the event may be yet to come.
    func programRuns(_ task: TaskID) -> Bool
    /// The path at which a task sees the folder of `tree`.
    func folder(of tree: FileTree, in launch: TaskLaunch) -> String
    /// Kills the task with all its processes.
    func killTask(_ task: TaskID)
    func exec(_ task: TaskID, _ launch: ExecLaunch, events: @escaping (ExecEvent) -> Void) -> any Execution
    /// Reads the output of a task, even one that has ended and was cleaned up, for which `launch` may hold only the ID
    /// and the log path. `nil`: this runner keeps no output.
    func logs(_ launch: TaskLaunch, _ query: LogQuery, events: @escaping (LogEvent) -> Void) -> (any LogReading)?
    /// A running task's current usage, without a timestamp; a field is `nil` if this host can't measure it.
    func usage(_ task: TaskID, done: @escaping (Result<TaskUsage, SystemError>) -> Void)
    /// Searches the writable mounts of a task that is not cleaned up yet, with its rights. The answer has only `found` and
    /// `reread`; `nil`: the mounts are not known now, or can't be opened.
    func searchLogins(_ look: LoginLook, in task: TaskID, done: @escaping (LoginFindings?) -> Void)
    /// Removes an ended task's leftovers: control groups, records. Calls `done` when none of its processes runs.
    func cleanUp(_ task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void)
}

extension Fault {
    /// With Docker's text.
    package static func missingSource(_ path: String) -> Fault { "bind source path does not exist: \(path)" }
}
