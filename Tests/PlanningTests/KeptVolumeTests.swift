import Applying
import Meanings
import Model
import Queries
import Reporting
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

/// A kept volume stays with its slot, and whatever a task leaves behind is a problem (M7).
struct KeptVolumeTests {
    private static func volume(
        _ name: String = "web.1-0123456789ab", slot: Int = 1, edit: (inout KeptVolume) -> Void = { _ in }
    )
        -> KeptVolume
    {
        var volume = KeptVolume()
        volume.name = name
        volume.serviceID = World.service
        volume.task = "web.\(slot)"
        volume.target = "/data"
        volume.kind = .kept
        volume.imageFiles = FileDigest()
        volume.isWritten = true
        volume.bytes = 1024
        volume.disk = 1
        volume.lastStart = Timestamp(seconds: 1)
        edit(&volume)
        return volume
    }

    private static func spec(replicas: UInt64 = 1) -> ServiceSpec {
        var spec = World.database(replicas: replicas)
        spec.task?.program?.mounts = []
        return spec
    }

    /// A single replica whose volume is on node 1, although the scheduler would avoid that node.
    private func started(_ spec: ServiceSpec = spec(), volume: KeptVolume = volume()) -> World {
        var world = World(engines: 3)
        world.create(spec)
        world.settle()
        #expect(world.nodeNumbers == [1])
        world.report(1, volumes: [], places: [], kept: [volume])
        world.crowd(1)
        return world
    }

    /// Lets node 1 prove the successor of its task.
    private func prove(_ world: inout World) throws {
        world.settle()
        let task = try #require(world.running.first { $0.serviceName == "web" })
        let proof = try #require(world.store.successorProofs.successorProof(for: task, nil))
        world.observed[task.id]?.nextRevision = proof.question.revision
        world.changedTasks.insert(task.id)
    }

    @Test func `a task returns to its kept volume, even after it has crashed there again and again`() {
        var world = started()
        for _ in 0..<3 {
            world.crashPrograms()
            _ = world.settle(within: 3000) { !$0.nodeNumbers.isEmpty }
        }
        #expect(world.nodeNumbers == [1])
    }

    @Test func `a paused node keeps the task, and an update says why it can't go on`() {
        var world = started()
        world.set(1, .pause)
        world.forceRun()
        world.settle()
        #expect(world.nodeNumbers == [1])
        #expect(world.status?.message.contains("the unnamed volume at /data is on node n1, which is paused") == true)
    }

    @Test func `a drain warns, moves the task, and opens a problem`() throws {
        var world = started()
        world.set(1, .drain)
        #expect(world.caveats.contains("the data of its unnamed volume at /data stays behind on node n1"))
        world.settle()
        #expect(world.nodeNumbers == [2])
        let problem = try #require(world.problems(.volumeLeftBehind).first)
        #expect(problem.severity == .critical)
        #expect(problem.fault?.text.contains("1KiB of data behind that it wrote at /data") == true)
        #expect(problem.advice.contains("--mount-add source=web.1-0123456789ab,target=/data web"))
        #expect(problem.advice.contains("--disposable-add /data web"))
        #expect(!problem.advice.contains("policy"))
    }

    @Test func `the problem outlives the node, until a person gives the volume up`() {
        var world = World(engines: 3)
        world.set(1, .drain)
        world.create(Self.spec())
        world.settle()
        world.report(2, volumes: [], places: [], kept: [Self.volume()])
        var removal = RemoveNode { $0.id = World.node(2) }
        removal.force = true
        #expect(world.run(.removeNode(removal)).failure == nil)
        world.settle()
        #expect(world.nodeNumbers == [3])
        #expect(world.problems(.volumeLeftBehind).first?.fault?.text.contains("on the removed node n2") == true)
        var move = MoveVolume { $0.volume = "web.1-0123456789ab" }
        move.acceptsEmpty = true
        #expect(world.run(.moveVolume(move)).failure == nil)
        #expect(world.problems(.volumeLeftBehind).isEmpty)
    }

    private var passedOver: [KeptVolume] {
        [("a", "/data"), ("b", "/data"), ("c", "/other")].map { name, target in
            Self.volume(name) { volume in
                volume.target = target
                volume.isPassedOver = true
                volume.until = Timestamp(seconds: 2)
            }
        }
    }

    @Test func `there is one problem for each path, with the size of all its volumes`() {
        var world = started()
        world.report(1, volumes: [], places: [], kept: passedOver)
        let texts = world.problems(.volumeLeftBehind).compactMap(\.fault?.text)
        #expect(texts.count == 2)
        #expect(texts.first?.contains("2KiB of data behind that it wrote at /data") == true)
    }

    @Test(arguments: ["mark", "mount", "delete", "remove"])
    func `a person's choice ends the problem`(choice: String) {
        var world = started()
        world.report(1, volumes: ["c"], places: [], kept: Array(passedOver.suffix(1)))
        var spec = Self.spec()
        switch choice {
        case "mark": spec.labels[DisposablePaths.label] = "/other"
        case "mount": spec = World.database("c")
        case "delete": world.report(1, volumes: [], places: [])
        default: world.run(.removeService(RemoveService { $0.id = World.service }))
        }
        if choice != "remove" { world.update(spec) }
        #expect(world.problems(.volumeLeftBehind).isEmpty)
    }

    @Test func `a volume that is gone with its disk is not forgotten`() {
        var world = started()
        world.report(1, volumes: [], places: [], disk: 2)
        #expect(world.problems(.volumeLeftBehind).first?.fault?.text.contains("no longer has") == true)
        #expect(ShownVolumes.all(in: world.store).map(\.name) == ["web.1-0123456789ab"])
    }

    @Test func `a volume below a mount holds its task back until its disk is there, or the mount is confirmed`() {
        var folder = PlaceFacts { $0.name = "/srv/app" }
        folder.exists = true
        folder.hasContent = true
        folder.identity = 7
        var world = World(engines: 1)
        world.report(1, volumes: [], places: [folder])
        world.create(World.database("/srv/app"))
        world.settle()
        world.report(1, volumes: [], places: [folder], kept: [Self.volume { $0.parent = "/srv/app" }])
        world.report(1, volumes: [], places: [folder], disk: 2)
        world.crashPrograms()
        #expect(world.waitingReason.contains("no longer has the disk with the unnamed volume at /data"))
        world.moveVolume("/srv/app", to: 1)
        world.settle()
        #expect(world.nodeNumbers == [1])
        #expect(world.problems(.volumeLeftBehind).count == 1)
    }

    @Test func `scaling removes the slot with a kept volume last, and gives it back first`() {
        var world = World(engines: 3)
        world.create(Self.spec(replicas: 3))
        world.settle()
        let node = world.nodeNumbers[2]
        world.report(node, volumes: [], places: [], kept: [Self.volume(slot: 3)])
        for replicas: UInt64 in [1, 0, 1] {
            world.update(Self.spec(replicas: replicas))
            world.settle()
            #expect(world.running.map(\.slot) == (replicas == 0 ? [] : [3]))
        }
        #expect(world.nodeNumbers == [node])
    }

    @Test(arguments: [0, 1] as [UInt64])
    func `no replica that is about to be scaled away counts as the single one`(replicas: UInt64) {
        var world = World(engines: 3)
        world.create(Self.spec(replicas: 2))
        world.settle()
        world.update(Self.spec(replicas: replicas))
        #expect(world.running.map { world.store.taskPlaces.volumeTraits(of: $0).hasPeers } == [true, true])
        world.settle()
        #expect(world.running.count { !world.store.taskPlaces.volumeTraits(of: $0).hasPeers } == replicas)
    }

    @Test func `a start-first task that has no room beside its volume's task replaces that, and the command says so`()
        throws
    {
        var spec = Self.spec()
        spec.update?.order = .startFirst
        spec.task?.placement = Placement { $0.maxReplicas = 1 }
        var world = started(spec)
        let old = world.running.map(\.id)
        spec.task?.container?.image = "db:2"
        world.update(spec)
        #expect(world.caveats.contains("its new task starts only after the old one has exited"))
        #expect(world.caveats.contains("--disposable-add /data web"))
        try prove(&world)
        world.settle()
        #expect(world.nodeNumbers == [1])
        #expect(world.running.map(\.id) != old)
    }

    @Test func `the last report of a refused worker still tells where a volume is`() throws {
        var world = World(engines: 3)
        world.report(3, volumes: [], places: [], kept: [Self.volume()])
        var observation = NodeObservation { $0.id = World.node(3) }
        observation.description = world.store.node(observation.id)?.description
        observation.description?.level = 12
        world.run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
        world.set(3, .down)
        world.create(Self.spec())
        let service = try #require(world.store.service(World.service))
        #expect(KeptVolumes(of: service, in: world.store).all.map(\.holder?.nodeName) == ["n3"])
    }
}
