import Bytes
import Model
import Testing
import Wire

@testable import Queries
@testable import Store
@testable import StoreSupport

@Suite struct StackTests {
    private static let deployment = DeploymentID(high: 6, low: 1)

    /// Stages a secret as the leader would: under its existing ID, or a new one.
    @discardableResult
    private static func stage(
        _ fixture: inout StoreFixture, secret name: String, sealed: Bytes, _ id: DeploymentID = deployment
    ) -> Outcome {
        let held = fixture.store.secret(named: name)
        fixture.number += 1
        var secret = StagedSecret()
        secret.id = held?.id ?? SecretID(high: 9, low: fixture.number)
        secret.current = held?.newest?.number ?? 0
        var spec = SecretSpec()
        spec.name = name
        spec.labels[StackLabel.namespace] = "shop"
        secret.spec = spec
        return stage(&fixture, .secret(secret), sealed, id)
    }

    private static func stage(
        _ fixture: inout StoreFixture, service name: String, secrets: [String] = [], _ id: DeploymentID = deployment
    ) {
        fixture.number += 1
        var service = StagedService()
        service.id = ServiceID(high: 7, low: fixture.number)
        var spec = fixture.spec(name, [])
        spec.labels[StackLabel.namespace] = "shop"
        // By name only: the secret may belong to the same deployment.
        spec.task?.program?.secrets = secrets.map { name in
            var reference = SecretReference()
            reference.secretName = name
            reference.target = FileTarget { $0.name = name }
            return reference
        }
        service.spec = spec
        stage(&fixture, .service(service), Bytes(), id)
    }

    @discardableResult
    private static func stage(
        _ fixture: inout StoreFixture, _ piece: StagedPiece, _ sealed: Bytes, _ id: DeploymentID
    ) -> Outcome {
        let stage = StagePiece {
            $0.deployment = id
            $0.piece = piece
        }
        return fixture.run(.stagePiece(stage), sealed: sealed)
    }

    private static func publish(
        _ fixture: inout StoreFixture, pieces: UInt64, prune: Bool = false, rollout: RolloutSpec? = nil,
        _ id: DeploymentID = deployment
    ) -> Outcome {
        let publish = PublishStack {
            $0.deployment = id
            $0.stack = "shop"
            $0.pieces = pieces
            $0.prune = prune
            $0.rollout = rollout
        }
        return fixture.run(.publishStack(publish))
    }

    @Test func `no part of a stack is visible until all of it is published`() throws {
        var fixture = StoreFixture()
        Self.stage(&fixture, service: "shop_web", secrets: ["shop_key"])
        Self.stage(&fixture, secret: "shop_key", sealed: [1])
        #expect(fixture.store.services.isEmpty && fixture.store.secrets.isEmpty)
        #expect(Self.publish(&fixture, pieces: 2).failure == nil)
        let web = try fixture.store.findService("shop_web")
        #expect(web.spec?.task?.program?.secrets.first?.secretID == fixture.store.secret(named: "shop_key")?.id)
        #expect(fixture.store.deployments.isEmpty)
    }

    @Test func `one refused piece fails the whole deployment, and all its pieces are dropped`() {
        var fixture = StoreFixture()
        _ = fixture.secret("shop_other")
        let weight = fixture.store.weight
        Self.stage(&fixture, secret: "shop_key", sealed: [1])
        Self.stage(&fixture, service: "shop_web", secrets: ["shop_key"])
        Self.stage(&fixture, service: "shop_db", secrets: ["not-there"])
        let outcome = Self.publish(&fixture, pieces: 3)
        #expect(outcome.failure?.message == "service shop_db: secret not found: not-there")
        #expect(fixture.store.services.isEmpty && fixture.store.secrets.count == 1)
        #expect(fixture.store.weight == weight)
        #expect(fixture.store.deployments.isEmpty)
        #expect(Self.publish(&fixture, pieces: 3).failure?.code == .notFound)
    }

    @Test func `an incomplete or unknown deployment is refused`() {
        var fixture = StoreFixture()
        Self.stage(&fixture, secret: "shop_key", sealed: [1])
        #expect(Self.publish(&fixture, pieces: 2).failure?.code == .conflict)
        #expect(Self.publish(&fixture, pieces: 1, DeploymentID(high: 6, low: 2)).failure?.code == .notFound)
        // The incomplete deployment was dropped.
        #expect(Self.publish(&fixture, pieces: 1).failure?.code == .notFound)
        Self.stage(&fixture, secret: "shop_key", sealed: [1])
        #expect(Self.publish(&fixture, pieces: 1).failure == nil)
        #expect(Self.publish(&fixture, pieces: 1).failure?.code == .notFound)
    }

    @Test func `a new value creates a version, and an unchanged value does not`() throws {
        var fixture = StoreFixture()
        Self.stage(&fixture, secret: "shop_key", sealed: [1])
        _ = Self.publish(&fixture, pieces: 1)
        let revision = try fixture.store.findSecret("shop_key").meta?.revision
        // The leader found the value to be the current one.
        Self.stage(&fixture, secret: "shop_key", sealed: Bytes())
        #expect(Self.publish(&fixture, pieces: 1).failure == nil)
        #expect(try fixture.store.findSecret("shop_key").meta?.revision == revision)
        Self.stage(&fixture, secret: "shop_key", sealed: [2])
        #expect(Self.publish(&fixture, pieces: 1).failure == nil)
        #expect(try fixture.store.findSecret("shop_key").versions.map(\.number) == [1, 2])
    }

    @Test func `a deploy's version goes to its service's later slots, and not to an old task without a node`() throws {
        var fixture = StoreFixture()
        Self.stage(&fixture, secret: "shop_key", sealed: [1])
        Self.stage(&fixture, secret: "shop_more", sealed: [1])
        Self.stage(&fixture, service: "shop_web", secrets: ["shop_key"])
        _ = Self.publish(&fixture, pieces: 3)
        var waiting = StoredTask { $0.slot = 1 }
        let (id, web) = (TaskID(high: 3, low: 3), try fixture.store.findService("shop_web"))
        (waiting.serviceID, waiting.serviceRevision) = (web.id, web.meta?.specRevision ?? .zero)
        fixture.change { ($0.id, $0.create) = (id, waiting) }
        Self.stage(&fixture, secret: "shop_key", sealed: [2])
        Self.stage(&fixture, service: "shop_web", secrets: ["shop_key", "shop_more"])
        #expect(Self.publish(&fixture, pieces: 2, rollout: RolloutSpec { $0.canary = 1 }).failure == nil)
        #expect(fixture.store.taskVersions.versions(for: try #require(fixture.store.task(id))).map(\.version) == [1])
        let added = StoredTask { ($0.serviceID, $0.slot, $0.spec) = (web.id, 7, web.spec?.task) }
        #expect(fixture.store.taskVersions.versions(for: added).map(\.version) == [2])
    }

    /// Deploys both secrets with the value `number`, and the service if `secrets` are given.
    private static func deploy(_ fixture: inout StoreFixture, _ number: UInt8, web secrets: [String]? = nil) {
        for name in ["shop_key", "shop_more"] { stage(&fixture, secret: name, sealed: [number]) }
        if let secrets { stage(&fixture, service: "shop_web", secrets: secrets) }
        #expect(
            publish(&fixture, pieces: secrets == nil ? 2 : 3, rollout: RolloutSpec { $0.canary = 1 }).failure == nil)
    }

    /// A task of the first deploy, and one of a second that has changed the service together with its secrets.
    private static func beginJointDeploy(_ fixture: inout StoreFixture) throws -> [TaskID] {
        deploy(&fixture, 1, web: ["shop_key"])
        let old = try fixture.task(of: "shop_web")
        deploy(&fixture, 2, web: ["shop_key", "shop_more"])
        return [old, try fixture.task(of: "shop_web", slot: 2)]
    }

    private static func versions(of tasks: [TaskID], _ fixture: StoreFixture) -> [[UInt64]] {
        tasks.compactMap { fixture.store.task($0) }.map { fixture.store.taskVersions.versions(for: $0).map(\.version) }
    }

    @Test func `a deploy that supersedes another leaves that one's tasks their version`() throws {
        var fixture = StoreFixture()
        let tasks = try Self.beginJointDeploy(&fixture)
        Self.deploy(&fixture, 3, web: ["shop_more"])
        #expect(Self.versions(of: tasks, fixture) == [[1], [2, 2]])
    }

    @Test func `newer files leave a deploy's old and new tasks their versions until a batch reaches them`() throws {
        var fixture = StoreFixture()
        let tasks = try Self.beginJointDeploy(&fixture)
        // More versions than are kept.
        for number: UInt8 in 3...30 {
            Self.deploy(&fixture, number)
            try #require(Self.versions(of: tasks, fixture) == [[1], [2, 2]])
        }
        #expect(fixture.store.secret(named: "shop_key")?[version: 2] != nil)
        let rollout = try fixture.store.findRollout("shop_key")
        fixture.run(.steerRollout(SteerRollout { ($0.id, $0.action) = (rollout.id, .abort) }))
        #expect(Self.versions(of: tasks, fixture) == [[1], [1, 1]])
        #expect(fixture.store.task(tasks[0])?.frozen.isEmpty == true)
    }

    @Test func `redeploying the same file does not undo a forced update`() throws {
        var fixture = StoreFixture()
        Self.stage(&fixture, service: "shop_web")
        _ = Self.publish(&fixture, pieces: 1)
        var spec = try fixture.store.findService("shop_web").spec ?? ServiceSpec()
        spec.task?.forceUpdate = 2
        _ = fixture.update("shop_web", spec)
        let revision = try fixture.store.findService("shop_web").meta?.specRevision
        Self.stage(&fixture, service: "shop_web")
        #expect(Self.publish(&fixture, pieces: 1).failure == nil)
        #expect(try fixture.store.findService("shop_web").meta?.specRevision == revision)
    }

    @Test func `a secret that changed since it was staged is a conflict`() throws {
        var fixture = StoreFixture()
        Self.stage(&fixture, secret: "shop_key", sealed: [1])
        _ = Self.publish(&fixture, pieces: 1)
        Self.stage(&fixture, secret: "shop_key", sealed: [2])
        var update = UpdateSecret()
        update.id = try fixture.store.findSecret("shop_key").id
        fixture.run(.updateSecret(update), sealed: [3])
        #expect(Self.publish(&fixture, pieces: 1).failure?.code == .conflict)
        #expect(try fixture.store.findSecret("shop_key").newest?.sealed == [3])
    }

    @Test func `a secret that does not belong to the stack is not touched`() {
        var fixture = StoreFixture()
        _ = fixture.secret("shop_key")
        Self.stage(&fixture, secret: "shop_key", sealed: [2])
        #expect(
            Self.publish(&fixture, pieces: 1).failure?.message
                == "secret shop_key exists and does not belong to stack shop")
    }

    @Test func `pruning removes the services that a stack no longer has, and no others`() {
        var fixture = StoreFixture()
        _ = fixture.service(fixture.spec("apart"))
        Self.stage(&fixture, service: "shop_web")
        Self.stage(&fixture, service: "shop_db")
        _ = Self.publish(&fixture, pieces: 2)
        Self.stage(&fixture, service: "shop_web")
        #expect(Self.publish(&fixture, pieces: 1, prune: true).failure == nil)
        #expect(Set(fixture.store.services.map(\.value.name)) == ["apart", "shop_web"])
    }

    @Test func `an unpublished deployment is dropped after ten minutes, and its weight is released`() {
        var fixture = StoreFixture()
        let weight = fixture.store.weight
        Self.stage(&fixture, secret: "shop_key", sealed: Bytes([UInt8](repeating: 1, count: 5000)))
        #expect(fixture.store.weight > weight + 5000)
        // The fixture's clock advances one second per entry.
        for _ in 0..<600 { fixture.run(.removeSecret(RemoveSecret())) }
        #expect(Self.publish(&fixture, pieces: 1).failure?.code == .notFound)
        Self.stage(&fixture, service: "shop_web", DeploymentID(high: 6, low: 2))
        #expect(fixture.store.deployments.count == 1)
        #expect(fixture.store.weight < weight + 5000)
    }

    @Test func `deployments under way are bounded`() {
        var fixture = StoreFixture()
        for number in 0..<UInt64(StoreLimits.deployments) {
            #expect(
                Self.stage(&fixture, secret: "a\(number)", sealed: [1], DeploymentID(high: 1, low: number)).failure
                    == nil)
        }
        let outcome = Self.stage(&fixture, secret: "b", sealed: [1], DeploymentID(high: 2, low: 0))
        #expect(outcome.failure?.code == .unavailable)
    }

    @Test func `staged pieces survive a snapshot, their envelopes as raw pieces`() throws {
        var fixture = StoreFixture()
        Self.stage(&fixture, secret: "shop_key", sealed: [1, 2, 3])
        Self.stage(&fixture, service: "shop_web", secrets: ["shop_key"])
        Self.stage(&fixture, secret: "shop_other", sealed: [4, 5, 6])
        let saved = pieces(fixture.store)
        #expect(saved.filter(\.isRaw).count == 2)
        var loader = StoreLoader()
        for piece in saved { try loader.loadPortion(piece.bytes) }
        var loaded = fixture
        loaded.store = try loader.finishLoading()
        #expect(loaded.store.weight == fixture.store.weight)
        #expect(Self.publish(&loaded, pieces: 3).failure == nil)
        #expect(Self.publish(&fixture, pieces: 3).failure == nil)
        #expect(stream(pieces(loaded.store)) == stream(pieces(fixture.store)))
    }
}
