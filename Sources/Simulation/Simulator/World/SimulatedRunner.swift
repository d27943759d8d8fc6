import Bytes
import Containers
import Masking
import Meanings
import Model
import Platform
import UnnamedVolumes
import Wire

/// A task's program on a simulated host: survives the agent, but not a power loss.
package final class SimulatedProgram {
    package let launch: TaskLaunch
    /// How the program ended; `nil` while it runs.
    package internal(set) var ended: (code: Int32, reason: String)?
    /// Whether it has begun to run.
    package internal(set) var isStarted = false
    /// Whether it was asked to stop.
    var isStopping = false
    /// The start in world time, in microseconds.
    package internal(set) var startedAt: UInt64 = 0
    /// The event handler of the current agent's runner.
    var events: ((TaskEvent) -> Void)?
    /// Makes the program end by itself.
    var exit: (_ code: Int32, _ afterMicroseconds: UInt64) -> Void = { _, _ in }
    fileprivate weak var process: SimulatedProcess?

    fileprivate init(_ launch: TaskLaunch) { self.launch = launch }

    package var isAlive: Bool { ended == nil }
    var places: [String] { (launch.spec.program?.mounts ?? []).compactMap(\.place) }
    /// The build of its image.
    fileprivate(set) var image = ""
    /// `nil`: it is no container, or the scenario has no volumes.
    fileprivate(set) var mounts: SimulatedMounts?
}

/// Runs tasks that do nothing, some of which fail by themselves or do not end when they are asked to.
package final class SimulatedRunner: Runner, ContainerEngine {
    package let name: String
    package var unavailable: String? { fault?.text }
    /// As the runner has last found it: an engine is polled.
    package private(set) var fault: Fault?
    package private(set) var volumes: NodeVolumes?
    package var unnamedVolumes: (any UnnamedVolumeKeeper)? { keeper }
    private let process: SimulatedProcess
    /// The builds of the prepared tasks.
    private var builds: [TaskID: String] = [:]
    /// The preparations that wait for a slow pull.
    private var pulling: [TaskID: (Result<PreparedTask, SystemError>) -> Void] = [:]
    private var host: SimulatedHost { process.host }
    private var world: SimulatedWorld { process.world }
    private var changed: () -> Void = {}
    private let engine: SimulatedVolumeEngine
    /// `nil`: its tasks have no volumes.
    private let keeper: VolumeKeeper?

    package init(_ process: SimulatedProcess, name: String = "process") {
        self.process = process
        self.name = name
        engine = SimulatedVolumeEngine(process)
        let hasVolumes = name == "container" && process.world.hasDatabases
        keeper = hasVolumes ? VolumeKeeper(process, engine, stateDirectory: SimulatedLife.state) : nil
    }

    package var containerEngine: (any ContainerEngine)? { name == "container" ? self : nil }

    package var attributes: [(name: String, value: String)] {
        keeper == nil ? [] : [(NodeDescription.engineAttribute, "simulated")]
    }

    private static let deadEngine = Fault(.engineFailed, text: "the engine is dead")
    private var needsDeadEngine: Bool { name == "container" && host.isEngineDead }

    /// Ends no program: the host keeps track of those.
    package func startRunner(keeping tasks: [TaskID], changed: @escaping () -> Void) {
        guard name == "container", world.hasMortalEngines || world.hasDatabases else { return }
        for orphan in host.files.engineDisk.containers.keys where !tasks.contains(orphan) {
            engine.removeContainer(of: orphan, keepsVolumes: true)
        }
        self.changed = changed
        keeper?.startKeeping(changed: changed)
        pollEngine()
    }

    private func pollEngine() {
        world.plan(after: 2_000_000, in: process) { [self] in
            if exchange(&fault, with: needsDeadEngine ? Self.deadEngine : nil) != fault { changed() }
            listVolumes()
            pollEngine()
        }
    }

    private func listVolumes() {
        guard let keeper else { return }
        let found = NodeVolumes { $0.local = host.files.engineDisk.volumes.keys.sorted() }
        guard exchange(&volumes, with: found) != found else { return }
        changed()
        keeper.noteEngineChange()
    }

    package func listPlaces(done: @escaping (EnginePlaces?) -> Void) {
        guard keeper != nil else { return done(nil) }
        engine.listPlaces { [self] places in
            listVolumes()
            done(places)
        }
    }

    package func prepareTask(
        _ launch: TaskLaunch, credentials: SecretBox?, done: @escaping (Result<PreparedTask, SystemError>) -> Void
    ) {
        keeper?.admitTask(launch)
        let isSlow = pullTime(of: launch) > 0
        if isSlow { pulling[launch.task] = done }
        world.plan(after: 100 + world.below(1000) + pullTime(of: launch), in: process) { [self] in
            guard !isSlow || pulling.removeValue(forKey: launch.task) != nil else { return }
            guard !needsDeadEngine else {
                return done(
                    .failure(SystemError("prepare", launch.name, reason: .engineFailed, detail: Self.deadEngine.text)))
            }
            guard world.below(1000) >= host.failuresInThousand else {
                return done(.failure(SystemError("prepare", launch.name, detail: "the host is not well")))
            }
            let result = fetchImage(of: launch, credentials)
            if world.build > 0 { builds[launch.task] = try? result.get().imageDigest }
            guard let keeper, case .success(let prepared) = result else { return done(result) }
            createContainer(launch, prepared, keeper, done: done)
        }
    }

    private func createContainer(
        _ launch: TaskLaunch, _ fetched: PreparedTask, _ keeper: VolumeKeeper,
        done: @escaping (Result<PreparedTask, SystemError>) -> Void
    ) {
        let image = "\(launch.spec.container?.image ?? "")/\(fetched.imageDigest)"
        let targets = engine.unnamedTargets(of: launch, image: image)
        let mounted = (launch.spec.program?.mounts ?? []).map(\.target)
        keeper.attachVolumes(to: launch.task, at: targets, beside: mounted, image: image) { [self] result in
            guard case .success(let attached) = result else { preconditionFailure("a simulated engine has failed") }
            engine.createContainer(launch, image: image, attached: attached.names)
            var prepared = fetched
            prepared.volumeNotice = attached.notices.joined(separator: "; ")
            prepared.keepsData = attached.hasKeptVolume
            prepared.sharesKeptVolume = attached.sharesKeptVolume
            done(.success(prepared))
        }
    }

    package func proveTask(
        _ launch: TaskLaunch, credentials: SecretBox?, done: @escaping (Result<PreparedTask, ProofFailure>) -> Void
    ) {
        world.plan(after: 100 + world.below(1000) + pullTime(of: launch), in: process) { [self] in
            guard flaw(of: launch) != .port || world.below(2) == 0 else {
                return done(.failure(ProofFailure(SystemError("open", "a port", detail: "another program holds it"))))
            }
            done(fetchImage(of: launch, credentials).mapError { ProofFailure($0) })
        }
    }

    private func flaw(of launch: TaskLaunch) -> ImageFlaw? { launch.spec.container.flatMap { ImageFlaw(of: $0.image) } }

    /// In microseconds. A host shares the layers of all images that have the same tag.
    private func pullTime(of launch: TaskLaunch) -> UInt64 {
        guard flaw(of: launch) == .slow else { return 0 }
        let tag = ImageName(launch.spec.container?.image ?? "").tag ?? ""
        let end = host.pullEnds[tag] ?? world.now + ImageFlaw.slowPullSeconds * 1_000_000
        host.pullEnds[tag] = end
        return end - min(end, world.now)
    }

    /// An image whose tag is `typo` does not exist. The others have no digest, as if they were built on the nodes.
    private func fetchImage(of launch: TaskLaunch, _ credentials: SecretBox?) -> Result<PreparedTask, SystemError> {
        var prepared = PreparedTask()
        guard world.build > 0, let container = launch.spec.container else { return .success(prepared) }
        guard container.registry == nil || credentials == world.login else {
            return .failure(SystemError("pull", container.image, detail: "the login is refused"))
        }
        guard ImageName(container.image).tag != "typo", flaw(of: launch) != .missing else {
            return .failure(SystemError("pull", container.image, detail: "there is no such tag"))
        }
        guard flaw(of: launch) != .processor else {
            return .failure(SystemError("run", container.image, detail: "it is for another processor"))
        }
        prepared.imageDigest = launch.earlierImage?.image ?? "build-\(world.build)"
        return .success(prepared)
    }

    package func startTask(_ launch: TaskLaunch, events: @escaping (TaskEvent) -> Void) {
        guard ![.port, .mount].contains(flaw(of: launch)) else {
            keeper?.noteContainer(of: launch.task)
            return world.plan(after: 1000 + world.below(4000), in: process) {
                events(.failed(reason: "the engine could not start the container"))
            }
        }
        let program = SimulatedProgram(launch)
        program.image = builds.removeValue(forKey: launch.task) ?? ""
        program.mounts = host.files.engineDisk.containers[launch.task]
        keeper?.noteContainer(of: launch.task)
        program.events = events
        program.process = process
        host.programs[launch.task] = program
        world.plan(after: 1000 + world.below(4000)) { [self] in runProgram(program) }
    }

    private func runProgram(_ program: SimulatedProgram) {
        guard isHere(program), program.isAlive else { return }
        program.isStarted = true
        program.startedAt = world.now
        world.started?(host, program)
        program.exit = { [self, unowned program] code, microseconds in
            endProgram(program, after: microseconds, code: code, reason: code == 0 ? "" : "it failed")
        }
        world.behaviour?.programStarted(program, on: host)
        notifyAgent(program, .started(pid: 100))
        guard name != GrantSpec.runner, world.below(1000) < host.failuresInThousand * 20 else { return }
        endProgram(program, after: world.below(20_000_000), code: 1, reason: "it failed")
    }

    package func adoptTask(_ launch: TaskLaunch, events: @escaping (TaskEvent) -> Void) {
        keeper?.admitTask(launch)
        let program = host.programs[launch.task]
        program?.events = events
        program?.process = process
        world.plan(after: 100 + world.below(1000), in: process) {
            guard let program else { return events(.failed(reason: "there is no trace of it")) }
            if let ended = program.ended { return events(.ended(code: ended.code, reason: Fault(text: ended.reason))) }
            if program.isStarted { events(.started(pid: 100)) }
        }
    }

    package func abandonPreparation(of task: TaskID) {
        pulling.removeValue(forKey: task)?(.failure(SystemError("pull", "an image", detail: "it was given up")))
    }

    package func stopTask(_ task: TaskID, grace: Duration) {
        guard let program = host.programs[task], program.isAlive else { return }
        program.isStopping = true
        if world.hasDatabases {
            endProgram(program, after: grace.milliseconds * (500 + world.below(500)), code: 0, reason: "")
        } else if world.below(5) == 0 {
            endProgram(program, after: grace.milliseconds * 1000, code: 137, reason: "")
        } else {
            endProgram(program, after: 500 + world.below(50_000), code: 143, reason: "")
        }
    }

    package func signalTask(_ task: TaskID, _ number: Int32) -> Bool {
        guard let program = host.programs[task], program.isAlive, program.isStarted else { return false }
        world.behaviour?.programTold(task, on: host)
        return true
    }

    package func killTask(_ task: TaskID) {
        if let program = host.programs[task], program.isAlive { endProgram(program, after: 200, code: 137, reason: "") }
    }

    package func exec(_ task: TaskID, _ launch: ExecLaunch, events: @escaping (ExecEvent) -> Void) -> any Execution {
        world.plan(after: 500 + (world.behaviour == nil ? 0 : world.below(300_000)), in: process) { [self] in
            guard !needsDeadEngine else { return events(.unreachable(reason: Self.deadEngine)) }
            guard let behaviour = world.behaviour, host.programs[task]?.isAlive == true else {
                return events(.failed(code: 126, reason: "nothing runs in a simulation"))
            }
            events(.started)
            events(.ended(code: behaviour.runCommand(launch.arguments, in: task, staged: host.staged[task], on: host)))
        }
        return NoExecution()
    }

    package func logs(_ launch: TaskLaunch, _ query: LogQuery, events: @escaping (LogEvent) -> Void) -> (
        any LogReading
    )? {
        world.plan(after: 500, in: process) { events(.ended) }
        return NoReading()
    }

    package func usage(_ task: TaskID, done: @escaping (Result<TaskUsage, SystemError>) -> Void) {
        world.plan(after: 100, in: process) { done(.success(TaskUsage())) }
    }

    package func searchLogins(_ look: LoginLook, in task: TaskID, done: @escaping (LoginFindings?) -> Void) {
        world.plan(after: 1000 + world.below(50_000), in: process) { [self] in
            guard !needsDeadEngine, let program = host.programs[task] else { return done(nil) }
            let files = world.behaviour?.writtenFiles(of: program, on: host) ?? [:]
            let sought = SoughtLogins(look.logins)
            var findings = LoginFindings()
            findings.reread = look.paths
            for (path, content) in files.sorted(by: { $0.key < $1.key })
            where look.budget > .zero || look.paths.contains(path) {
                let logins = unsafe content.withUnsafeBytes { unsafe sought.logins(in: $0) }
                findings.found += logins.map { FoundLogin($0, in: path) }
            }
            done(findings)
        }
    }

    package func cleanUp(_ task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void) {
        killTask(task)
        pulling[task] = nil
        world.plan(after: 1000 + world.below(2000), in: process) { [self] in
            host.programs[task] = nil
            guard let keeper else { return done(.success(())) }
            keeper.planRemoval(of: task) { [self] plan in
                engine.removeContainer(of: task, keepsVolumes: plan != .success(false))
                keeper.releaseTask(task)
                done(.success(()))
            }
        }
    }

    private func isHere(_ program: SimulatedProgram) -> Bool { host.programs[program.launch.task] === program }

    private func endProgram(_ program: SimulatedProgram, after microseconds: UInt64, code: Int32, reason: String) {
        world.plan(after: microseconds) { [self] in
            guard isHere(program), program.isAlive else { return }
            program.ended = (code, reason)
            notifyAgent(program, .ended(code: code, reason: Fault(text: reason)))
        }
    }

    /// Sends an event to the current agent, if there is one.
    private func notifyAgent(_ program: SimulatedProgram, _ event: TaskEvent) {
        guard let process = program.process, process.isAlive else { return }
        world.plan(after: 50, in: process) { program.events?(event) }
    }
}

// MARK: - What is not simulated

extension SimulatedRunner {
    package var socketFaults: [Fault] { [] }
    package var showsStaged: Bool { false }
    package var showsOpeners: Bool { true }
    package func attach(to task: TaskID, events: @escaping (ExecEvent) -> Void) -> (any Execution)? { nil }
    package func proveMounts(of launch: TaskLaunch, done: @escaping (Fault?) -> Void) { done(nil) }
    package func forecastSignal(_ number: Int32, to task: TaskID) -> SignalForecast { SignalForecast(.received) }
    package func programRuns(_ task: TaskID) -> Bool { true }
    package func folder(of tree: FileTree, in launch: TaskLaunch) -> String { tree.folder }

    package func refreshFiles(of task: TaskID, done: @escaping (Result<Void, SystemError>) -> Void) {
        done(.success(()))
    }

    package var volumesFault: Fault? { nil }
    package var images: (any ImageKeeper)? { nil }
    package var keptLinks: [KeptLink] { [] }
    package func refreshSettings(done: @escaping () -> Void) { done() }
    package var rootOwner: (uid: UInt32, gid: UInt32) { (0, 0) }
    package func surveyEngine(examining ids: Set<String>, done: @escaping (EngineSurvey) -> Void) { done(.noEngine) }
    package func hasMoved(_ tag: String, from image: String, done: @escaping (Bool) -> Void) { done(false) }
    package func findStrangers(in task: TaskID, done: @escaping (Bool) -> Void) { done(false) }
}

private final class NoExecution: Execution {
    func writeInput(_ bytes: Bytes) {}
    func endInput() {}
    func resize(_ size: WindowSize) {}
    func signal(_ number: Int32) {}
    func pauseOutput() {}
    func resumeOutput() {}
    func kill() {}
}

private final class NoReading: LogReading {
    func pause() {}
    func resume() {}
    func stopReading() {}
}
