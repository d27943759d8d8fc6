import Bytes
import Model
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

@Suite struct RolloutTests {
    @Test func `tasks without a reaction get a version with the entry that makes it`() {
        var world = World(replicas: 3, nil)
        world.roll()
        #expect(world.versions == [2, 2, 2] && world.rollout.batches.first?.index == world.rollout.attempt)
    }

    @Test func `a confirmation costs a look at its task, and only the last one a look at all`() {
        var world = World(replicas: 20, nil)
        world.roll()
        var reported = world
        reported.report()
        let plans = world.running.map { task in
            world.ledger[task.id] = reported.ledger[task.id]
            return world.planner.plan(
                world.store, observed: world.observed, ledger: world.ledger, changedTasks: [task.id], at: world.now)
        }
        #expect(plans.dropLast().allSatisfy { $0.isEmpty && $0.lookedTasks == 1 })
        #expect(plans.last?.rollouts.map(\.state) == [.monitoring])
    }

    @Test func `the check of O7 finds a wait that has missed its news`() {
        var world = World(replicas: 2, nil)
        world.roll()
        var reported = world
        reported.report()
        let rules = [world.ledger, reported.ledger].map { ledger in
            _ = world.planner.plan(
                world.store, observed: world.observed, ledger: ledger, changedTasks: [], at: world.now)
            return world.planner.brokenInvariant(world.store, observed: world.observed, ledger: ledger, at: world.now)
        }
        #expect(rules.map { $0?.prefix(2) } == [nil, "O7"])
    }

    @Test func `a job that has finished is not run again for a version`() {
        var world = World(replicas: 2, Reaction { $0.restart = true })
        var spec = world.spec
        spec.task?.restart = RestartPolicy { $0.condition = .none }
        world.update(spec)
        world.settle()
        let (job, status) = (world.running[0].id, TaskStatus { ($0.state, $0.since) = (.complete, world.now) })
        world.run(.changeTasks(ChangeTasks { $0.changes = [TaskChange { ($0.id, $0.status) = (job, status) }] }))
        world.roll { $0.parallelism = 0 }
        world.settle()
        #expect(world.versions == [2])
    }

    @Test func `a canary that is being replaced has not passed`() {
        var world = World(replicas: 3)
        world.roll(canary: 1) { $0.monitorMilliseconds = 0 }
        var spec = world.spec
        spec.task?.forceUpdate += 1
        world.update(spec)
        world.settle()
        #expect(world.versions == [2, 1, 1] && world.rollout.batches.map(\.settled) == [.zero])
    }

    @Test(arguments: [false, true])
    func `a canary's replacement is monitored for the whole time`(fails: Bool) {
        var world = World(replicas: 1)
        world.roll(canary: 1)
        world.report()
        world.settle(40)
        let first = world.running[0]
        world.set(first.nodeID.high, .drain)
        #expect(world.settle(within: 60) { $0.running.contains { $0.id != first.id } })
        world.report()
        world.settle(45)
        #expect(world.rollout.state == .monitoring)
        if fails { world.fail(slot: 1) } else { world.settle(6) }
        #expect(world.rollout.state == (fails ? .rolledBack : .completed))
    }

    @Test(arguments: [(0, [1, 2, 1]), (60, [2, 1, 1])] as [(Int, [UInt64])])
    func `a task that has just failed is not the canary while another is sound`(steps: Int, versions: [UInt64]) {
        var world = World(replicas: 3)
        world.fail(slot: 1)
        #expect(world.settle(within: 100) { $0.running.count == 3 })
        world.settle(steps)
        world.roll(canary: 1)
        #expect(world.versions == versions)
    }

    @Test func `a canary that is scaled away is followed by another`() {
        var world = World(replicas: 4)
        world.roll(canary: 1) { $0.parallelism = 0 }
        let canary = world.running.filter { $0.slot == 1 }.map { task in
            TaskChange { ($0.id, $0.desired) = (task.id, .remove) }
        }
        world.scale(3)
        world.run(.changeTasks(ChangeTasks { $0.changes = canary }))
        world.settle()
        #expect(world.versions.sorted() == [1, 1, 2])
        world.report()
        world.settle(49)
        #expect(world.versions.sorted() == [1, 1, 2])
        world.settle(2)
        #expect(world.versions == [2, 2, 2])
    }

    @Test(arguments: [TaskState.rejected, .failed])
    func `a canary that ends is followed by another, although its failure is allowed`(state: TaskState) {
        var world = World(replicas: 4)
        world.roll(canary: 1) { ($0.parallelism, $0.maxFailureRatio, $0.monitorMilliseconds) = (0, 0.5, 100) }
        var status = TaskStatus { ($0.state, $0.since, $0.error) = (state, world.now, "its host is out of order") }
        if state == .failed { (status.started, status.exitCode) = (world.now, 1) }
        let canary = world.running.filter { $0.slot == 1 }.map { task in
            TaskChange { ($0.id, $0.status) = (task.id, status) }
        }
        world.run(.changeTasks(ChangeTasks { $0.changes = canary }))
        world.settle(20)
        #expect(world.versions == [2, 1, 1])
    }

    @Test func `a rollout whose canary can't be replaced pauses, and completes untried only on request`() {
        var world = World(replicas: 2)
        world.roll(canary: 1)
        world.report()
        world.scale(0)
        world.settle(100)
        #expect(world.rollout.state == .paused && world.store.config(configID)?.completed == 1)
        world.steer(.resume)
        #expect(world.rollout.state == .completed)
    }

    @Test func `a rollout that continues after failures is rolled back if its only task fails`() {
        var world = World(replicas: 1)
        world.roll(canary: 1) { ($0.failureAction, $0.monitorMilliseconds) = (.continue, 1000) }
        world.fail(slot: 1)
        #expect(world.rollout.state == .rolledBack)
    }

    @Test(arguments: [([1, 2, 3], .rolledBack), ([1, 3], .completed)] as [([UInt64], RolloutState)])
    func `a version that every task refuses does not complete`(failing: [UInt64], end: RolloutState) {
        var world = World(replicas: 3)
        world.roll { ($0.failureAction, $0.monitorMilliseconds) = (.continue, 0) }
        for _ in 0..<4 { world.report(failing: Set(failing)) }
        #expect(world.rollout.state == end && world.rollout.troubles.count == failing.count)
    }

    @Test func `a refusal counts although its task is gone`() {
        var world = World(replicas: 2)
        world.roll { ($0.failureAction, $0.monitorMilliseconds) = (.continue, 0) }
        world.report(failing: [1])
        world.scale(0)
        world.settle(20)
        #expect(world.rollout.state == .rolledBack && world.rollout.message.hasPrefix("task web.1"))
    }

    @Test func `a failure on the way back is named however many tasks have refused`() {
        var world = World(replicas: 20)
        world.roll { $0.parallelism = 0 }
        world.report(failing: Set(1...20))
        let attempt = world.rollout.attempt
        for task in world.running {
            world.ledger[task.id]?[0].version = 1
            world.ledger[task.id]?[0].attempt = attempt
            world.changedTasks.insert(task.id)
        }
        world.plan()
        #expect(world.rollout.troubles.last?.fault?.reason == .rollbackFailed)
    }

    @Test func `a version that no task uses completes`() {
        var world = World(replicas: 0)
        world.roll { $0.failureAction = .continue }
        #expect(world.store.config(configID)?.completed == 2)
    }

    @Test func `a task that no node takes and that replaces nothing holds no rollout`() {
        var world = World(replicas: 3, nil) { $0.placement?.maxReplicas = 1 }
        world.roll { $0.monitorMilliseconds = 0 }
        world.report()
        #expect(world.running.count == 2 && world.rollout.state == .completed)
    }

    @Test func `a replacement that no node takes is waited for`() {
        var world = World(replicas: 2, nil) { $0.placement?.maxReplicas = 1 }
        world.roll { $0.monitorMilliseconds = 0 }
        world.set(1, .drain)
        world.settle(20)
        world.report()
        #expect(world.running.count == 1 && world.rollout.state == .running)
    }

    @Test func `a rollout does not wait for the canary of a removed service`() {
        var world = World(replicas: 2)
        world.roll(canary: 1)
        world.report()
        world.run(.removeService(RemoveService { $0.id = World.service }))
        world.settle()
        #expect(world.rollout.state == .completed)
    }

    @Test func `a batch begins when the last one is confirmed, and the rollout ends when that is monitored`() {
        var world = World(replicas: 5)
        world.roll { $0.parallelism = 2 }
        world.settle()
        #expect(world.versions == [2, 2, 1, 1, 1])
        world.passTrial()
        #expect(world.versions == [2, 2, 2, 2, 1])
        world.report()
        world.report()
        world.settle(49)
        #expect(world.rollout.state == .monitoring && world.store.config(configID)?.completed == 1)
        world.settle(2)
        #expect(world.rollout.state == .completed && world.store.config(configID)?.data == [2])
    }

    @Test func `a canary is monitored to its end, and other batches only wait for the delay`() {
        var world = World(replicas: 4)
        world.roll(canary: 1) { ($0.parallelism, $0.delayMilliseconds) = (2, 1000) }
        world.report()
        world.settle(49)
        #expect(world.versions == [2, 1, 1, 1])
        world.settle(2)
        world.report()
        world.settle(9)
        #expect(world.versions == [2, 2, 2, 1])
        world.settle(2)
        #expect(world.versions == [2, 2, 2, 2])
    }

    @Test func `a failure rolls back, and that ends only when every task has answered the rollback`() {
        var world = World(replicas: 3)
        world.roll()
        world.passTrial()
        world.report(failing: [2])
        world.settle()
        #expect(world.rollout.state == .rollingBack && world.versions == [1, 1, 1])
        world.report()
        #expect(world.rollout.state == .rolledBack && world.rollout.troubles.map(\.task) == ["web.2"])
    }

    @Test func `a rollback that reached nobody waits for a stopping task with a superseded version`() {
        var world = World(replicas: 2)
        world.roll { $0.parallelism = 1 }
        world.scale(0)
        world.plan()
        let change = VersionChange { $0.rollout = RolloutSpec { $0.stage = true } }
        world.run(.updateConfig(UpdateConfigData { ($0.id, $0.data, $0.change) = (configID, [3], change) }))
        world.steer(.abort)
        #expect(world.rollout.state == .rollingBack)
        world.settle()
        #expect(world.rollout.state == .rolledBack)
    }

    @Test func `failures within the ratio are named, and do not stop the rollout`() {
        var world = World(replicas: 4)
        world.roll { ($0.maxFailureRatio, $0.monitorMilliseconds) = (0.25, 0) }
        for _ in 0..<4 { world.report(failing: [1]) }
        #expect(world.rollout.state == .completed && world.rollout.troubles.count == 1)
    }

    @Test func `a paused rollout reaches no further task, and tries its failures again when it is resumed`() {
        var world = World(replicas: 3)
        world.roll { $0.failureAction = .pause }
        world.report(failing: [1])
        world.settle()
        #expect(world.rollout.state == .paused && world.versions == [2, 1, 1])
        world.steer(.resume)
        #expect(world.rollout.state == .running && world.versions == [2, 1, 1])
        world.passTrial()
        #expect(world.versions == [2, 2, 1])
    }

    @Test(arguments: [(10, RolloutState.rollingBack), (51, .running)])
    func `a task that ends fails the rollout only while its batch is monitored`(steps: Int, state: RolloutState) {
        var world = World(replicas: 3)
        world.roll()
        world.report()
        world.settle(steps)
        world.fail(slot: 1)
        #expect(world.rollout.state == state)
    }

    @Test func `a task that moves gets the version of its batch, and an added one the completed version`() {
        var world = World(replicas: 3)
        world.roll()
        world.set(1, Availability.drain)
        world.set(2, Availability.drain)
        world.steer(.pause)
        world.settle()
        world.set(1, Availability.active)
        world.scale(4)
        world.settle()
        #expect(world.versions == [2, 1, 1, 1] && world.rollout.troubles.isEmpty)
    }

    @Test func `a new leader waits for the ledger before it goes on`() {
        var world = World(replicas: 2)
        world.roll { $0.parallelism = 0 }
        world.report()
        world.ledger = [:]
        world.elect(9)
        world.settle(100)
        #expect(world.rollout.state == .monitoring)
        world.report()
        #expect(world.rollout.state == .completed)
    }

    @Test func `tasks that restart are replaced batch by batch, and again by a rollback`() {
        var world = World(replicas: 3, Reaction { $0.restart = true })
        let first = world.running.map(\.id)
        world.roll()
        world.settle()
        #expect(world.versions == [2, 1, 1] && world.running.count { first.contains($0.id) } == 2)
        world.steer(.abort)
        world.settle()
        world.report()
        #expect(world.versions == [1, 1, 1] && world.running.count { first.contains($0.id) } == 2)
        #expect(world.rollout.state == .rolledBack && world.status == nil)
    }

    @Test func `a task on a lost node is listed apart, and fails nothing`() throws {
        var world = World(replicas: 2, nil)
        world.roll()
        world.set(2, NodeState.down)
        world.settle()
        world.report()
        world.settle()
        #expect(world.rollout.state == .completed && world.rollout.unreachable.map(\.node) == ["n2"])
    }

    @Test func `a version that only lost tasks could have verified waits for the user`() throws {
        var world = World(replicas: 1, Reaction { $0.verify = ["check"] })
        world.roll()
        for node in UInt64(1)...2 { world.set(node, NodeState.down) }
        for _ in 0..<2 {
            world.now = world.now.adding(milliseconds: 2 * PlanLimits.pendingMilliseconds)
            world.settle()
        }
        #expect(world.rollout.state == .paused && world.rollout.message.contains("no task has verified it"))
        world.steer(.resume)
        world.settle()
        #expect(world.rollout.state == .completed)
    }

    @Test(arguments: [nil, -1] as [Int32?])
    func `a task that is lost in a reboot, or with its monitor, does not fail a version`(code: Int32?) throws {
        var world = World(replicas: 1)
        world.roll()
        world.finish(world.running, as: .failed, failureCode: code)
        #expect(world.rollout.state == .running)
        for _ in 0..<3 {
            world.now = world.now.adding(milliseconds: 10_000)
            world.settle()
            world.report()
        }
        #expect(world.rollout.state == .completed && world.versions == [2])
    }

    @Test func `a preview names the batches that the rollout then has, and changes nothing`() throws {
        let world = World(replicas: 4)
        let change = VersionChange {
            $0.rollout = RolloutSpec { ($0.pace, $0.canary) = (UpdateConfig { $0.parallelism = 2 }, 1) }
        }
        func preview(_ data: Bytes) throws -> ChangePreview {
            let command = Command.updateConfig(
                UpdateConfigData { ($0.id, $0.data, $0.change) = (configID, data, change) })
            return try world.preview(command)
        }
        #expect(
            try preview([2]).tasks.map { "\($0.batch) \($0.task)" } == ["1 web.1", "2 web.2", "2 web.3", "3 web.4"])
        #expect(try preview([2]).objects.map(\.action) == ["v1 → v2"])
        #expect(try preview([1]) == ChangePreview())
    }
}
