import Meanings
import Model
import Reporting
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport
@testable import Queries
@testable import Store

/// Whatever waits says so (P4).
struct WaitingTests {
    private static let path = "/srv/site"

    private func folder(_ identity: UInt64) -> [PlaceFacts] {
        var facts = PlaceFacts()
        facts.name = Self.path
        facts.exists = identity != 0
        facts.hasContent = identity != 0
        facts.identity = identity
        return [facts]
    }

    private func site(isReadOnly: Bool = false) -> World {
        var world = World(engines: 1)
        world.report(1, volumes: [], places: folder(7))
        world.create(World.database(Self.path) { $0.readOnly = isReadOnly })
        world.settle()
        return world
    }

    private func restartProblem(_ world: World) -> Problem? {
        world.store.service(World.service).flatMap { RestartCheck(of: $0, in: world.store).problem() }
    }

    // MARK: A service that could not restart

    @Test func `a folder that was made anew is a problem after two minutes, until a person confirms it`() throws {
        var world = site()
        var watch = RestartWatch()
        let start = Moment.zero
        watch.observe(world.store, at: start, time: world.now)
        #expect(watch.problems(in: world.store, at: start + .seconds(600)).isEmpty)
        world.report(1, volumes: [], places: folder(8))
        watch.observe(world.store, at: start, time: world.now)
        #expect(watch.problems(in: world.store, at: start + .seconds(119)).isEmpty)
        let problem = try #require(watch.problems(in: world.store, at: start + .seconds(120)).first)
        #expect(problem.knownCode == .serviceCannotRestart)
        #expect(problem.sentence.hasSuffix("conclave volume move /srv/site n1"))
        world.moveVolume(Self.path, to: 1)
        world.settle()
        #expect(watch.problems(in: world.store, at: start + .seconds(130)).isEmpty && world.running.count == 1)
    }

    @Test func `a read-only source that is gone is a reason, and one that was made anew is none`() {
        var world = site(isReadOnly: true)
        world.report(1, volumes: [], places: folder(8))
        #expect(restartProblem(world) == nil)
        world.report(1, volumes: [], places: folder(0))
        #expect(restartProblem(world)?.sentence.hasSuffix("/srv/site, which does not exist on node n1") == true)
    }

    @Test func `a paused node is a reason only if no other could take the task`() {
        var world = World(provers: 2, piledWith: World.container())
        world.set(1, .pause)
        #expect(restartProblem(world) == nil)
        world.set(2, .pause)
        #expect(restartProblem(world)?.advice == "conclave node update --availability active n1")
    }

    @Test func `the proof has the identity of the data`() throws {
        var world = site()
        world.forceRun()
        world.settle()
        let task = try #require(world.running.first)
        let proof = try #require(world.store.successorProofs.successorProof(for: task, world.observed[task.id]))
        #expect(proof.question.successor?.places.map(\.identity) == [7])
    }

    // MARK: A change that stands still

    @Test func `a removed service's task that does not stop is a problem`() throws {
        var world = World(provers: 1, piledWith: World.container("1", .stubborn))
        world.run(.removeService(RemoveService { $0.id = World.service }))
        world.skip(minutes: 14)
        #expect(world.problems.isEmpty)
        world.skip(minutes: 2)
        #expect(world.problems.map(\.sentence) == ["task web.1 was asked to stop, and still has not ended on node n1"])
    }

    @Test func `a migration that hangs is a problem, also after a rollback`() {
        func stack(_ release: UInt64, migration: World.Behaviour) -> [ServiceSpec] {
            var migrate = World.part("migrate", migration, release: release)
            migrate.task?.restart = RestartPolicy { $0.condition = .none }
            return [World.part("app", release: release, completed: ["migrate"]), migrate]
        }
        var world = World.withStacks()
        world.deploy(stack(1, migration: .ends))
        world.pass(milliseconds: 6000)
        world.deploy(stack(2, migration: .runs))
        world.skip(minutes: 16)
        #expect(world.problems.map(\.knownCode) == [.deployHeld])
        #expect(world.run(.undoDeploy(UndoDeploy { $0.stack = "shop" })).failure == nil)
        world.settle()
        #expect(world.problems.map(\.knownCode) == [.changeStalled])
        #expect(world.problems.first?.advice.hasSuffix("conclave service scale shop_migrate=0") == true)
        var scaled = UpdateService()
        scaled.id = world.service("migrate").id
        scaled.spec = world.service("migrate").spec
        scaled.spec?.replicated?.replicas = 0
        #expect(world.run(.updateService(scaled)).failure == nil)
        world.settle()
        #expect(world.running("migrate").isEmpty && world.problems.isEmpty && world.releases("app") == [1])
        world.deploy(stack(3, migration: .ends))
        world.pass(milliseconds: 10_000)
        #expect(world.releases("app") == [3])
    }

    @Test func `a rollout whose task never takes its version is a problem`() throws {
        var world = World(replicas: 1)
        world.roll()
        world.skip(minutes: 14)
        #expect(world.problems.isEmpty)
        world.skip(minutes: 2)
        let problem = try #require(world.problems.first)
        #expect(problem.knownCode == .changeStalled && problem.sentence.contains("task web.1: "))
        #expect(problem.advice.hasSuffix("conclave config rollout abort \(world.rollout.id.short)"))
        world.steer(.abort)
        world.pass(milliseconds: 3000)
        #expect(world.problems.isEmpty)
    }

    @Test func `a delay that somebody asked for is no stall`() {
        let pace = World.config(delay: 3_600_000, monitor: 500)
        var world = World(provers: 1, piledWith: World.container(replicas: 2, update: pace))
        world.update(World.container("2", replicas: 2, update: pace))
        world.prove()
        world.skip(minutes: 50)
        #expect(world.images == ["app:2", "app:1"] && world.problems.isEmpty)
    }
}
