import Containers
import DockerJSON
import Model
import Text

/// A model of a container engine: images, volumes, networks and containers, behind a connection that fails.
final class SimulatedEngine {
    struct Network {
        var id: String
        var name: String
        /// The daemon that created the network; `nil`: a person did.
        var node: String?
        /// Whether another network has had the same name.
        var wasDuplicate = false

        var json: JSON {
            ["Id": JSON(id), "Name": JSON(name), "Labels": node == nil ? [:] : [EngineLabel.network: JSON(name)]]
        }
    }

    private unowned let simulation: ContainerSimulation
    var isUp = true
    private(set) var containers: [SimulatedContainer] = []
    private(set) var networks = [Network(id: "n0", name: "external")]
    private(set) var volumes: Set<String> = []
    private var images: Set<ImageName> = []
    /// IDs have equally many digits, so that they sort by age.
    private var newest = 10_000_000

    /// The longest time for which a request or an answer is under way, in milliseconds.
    static let maxDelay: UInt64 = 60_000
    private static let missing = EngineAnswer.failure(.refused(status: 404, "no such object"))

    init(_ simulation: ContainerSimulation) { self.simulation = simulation }

    // MARK: - The connection

    /// Answers exactly once, and never from inside the call.
    func send(_ request: EngineRequest, done: @escaping (EngineAnswer) -> Void) {
        simulation.after(1 + simulation.below(20)) { [self] in
            let answer = transmit(request)
            let delay = simulation.strikes(.lateAnswer) ? longDelay() : simulation.below(20)
            simulation.after(delay) { done(answer) }
        }
    }

    private func transmit(_ request: EngineRequest) -> EngineAnswer {
        let silence = EngineAnswer.failure(.unreachable("silence"))
        if !isUp || simulation.strikes(.lostRequest) { return silence }
        if simulation.strikes(.refusal) { return .failure(.refused(status: 500, "internal error")) }
        if simulation.strikes(.lateRequest) {
            simulation.after(longDelay()) { [self] in if isUp { _ = serve(request) } }
            return silence
        }
        let answer = serve(request)
        if case .startContainer = request, simulation.strikes(.engineCrashInStart) {
            simulation.crashEngine(endingPrograms: false)
        }
        if !isUp || simulation.strikes(.lostAnswer) { return silence }
        return simulation.strikes(.garbledAnswer) ? .failure(.garbled("it is not JSON")) : answer
    }

    private func longDelay() -> UInt64 { simulation.below(simulation.pick([300, 3000, Self.maxDelay])) }

    // MARK: - Requests

    private func serve(_ request: EngineRequest) -> EngineAnswer {
        switch request {
        case .inspectImage(let name), .inspectPodmanImage(let name):
            return images.contains(name) ? .success(["RepoDigests": ["app@sha256:1", "app@sha256:2"]]) : Self.missing
        case .pullImage(let name): images.insert(name)
        case .listImages, .removeImage, .listAllContainers, .inspectVolume, .initPodmanContainer:
            preconditionFailure("no task's life cycle sends \(request)")
        case .createVolume(let mount): volumes.insert(mount.source)
        case .listVolumes: return .success(["Volumes": []])
        case .removeVolume(let name): volumes.remove(name)
        case .listRunning: return listContainers { $0.program == .alive }
        case .listContainers(let label): return listContainers { label == $0.task.label }
        case .listAttached(let network): return listContainers { $0.networks.contains(network) }
        case .createContainer(let name, _): return createContainer(name)
        case .connectContainer(let id, let attachment, _):
            guard let container = container(id), hasNetwork(attachment.network) else { return Self.missing }
            container.networks.append(attachment.network)
        case .startContainer(let id):
            guard let container = container(id), container.status != "removing" else { return Self.missing }
            guard container.networks.allSatisfy(hasNetwork) else { return Self.missing }
            if container.program != .alive { container.startProgram() }
        case .inspectContainer(let id): return container(id).map { .success($0.json) } ?? Self.missing
        case .unpauseContainer(let id): container(id)?.isPaused = false
        case .removeContainer(let id, _): return removeContainer(id)
        case .inspectNetwork(let name):
            let found = networks.filter { $0.name == name }
            guard found.count < 2 else { return .failure(.refused(status: 400, "the name is ambiguous")) }
            return found.first.map { .success($0.json) } ?? Self.missing
        case .listNetworks(let name): return listNetworks { $0.name.hasPrefix(name) }
        case .listOwnNetworks(let node): return listNetworks { $0.node == node }
        case .createNetwork(let recipe, let node): return createNetwork(recipe.name, node: node)
        case .removeNetwork(let id): networks.removeAll { $0.id == id }
        }
        return .done
    }

    // MARK: - Containers

    func container(_ idOrName: String) -> SimulatedContainer? {
        containers.first { $0.id == idOrName || $0.task.needs.name == idOrName }
    }

    private func listContainers(where matches: (SimulatedContainer) -> Bool) -> EngineAnswer {
        .success(.array(containers.filter(matches).map { ["Id": JSON($0.id)] }))
    }

    private func createContainer(_ name: String) -> EngineAnswer {
        guard container(name) == nil else { return .failure(.refused(status: 409, "the name is in use")) }
        guard let task = simulation.tasks.last(where: { $0.needs.name == name }), images.contains(task.needs.image)
        else { return Self.missing }
        return .success(["Id": JSON(addContainer(for: task).id)])
    }

    @discardableResult
    func addContainer(for task: SimulatedContainerTask) -> SimulatedContainer {
        newest += 1
        let container = SimulatedContainer(simulation, task, number: newest)
        containers.append(container)
        return container
    }

    private func removeContainer(_ id: String) -> EngineAnswer {
        guard let container = container(id) else { return Self.missing }
        if container.status == "removing" || container.status == "running" && container.program != .alive {
            return .failure(.refused(status: 409, "container state improper"))
        }
        container.destroyProgram()
        containers.removeAll { $0 === container }
        return .done
    }

    func removeByHand(_ container: SimulatedContainer) {
        container.destroyProgram()
        container.status = "removing"
        simulation.after(simulation.below(300)) { [self] in containers.removeAll { $0 === container } }
    }

    // MARK: - Networks

    private func hasNetwork(_ name: String) -> Bool { networks.contains { $0.name == name } }

    private func listNetworks(where matches: (Network) -> Bool) -> EngineAnswer {
        .success(.array(networks.filter(matches).reversed().map(\.json)))
    }

    private func createNetwork(_ name: String, node: String) -> EngineAnswer {
        guard !hasNetwork(name) else { return .failure(.refused(status: 409, "the network exists")) }
        newest += 3
        let own = Network(id: "n\(newest)", name: name, node: node, wasDuplicate: simulation.strikes(.rivalNetwork))
        networks.append(own)
        if own.wasDuplicate {
            // Another daemon has created the name just before or after, and gives way in the end.
            let rival = Network(
                id: "n\(newest + simulation.pick([-1, 1]))", name: name, node: "rival", wasDuplicate: true)
            networks.append(rival)
            simulation.after(longDelay()) { [self] in
                if networks.contains(where: { $0.id == own.id }) { networks.removeAll { $0.id == rival.id } }
            }
        }
        return .success(["Id": JSON(own.id)])
    }
}
