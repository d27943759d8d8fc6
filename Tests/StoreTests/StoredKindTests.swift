import Bytes
import Model
import TestSupport
import Testing
import Wire

@testable import Store
@testable import StoreSupport

@Suite struct StoredKindTests {
    /// A store with rows of every kind of level 6, a staged piece, a remembered request and an audit trail.
    private static func storeOfEveryKind() throws -> StoreFixture {
        var fixture = StoreFixture(clustered: false)
        var bootstrap = Bootstrap.founder
        bootstrap.cluster?.level = 6
        fixture.run(.bootstrap(bootstrap))
        let worker = Node { ($0.id, $0.name, $0.role, $0.key) = (NodeID(high: 2, low: 0), "w", .worker, [2]) }
        fixture.run(.addNode(AddNode { $0.node = worker }), request: RequestID(high: 1, low: 1), digest: [4])
        fixture.run(.removeNode(RemoveNode { ($0.id, $0.force) = (worker.id, true) }))
        for name in ["db", "old"] {
            _ = fixture.secret(name)
            _ = fixture.config(name)
            _ = fixture.service(fixture.spec(name, [fixture.reference(name)]))
        }
        _ = try fixture.task(of: "db")
        let secret = try fixture.store.findSecret("db").id
        let configs = fixture.store.allConfigs.map(\.id)
        fixture.run(.updateSecret(UpdateSecret { ($0.id, $0.change) = (secret, VersionChange()) }), sealed: [4, 5])
        fixture.run(.updateConfig(UpdateConfigData { ($0.id, $0.data) = (configs[0], [66]) }))
        let rollout = try fixture.store.findRollout("db").id
        for _ in 0..<2 { fixture.run(.steerRollout(SteerRollout { ($0.id, $0.action) = (rollout, .pause) })) }
        _ = fixture.removeService("old")
        for name in ["db", "old"] { _ = fixture.removeSecret(name) }
        fixture.run(.removeConfig(RemoveConfig { $0.id = configs[1] }))
        for number in 1...2 as ClosedRange<UInt64> { stageStack(number, in: &fixture) }
        let publish = PublishStack { ($0.deployment, $0.stack, $0.pieces) = (DeploymentID(high: 6, low: 1), "shop", 3) }
        #expect(fixture.run(.publishStack(publish)).failure == nil)
        return fixture
    }

    private static func stageStack(_ number: UInt64, in fixture: inout StoreFixture) {
        var labels = StringMap()
        labels[StackLabel.namespace] = "shop"
        let name = "shop_\(number)"
        var secret = StagedSecret { $0.id = SecretID(high: 6, low: number) }
        secret.spec = SecretSpec { ($0.name, $0.labels) = (name, labels) }
        var config = StagedConfig { ($0.id, $0.data) = (ConfigID(high: 6, low: number), [67]) }
        config.spec = ConfigSpec { ($0.name, $0.labels) = (name, labels) }
        var service = StagedService { $0.id = ServiceID(high: 6, low: number) }
        service.spec = fixture.spec(name, [fixture.reference("db")])
        service.spec?.labels = labels
        let staged: [(StagedPiece, Bytes)] = [(.secret(secret), [6]), (.config(config), []), (.service(service), [])]
        for (piece, sealed) in staged {
            let stage = StagePiece { ($0.deployment, $0.piece) = (DeploymentID(high: 6, low: number), piece) }
            fixture.run(.stagePiece(stage), sealed: sealed)
        }
    }

    private static func hash(_ parts: [Bytes]) -> UInt64 {
        var hash = RollingHash(0)
        for part in parts { hash.fold(part) }
        return hash.value
    }

    /// The numbers are those of release 0.4.0.
    @Test func `the snapshot, the state hash and the events of a store with every kind are frozen`() throws {
        let store = try Self.storeOfEveryKind().store
        let events = try #require(store.changes(after: .zero)).map { change in
            let words = [change.object.kind.word, change.action.word, change.name, change.state]
            return Bytes(utf8: "\(words.joined(separator: " ")) \(change.isNewState) \(change.node) \(change.service)")
        }
        #expect(Self.hash(pieces(store).map(\.bytes)) == 1_552_812_401_827_330_578)
        #expect(store.stateHash == 2_945_308_209_432_299_259)
        #expect(Self.hash(events) == 11_329_298_708_480_020_963)
        #expect(store.weight == 11023)
    }

    /// The records of a store's stream, without their frames.
    private static func records(of store: ReplicatedStore) throws -> [(kind: SavedKind, body: Bytes)] {
        var rest = stream(pieces(store))[...]
        var records: [(kind: SavedKind, body: Bytes)] = []
        while !rest.isEmpty {
            let length = rest.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
            let kind = try #require(SavedKind(rawValue: UInt32(rest[rest.startIndex + 4])))
            records.append((kind, Bytes(rest.dropFirst(8).prefix(length))))
            rest = rest.dropFirst(8 + length)
        }
        return records
    }

    @Test func `every kind of record is saved, and loaded again`() throws {
        var fixture = try Self.storeOfEveryKind()
        fixture.run(.raiseLevel(RaiseLevel { $0.level = 7 }))
        let network = CreateNetwork { ($0.id, $0.spec) = (NetworkID(high: 5, low: 1), NetworkSpec { $0.name = "n" }) }
        fixture.run(.createNetwork(network))
        var store = fixture.store
        store.putRow(VolumeHome { ($0.volume, $0.service) = ("data", "db") })
        store.putRow(DeployedChange { ($0.stack, $0.spec) = ("shop", fixture.spec("db")) })
        store.putRow(User { ($0.id, $0.name) = (UserID(high: 1, low: 1), "ann") })
        store.putRow(StackAllowances { ($0.stack, $0.allowances) = ("shop", [Allowance(.root)]) })
        store.putRow(PastUse { ($0.place, $0.owner) = ("shop_data", "shop") })
        let records = try Self.records(of: store)
        #expect(Set(records.map(\.kind)) == Set(SavedKind.allCases))
        var loader = StoreLoader()
        for record in records { try loader.loadRecord(record.kind, record.body) }
        let loaded = try loader.finishLoading()
        #expect(pieces(loaded) == pieces(store))
        #expect(loaded.weight == store.weight && loaded.footprint == store.footprint)
        #expect(loaded.activeRollouts == store.activeRollouts)
    }

    @Test func `a row that comes twice is refused, and so is a content that no row awaits`() throws {
        let records = try Self.records(of: Self.storeOfEveryKind().store)
        let rowKinds = SavedKind.rowKinds.map { $0.savedAs }
        var loader = StoreLoader()
        var repeated: [(kind: SavedKind, body: Bytes)] = []
        for (number, record) in records.enumerated() {
            let strays: [(kind: SavedKind, body: Bytes)] = [(.sealed, [1]), (.configData, [1])]
            for wrong in repeated + strays.filter({ $0.kind != record.kind }) {
                var trial = loader
                #expect(throws: StoreError.saved(.malformed(record: number))) {
                    try trial.loadRecord(wrong.kind, wrong.body)
                }
            }
            try loader.loadRecord(record.kind, record.body)
            if rowKinds.contains(record.kind) { repeated = [record] }
        }
    }
}
