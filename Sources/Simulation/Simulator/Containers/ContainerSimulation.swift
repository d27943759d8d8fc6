import Bytes

/// The containers of one node: the real `ContainerLifecycle` and `LocalNetworks` against a model of an engine.
///
/// Tasks come and are stopped at any moment, while requests fail, the engine crashes and the daemon restarts.
/// `ContainerChecks` checks each effect. At the end everything is healed: all tasks must end and leave nothing behind,
/// and new tasks must then run without any failure (E9). Time is in milliseconds.
package final class ContainerSimulation {
    /// The situations that are counted, to show that a run reaches them.
    package enum Situation: CaseIterable, Sendable {
        case exitCodeReported, exitCodeLost, endedBeforeFound, stoppedWhileStarting, unpaused
        case adoptedWithoutEngine, adoptedThroughEngine, soughtByLabel, cleanUpFailed
    }

    private let seed: UInt64
    private var random: SplitMix
    private var schedule = Schedule<() -> Void>()
    private var seconds: UInt64 = 0
    /// The newest lines of the trace, which are formatted only after a failure.
    private var story: [() -> String] = []
    private var violation: String?
    /// Whether every event is printed as it happens.
    package var isTraced = false

    private(set) lazy var engine = SimulatedEngine(self)
    private(set) lazy var daemon = SimulatedContainerDaemon(self)
    private(set) var tasks: [SimulatedContainerTask] = []
    var boot = "first"
    /// The kinds of fault in this run. With all kinds all the time, hardly a task would get far.
    private(set) var faults: Set<Fault> = []
    /// Whether the last fault, and every request that it delayed, has passed.
    private(set) var isCalm = false

    /// The number of events so far, and the simulated time that they took.
    package private(set) var events = 0
    package private(set) var milliseconds: UInt64 = 0
    package private(set) var situations: [Situation: Int] = [:]
    package internal(set) var struck: [Fault: Int] = [:]

    private static let maxTasks = 6
    private static let storyLines = 60

    package init(seed: UInt64) {
        self.seed = seed
        random = SplitMix(seed: seed)
        faults = Set(Fault.allCases.filter { _ in below(2) == 0 })
    }

    /// Lets `seconds` of faults and tasks pass, heals everything, and runs some more tasks.
    package func run(seconds: UInt64) throws(ClusterSimulation.Failure) {
        self.seconds = seconds
        defer {
            // Planned events and the story refer to the simulation, and would keep it alive.
            schedule = Schedule()
            story = []
            daemon.end()
        }
        daemon.sweepOrphans()
        while milliseconds < seconds * 1000 {
            addTask(stoppedAfter: below(pick([400, 400, 5000, 40_000])))
            try pass(below(300))
            injectFaults()
            try pass(below(700))
        }
        faults = []
        try settle()
        isCalm = true
        for _ in 1...Self.maxTasks { addTask(stoppedAfter: 5000) }
        try settle()
    }

    /// Waits for the last stop, outage and delayed request, and then for a sweep.
    private func settle() throws(ClusterSimulation.Failure) {
        try pass(2 * SimulatedEngine.maxDelay + SimulatedContainerDaemon.sweepInterval)
        for task in tasks { task.require(task.isCleaned, "E9: a task does not end") }
        require(engine.containers.isEmpty, "E9: a container is left")
        require(engine.networks.allSatisfy { $0.node != SimulatedContainerDaemon.node }, "E9: a network is left")
        try pass(0)
    }

    private func pass(_ duration: UInt64) throws(ClusterSimulation.Failure) {
        var isOver = false
        after(duration) { isOver = true }
        while !isOver, violation == nil, let event = schedule.popNextEvent() {
            events += 1
            milliseconds = schedule.now
            event()
        }
        guard let violation else { return }
        throw ClusterSimulation.Failure(
            what: violation, story: story.suffix(Self.storyLines).map { $0() },
            repetition: "Tools/simulate --containers --seed \(seed) --seconds \(seconds)")
    }

    // MARK: - Tasks and daemons

    private func addTask(stoppedAfter delay: UInt64) {
        guard daemon.isAlive, engine.isUp, daemon.drivers.count < Self.maxTasks else { return }
        let task = SimulatedContainerTask(self, number: tasks.count + 1)
        tasks.append(task)
        if strikes(.leftover) { engine.addContainer(for: task) }
        daemon.addDriver(for: task).prepareTask()
        after(delay) { [self] in
            task.isWanted = false
            daemon.drivers.first { $0.task === task }?.stopTask()
        }
    }

    /// Ends the daemon at once. The next one knows only the tasks' records.
    func restartDaemon() {
        guard daemon.isAlive else { return }
        daemon.end()
        after(below(pick([20, 2000]))) { [self] in
            note("the daemon starts")
            daemon = SimulatedContainerDaemon(self)
            for task in tasks where !task.isCleaned && daemon.isAlive { daemon.addDriver(for: task).adoptTask() }
            daemon.after(0, daemon.sweepOrphans)
        }
    }

    // MARK: - Time, chance and observations

    func after(_ delay: UInt64, _ run: @escaping () -> Void) { schedule.plan(at: milliseconds + delay, run) }

    /// A number below `bound`.
    func below(_ bound: UInt64) -> UInt64 { random.next() % bound }

    func pick<T>(_ list: [T]) -> T { list[Int(below(UInt64(list.count)))] }

    func count(_ situation: Situation) { situations[situation, default: 0] += 1 }

    func require(_ holds: Bool, _ what: @autoclosure () -> String) {
        if !holds, violation == nil { violation = "at \(milliseconds) ms: \(what())" }
    }

    func note(_ text: @autoclosure @escaping () -> String) {
        let line = { [milliseconds] in "\(milliseconds) ms: \(text())" }
        if isTraced { print(line()) }
        if story.count == 2 * Self.storyLines { story.removeFirst(Self.storyLines) }
        story.append(line)
    }
}
