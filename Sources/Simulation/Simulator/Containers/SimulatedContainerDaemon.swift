import Containers
import Model

/// One life of a daemon: its tasks, the real core of their networks, and a model of the sweep for orphans.
final class SimulatedContainerDaemon {
    static let node = "node"
    /// The interval between sweeps, in milliseconds.
    static let sweepInterval: UInt64 = 60_000

    unowned let simulation: ContainerSimulation
    var isAlive = true
    /// The drivers of the tasks that are not cleaned up.
    var drivers: [SimulatedContainerDriver] = []
    var networks = LocalNetworks(node: node)
    private var callers: [Int: (EngineAnswer) -> Void] = [:]
    private var submitted = 0
    private var hasFoundEngine = false

    init(_ simulation: ContainerSimulation) { self.simulation = simulation }

    /// The reason why there is no engine; a daemon keeps an engine that it has found once.
    func findEngine() -> String? {
        if simulation.engine.isUp { hasFoundEngine = true }
        return hasFoundEngine ? nil : "no container engine answers"
    }

    /// Plans an event that is void once this daemon has ended.
    func after(_ milliseconds: UInt64, _ run: @escaping () -> Void) {
        simulation.after(milliseconds) { [self] in if isAlive { run() } }
    }

    func send(_ request: EngineRequest, done: @escaping (EngineAnswer) -> Void) {
        simulation.engine.send(request) { [self] in if isAlive { done($0) } }
    }

    func addDriver(for task: SimulatedContainerTask) -> SimulatedContainerDriver {
        let driver = SimulatedContainerDriver(self, task)
        drivers.append(driver)
        return driver
    }

    func end() {
        isAlive = false
        drivers = []
        callers = [:]
    }

    func sweepOrphans() {
        for container in simulation.engine.containers where container.task.isCleaned {
            send(.removeContainer(container.id)) { _ in }
        }
        after(100) { self.submitJob(.sweep) { _ in } }
        after(Self.sweepInterval) { self.sweepOrphans() }
    }

    // MARK: - Networks

    func submitJob(_ job: LocalNetworks.Job, done: @escaping (EngineAnswer) -> Void) {
        submitted += 1
        callers[submitted] = done
        stepNetworks(.submit(job, number: submitted))
    }

    private func stepNetworks(_ event: LocalNetworks.Event) {
        let effects = networks.step(event)
        simulation.note("networks: \(event) → \(effects)")
        for effect in effects where isAlive {
            switch effect {
            case .ask(let request):
                if case .removeNetwork(let id) = request { checkRemoval(ofNetwork: id) }
                send(request) { self.stepNetworks(.answered($0)) }
            case .wait(let delay): after(delay.milliseconds) { self.stepNetworks(.answered(.done)) }
            case .finish(let number, let answer): callers.removeValue(forKey: number)?(answer)
            }
        }
    }

    private func checkRemoval(ofNetwork id: String) {
        guard let network = simulation.engine.networks.first(where: { $0.id == id }) else { return }
        let isUsed = drivers.contains { $0.checks.usesNetworks && $0.task.networks.contains(network.name) }
        simulation.require(network.node != nil, "E8: \(network.name) is removed, which no daemon created")
        simulation.require(!isUsed || network.wasDuplicate, "E8: \(network.name) is removed while a task uses it")
    }
}
