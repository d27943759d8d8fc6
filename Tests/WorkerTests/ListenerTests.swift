import Meanings
import Model
import Testing
import Wire

@testable import Worker

@Suite struct ListenerTests {
    var bench = Bench()
    var task: StoredTask

    /// A successor whose predecessor listened on the ports 80 and 81.
    init() {
        bench.activate()
        task = bench.task(1)
        task.networks = [TaskNetwork { ($0.network, $0.address) = (Network(), 7) }]
        task.handover = Handover(.arriving, until: .zero)
        task.handover?.ports = [80, 81]
        task.handover?.listenMilliseconds = 60_000
    }

    private var held: HeldTask? { bench.agent.task(task.id) }

    /// - Returns: whether the agent looks again.
    private mutating func find(_ ports: [UInt32]?) -> Bool {
        bench.step(.runner(task.id, .listeners(ports))).names.contains("readListeners")
    }

    @Test mutating func `a successor is ready with its first port, and each other port is held until it opens`() {
        bench.run(task)
        #expect(find([9000]))
        #expect(held?.status.reason == .awaitsListening && held?.networked?.stage == .unready)
        #expect(find([81]))
        #expect(held?.status.state == .running && held?.networked?.stage == .ready)
        #expect(held?.networked?.awaitedPorts == [80])
        #expect(!find([80, 81]))
        #expect(held?.networked?.awaitedPorts == [])
    }

    @Test mutating func `a successor that never listens is ready when the time has passed`() {
        bench.run(task)
        bench.now = bench.now + .seconds(59)
        #expect(find([]) && held?.status.state == .starting)
        bench.now = bench.now + .seconds(1)
        #expect(!find([]) && held?.status.state == .running && held?.networked?.awaitedPorts == [])
    }

    @Test mutating func `a node that can't see the sockets waits for none`() {
        bench.run(task)
        #expect(!find(nil) && held?.status.state == .running)
    }

    @Test mutating func `a health check decides alone`() {
        task.spec?.program?.health = HealthCheck { $0.test = ["CMD", "true"] }
        bench.run(task)
        #expect(held?.status.reason != .awaitsListening && held?.networked?.awaitedPorts == [])
    }

    @Test(arguments: [HandoverStage.asked, .leaving])
    mutating func `a task reports its fixed ports, and those that it has yet to open`(stage: HandoverStage) {
        bench.run(task)
        _ = find([80])
        task.handover = Handover(stage, until: Timestamp(seconds: 5))
        if stage == .leaving { task.desired = .shutdown }
        #expect(bench.step(bench.assignment(2, .incremental, [bench.change(task)])).names.contains("readListeners"))
        _ = find([443, 80, 32768])
        #expect(held?.status.listeners?.ports == [80, 81, 443])
    }

    @Test(arguments: [TaskState.starting, .running])
    func `a restarted agent waits again only for a task that was not ready`(state: TaskState) {
        var (bench, task) = (Bench(), task)
        task.status = TaskStatus { $0.state = state }
        bench.activate(adopted: [AdoptedTask(task: task, found: .program(.started(pid: 7)), shown: [])])
        #expect(bench.agent.task(task.id)?.status.state == state)
    }
}
