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

/// A writable bind mount is data like a volume, and a folder of the right name is not yet the data (M1, M5).
struct PlaceTests {
    private static let path = "/srv/data"

    private static func folder(
        _ identity: UInt64 = 7, content: Bool = true, edit: (inout PlaceFacts) -> Void = { _ in }
    )
        -> PlaceFacts
    {
        var facts = PlaceFacts { ($0.name, $0.identity) = (path, identity) }
        (facts.exists, facts.hasContent) = (identity != 0, identity != 0 && content)
        edit(&facts)
        return facts
    }

    /// A database on three nodes, which have these folders.
    ///
    private func started(on folders: [PlaceFacts]) -> World {
        var world = World(engines: 3)
        for number: UInt64 in 1...3 { world.report(number, volumes: [], places: []) }
        world.create(World.database(Self.path))
        world.settle(5)
        #expect(world.store.allTasks.allSatisfy { $0.nodeID == .none })
        for (number, folder) in zip(UInt64(1)..., folders) { world.report(number, volumes: [], places: [folder]) }
        world.settle()
        return world
    }

    private var onSecond: World { started(on: [Self.folder(content: false), Self.folder(), Self.folder(0)]) }

    private func crash(_ world: inout World) {
        world.fails = true
        #expect(world.settle(within: 50) { $0.running.isEmpty })
        world.fails = false
        world.settle(150)
    }

    @Test func `the one node with content is the home, and a drain waits for it`() {
        var world = onSecond
        #expect(world.nodeNumbers == [2])
        world.set(2, .drain)
        #expect(
            world.caveats.hasPrefix("service web stops, and waits: folder /srv/data is on node n2, which is drained"))
        world.settle()
        #expect(world.nodeNumbers == [])
        #expect(world.moveVolume(Self.path, to: 1).failure == nil)
        world.settle()
        #expect(world.nodeNumbers == [1])
    }

    @Test func `without content anywhere, a node that has the folder is chosen`() {
        #expect(started(on: [Self.folder(0), Self.folder(0), Self.folder(content: false)]).nodeNumbers == [3])
    }

    @Test(arguments: [false, true])
    func `content on several nodes waits for a choice, unless it is a file`(isFile: Bool) {
        let found = Self.folder { $0.isFile = isFile }
        let world = started(on: [Self.folder(0), found, found])
        #expect(world.nodeNumbers == (isFile ? [2] : []))
        #expect(isFile || world.waitingReason.hasPrefix("folder /srv/data is on several nodes (n2, n3)"))
    }

    @Test func `a folder on a network file system does not wait`() {
        var world = started(on: Array(repeating: Self.folder { $0.isElsewhere = true }, count: 3))
        world.set(1, .drain)
        world.settle()
        #expect(world.nodeNumbers == [2])
    }

    @Test(arguments: ["/", "/etc", "/tmp/x", "/var/log", "/run/a", "/dev/shm", "/var/run/docker.sock"])
    func `the host's own folders are no places`(source: String) {
        #expect(Mount { ($0.type, $0.source) = (.bind, source) }.place == nil)
        #expect(Mount { ($0.type, $0.source) = (.bind, "/srv//./a/") }.place == "/srv/a")
    }

    @Test(arguments: [false, true])
    func `a folder that was made anew waits for its owner, and one that returns does not`(returns: Bool) {
        var world = onSecond
        world.report(2, volumes: [], places: [Self.folder(8)])
        world.settle()
        #expect(world.nodeNumbers == [2])
        crash(&world)
        #expect(world.waitingReason.hasPrefix("folder /srv/data on node n2 is not the one that had the data"))
        if returns { world.report(2, volumes: [], places: [Self.folder()]) } else { world.moveVolume(Self.path, to: 2) }
        world.settle()
        crash(&world)
        #expect(world.nodeNumbers == [2])
    }

    @Test(arguments: [false, true])
    func `after a restore, a task waits if another node has content too`(hasRival: Bool) {
        var world = onSecond
        world.fails = true
        #expect(world.settle(within: 50) { $0.running.isEmpty })
        world.fails = false
        let member = world.store.drawFounder(from: &world.generator)
        let manager = Node { ($0.id, $0.name, $0.role, $0.member) = (World.node(9), "n9", .manager, member) }
        world.store.forceNewCluster(with: manager, at: world.now)
        world.elect(8)
        world.declareLost("n1", "n9")
        for (number, folder) in zip(UInt64(2)..., [Self.folder(), Self.folder(9, content: hasRival)]) {
            world.report(number, volumes: [], places: [folder])
        }
        world.settle(300)
        #expect(world.nodeNumbers == (hasRival ? [] : [2]))
        #expect(!hasRival || world.waitingReason.hasPrefix("folder /srv/data is on several nodes (n2, n3)"))
    }

    @Test func `a volume that a migration filled on another node is a problem`() {
        var world = World(engines: 2)
        var parts = [World.part("migrate", .ends), World.part("app", completed: ["migrate"])]
        parts[0].task?.restart = RestartPolicy { $0.condition = .none }
        parts[1].replicated?.replicas = 2
        for index in parts.indices {
            parts[index].task?.container = ContainerSpec { $0.image = "app" }
            parts[index].task?.program?.mounts = [Mount { ($0.type, $0.source, $0.target) = (.volume, "assets", "/d") }]
        }
        #expect(world.deploy(parts).failure == nil)
        world.pass(milliseconds: 6000)
        #expect(world.problems.map(\.knownCode).contains(.volumeNotShared))
    }

    @Test(arguments: [Availability.pause, .drain])
    func `a command beside a service waits for the service's data`(availability: Availability) {
        var world = onSecond
        world.set(2, availability)
        var job = World.database(Self.path, name: "web-run-1")
        (job.job, job.update) = (JobSpec { $0.isOneOff = true }, nil)
        job.task?.restart = RestartPolicy { $0.condition = .none }
        let id = ServiceID(high: 61, low: 61)
        world.create(job, id: id)
        world.settle()
        #expect(world.store.tasks(of: id).map(\.nodeID) == [.none])
        world.set(2, .active)
        world.settle()
        #expect(world.store.tasks(of: id).map(\.nodeID) == [World.node(2)])
    }

    @Test func `a drain warns of the folder that a paused update has left in use`() {
        var world = onSecond
        var spec = World.database("/srv/typo")
        spec.task?.placement?.constraints = ["node.hostname==nowhere"]
        world.update(spec)
        world.settle()
        world.set(2, .drain)
        #expect(world.caveats.contains("the data of folder /srv/data stays behind on node n2"))
    }

    @Test func `another program's container holds back only the first start`() {
        let written = Self.folder { $0.writer = "live-db" }
        var world = started(on: [Self.folder(0), written, Self.folder(0)])
        #expect(world.waitingReason.hasPrefix("container live-db writes to folder /srv/data on node n2"))
        world.moveVolume(Self.path, to: 2)
        world.settle()
        crash(&world)
        #expect(world.nodeNumbers == [2])
    }

    @Test func `a replica that is scaled to 0 and straight back returns to its slot`() {
        var world = onSecond
        world.update(World.database(Self.path, replicas: 0))
        world.plan()
        world.update(World.database(Self.path))
        world.settle()
        #expect(world.running.map(\.slot) == [1])
    }

    @Test(arguments: ["", "bind source path does not exist"])
    func `a task runs until its successor is proved`(error: String) throws {
        var world = onSecond
        let old = try #require(world.running.first)
        world.forceRun()
        world.settle()
        let proof = try #require(world.store.successorProofs.successorProof(for: old, nil))
        #expect(world.running.map(\.id) == [old.id] && proof.node.name == "n2" && !proof.needsAssignment)
        #expect(proof.question.successor?.spec?.program?.mounts.map(\.source) == [Self.path])
        world.observed[old.id]?.nextRevision = proof.question.revision
        world.observed[old.id]?.nextError = error
        world.changedTasks.insert(old.id)
        world.settle()
        #expect(world.running.count == 1 && (world.running[0].id == old.id) == !error.isEmpty)
        #expect(world.status?.state == (error.isEmpty ? .completed : .paused))
        // A task that is lost while the update is paused is not replaced from the spec that can't start.
        let running = world.running.map(\.spec)
        crash(&world)
        #expect(world.running.map(\.spec) == running && world.running.map(\.id) != [old.id])
        #expect(world.status?.state == (error.isEmpty ? .completed : .paused))
    }

    @Test(arguments: ["n3", "nowhere"])
    func `a task that must move is proved by its next node, and stays if there is none`(name: String) throws {
        var world = onSecond
        let old = try #require(world.running.first)
        var spec = World.database(Self.path) { $0.readOnly = true }
        spec.task?.placement?.constraints = ["node.hostname==\(name)"]
        world.update(spec)
        world.settle()
        #expect(world.running.map(\.id) == [old.id])
        #expect(world.store.task(old.id)?.successorNode == (name == "n3" ? World.node(3) : .none))
        #expect(world.status?.state == (name == "n3" ? .updating : .paused))
    }
}
