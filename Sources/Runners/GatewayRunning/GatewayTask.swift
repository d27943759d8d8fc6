import ContainerRunning
import Containers
import Gateways
import Glibc
import HTTP
import HostAccess
import Meanings
import Model
import Platform
import Supervision
import Text
import Wire

/// The Docker socket of one task: carries out the effects of its `GatewayLifecycle`.
final class GatewayTask {
    private let keeper: GatewayKeeper
    private let launch: TaskLaunch
    private unowned let runner: GatewayRunner
    private var lifecycle: GatewayLifecycle
    /// The socket that is mounted, once it is chosen.
    private var source: String?
    private var prepared: ((Result<TaskLaunch, SystemError>) -> Void)?
    private var events: (TaskEvent) -> Void = { _ in }

    init(_ launch: TaskLaunch, runner: GatewayRunner) {
        self.launch = launch
        self.runner = runner
        lifecycle = GatewayLifecycle(keepsSwarm: launch.keepsSwarm)
        keeper = GatewayKeeper(of: launch.task, service: launch.service, options: runner.options, host: runner.host)
    }

    /// - Parameter done: gets the launch with the socket that the task is to have.
    func prepareSocket(done: @escaping (Result<TaskLaunch, SystemError>) -> Void) {
        prepared = done
        runner.finder.whenKnown { [weak self, spec = launch.spec] in self?.inspectVolumes(of: spec) }
    }

    /// `false`: the task has no gateway, and so the engine's own socket if it has any.
    func adoptSocket() -> Bool {
        guard keeper.adoptKeeper() else { return false }
        stepCore(.adopted(isLost: keeper.isLost))
        watchKeeper()
        return true
    }

    func addingSocket(to launch: TaskLaunch) -> TaskLaunch {
        guard let source else { return launch }
        var launch = launch
        launch.spec.mountDockerSocket(from: source)
        launch.gatewaySocket = keeper.socketPath
        return launch
    }

    /// The receiver of the task's events, which passes them on to `events`.
    func interceptEvents(_ events: @escaping (TaskEvent) -> Void) -> (TaskEvent) -> Void {
        self.events = events
        return { [self] in stepCore(.task($0)) }
    }

    func removeSocket() { stepCore(.cleanUp) }

    // MARK: - Effects

    private func stepCore(_ event: GatewayLifecycle.Event) {
        for effect in lifecycle.step(event) { carryOut(effect) }
    }

    private func carryOut(_ effect: GatewayLifecycle.Effect) {
        switch effect {
        case .askEngine(let path): askEngine(at: path) { [weak self] in self?.stepCore(.engineAnswered(isInSwarm: $0)) }
        case .startKeeper(let engine):
            keeper.startKeeper(engine: engine) { [weak self] failure in
                self?.stepCore(failure.map { .keeperFailed($0) } ?? .keeperReady)
            }
        case .mountGateway:
            watchKeeper()
            finishPreparation(with: keeper.socketPath)
        case .mountEngine(let path): finishPreparation(with: path)
        case .refuse(let reason):
            let done = prepared.take()
            runner.host.time.atEndOfTurn { done?(.failure(SystemError("start a task", detail: reason))) }
        case .noteBlindness(let reason):
            warn("its Docker socket is the engine's own, which does not show the cluster: \(reason)")
            runner.noteBlindness(of: launch)
        case .tieKeeper(let pid): if runner.programRuns(launch.task) { keeper.tieKeeper(to: pid) }
        case .removeKeeper: keeper.removeKeeper()
        case .stopTask:
            if let line = keeper.lastError { warn(line) }
            let program = launch.spec.program ?? ProgramSpec()
            runner.stopTask(launch.task, grace: .milliseconds(program.graceMilliseconds))
        case .report(let event): events(event)
        }
    }

    private func warn(_ line: String) { runner.options.warn("task \(launch.name): \(line)") }

    private func watchKeeper() { keeper.onLoss { [weak self] in self?.stepCore(.keeperLost) } }

    private func finishPreparation(with path: String) {
        source = path
        prepared.take()?(.success(addingSocket(to: launch)))
    }

    /// An existing volume keeps its own options, whatever the spec says, and those may bind the engine's folder.
    private func inspectVolumes(of spec: TaskSpec, from index: Int = 0) {
        let mounts = spec.dockerAPI == .discover && spec.container != nil ? spec.program?.mounts ?? [] : []
        guard
            let next = mounts.indices.dropFirst(index).first(where: {
                mounts[$0].type == .volume && !mounts[$0].source.isEmpty
            })
        else { return chooseSocket(for: spec) }
        let name = mounts[next].source
        guard let engine = runner.finder.contact?.engine else { return refuseVolume(name, "there is no engine") }
        engine.requestJSON(HTTPRequest(.get, "volumes", name)) { [weak self] answer in
            var spec = spec
            switch answer {
            case .success(let volume):
                spec.program?.mounts[next].volumeOptions["device"] = volume["Options"]?["device"]?.string
            case .failure(let error): if !error.isMissing { return self?.refuseVolume(name, "\(error)") ?? () }
            }
            self?.inspectVolumes(of: spec, from: next + 1)
        }
    }

    private func refuseVolume(_ name: String, _ why: String) {
        runner.host.time.atEndOfTurn { [weak self] in
            self?.stepCore(.chosen(.refused("the volume \(name) can't be inspected: \(why)")))
        }
    }

    private func chooseSocket(for spec: TaskSpec) {
        let node = runner.finder.surroundings
        // A mount's source may be on a file system that is slow to answer.
        runner.host.work.diskJob {
            SocketChoice(
                spec, node, resolve: { NameResolution.resolved($0) ?? (try? HostPath.resolve($0)) ?? $0 },
                isSocket: { path in HostPath.facts(of: path).map { $0.st_mode & S_IFMT } == S_IFSOCK })
        } done: { [weak self] choice in
            self?.stepCore(.chosen(choice))
        }
    }

    /// Asks anew for each task, since an engine may join or leave a swarm. A silent engine counts as in none.
    private func askEngine(at path: String, isInSwarm: @escaping (Bool) -> Void) {
        Engine.find(at: .unix(path: path), sockets: runner.host.sockets, time: runner.host.time) { found in
            guard case .success(let engine) = found, !engine.isPodman else { return isInSwarm(false) }
            engine.requestJSON(HTTPRequest(.get, "info")) { answer in
                let state = (try? answer.get())?["Swarm"]?["LocalNodeState"]?.string ?? ""
                isInSwarm(!state.isEmpty && state != "inactive")
            }
        }
    }
}
