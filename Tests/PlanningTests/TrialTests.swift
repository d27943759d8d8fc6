import Model
import Store
import Testing
import Wire

@testable import Planning

/// A service's first task tries a change before the others get it.
struct TrialTests {
    private func updating(_ edit: (inout UpdateConfig) -> Void = { _ in }) -> World {
        var world = World(replicas: 6)
        world.editSpec { $0.update = UpdateConfig(edit) }
        world.forceRun()
        return world
    }

    private func updatedSlots(_ world: World) -> [UInt64] {
        world.running.filter { $0.spec?.forceUpdate == 1 }.map(\.slot).sorted()
    }

    @Test(arguments: [1, 2] as [UInt64])
    func `a program that fails seconds after its start costs one batch`(parallelism: UInt64) {
        var world = updating { $0.parallelism = parallelism }
        world.pass(milliseconds: 4500)
        #expect(updatedSlots(world) == Array(1...parallelism))
        world.fail(slot: 1)
        world.pass(milliseconds: 20_000)
        #expect(world.status?.state == .paused)
        #expect(world.running.count { $0.spec?.forceUpdate == 0 } == 6 - parallelism)
    }

    @Test func `an update has one trial of five seconds, however long it is monitored`() {
        var world = updating { $0.monitorMilliseconds = 600_000 }
        world.pass(milliseconds: 15_000)
        #expect(updatedSlots(world).count == 6)
    }

    @Test(arguments: [true, false])
    func `an update that ignores failures has no trial`(continues: Bool) {
        var world = updating { if continues { $0.failureAction = .continue } else { $0.monitorMilliseconds = 0 } }
        world.pass(milliseconds: 4500)
        #expect(updatedSlots(world).count > 1)
    }

    @Test(arguments: [true, false])
    func `a version that ends its program reaches one task`(restarts: Bool) {
        var world = World(replicas: 6, Reaction { if restarts { $0.restart = true } else { $0.signal = "HUP" } })
        let others = Set(world.running.filter { $0.slot > 1 }.map(\.id))
        world.roll()
        world.pass(milliseconds: restarts ? 4500 : 400)
        #expect(world.versions == [2, 1, 1, 1, 1, 1])
        world.fail(slot: 1)
        world.pass(milliseconds: 20_000)
        #expect(world.rollout.state == .rolledBack && others.isSubset(of: world.running.map(\.id)))
    }

    @Test(arguments: [true, false])
    func `a good version has one trial`(restarts: Bool) {
        var world = World(replicas: 6, Reaction { if restarts { $0.restart = true } else { $0.signal = "HUP" } })
        world.roll()
        world.pass(milliseconds: restarts ? 15_000 : 1500)
        #expect(world.versions == [2, 2, 2, 2, 2, 2])
    }
}
