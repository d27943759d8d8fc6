import Applying
import Bytes
import Meanings
import Model
import Queries
import SharedRules
import Store
import Testing
import Wire

@testable import Planning
@testable import PlanningSupport

private let keyID = SecretID(high: 9, low: 1)
private let hour: UInt64 = 3_600_000

extension World {
    /// Two replicas on two nodes, which follow the signing key `key`.
    fileprivate init(signingWith reaction: Reaction = Reaction { $0.signal = "HUP" }) throws {
        self = Self.withStacks()
        var key = SecretSpec { $0.name = "key" }
        key.labels[ApplicationKey.label] = ApplicationKey.signing.rawValue
        try run(.createSecret(CreateSecret { ($0.id, $0.spec) = (keyID, key) }), value: 1)
        var spec = Self.spec(replicas: 2, update: Self.config(monitor: 0))
        var reference = SecretReference { ($0.secretID, $0.secretName, $0.reaction) = (keyID, "key", reaction) }
        reference.target = FileTarget { $0.name = "key" }
        spec.task?.program?.secrets = [reference]
        create(spec)
        pass(milliseconds: 3000)
    }

    private mutating func run(_ command: Command, value: UInt8, refusal: String? = nil) throws {
        let body = Proposal(command, at: now).encoded()
        let sealed = ValueEnvelope { $0.digest = [value] }.encoded()
        let applied = try store.apply(Entry(term: store.term, index: store.index.next, body: body, sealed: sealed))
        try #require(applied.outcome.failure?.why == refusal)
    }

    fileprivate mutating func changeKey(
        to value: UInt8, overlap: UInt64 = hour, leaked: Bool = false, refusal: String? = nil
    ) throws {
        var rollout = RolloutSpec { ($0.overlapMilliseconds, $0.leaked) = (overlap, leaked) }
        rollout.pace = UpdateConfig { $0.monitorMilliseconds = 200 }
        let change = VersionChange { $0.rollout = rollout }
        try run(.updateSecret(UpdateSecret { ($0.id, $0.change) = (keyID, change) }), value: value, refusal: refusal)
    }

    @discardableResult
    fileprivate mutating func changeKey(_ edit: (inout VersionChange) -> Void) -> Outcome {
        run(.updateSecret(UpdateSecret { ($0.id, $0.change) = (keyID, VersionChange(edit)) }))
    }

    /// A node returns, and the store notes when.
    fileprivate mutating func bringBack(_ number: UInt64) {
        set(number, .ready)
        var observation = NodeObservation { $0.id = Self.node(number) }
        observation.status = NodeStatus { ($0.state, $0.since) = (.ready, now) }
        run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
    }

    fileprivate var keyRollout: Rollout { (try? store.findRollout("key")) ?? Rollout() }

    /// The previous, current and next version of each running task, by slot, such as `1 1 2`.
    fileprivate var keys: [String] {
        running.sorted { $0.slot < $1.slot }.flatMap(store.taskVersions.versions(for:)).map {
            "\($0.keyVersion(at: .previous)) \($0.version) \($0.keyVersion(at: .next))"
        }
    }

    /// Lets tasks take their keys, and returns what the first replica has had, in order.
    @discardableResult
    fileprivate mutating func passKeys(seconds: Int = 20, until isDone: (World) -> Bool = { _ in false }) -> [String] {
        var seen: [String] = []
        for _ in 0..<seconds * 10 where !isDone(self) {
            if running.count == 2, seen.last != keys[0] { seen.append(keys[0]) }
            pass(milliseconds: 100)
        }
        return seen
    }
}

struct SigningKeyTests {
    @Test(arguments: [Reaction { $0.signal = "HUP" }, Reaction { $0.restart = true }])
    func `a key is the next one first, and the previous one last`(reaction: Reaction) throws {
        var world = try World(signingWith: reaction)
        try world.changeKey(to: 2, overlap: 2000)
        #expect(world.passKeys() == ["1 1 1", "1 1 2", "1 2 2", "2 2 2"])
        #expect(world.keys == ["2 2 2", "2 2 2"] && world.keyRollout.state == .completed)
        // The overlap's end changes only the secret, and must still make the leader plan the restarts.
        #expect(Planner.isConcerned(byChangesOf: [.secret(keyID)], in: world.store) == reaction.restart)
    }

    @Test func `no task signs with a key while a lost node may run one without it`() throws {
        var world = try World()
        world.set(2, .down)
        try world.changeKey(to: 2)
        world.passKeys()
        #expect(world.keyRollout.isAnnouncing && world.keyRollout.message.hasSuffix("conclave node lost n2"))
        #expect(!world.keys.contains("1 2 2"))
        world.removeNode(2)
        world.passKeys()
        #expect(world.keys == ["1 2 2", "1 2 2"])
    }

    @Test func `a node that is declared lost holds up neither a new key nor the end of an old one`() throws {
        let lost = Command.declareLost(DeclareLost { $0.nodes = ["n2"] })
        var world = try World()
        world.set(2, .down)
        try world.changeKey(to: 2)
        world.passKeys()
        #expect(world.run(lost).failure == nil)
        world.passKeys()
        #expect(world.keys == ["1 2 2", "1 2 2"])

        world = try World()
        try world.changeKey(to: 2)
        world.passKeys()
        world.set(2, .down)
        world.changeKey { $0.retiresOld = true }
        world.passKeys()
        #expect(world.keys == ["1 2 2", "1 2 2"])
        #expect(world.problems.contains { $0.knownCode == .versionsKept && $0.advice.hasSuffix("node lost n2") })
        world.run(lost)
        world.passKeys()
        #expect(world.keys == ["2 2 2", "2 2 2"])
    }

    @Test func `a node that returns has the grace period to stop its old task`() throws {
        var world = try World()
        world.set(2, .down)
        try world.changeKey(to: 2)
        world.passKeys()
        world.bringBack(2)
        world.pass(milliseconds: 10_000)
        #expect(world.keyRollout.isAnnouncing && world.keyRollout.message.contains("n2 has returned"))
        world.passKeys()
        #expect(world.keys == ["1 2 2", "1 2 2"])
    }

    @Test func `a successor that was given up before it had a node holds up no later rollout`() throws {
        var world = try World(signingWith: Reaction { $0.restart = true })
        var spec = world.spec
        spec.update?.order = .startFirst
        world.update(spec)
        for node in [1, 2] as [UInt64] { world.set(node, .pause) }
        try world.changeKey(to: 2)
        world.passKeys(seconds: 2)
        try #require(world.store.allTasks.contains { $0.nodeID == .none })
        world.changeKey { $0.rollback = true }
        world.passKeys(seconds: 2)
        try #require(world.keyRollout.state == .rolledBack)
        for node in [1, 2] as [UInt64] { world.set(node, .active) }
        try world.changeKey(to: 3)
        world.passKeys(seconds: 40)
        #expect(world.keyRollout.state == .completed)
    }

    @Test func `a lost node's task is waited for also when its slot is scaled away`() throws {
        var world = try World()
        world.set(2, .down)
        world.pass(milliseconds: 3000)
        for replicas in [0, 2] as [UInt64] {
            world.scale(replicas)
            world.pass(milliseconds: 3000)
        }
        try world.changeKey(to: 2)
        world.passKeys()
        #expect(world.keyRollout.isAnnouncing && world.keyRollout.message.hasSuffix("conclave node lost n2"))
        world.bringBack(2)
        world.passKeys(seconds: 30)
        #expect(world.keys == ["1 2 2", "1 2 2"])
        #expect(!world.store.allTasks.contains { $0.state == .orphaned })
    }

    @Test func `a key that is taken back stays accepted for the overlap, if a task has signed with it`() throws {
        var world = try World()
        try world.changeKey(to: 2)
        world.passKeys { $0.keys.contains("1 1 2") }
        world.changeKey { $0.rollback = true }
        world.passKeys(seconds: 2)
        #expect(world.keys == ["1 1 1", "1 1 1"])
        try world.changeKey(to: 3)
        world.passKeys { $0.keys.contains("1 3 3") }
        world.changeKey { $0.rollback = true }
        world.passKeys(seconds: 2)
        #expect(world.keys == ["3 1 1", "3 1 1"] && world.keyRollout.state == .rolledBack)
    }

    @Test func `the rollback of a completed change has that change's overlap`() throws {
        var world = try World()
        try world.changeKey(to: 2)
        world.passKeys(seconds: 5)
        world.changeKey { $0.rollback = true }
        world.passKeys(seconds: 30)
        #expect(world.keys == ["2 1 1", "2 1 1"] && world.keyRollout.state == .completed)
    }

    @Test func `a second change waits for the first one's overlap, until that is retired`() throws {
        var world = try World()
        try world.changeKey(to: 2)
        world.passKeys(seconds: 5)
        try world.changeKey(to: 3)
        #expect(world.caveats.contains("conclave secret retire key"))
        world.passKeys(seconds: 5)
        #expect(world.keys == ["1 2 3", "1 2 3"] && world.keyRollout.message.hasSuffix("conclave secret retire key"))
        #expect(world.changeKey { $0.retiresOld = true }.failure == nil)
        world.passKeys(seconds: 5)
        #expect(world.keys == ["2 3 3", "2 3 3"])
    }

    @Test func `a leaked key is replaced in one round, which pauses and has no way back`() throws {
        var world = try World()
        try world.changeKey(to: 2, leaked: true)
        world.plan()
        #expect(world.keys == ["2 2 2", "1 1 1"])
        world.report(failing: [1])
        #expect(world.keyRollout.state == .paused)
        let abort = SteerRollout { ($0.id, $0.action) = (world.keyRollout.id, .abort) }
        #expect(world.run(.steerRollout(abort)).failure?.why == "it replaces a key that has leaked")
        try world.changeKey(to: 3, overlap: 0)
        #expect(world.passKeys() == ["2 2 2", "2 2 3", "2 3 3", "3 3 3"])
    }

    @Test(arguments: [1, 2] as [UInt8])
    func `a leaked key is not replaced by a value that it has had`(value: UInt8) throws {
        var world = try World()
        try world.changeKey(to: 2)
        world.passKeys()
        try world.changeKey(to: value, leaked: true, refusal: "it has had this value before")
    }
}
