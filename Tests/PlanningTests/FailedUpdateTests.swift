import Meanings
import Model
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport
@testable import Store

/// A failed update leaves its service running (M5, M11), and a good one spreads it again.
struct FailedUpdateTests {
    private static let paces: [(FailureAction, Double)] = [
        (.pause, 0), (.pause, 1), (.rollback, 0), (.rollback, 1), (.continue, 0),
    ]

    private func endState(_ action: FailureAction, _ ratio: Double) -> UpdateState {
        action == .rollback && ratio == 0 ? .rollbackCompleted : .paused
    }

    // MARK: Spreading

    @Test(arguments: [UInt64(0), 1, 2])
    func `a stop-first update spreads the replicas`(parallelism: UInt64) {
        let pace = World.config(parallelism: parallelism, monitor: 500)
        var world = World(provers: 2, piledWith: World.container(replicas: 4, update: pace))
        #expect(world.nodeNumbers == [1, 1, 1, 1])
        world.update(World.container("2", replicas: 4, update: pace))
        world.prove()
        #expect(world.nodeNumbers.sorted() == [1, 1, 2, 2] && world.status?.state == .completed)
        let spread = world.nodeNumbers
        world.update(World.container("3", replicas: 4, update: pace))
        world.prove()
        #expect(world.nodeNumbers == spread)
    }

    @Test func `a task stays on its node if the better one fails the proof`() {
        var world = World(provers: 2, piledWith: World.container(replicas: 4))
        world.update(World.container("2", replicas: 4))
        #expect(world.prove { node, _ in node == 2 ? "no such image" : "" } == 3)
        #expect(world.nodeNumbers == [1, 1, 1, 1] && world.status?.state == .completed)
    }

    @Test func `a task with a volume is not moved for balance`() {
        var world = World(provers: 2, piledWith: World.database())
        world.report(1, volumes: ["data"], places: [PlaceFacts { $0.name = "data" }])
        world.crowd(1)
        var next = world.spec
        next.task?.container?.image = "db:2"
        world.update(next)
        world.prove()
        #expect(world.nodeNumbers == [1] && world.status?.state == .completed)
    }

    @Test(arguments: ["data", "/srv/data"])
    func `replicas that share a volume or folder stay with it`(source: String) {
        var world = World(provers: 2, piledWith: World.database(source, replicas: 2))
        world.forceRun()
        world.prove()
        #expect(world.nodeNumbers == [1, 1] && world.status?.state == .completed)
    }

    // MARK: Proofs

    @Test(arguments: paces)
    func `a failed proof stops no task, and the update ends`(action: FailureAction, ratio: Double) {
        let pace = World.config(action: action, monitor: 500, ratio: ratio)
        var world = World(provers: 2, piledWith: World.container(replicas: 3, update: pace))
        world.update(World.container("2", replicas: 3, update: pace))
        #expect(world.prove { _, _ in "no such image" } == 3)
        #expect(world.status?.state == endState(action, ratio) && world.images == ["app:1", "app:1", "app:1"])
    }

    @Test func `with continue, the other slots are updated, and the pause names the rest`() {
        let pace = World.config(action: .continue, monitor: 500)
        var world = World(provers: 1, piledWith: World.container(replicas: 3, update: pace))
        world.update(World.container("2", replicas: 3, update: pace))
        world.prove { _, slot in slot == 2 ? "" : "no such folder" }
        #expect(world.images == ["app:1", "app:2", "app:1"] && world.status?.state == .paused)
        #expect(world.status?.message.hasPrefix("update paused, since it could not replace web.1, web.3: ") == true)
    }

    @Test func `a proof without an answer stops no task, and is a problem after 15 minutes`() throws {
        var world = World(provers: 1, piledWith: World.container())
        world.update(World.container("2"))
        world.skip(minutes: 14)
        #expect(world.problems.isEmpty)
        world.skip(minutes: 2)
        let problem = try #require(world.problems(.changeStalled).first)
        #expect(problem.sentence.hasSuffix("task web.1 runs on, since node n1 is still pulling app:2"))
        #expect(problem.advice.hasSuffix("conclave service rollback web") && world.images == ["app:1"])
        world.prove()
        #expect(world.images == ["app:2"] && world.problems.isEmpty)
    }

    @Test func `a reservation that no node can meet stops no task`() {
        var world = World(provers: 2, piledWith: World.container())
        var next = world.spec
        next.task?.reservations = Resources { $0.memoryBytes = 1 << 50 }
        world.update(next)
        #expect(world.prove() == 1)
        #expect(world.status?.state == .paused && world.status?.message.contains("insufficient resources") == true)
    }

    @Test func `a task on the only node is not stopped while that node is paused`() {
        var world = World(provers: 1, piledWith: World.container())
        world.set(1, .pause)
        world.update(World.container("2"))
        #expect(world.prove(for: 700) == 1)
        #expect(world.status?.state == .paused)
    }

    // MARK: What only a start shows

    @Test(arguments: paces)
    func `the earlier spec runs again where the new program never began`(action: FailureAction, ratio: Double) {
        let pace = World.config(action: action, monitor: 500, ratio: ratio)
        var world = World(provers: 2, piledWith: World.container(replicas: 2, update: pace))
        world.update(World.container("2", replicas: 2, .rejected, update: pace))
        world.prove()
        #expect(world.images == ["app:1", "app:1"] && world.status?.state == endState(action, ratio))
        #expect(ratio == 0 || world.status?.message.contains("could not replace web.1, web.2: ") == true)
        // That holds for a later crash too.
        world.crashPrograms()
        #expect(world.images == ["app:1", "app:1"])
    }

    @Test func `the earlier spec comes back without any history of tasks`() {
        var world = World(provers: 1, piledWith: World.container())
        world.store.cluster?.spec = ClusterSpec { $0.taskHistory = 0 }
        world.elect(7)
        world.update(World.container("2", .rejected))
        world.prove()
        #expect(world.images == ["app:1"] && world.status?.state == .paused)
    }

    @Test func `a task that crashes during a slow pull comes back, and is replaced once the image is there`() {
        var world = World(provers: 1, piledWith: World.container())
        world.settle(120)
        world.update(World.container("2"))
        world.settle()
        world.crashPrograms()
        #expect(world.images == ["app:1"] && world.status?.state == .updating)
        world.prove()
        #expect(world.images == ["app:2"] && world.status?.state == .completed)
    }

    @Test func `the earlier spec comes back if the proved node is lost while the old task stops`() throws {
        var spec = World.container("1", .stubborn)
        spec.task?.placement?.constraints = ["node.hostname==n1"]
        var world = World(provers: 2, piledWith: spec)
        let old = try #require(world.running.first)
        spec.task?.placement?.constraints = ["node.hostname==n2"]
        world.update(spec)
        world.prove(for: 20)
        world.set(2, .pause)
        world.finish([old], as: .shutdown)
        world.settle(700)
        #expect(world.nodeNumbers == [1] && world.status?.state == .paused)
    }

    @Test func `an outage stays a problem through the rollback of a task that never ran`() {
        var world = World(provers: 1, piledWith: World.container())
        world.update(World.container("2", .hangs))
        world.prove(for: 20)
        world.skip(minutes: 6)
        #expect(world.problems(.serviceBelowReplicas).count == 1)
        world.rollBack()
        world.plan()
        #expect(world.problems(.serviceBelowReplicas).count == 1)
    }

    @Test func `a program that began and crashed does not bring the earlier spec back`() {
        var world = World(provers: 1, piledWith: World.container())
        world.update(World.container("2", .fails))
        world.prove()
        #expect(world.status?.state == .paused)
        #expect(world.store.allTasks.filter(\.isActive).allSatisfy { $0.spec?.container?.image == "app:2" })
    }

    @Test func `a corrected spec follows the one that came back`() {
        var world = World(provers: 1, piledWith: World.container())
        world.update(World.container("2", .rejected))
        world.prove()
        world.update(World.container("3"))
        world.prove()
        #expect(world.images == ["app:3"] && world.status?.state == .completed)
        world.rollBack()
        world.prove()
        #expect(world.images == ["app:1"])
    }
}
