import Bytes
import Model
import Reporting
import Testing
import Wire

@testable import Applying
@testable import Planning
@testable import PlanningSupport
@testable import Queries
@testable import Store

/// Where data is at stake, what is not known is not assumed, and whatever waits says for what (M1, M10).
struct UnknownDataTests {
    private static let path = "/srv/data"

    private static func folder(_ identity: UInt64 = 7, hasContent: Bool = true) -> PlaceFacts {
        var facts = PlaceFacts { $0.name = path }
        facts.exists = true
        facts.hasContent = hasContent
        facts.identity = identity
        return facts
    }

    private static var share: PlaceFacts {
        var facts = folder(0, hasContent: false)
        facts.isElsewhere = true
        facts.isShare = true
        return facts
    }

    private static let mountPoint = folder(3, hasContent: false)

    private func started(on folders: [PlaceFacts], replicas: UInt64 = 1) -> World {
        var world = World(engines: 3)
        for (number, folder) in zip(UInt64(1)..., folders) { world.report(number, volumes: [], places: [folder]) }
        world.create(World.database(Self.path, replicas: replicas))
        world.settle()
        return world
    }

    private var onSecond: World { started(on: [Self.mountPoint, Self.folder(), Self.mountPoint]) }

    /// Lets the host of a removed node join as node 5.
    private func joinAgain(_ name: String, _ world: inout World) {
        var node = Node { $0.id = World.node(5) }
        node.name = name
        node.role = .worker
        node.key = .init([UInt8](repeating: 5, count: 32))
        #expect(world.run(.addNode(AddNode { $0.node = node })).failure == nil)
    }

    private func remove(_ number: UInt64, _ world: inout World) {
        var removal = RemoveNode { $0.id = World.node(number) }
        removal.force = true
        #expect(world.run(.removeNode(removal)).failure == nil)
    }

    @Test(arguments: [UInt64(7), 8])
    func `a host that joins again gets its task only once it has reported the same data`(identity: UInt64) {
        var world = onSecond
        remove(2, &world)
        joinAgain("n2", &world)
        world.report(5, volumes: [], places: [])
        world.settle(100)
        #expect(world.waitingReason.hasPrefix("node n2 has not reported on folder /srv/data yet"))
        world.report(5, volumes: [], places: [Self.folder(identity, hasContent: identity == 7)])
        world.settle()
        #expect(world.nodeNumbers == (identity == 7 ? [5] : []))
        #expect(identity == 7 || world.waitingReason.hasSuffix("conclave volume move --empty /srv/data n2"))
    }

    @Test func `a confirmed copy is the one that its node sees after the command, unless that is empty`() {
        for (seen, recorded) in [(Self.folder(10), UInt64(10)), (Self.mountPoint, 9)] {
            var world = onSecond
            world.report(3, volumes: [], places: [Self.folder(9)])
            var move = MoveVolume { $0.volume = Self.path }
            move.nodeID = World.node(3)
            world.run(.moveVolume(move))
            world.settle(20)
            #expect(world.nodeNumbers == [])
            world.report(3, volumes: [], places: [seen])
            #expect(world.store.volumeHomes.rows(under: Self.path).map(\.identity) == [recorded])
        }
    }

    @Test(arguments: [true, false])
    func `a task on a folder that a disk hides is replaced once a person confirms the disk's`(isReported: Bool) {
        var world = onSecond
        let old = world.running.filter { $0.serviceName == "web" }.map(\.id)
        if isReported { world.report(2, volumes: [], places: [Self.folder(9)]) }
        var move = MoveVolume { $0.volume = Self.path }
        move.nodeID = World.node(2)
        world.run(.moveVolume(move))
        world.report(2, volumes: [], places: [Self.folder(9)])
        world.settle()
        #expect(world.nodeNumbers == [2])
        #expect(!world.running.contains { old.contains($0.id) })
    }

    // MARK: - After a restore

    /// The cluster is restored on a new manager. Its first manager n1 is removed, and nodes 2 and 3 have reported.
    private func restored(whileRunning: Bool = false) -> World {
        var world = onSecond
        if !whileRunning {
            world.update(World.database(Self.path, replicas: 0))
            world.settle()
        }
        var manager = Node { $0.id = World.node(9) }
        manager.name = "n9"
        manager.role = .manager
        manager.member = world.store.drawFounder(from: &world.generator)
        world.store.forceNewCluster(with: manager, at: world.now)
        world.elect(8)
        for (number, folder) in [(UInt64(9), Self.mountPoint), (2, Self.folder()), (3, Self.mountPoint)] {
            world.report(number, volumes: [], places: [folder])
        }
        world.update(World.database(Self.path))
        world.settle(100)
        return world
    }

    @Test func `a task waits for every node of the backup, until that reports or is declared lost`() {
        var world = restored()
        #expect(world.waitingReason.hasSuffix("conclave node lost n1"))
        #expect(world.store.noticeOfAwaitedNodes(besides: World.node(9)).hasSuffix("conclave node lost n1"))
        var returned = world
        joinAgain("n1", &returned)
        returned.report(5, volumes: [], places: [Self.folder(8)])
        returned.settle()
        #expect(returned.waitingReason.hasPrefix("folder /srv/data is on several nodes (n1, n2)"))
        #expect(world.declareLost("n1").failure == nil)
        world.settle()
        #expect(world.nodeNumbers == [2])
    }

    @Test func `a task that has run through a restore waits for nobody, and no other copy is a problem`() {
        var world = restored(whileRunning: true)
        world.crashPrograms()
        #expect(world.nodeNumbers == [2])
        world.report(3, volumes: [], places: [Self.folder(8)])
        #expect(world.problems(.volumeSecondCopy).isEmpty)
    }

    @Test func `a copy from before the restore that turns up later is a problem, until a person chooses`() {
        var world = restored()
        world.declareLost("n1")
        world.settle()
        world.report(3, volumes: [], places: [Self.folder(world.now.rawValue)])
        #expect(world.problems(.volumeSecondCopy).isEmpty)
        joinAgain("n1", &world)
        world.report(5, volumes: [], places: [Self.folder(8)])
        #expect(world.problems(.volumeSecondCopy).first?.advice.hasSuffix("conclave volume move /srv/data n1") == true)
        world.moveVolume(Self.path, to: 2)
        #expect(world.problems(.volumeSecondCopy).isEmpty)
    }

    @Test func `a task whose own data is on a lost node starts without it only on request`() {
        var world = onSecond
        world.set(2, .down)
        world.settle()
        world.declareLost("n2")
        #expect(world.caveats.contains("service web can start no new task: folder /srv/data is on node n2"))
        world.settle()
        #expect(world.nodeNumbers == [])
        world.declareLost("n2", acceptsEmpty: true)
        world.settle()
        #expect(world.nodeNumbers.count == 1)
    }

    @Test func `a node that has reported, or that nothing knows, can't be declared lost`() {
        var world = onSecond
        #expect(world.declareLost("n2").failure?.code == .conflict)
        #expect(world.declareLost("n7").failure?.code == .notFound)
    }

    // MARK: - Shares, migrations and other writers

    @Test(arguments: [UInt64(1), 2])
    func `a source that was a share is used only where it still is one`(replicas: UInt64) {
        var world = started(on: [Self.mountPoint, Self.mountPoint, Self.share], replicas: replicas)
        #expect(Set(world.nodeNumbers) == [3])
        world.report(3, volumes: [], places: [Self.mountPoint])
        world.crashPrograms()
        #expect(world.waitingReason.hasPrefix("folder /srv/data was a network share"))
        var local = world
        local.moveVolume(Self.path, to: 1)
        local.settle()
        #expect(local.nodeNumbers.count == replicas)
        world.report(2, volumes: [], places: [Self.share])
        world.settle()
        #expect(Set(world.nodeNumbers) == [2])
    }

    @Test func `a migration on a silent node is not started elsewhere until that node is declared lost`() throws {
        var world = World(engines: 3)
        var parts = [World.part("migrate", .runs), World.part("app", completed: ["migrate"])]
        parts[0].task?.restart = RestartPolicy { $0.condition = .none }
        world.deploy(parts)
        world.settle()
        let node = try #require(world.running("migrate").first).nodeID.high
        world.set(node, .down)
        world.settle(300)
        #expect(world.running("migrate").isEmpty)
        #expect(world.waitingReason.hasSuffix("conclave node lost n\(node)"))
        let held = world.holdReason("app")
        #expect(held?.hasFailed == false)
        #expect(held?.fault?.text.hasSuffix("conclave node lost n\(node)") == true)
        world.declareLost("n\(node)")
        world.settle()
        #expect(world.running("migrate").count == 1)
    }

    @Test(arguments: [true, false])
    func `only a container of Swarm beside a running task is a problem`(isOfSwarm: Bool) {
        var world = onSecond
        var folder = Self.folder()
        folder.writer = "shop_db.1.abc"
        folder.isWriterOfSwarm = isOfSwarm
        world.report(2, volumes: [], places: [folder])
        let problems = world.problems(.volumeSecondWriter)
        #expect(problems.map(\.severity) == (isOfSwarm ? [.critical] : []))
        #expect(problems.allSatisfy { $0.advice.contains("docker service rm shop_db;") })
    }
}
