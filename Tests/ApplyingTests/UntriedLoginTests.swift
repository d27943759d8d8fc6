import Bytes
import Model
import TestSupport
import Testing
import Wire

@testable import Queries
@testable import Reporting
@testable import SharedRules
@testable import Store
@testable import StoreSupport

@Suite struct UntriedLoginTests {
    private let id = SecretID(high: 9, low: 9)
    private let node = NodeID(high: 1, low: 0)
    private var fixture = StoreFixture(clustered: false)

    private mutating func begin(at level: UInt32 = FeatureLevel.own, isAlsoFile: Bool = false) throws
        -> TaskID
    {
        var bootstrap = Bootstrap.founder
        bootstrap.cluster?.level = level
        fixture.run(.bootstrap(bootstrap))
        describeNode(level: level)
        let login = SecretSpec { ($0.name, $0.labels[SecretSpec.registryLabel]) = ("login", "r.test") }
        fixture.run(.createSecret(CreateSecret { [id] in ($0.id, $0.spec) = (id, login) }), sealed: [1])
        var spec = fixture.spec("web", isAlsoFile ? [fixture.reference("login")] : [])
        let reference = SecretReference { [id] in ($0.secretID, $0.secretName) = (id, "login") }
        spec.task?.container = ContainerSpec { ($0.image, $0.registry) = ("r.test/app", reference) }
        try #require(fixture.service(spec).failure == nil)
        return try fixture.task(of: "web")
    }

    private mutating func describeNode(level: UInt32) {
        let description = NodeDescription { $0.level = level }
        let observation = NodeObservation { [node] in ($0.id, $0.description) = (node, description) }
        fixture.run(.observeNodes(ObserveNodes { $0.nodes = [observation] }))
    }

    @discardableResult
    private mutating func send(_ trial: LoginTrial, version: UInt64 = 0, value: Bytes = Bytes()) -> Outcome {
        let change = VersionChange { ($0.trial, $0.version) = (trial, version) }
        return fixture.run(.updateSecret(UpdateSecret { [id] in ($0.id, $0.change) = (id, change) }), sealed: value)
    }

    /// The stored version, and the untried one.
    private var versions: [UInt64?] { [fixture.store.secret(id)?.completed, fixture.store.secret(id)?.untriedVersion] }

    @Test(arguments: [(LoginTrial.accepted, UInt64(3)), (.refused, 1)])
    mutating func `an untried login waits for its own verdict`(verdict: LoginTrial, stored: UInt64) throws {
        _ = try begin()
        send(.untried, value: [2])
        #expect(versions == [1, 2])
        send(.untried, value: [3])
        #expect(send(verdict, version: 2).failure?.code == .conflict)
        #expect(versions == [1, 3])
        #expect(send(verdict, version: 3).failure == nil)
        #expect(versions == [stored, nil] && fixture.store.activeRollouts.isEmpty)
    }

    @Test mutating func `a login that was tried ends the wait`() throws {
        _ = try begin()
        send(.untried, value: [2])
        send(.unspecified, value: [3])
        #expect(versions == [3, nil])
    }

    @Test mutating func `an earlier level knows no untried login`() throws {
        _ = try begin(at: 12)
        send(.untried, value: [2])
        #expect(versions == [2, nil])
    }

    @Test(arguments: [false, true])
    mutating func `a task's node gets both logins, but never for a file`(isAlsoFile: Bool) throws {
        let task = try begin(isAlsoFile: isAlsoFile)
        send(.untried, value: [2])
        let stored = SourceVersion(.secret(id), 1)
        #expect(fixture.store.untriedLogin(beside: stored, of: task, for: node) == (isAlsoFile ? nil : 2))
        #expect(fixture.store.untriedLogin(id, for: NodeID(high: 2, low: 0)) == nil)
    }

    @Test mutating func `the check names what it can't reach, and a refusal makes the untried login due`() throws {
        _ = try begin()
        send(.untried, value: [2])
        var (checks, status) = (ImageChecks(), ClusterStatus())
        let store = fixture.store
        func check(_ finding: ImageChecks.Finding) -> Bool {
            checks.hurryChecks(in: store, at: .zero)
            guard let subject = checks.beginCheck(in: store, at: .zero) else { return false }
            checks.finishCheck(of: subject, finding, at: .zero, time: .zero)
            checks.describeChecks(in: &status, at: .zero)
            return true
        }
        #expect(check(.unknown("no route")))
        #expect(status.unreachedImages.map(\.fault) == ["no route"] && status.dueImageChecks == 0)
        #expect(check(.available))
        #expect(status.unreachedImages.isEmpty && checks.dueLogins(in: store).isEmpty)
        #expect(check(.loginRefused))
        #expect(checks.dueLogins(in: store) == [SourceVersion(.secret(id), 2)])
        #expect(!check(.available), "a refused login is not repeated early")
    }
}
