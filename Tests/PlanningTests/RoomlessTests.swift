import Model
import Reporting
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// Changes to a service that has more replicas than its two nodes take.
struct RoomlessTests {
    private var world = World(replicas: 4, Reaction { $0.restart = true }) { $0.placement?.maxReplicas = 1 }

    @Test mutating func `a version reaches the running replicas, which keep their nodes`() {
        world.roll { $0.monitorMilliseconds = 0 }
        world.pass(milliseconds: 30_000)
        #expect(world.versions == [2, 2] && world.running.map(\.slot).sorted() == [1, 2])
        #expect(world.rollout.state == .completed)
    }

    @Test mutating func `one update after another reaches the running replicas`() {
        for force in 1...2 as ClosedRange<UInt64> {
            world.forceRun()
            world.pass(milliseconds: 30_000)
            #expect(world.running.map(\.spec?.forceUpdate) == [force, force] && world.status?.state == .completed)
        }
    }

    @Test mutating func `an update passes the replica of a lost node`() {
        world.scale(2)
        world.pass(milliseconds: 5_000)
        world.set(2, NodeState.down)
        world.pass(milliseconds: 10_000)
        world.forceRun()
        world.pass(milliseconds: 30_000)
        #expect(world.running.map(\.spec?.forceUpdate) == [1] && world.status?.state == .completed)
    }

    @Test mutating func `updates that no node takes cost no replica`() {
        for zone in ["x", "y", "z"] {
            world.editSpec { $0.task?.placement?.constraints = ["node.labels.zone==\(zone)"] }
            world.pass(milliseconds: 100_000)
            #expect(world.running.count == 2 && world.status?.state == .paused)
        }
    }

    @Test(arguments: [(1, false, true), (2, false, false), (1, true, false)] as [(UInt64, Bool, Bool)])
    func `a lower limit that leaves a node crowded is told`(limit: UInt64, isForced: Bool, isTold: Bool) {
        var world = World(replicas: 4)
        let before = world.store.index
        world.editSpec {
            $0.task?.placement?.maxReplicas = limit
            if isForced { $0.task?.forceUpdate += 1 }
        }
        let caveats = Caveats(world.store).text(of: world.store.changes(after: before) ?? [])
        #expect(caveats.contains("a node runs 2 tasks") == isTold)
    }
}
