import Bytes
import Model
import Testing
import Wire

@testable import Applying
@testable import Queries
@testable import Reporting
@testable import Store
@testable import StoreSupport

extension StoreFixture {
    /// A store with the secret `db`, which a task on the first node follows if `isUsed`.
    fileprivate init(hook: String = "", keep: UInt32 = 0, isUsed: Bool) throws {
        self.init()
        let spec = SecretSpec { ($0.name, $0.hook, $0.keep) = ("db", hook, keep) }
        run(
            .createSecret(CreateSecret { ($0.id, $0.spec) = (SecretID(high: 9, low: 99), spec) }),
            sealed: Self.envelope(1))
        if !hook.isEmpty {
            endHooks()
            advance(to: .completed)
        }
        guard isUsed else { return }
        _ = service(self.spec("web", [reference("db")]))
        _ = try task(of: "web")
    }

    private static func envelope(_ value: UInt8) -> Bytes { ValueEnvelope { $0.digest = [value] }.encoded() }

    fileprivate var db: Secret { store.secret(named: "db") ?? Secret() }
    fileprivate var rollout: Rollout { (try? store.findRollout("db")) ?? Rollout() }
    fileprivate var due: SourceVersion? { store.allTasks.first.flatMap { store.taskVersions.versions(for: $0).first } }
    fileprivate var hooks: [String] { store.dueHooks.map { "\($0.program) \($0.version)" } }

    @discardableResult
    fileprivate mutating func put(_ value: UInt8?, _ edit: (inout VersionChange) -> Void = { _ in }) -> Outcome {
        run(
            .updateSecret(UpdateSecret { ($0.id, $0.change) = (db.id, VersionChange(edit)) }),
            sealed: value.map(Self.envelope) ?? [])
    }

    fileprivate mutating func advance(to state: RolloutState) {
        let progress = RolloutProgress {
            ($0.id, $0.revision, $0.state) = (rollout.id, rollout.meta?.revision ?? .zero, state)
        }
        run(.changeTasks(ChangeTasks { $0.rollouts = [progress] }))
    }

    fileprivate mutating func endHooks(error: String = "") {
        for call in store.dueHooks {
            run(
                .hookResult(
                    HookResult {
                        ($0.secretID, $0.version, $0.since, $0.error) = (call.secret, call.version, call.since, error)
                    }))
        }
    }

    fileprivate mutating func release() {
        let release = Release {
            ($0.source, $0.revision, $0.rolloutID) = (db.source, db.meta?.revision ?? .zero, rollout.id)
        }
        run(.changeTasks(ChangeTasks { $0.releases = [release] }))
    }
}

@Suite struct VersionTests {
    @Test func `the same value again makes no version and no revision`() throws {
        var fixture = try StoreFixture(isUsed: false)
        fixture.put(2)
        let revision = fixture.db.meta?.revision
        for _ in 0..<12 { #expect(fixture.put(2).unchanged) }
        #expect(fixture.put(2).revision == revision)
        #expect(fixture.db.versions.map(\.number) == [1, 2] && fixture.db.meta?.revision == revision)
        #expect(fixture.put(1).version == 3)
    }

    @Test func `a value that was rolled back is rolled out again under its number`() throws {
        var fixture = try StoreFixture(isUsed: true)
        fixture.put(2)
        fixture.advance(to: .rollingBack)
        fixture.advance(to: .rolledBack)
        #expect(fixture.due?.version == 1 && fixture.due?.returning == true)
        #expect(fixture.put(2).version == 2 && fixture.due?.version == 2 && fixture.db.versions.count == 2)
    }

    @Test func `a rollback goes to the last completed version, not to one that failed`() throws {
        var fixture = try StoreFixture(isUsed: true)
        fixture.put(2)
        fixture.advance(to: .rollingBack)
        fixture.put(3)
        fixture.advance(to: .completed)
        #expect(fixture.put(nil) { $0.rollback = true }.version == 1)
        #expect(fixture.put(nil) { ($0.rollback, $0.version) = (true, 7) }.failure?.code == .notFound)
    }

    @Test func `failed versions never push the completed one out`() throws {
        var fixture = try StoreFixture(keep: 1, isUsed: true)
        for value in UInt8(2)...5 {
            fixture.put(value)
            fixture.advance(to: .rollingBack)
            fixture.advance(to: .rolledBack)
        }
        #expect(fixture.db.versions.map(\.number) == [1, 5])
    }

    @Test(arguments: [(RolloutState.running, UInt64(1)), (.monitoring, 2)])
    func `a superseded rollout completes only if every task had taken it`(state: RolloutState, from: UInt64) throws {
        var fixture = try StoreFixture(isUsed: true)
        fixture.put(2)
        fixture.advance(to: state)
        fixture.put(3)
        #expect(fixture.rollout.steps.map(\.from) == [from] && fixture.store.activeRollouts.count == 1)
    }

    @Test func `a staged version reaches no task and no node's record until it is resumed`() throws {
        var fixture = try StoreFixture(isUsed: true)
        fixture.put(2) { $0.rollout = RolloutSpec { $0.stage = true } }
        #expect(
            fixture.due?.version == 1
                && fixture.store.exposures(of: fixture.db.id).flatMap(\.versions).map(\.last) == [1])
        fixture.run(.steerRollout(SteerRollout { ($0.id, $0.action) = (fixture.rollout.id, .resume) }))
        #expect(
            fixture.due?.version == 2
                && fixture.store.exposures(of: fixture.db.id).flatMap(\.versions).map(\.last) == [2])
    }

    @Test func `a credential is prepared before its rollout, and the old one retired after the overlap`() throws {
        var fixture = try StoreFixture(hook: "pg", isUsed: true)
        fixture.put(2) { $0.rollout = RolloutSpec { $0.overlapMilliseconds = 2500 } }
        #expect(fixture.hooks == ["prepare 2"] && fixture.due?.version == 1)
        fixture.endHooks()
        #expect(fixture.due?.version == 2 && fixture.due?.previous == 1)
        fixture.advance(to: .completed)
        // Each entry takes a second here.
        for _ in 0..<2 { fixture.release() }
        #expect(fixture.hooks == [] && fixture.due?.previous == 1)
        fixture.release()
        #expect(fixture.hooks == ["retire 1"] && fixture.due?.previous == 0)
        let call = fixture.store.dueHooks
        fixture.endHooks(error: "down")
        #expect(fixture.store.dueHooks == call)
    }

    @Test func `a credential that is being retired is prepared again only afterwards`() throws {
        var fixture = try StoreFixture(hook: "pg", isUsed: true)
        fixture.put(2) { $0.rollout = RolloutSpec { $0.retiresUntold = true } }
        fixture.endHooks()
        fixture.advance(to: .completed)
        fixture.release()
        #expect(fixture.put(1).version == 1 && fixture.hooks == ["retire 1"])
        fixture.endHooks()
        #expect(fixture.hooks == ["prepare 1"] && fixture.due?.version == 2)
    }

    @Test func `daily rotations under a task that is not told keep a bounded number of credentials`() throws {
        var fixture = try StoreFixture(hook: "pg", isUsed: true)
        for value in UInt8(2)...20 {
            #expect(fixture.put(value).failure == nil)
            fixture.endHooks()
            fixture.advance(to: .completed)
            fixture.release()
            fixture.endHooks()
        }
        let valid = fixture.db.versions.filter { $0.credential == .prepared }.map(\.number)
        #expect(valid == [1] + Array(12...20))
    }

    @Test func `a failed prepare rolls back, and what it may have made is retired`() throws {
        var fixture = try StoreFixture(hook: "pg", isUsed: true)
        fixture.put(2)
        fixture.endHooks(error: "down")
        fixture.release()
        #expect(fixture.rollout.state == .rollingBack && fixture.hooks == [])
        fixture.advance(to: .rolledBack)
        fixture.release()
        #expect(fixture.hooks == ["retire 2"])
    }

    @Test func `a pinned version's credential is not retired`() throws {
        var fixture = try StoreFixture(hook: "pg", isUsed: true)
        _ = fixture.service(fixture.spec("old", [fixture.reference("db", version: 1)]))
        fixture.put(2) { $0.rollout = RolloutSpec { $0.retiresUntold = true } }
        fixture.endHooks()
        fixture.advance(to: .completed)
        fixture.release()
        #expect(fixture.hooks == [])
    }

    @Test func `rollouts, exposures and the versions of configs come again at every start`() throws {
        var fixture = try StoreFixture(isUsed: true)
        _ = fixture.config("big")
        let id = try fixture.store.findConfig("big").id
        for value in UInt8(1)...6 {
            let data = Bytes([UInt8](repeating: value, count: StoreLimits.configBytes - 1))
            fixture.run(.updateConfig(UpdateConfigData { ($0.id, $0.data, $0.change) = (id, data, VersionChange()) }))
        }
        fixture.put(2)
        var loader = StoreLoader()
        for piece in pieces(fixture.store) { try loader.loadPortion(piece.bytes) }
        let loaded = try loader.finishLoading()
        #expect(loaded.config(id) == fixture.store.config(id) && loaded.config(id)?.versions.count == 7)
        #expect(loaded.rollouts.values == [fixture.rollout] && loaded.activeRollouts.count == 1)
        #expect(loaded.exposures(of: fixture.db.id).count == 1 && loaded.weight == fixture.store.weight)
    }

    @Test func `a version without a credential can't be pinned`() throws {
        var fixture = try StoreFixture(hook: "pg", isUsed: false)
        fixture.put(2) { $0.rollout = RolloutSpec { $0.stage = true } }
        #expect(fixture.service(fixture.spec("new", [fixture.reference("db", version: 2)])).failure?.code == .notFound)
        #expect(fixture.service(fixture.spec("old", [fixture.reference("db", version: 1)])).failure == nil)
    }

    @Test func `a removed manager counts as exposed to every secret`() throws {
        var fixture = try StoreFixture(isUsed: false)
        let manager = Node { ($0.id, $0.roleSince) = (NodeID(high: 7, low: 7), fixture.store.index) }
        fixture.store.transact(ApplyContext(index: fixture.store.index, time: .zero)) { $0.put(manager, spec: true) }
        #expect(fixture.run(.removeNode(RemoveNode { ($0.id, $0.force) = (manager.id, true) })).failure == nil)
        #expect(
            fixture.store.exposedSecrets(to: try ExposureRules.findExposedNodes(manager.id.description, fixture.store))(
                fixture.db.id))
    }

    @Test func `a former manager is listed with the versions of its time`() throws {
        var fixture = try StoreFixture(isUsed: false)
        fixture.run(.raiseLevel(RaiseLevel { $0.level = FeatureLevel.own }))
        let manager = Node { ($0.id, $0.role) = (NodeID(high: 7, low: 7), .manager) }
        fixture.store.transact(ApplyContext(index: fixture.store.index, time: .zero)) { $0.put(manager, spec: true) }
        #expect(fixture.run(.updateNode(UpdateNode { ($0.id, $0.role) = (manager.id, .worker) })).failure == nil)
        let row = Readers(fixture.store, at: fixture.store.time).readers(of: fixture.db).readers.first(where: \.isPast)
        #expect(row?.versions == "v1" && row?.isInUse == true && row?.path == "root there; was a manager")
    }

    @Test func `only the last ended rollouts are remembered`() throws {
        var fixture = try StoreFixture(isUsed: true)
        for round in 0..<StoreLimits.endedRollouts + 5 { fixture.put(UInt8(2 + round % 200)) }
        #expect(fixture.store.rollouts.count == StoreLimits.endedRollouts + 1)
    }

    @Test func `an end is warned of 30 days before it, or for the last third of a short life`() throws {
        var fixture = try StoreFixture(isUsed: false)
        let day: UInt64 = 86_400
        for (life, warning) in [(365 * day, 335 * day), (3 * day, 2 * day)] {
            fixture.put(nil) { $0.expires = Timestamp(seconds: 1001 + life) }
            #expect(fixture.store.expiringSources(at: Timestamp(seconds: 1000 + warning)).isEmpty)
            #expect(fixture.store.expiringSources(at: Timestamp(seconds: 1002 + warning)) == [fixture.db.source])
        }
    }
}

/// Earlier releases always take the second way, and must arrive at the same store.
@Test(arguments: [UInt32(1), 2, 0], [false, true])
func `a version that is completed as it is stored equals one that is rolled out afterwards`(keep: UInt32, isUsed: Bool)
    throws
{
    var fixture = try StoreFixture(keep: keep, isUsed: isUsed)
    var random = SplitMix(seed: UInt64(keep))
    for _ in 0..<100 {
        var change = VersionChange()
        if random.next() % 3 == 0 {
            change.rollout = RolloutSpec {
                ($0.overlapMilliseconds, $0.stage) = (random.next() % 2, random.next() % 8 == 0)
            }
        }
        let command = UpdateSecret { ($0.id, $0.change) = (fixture.db.id, change) }
        let sealed = ValueEnvelope { $0.digest = [UInt8(random.next() % 5)] }.encoded()
        var at = ApplyContext(index: fixture.store.index.next, time: Timestamp(seconds: 9))
        at.sealed = sealed
        var (one, other) = (fixture.store, fixture.store)
        let outcome = try one.transact(at) { try SecretRules.updateSecret(command, &$0) }
        let expected = try other.transact(at) { tx in
            let update = try SecretRules.changeSecret(command, &tx)
            return RolloutRules.rollOut(update, change, tx.success(command.id), &tx)
        }
        #expect(one.indexes.secrets.payloadEpochs == other.indexes.secrets.payloadEpochs)
        #expect(outcome == expected && one.changes == other.changes && one.allSecrets == other.allSecrets)
        #expect(one.weight == other.weight && one.releasableSources == other.releasableSources)
        fixture.run(.updateSecret(command), sealed: sealed)
        fixture.advance(to: .completed)
        fixture.advance(to: .rolledBack)
    }
}
