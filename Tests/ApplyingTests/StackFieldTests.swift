import Bytes
import Model
import TestSupport
import Testing
import Wire

@testable import SharedRules
@testable import Store
@testable import StoreSupport

@Suite struct StackFieldTests {
    private static let own: StringMap = [StackLabel.namespace: "shop"]
    private static let both: StringMap = [StackLabel.namespace: "shop", StackLabel.dockerNamespace: "shop"]

    /// Deploys a secret, a config and a service as the command line does; from level 7 on, a network too.
    private static func deploy(_ fixture: inout StoreFixture, environment: [String] = []) -> Outcome {
        let isNew = fixture.store.secret(named: "key") == nil
        var service = fixture.spec("web")
        service.labels = own
        service.task?.program?.environment = environment
        let secret = StagedSecret {
            ($0.id, $0.current) = (SecretID(high: 9, low: 1), isNew ? 0 : 1)
            $0.spec = SecretSpec { ($0.name, $0.labels) = ("key", own) }
        }
        let config = StagedConfig {
            ($0.id, $0.data) = (ConfigID(high: 8, low: 1), [65])
            $0.spec = ConfigSpec { ($0.name, $0.labels) = ("page", own) }
        }
        let network = CreateNetwork {
            $0.id = NetworkID(high: 5, low: 1)
            $0.spec = NetworkSpec { ($0.name, $0.labels) = ("back", own) }
        }
        let staged = StagedService { ($0.id, $0.spec) = (ServiceID(high: 7, low: 1), service) }
        var pieces: [StagedPiece] = [.secret(secret), .config(config), .service(staged)]
        if fixture.store.level >= 7 { pieces.append(.network(network)) }
        let id = DeploymentID(high: 6, low: 1)
        for (place, piece) in pieces.enumerated() {
            let sealed: Bytes = place == 0 && isNew ? [1] : Bytes()
            fixture.run(.stagePiece(StagePiece { ($0.deployment, $0.piece) = (id, piece) }), sealed: sealed)
        }
        let count = UInt64(pieces.count)
        return fixture.run(.publishStack(PublishStack { ($0.deployment, $0.stack, $0.pieces) = (id, "shop", count) }))
    }

    private static func metas(_ store: ReplicatedStore) throws -> [Meta?] {
        try [store.findSecret("key").meta, store.findConfig("page").meta, store.findService("web").meta]
    }

    private static func labels(_ store: ReplicatedStore) throws -> [StringMap?] {
        try [
            store.findSecret("key").spec?.labels, store.findConfig("page").spec?.labels,
            store.findService("web").spec?.labels,
        ]
    }

    private static func handOfLevel6() -> StoreFixture {
        var (fixture, bootstrap) = (StoreFixture(clustered: false), Bootstrap.founder)
        bootstrap.cluster?.level = 6
        fixture.run(.bootstrap(bootstrap))
        return fixture
    }

    @Test func `a stack's objects have the field and both labels, and the same deployment changes nothing`() throws {
        var fixture = StoreFixture()
        #expect(Self.deploy(&fixture).failure == nil)
        let (metas, network) = (try Self.metas(fixture.store), fixture.store.network(named: "back"))
        #expect((metas + [network?.meta]).allSatisfy { $0?.stack == "shop" })
        #expect(try (Self.labels(fixture.store) + [network?.spec?.labels]).allSatisfy { $0 == Self.both })
        #expect(Self.deploy(&fixture).failure == nil)
        #expect(try Self.metas(fixture.store) == metas && fixture.store.network(named: "back") == network)
    }

    @Test func `no label moves an object out of its stack, or into one`() throws {
        var fixture = StoreFixture()
        _ = Self.deploy(&fixture)
        var spec = fixture.spec("web")
        for labels: StringMap in [[:], [StackLabel.namespace: "blog", StackLabel.dockerNamespace: "blog"]] {
            spec.labels = labels
            #expect(fixture.update("web", spec).failure == nil)
            #expect(try fixture.store.findService("web").spec?.labels == Self.both)
        }
        spec = fixture.spec("alone")
        fixture.number = 1  // The stack's service has the first ID.
        _ = fixture.service(spec)
        spec.labels = Self.both
        #expect(fixture.update("alone", spec).failure == nil)
        let alone = try fixture.store.findService("alone")
        #expect(alone.meta?.stack == "" && alone.spec?.labels == [StackLabel.dockerNamespace: "shop"])
    }

    @Test func `level 7 gives earlier objects the field, and no new revision`() throws {
        var fixture = Self.handOfLevel6()
        _ = Self.deploy(&fixture)
        let before = try Self.metas(fixture.store)
        #expect(try before.allSatisfy { $0?.stack == "" } && Self.labels(fixture.store).allSatisfy { $0 == Self.own })
        #expect(fixture.run(.raiseLevel(RaiseLevel { $0.level = 7 })).failure == nil)
        #expect(Self.deploy(&fixture).failure == nil)
        let after = try Self.metas(fixture.store)
        #expect(after.map { $0?.revision } == before.map { $0?.revision } && after.allSatisfy { $0?.stack == "shop" })
        #expect(try Self.labels(fixture.store).allSatisfy { $0 == Self.both })
    }

    @Test func `from level 7 on, placeholders see Docker's label and may have conditions`() throws {
        let environment = [#"A=d_{{index .Service.Labels "com.docker.stack.namespace"}}{{if .Task.Slot}}x{{end}}"#]
        var (earlier, fixture) = (Self.handOfLevel6(), StoreFixture())
        #expect(Self.deploy(&earlier, environment: environment).failure?.code == .invalid)
        #expect(Self.deploy(&fixture, environment: environment).failure == nil)
        let service = try fixture.store.findService("web")
        let placeholders = Placeholders(StoredTask { $0.slot = 1 }, service, on: nil)
        #expect(try placeholders.filled(service.spec?.task?.program ?? ProgramSpec()).environment == ["A=d_shopx"])
    }
}
