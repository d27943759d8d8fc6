import Applying
import Bytes
import Meanings
import Model
import Queries
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// A task stays with its data (M1).
struct VolumeTests {
    private func settled(_ spec: ServiceSpec = World.database()) -> World {
        var world = World(engines: 3)
        world.set(1, .pause)
        world.create(spec)
        world.settle()
        world.set(1, .active)
        return world
    }

    @Test(arguments: ["data", "/srv/data", "data-{{.Task.Slot}}"])
    func `an update returns to a node that has become busier`(source: String) {
        var world = settled(World.database(source))
        world.crowd(2)
        world.forceRun()
        world.settle()
        #expect(world.nodeNumbers == [2] && world.status?.state == .completed)
    }

    @Test func `a drain says that the task waits, and so do the task and the problems`() {
        var world = settled()
        world.set(2, .drain)
        #expect(world.caveats.hasPrefix("service web stops, and waits: volume data is on node n2, which is drained"))
        world.settle(200)
        #expect(world.nodeNumbers == [] && world.waitingReason.contains("conclave volume move --empty data"))
        #expect(world.problems.map(\.sentence).contains { $0.contains("0 of 1 tasks: volume data is on node n2") })
        world.set(2, .active)
        world.settle()
        #expect(world.nodeNumbers == [2])
    }

    @Test func `an update waits for a home that is down, and does not fail`() {
        var world = settled()
        world.set(2, .down)
        world.settle()
        world.forceRun()
        world.settle(900)
        #expect(world.nodeNumbers == [] && world.status?.isPaused != true)
        world.report(2, volumes: ["data"])
        world.settle()
        #expect(world.nodeNumbers == [2])
    }

    @Test func `an update pauses rather than stop a task whose successor could not reach the data`() {
        var world = settled()
        world.set(2, .pause)
        world.forceRun()
        world.settle()
        #expect(world.running.map(\.spec?.forceUpdate) == [0])
        #expect(
            world.status?.message.hasPrefix("update paused due to volume data is on node n2, which is paused") == true)
    }

    @Test func `the home outlives its service and its node, until the host joins again with the volume`() {
        var world = settled()
        world.run(.removeService(RemoveService { $0.id = World.service }))
        world.settle()
        world.removeNode(2)
        world.create(World.database())
        world.settle()
        #expect(world.waitingReason.hasPrefix("volume data is on node n2, which was removed"))
        let node = Node {
            ($0.id, $0.name, $0.role, $0.key) = (World.node(7), "n2", .worker, .init([UInt8](repeating: 7, count: 32)))
        }
        world.run(.addNode(AddNode { $0.node = node }))
        world.report(7, volumes: [])
        world.settle()
        #expect(world.waitingReason.hasPrefix("volume data is no longer on node n2"))
        world.report(7, volumes: ["data"])
        world.settle()
        #expect(world.nodeNumbers == [7] && world.problems.isEmpty)
    }

    @Test func `an operator names another node, or accepts an empty volume`() {
        var world = settled()
        #expect(world.moveVolume(to: nil).failure?.message == "task web.1 uses volume data on node n2")
        #expect(world.moveVolume("other", to: 1).failure?.code == .notFound)
        world.moveVolume(to: 3)
        world.settle()
        #expect(world.nodeNumbers == [3] && world.maxInOnePosition == 1 && world.problems.isEmpty)
        world.report(3, volumes: ["data"])
        world.set(3, .down)
        world.settle()
        world.moveVolume(to: nil)
        world.settle()
        #expect(world.nodeNumbers == [1] && world.problems.map(\.knownCode) == [.nodeDown])
    }

    @Test func `without a record the one node that has the volume is its home, and several need a choice`() {
        var world = World(engines: 3)
        world.report(3, volumes: ["data"])
        var other = world
        world.create(World.database())
        world.settle()
        #expect(world.nodeNumbers == [3])
        other.report(2, volumes: ["data"])
        other.create(World.database())
        #expect(other.caveats.contains("volume data is on several nodes (n2, n3)"))
        other.settle()
        #expect(other.nodeNumbers == [])
        other.moveVolume(to: 2)
        other.settle()
        #expect(other.nodeNumbers == [2])
    }

    @Test func `a volume that has vanished from its home is not replaced by an empty one`() {
        var world = settled()
        world.report(2, volumes: ["data"])
        world.scale(0)
        world.settle()
        world.report(2, volumes: [])
        world.scale(1)
        world.settle()
        #expect(world.waitingReason.hasPrefix("volume data is no longer on node n2"))
    }

    @Test func `services that name one volume share its home, also when they are created together`() {
        var world = World(engines: 3)
        world.create(World.database())
        world.create(World.database(name: "backup"), id: ServiceID(high: 61, low: 1))
        world.settle()
        #expect(world.running.map(\.nodeID.high) == [1, 1])
    }

    @Test func `a task that never ran leaves no home`() {
        var spec = World.database()
        spec.task?.program?.command = ["rejected"]
        spec.task?.restart = RestartPolicy { $0.condition = .none }
        #expect(ShownVolumes.all(in: settled(spec).store).flatMap(\.homes).isEmpty)
    }

    @Test func `only a volume that belongs to one task makes it wait`() {
        var job = World.database()
        job.job = JobSpec()
        var moving = World.database()
        moving.labels[VolumePolicy.label] = "move"
        let specs = [
            World.database("/srv/data") { $0.readOnly = true }, World.database("/var/log/app"), World.database(""),
            World.database(replicas: 2),
            World.database("d-{{.Node.Hostname}}"),
            World.database { $0.volumeDriver = "rexray" },
            World.database { $0.volumeOptions = ["type": "nfs", "device": ":/x"] },
            job, moving,
        ]
        for spec in specs {
            var world = settled(spec)
            world.set(2, .drain)
            world.settle()
            #expect(
                world.nodeNumbers.count == Int(spec.replicated?.replicas ?? 0) && !world.nodeNumbers.contains(2),
                "\(spec)")
            #expect(world.problems.isEmpty)
        }
    }

    @Test func `an external volume that leads elsewhere holds no task`() {
        var world = settled()
        world.report(2, volumes: [], remote: ["data"])
        world.set(2, .down)
        world.settle()
        #expect(world.nodeNumbers.count == 1)
    }

    @Test func `a changed constraint lets the task move and says what stays, but a lost label does not`() {
        var spec = World.database()
        spec.task?.placement?.constraints = ["node.labels.db==1"]
        var world = World(engines: 2)
        world.label(1, "db", "1")
        world.create(spec)
        world.settle()
        world.label(2, "db", "1")
        world.label(1, "db", nil)
        world.settle(120)
        #expect(world.waitingReason.contains("n1, which no longer meets the constraints"))
        world.editSpec { $0.task?.placement?.constraints = ["node.hostname==n2"] }
        #expect(world.caveats.hasPrefix("the data of volume data stays behind on node n1"))
        var unmet = world
        unmet.editSpec { $0.task?.placement?.constraints = ["node.labels.disk==ssd"] }
        #expect(unmet.caveats.contains("so n1 may lack a label") && !world.caveats.contains("lack a label"))
        world.settle(120)
        #expect(world.nodeNumbers == [2] && world.problems.map(\.knownCode) == [.volumeLeftBehind])
        world.moveVolume(to: 2)
        #expect(world.problems.isEmpty)
    }

    @Test func `a task that its constraints send elsewhere has a problem that names its data`() {
        var world = settled()
        world.editSpec { $0.task?.placement?.constraints = ["node.hostname==n1"] }
        world.settle(120)
        #expect(world.nodeNumbers == [1])
        world.report(2, volumes: ["data"])
        #expect(world.problems.contains { $0.sentence.hasSuffix("the data of volume data has stayed on node n2") })
        world.report(2, volumes: [])
        #expect(world.problems.contains { $0.sentence.hasSuffix("which node n2 no longer has") })
    }

    @Test func `each slot keeps its number and its node through scaling`() {
        var world = settled(World.database("data-{{.Task.Slot}}", replicas: 3))
        let before = world.nodeNumbers
        world.scale(0)
        world.plan()
        world.scale(3)
        world.settle()
        #expect(world.nodeNumbers == before && world.running.map(\.slot).sorted() == [1, 2, 3])
        world.scale(2)
        world.settle()
        #expect(world.running.map(\.slot).sorted() == [1, 2])
    }

    @Test func `replicas with a volume on each node return to their own, and the last one stays at the home`() {
        var world = settled()
        world.scale(2)
        world.settle()
        #expect(world.moveVolume(to: 1).failure?.message == "volume data has no home")
        let before = world.nodeNumbers
        world.crowd(before[1])
        world.forceRun()
        world.settle(120)
        #expect(world.nodeNumbers == before)
        world.scale(1)
        world.settle()
        #expect(world.nodeNumbers == [2])
    }

    @Test func `a successor that has no room beside the old task is not advised to give up the data`() {
        var spec = World.database()
        spec.task?.placement = Placement { $0.maxReplicas = 1 }
        spec.update?.order = .startFirst
        var world = settled(spec)
        world.forceRun()
        world.settle()
        #expect(
            world.waitingReason == "volume data is on node n2, which can't take the task beside the old one "
                + "(max replicas per node limit exceed); fix that, or use --update-order stop-first")
    }

    @Test func `start-first on a task's own volume, and options for a volume that exists, get warnings`() {
        var world = settled()
        world.editSpec { $0.update?.order = .startFirst }
        #expect(world.caveats.contains("two of its programs will use volume data at once"))
        world.editSpec { $0.task?.program?.mounts[0].volumeOptions = ["type": "nfs", "device": ":/x"] }
        #expect(world.caveats.contains("the driver and options of volume data have no effect"))
    }
}
