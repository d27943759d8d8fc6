import Bytes
import Meanings
import Model
import Testing
import Wire

@testable import Applying
@testable import Queries
@testable import Reporting
@testable import Store
@testable import StoreSupport

@Suite struct SeedTests {
    /// `db` has a driver, the seed `admin` and the member `user`, and no value yet.
    private var fixture = StoreFixture()

    init() {
        fixture.run(.raiseLevel(RaiseLevel { $0.level = FeatureLevel.own }))
        _ = fixture.secret("admin")
        var spec = SecretSpec { ($0.name, $0.driver) = ("db", Driver { $0.name = "d" }) }
        spec.rotation = RotationSpec { ($0.seeds, $0.members) = (["password": "Admin"], ["name": "user"]) }
        fixture.run(.createSecret(CreateSecret { ($0.id, $0.spec) = (SecretID(high: 7, low: 7), spec) }))
    }

    private func refusal(of name: String, _ edit: (inout SecretSpec) -> Void) -> String? {
        var (fixture, secret) = (fixture, fixture.store.secret(named: name) ?? Secret())
        edit(&secret.spec!)
        return fixture.run(.updateSecret(UpdateSecret { ($0.id, $0.spec) = (secret.id, secret.spec) })).failure?.message
    }

    @Test func `a snapshot keeps a secret without a value, its due run and the use of its seed`() throws {
        var (fixture, loader) = (fixture, StoreLoader())
        for piece in pieces(fixture.store) { try loader.loadPortion(piece.bytes) }
        fixture.store = try loader.finishLoading()
        #expect(fixture.store.rotationQueries.dueRotations(at: .zero).map(\.version) == [1])
        let failures = ["admin", "db", "admin"].map { fixture.removeSecret($0).failure?.message }
        #expect(failures == ["secret 'admin' is in use as a seed of: db", nil, nil])
        #expect(fixture.store.secrets.isEmpty)
    }

    @Test func `seeds exist, have plain names, and form no circle but a secret's own`() {
        #expect(refusal(of: "db") { $0.rotation?.seeds["ca"] = "hunter2" } == "the secret for seed ca was not found")
        #expect(refusal(of: "db") { $0.rotation?.seeds["../x"] = "admin" } == "invalid seed \"../x\"")
        #expect(refusal(of: "db") { $0.driver?.options = ["a-b": "", "a_b": ""] } == "option a_b is given twice")
        for (seed, message) in [("user", "the seeds of secret admin depend on it"), ("admin", nil)] {
            #expect(
                refusal(of: "admin") { ($0.hook, $0.rotation) = ("h", RotationSpec { $0.seeds = ["p": seed] }) }
                    == message)
        }
    }

    @Test func `the last version of a seed that has worked is never pruned`() throws {
        var fixture = fixture
        let id = try #require(fixture.store.secret(named: "admin")).id
        for number in 1...StoreLimits.versionsKept + 5 {
            fixture.run(
                .updateSecret(UpdateSecret { ($0.id, $0.change) = (id, VersionChange()) }), sealed: [9, UInt8(number)])
        }
        #expect(fixture.store.secrets[id]?.versions.map(\.number).prefix(2) == [1, 7])
        let at = ApplyContext(index: fixture.store.index.next, time: .zero)
        let db = try #require(fixture.store.secret(named: "db"))
        fixture.store.transact(at) { RotationRules.noteWorkingSeeds(of: db, begun: $0.store.index, &$0) }
        #expect(fixture.store.secrets[id]?.workingSeedVersion == 16)
    }

    @Test func `no hint leads to generating a seed, and a schedule on one is a problem`() throws {
        var (fixture, admin) = (fixture, try #require(fixture.store.secret(named: "admin")))
        let rotate = UpdateSecret { ($0.id, $0.change) = (admin.id, VersionChange { $0.rotate = true }) }
        #expect(
            fixture.run(.updateSecret(rotate)).failure?.advice.hasPrefix(
                "it is the login of db: change it on the server")
                == true)
        admin.spec?.rotation = RotationSpec { $0.schedule = "30d" }
        admin.rotation = RotationStatus { ($0.recipe, $0.next) = ("password", Timestamp(seconds: 1 << 31)) }
        fixture.store.putRow(admin)
        #expect(ProblemFinder(fixture.store, at: .zero).rotationProblems.map(\.knownCode) == [.seedScheduled])
    }

    @Test func `the hint for a seed from a stack's files names the command that changes it on its server`() throws {
        var (fixture, admin) = (fixture, try #require(fixture.store.secret(named: "admin")))
        admin.meta?.stack = "shop"
        admin.versions[0].note = Secret.plainTextNote
        fixture.store.putRow(admin)
        let rotate = UpdateSecret { ($0.id, $0.change) = (admin.id, VersionChange { $0.rotate = true }) }
        #expect(
            fixture.run(.updateSecret(rotate)).failure?.advice
                == "it is the login of db: conclave stack retire-passwords shop changes it on the server too")
    }

    @Test func `a restored credential has a warning`() throws {
        var (store, secret) = (fixture.store, try #require(fixture.store.secret(named: "db")))
        secret.versions = [StoredVersion { ($0.number, $0.obtained) = (1, Obtained { $0.handle = "user" }) }]
        secret.standing = Standing { $0.completed = 1 }
        store.putRow(secret)
        store.transact(ApplyContext(index: store.index, time: .zero)) { RotationRules.warnOfRestoredCredentials(&$0) }
        #expect(
            ProblemFinder(store, at: .zero).rotationProblems.map(\.advice) == ["conclave secret rotate db"])
    }
}
