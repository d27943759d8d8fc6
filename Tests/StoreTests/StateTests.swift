import Bytes
import Model
import TestSupport
import Testing
import Wire

@testable import Applying
@testable import Store
@testable import StoreSupport

@Suite struct StateTests {
    static func filled(_ count: Int = 300) -> StoreFixture {
        var fixture = StoreFixture()
        for number in 0..<count {
            _ = fixture.secret(
                "s\(number)", sealed: Bytes([UInt8](repeating: UInt8(truncatingIfNeeded: number), count: 100)))
        }
        _ = fixture.config("c")
        _ = fixture.service(fixture.spec("web", [fixture.reference("s1")]))
        fixture.run(.changeTasks(ChangeTasks()), request: RequestID(high: 1, low: 1), digest: [4])
        return fixture
    }

    @Test func `equal entries make equal stores and equal streams`() throws {
        let fixture = Self.filled()
        var other = ReplicatedStore()
        for entry in fixture.log { _ = try other.apply(entry) }
        #expect(other.stateHash == fixture.store.stateHash)
        #expect(pieces(other) == pieces(fixture.store))
    }

    @Test func `a worker's most deeply nested description can still be read in a log entry`() throws {
        // As many nested unknown groups as a message may have.
        let levels = [UInt8](repeating: 0x5b, count: Limits.depth) + [UInt8](repeating: 0x5c, count: Limits.depth)
        var observation = NodeObservation()
        observation.description = try NodeDescription.decode(Bytes(levels))
        let command = ObserveNodes { $0.nodes = [observation] }
        let proposal = Proposal { $0.command = .observeNodes(command) }
        #expect(EntryRules.canRead(proposal: proposal.encoded()))
        #expect(!EntryRules.canRead(proposal: Proposal().encoded()))
    }

    @Test func `an actor of an unknown kind is accepted`() {
        for kind in [Int32.min, -1, .max] {
            var fixture = StoreFixture()
            var proposal = Proposal()
            proposal.actor = Actor()
            proposal.actor?.kind = ActorKind(rawValue: kind)
            proposal.request = RequestID(high: 1, low: 1)
            proposal.command = .changeTasks(ChangeTasks())
            fixture.apply(
                Entry(term: Term(1), index: fixture.store.index.next, body: proposal.encoded(), sealed: Bytes()))
            #expect(RequestRules.rememberedOutcome(proposal, fixture.store) != nil)
        }
    }

    @Test func `a loaded store equals the saved one, whatever the size of the portions`() throws {
        let fixture = Self.filled()
        let saved = stream(pieces(fixture.store))
        for size in [7, 4096, saved.count] {
            var loader = StoreLoader()
            for start in stride(from: 0, to: saved.count, by: size) {
                try loader.loadPortion(Bytes(saved[start..<min(saved.count, start + size)]))
            }
            var loaded = try loader.finishLoading()
            #expect(stream(pieces(loaded)) == saved)
            #expect(loaded.stateHash == fixture.store.stateHash)
            #expect(loaded.weight == fixture.store.weight)
            let secret = try loaded.findSecret("s1").id
            #expect(loaded.users(of: .secret(secret)) == ["web"])
            _ = try loaded.apply(Entry(term: Term(1), index: loaded.index.next, kind: .opening))
        }
    }

    @Test func `a snapshot does not see later writes`() throws {
        var fixture = Self.filled()
        let expected = pieces(fixture.store)
        var snapshot = fixture.store.snapshot()
        var seen: [SavedPiece] = []
        var number = 0
        while let piece = try snapshot.nextPiece() {
            seen.append(piece)
            number += 1
            if number < 40 { _ = fixture.secret("later\(number)") }
        }
        #expect(seen == expected)
    }

    @Test func `values are raw pieces and nothing else is`() {
        let pieces = pieces(Self.filled(3).store)
        #expect(pieces.filter(\.isRaw).count == 3)
        #expect(pieces.filter(\.isRaw).allSatisfy { $0.bytes.count == 108 })
    }

    @Test func `no damaged stream is loaded`() {
        let saved = stream(pieces(Self.filled(3).store))
        func load(_ bytes: [UInt8]) -> Bool {
            var loader = StoreLoader()
            do throws(StoreError) {
                try loader.loadPortion(Bytes(bytes))
                _ = try loader.finishLoading()
                return true
            } catch { return false }
        }
        #expect(load(saved))
        for end in stride(from: 0, to: saved.count, by: 3) { #expect(!load(Array(saved[..<end]))) }
        for place in stride(from: 0, to: saved.count, by: 5) {
            var damaged = saved
            damaged[place] ^= 1
            #expect(!load(damaged))
        }
        #expect(!load(saved + [0]))
    }

    @Test func `a request is executed once`() {
        var fixture = StoreFixture()
        let id = RequestID(high: 2, low: 2)
        var command = CreateSecret()
        command.id = SecretID(high: 1, low: 1)
        command.spec = SecretSpec { $0.name = "db" }
        let first = fixture.run(.createSecret(command), sealed: [1], request: id, digest: [1])
        #expect(first.failure == nil)
        #expect(fixture.run(.createSecret(command), sealed: [1], request: id, digest: [1]) == first)
        #expect(fixture.run(.createSecret(command), sealed: [1], request: id, digest: [2]).failure?.code == .conflict)
    }

    @Test func `a request that is too old to be remembered is not executed`() {
        var fixture = StoreFixture()
        fixture.store.requests = RequestMemory(capacity: 4)
        for number in 1...3000 as ClosedRange<UInt64> {
            fixture.run(
                .changeTasks(ChangeTasks()), request: RequestID(high: 3, low: number), known: fixture.store.index)
        }
        let forgotten = fixture.store.requests.forgotten
        #expect(forgotten == Index(2997))
        #expect(fixture.store.requests.count == 4)
        let failure = fixture.run(
            .changeTasks(ChangeTasks()), request: RequestID(high: 3, low: 5), known: Index(5)
        ).failure
        #expect(failure?.code == .unknownOutcome)
        #expect(
            fixture.run(.changeTasks(ChangeTasks()), request: RequestID(high: 4, low: 1), known: fixture.store.index)
                .failure == nil)
    }

    @Test(arguments: [1, 5, 1024, 2500])
    func `exactly the latest requests are found, also in an earlier copy`(capacity: Int) {
        var memory = RequestMemory(capacity: capacity)
        var copy = memory
        func id(_ number: Int) -> RequestID { RequestID(high: 1, low: UInt64(number)) }
        func found(in memory: RequestMemory) -> [Int] {
            (1...4000).filter { memory[id($0)]?.answer == Bytes(utf8: "\($0)") }
        }
        for number in 1...4000 {
            memory.append(RequestRecord { ($0.id, $0.digest, $0.answer) = (id(number), [7], Bytes(utf8: "\(number)")) })
            if number == 2600 { copy = memory }
        }
        #expect(found(in: memory) == Array(4001 - capacity...4000))
        #expect(found(in: copy) == Array(2601 - capacity...2600))
    }

    @Test func `a version whose details were set and cleared equals one that never had any`() {
        var version = StoredVersion { ($0.number, $0.note, $0.exposed) = (1, "note", true) }
        #expect(version != StoredVersion { $0.number = 1 })
        (version.note, version.exposed) = ("", false)
        #expect(version == StoredVersion { $0.number = 1 })
    }

    @Test func `a newer entry and an unknown command stop the member`() {
        var fixture = StoreFixture()
        let entry = Entry(term: Term(1), index: Index(2), minLevel: FeatureLevel.own + 1)
        #expect(throws: StoreError.level(Index(2), needs: entry.minLevel, has: FeatureLevel.own)) {
            try fixture.store.apply(entry)
        }
        #expect(throws: StoreError.undecodable(Index(2), nil)) {
            try fixture.store.apply(Entry(term: Term(1), index: Index(2)))
        }
        #expect(fixture.store.index == Index(1))
    }

    @Test func `watchers see the changes since an index, or learn that they must list again`() {
        var fixture = StoreFixture()
        _ = fixture.secret("a")
        let index = fixture.store.index
        _ = fixture.secret("b")
        _ = fixture.removeSecret("a")
        #expect(fixture.store.changes(after: index)?.map(\.action) == [.created, .removed])
        #expect(fixture.store.changes(after: fixture.store.index) == [])
        for _ in 0..<StoreLimits.watchedChanges {
            fixture.store.watched.append([Change(index: Index(9), object: .cluster, action: .updated)])
        }
        #expect(fixture.store.changes(after: index) == nil)
    }

    @Test func `a change carries its object's name, even after the object is removed`() {
        var fixture = StoreFixture()
        _ = fixture.secret("a")
        _ = fixture.removeSecret("a")
        let past = fixture.store.changes(since: Timestamp(rawValue: 1))
        #expect(past.isWhole)
        let secrets = past.changes.filter { $0.object.kind == .secret }
        #expect(secrets.map(\.action) == [.created, .removed])
        #expect(secrets.allSatisfy { $0.name == "a" && $0.time > .zero })
        let last = secrets.last?.time ?? .zero
        #expect(fixture.store.changes(since: last).changes.first?.time == last)
        for _ in 0..<StoreLimits.watchedChanges {
            fixture.store.watched.append([Change(index: Index(9), object: .cluster, action: .updated, time: last)])
        }
        #expect(!fixture.store.changes(since: last).isWhole)
    }

    @Test(arguments: Effort.seeds([1] as [UInt64]))
    func `an ordered map keeps its keys in order, and its copies are unaffected by changes`(seed: UInt64) {
        var generator = SplitMix(seed: seed)
        var map = OrderedMap<UInt64, Int>()
        var model: [UInt64: Int] = [:]
        for step in 0..<5000 {
            let key = UInt64.random(in: 0..<700, using: &generator)
            let value = step % 3 == 0 ? nil : step
            map[key] = value
            model[key] = value
        }
        let copy = map
        let before = model.sorted { $0.key < $1.key }
        #expect(map.map(\.key) == before.map(\.key))
        #expect(map.map(\.value) == before.map(\.value))
        #expect(map.count == model.count)
        let all = [UInt64](0..<700)
        for keys in [all, all.shuffled(using: &generator), (all + all).sorted()] {
            #expect(map.values(of: keys) == keys.compactMap { model[$0] })
        }
        for key in 0..<700 as Range<UInt64> { map[key] = nil }
        #expect(map.isEmpty && Array(map).isEmpty)
        #expect(copy.map(\.value) == before.map(\.value))
    }

    // MARK: - Every accepted state can be saved and loaded

    private static func load(_ saved: [SavedPiece]) throws -> ReplicatedStore {
        var loader = StoreLoader()
        for piece in saved { try loader.loadPortion(piece.bytes) }
        return try loader.finishLoading()
    }

    @Test func `a store that could not be loaded again is not saved, and the object is named`() throws {
        var store = Self.filled(3).store
        var twin = try store.findService("web")
        twin.id = ServiceID(high: .max, low: 1)
        store.services[twin.id] = twin
        var saved = store.snapshot()
        let failure = #expect(throws: Failure.self) { while try saved.nextPiece() != nil {} }
        #expect(failure?.why.hasPrefix("service \(twin.id)") == true)
    }

    @Test func `a cluster can be recreated from a store in which a row has the founder's member ID`() {
        var store = StoreFixture().store
        var (old, founder) = (Node(), Node())
        (old.id, founder.id) = (NodeID(high: 5, low: 1), NodeID(high: 5, low: 2))
        (old.member, founder.member) = (MemberID(1001), MemberID(1001))
        store.nodes[old.id] = old
        store.forceNewCluster(with: founder, at: .zero)
        #expect(store.allNodes.map(\.id) == [founder.id])
    }

    @Test func `extreme numbers, as a forged backup may have them, are refused`() throws {
        var fixture = StoreFixture()
        _ = fixture.secret("s")
        var update = UpdateSecret()
        update.id = try fixture.store.findSecret("s").id
        fixture.store.secrets[update.id]?.versions[0].number = .max
        #expect(fixture.run(.updateSecret(update), sealed: [1]).failure?.code == .conflict)

        fixture.store.cluster?.spec = ClusterSpec()
        #expect(fixture.store.canForceNewCluster)
        let forgeries: [(inout ReplicatedStore) -> Void] = [
            { $0.term = Term(1 << 62 - 3) }, { $0.requests.forgotten = Index(.max) },
            { $0.cluster?.spec?.certificateSeconds = .max }, { $0.cluster?.spec?.leaseMilliseconds = .max },
        ]
        for forge in forgeries {
            var store = fixture.store
            forge(&store)
            #expect(!store.canForceNewCluster)
        }
    }

    @Test func `no piece exceeds a snapshot's limit, whatever records it holds`() throws {
        var fixture = StoreFixture()
        #expect(fixture.config("a", bytes: 60_000).failure == nil)
        #expect(fixture.config("b", bytes: StoreLimits.configBytes - 1).failure == nil)
        var spec = fixture.spec("web")
        for number in 0..<2 {
            let text = String(repeating: "\(number)", count: StoreLimits.specBytes - 1000)
            spec.task?.program?.environment = ["A=\(text)"]
            #expect((number == 0 ? fixture.service(spec) : fixture.update("web", spec)).failure == nil)
        }
        let saved = pieces(fixture.store)
        #expect(saved.allSatisfy { $0.bytes.count <= StoreLimits.maxPieceBytes })
        #expect(pieces(try Self.load(saved)) == saved)
    }

    @Test func `a service whose specs have as many parts as a message may have is loaded with both`() throws {
        var fixture = StoreFixture()
        var spec = fixture.spec("web")
        spec.task?.program?.environment = [String](repeating: "A=1", count: 60_000)
        #expect(fixture.service(spec).failure == nil)
        spec.task?.program?.environment.append("B=2")
        #expect(fixture.update("web", spec).failure == nil)
        #expect(try Self.load(pieces(fixture.store)).findService("web").previousSpec != nil)
    }

    @Test func `long refusals are remembered in abridged form`() throws {
        var fixture = StoreFixture()
        let references = (0..<StoreLimits.references).map { number in
            fixture.reference("none-\(String(repeating: "x", count: 50))\(number)")
        }
        let spec = fixture.spec("web", references)
        for number in 1...300 as ClosedRange<UInt64> {
            let command = CreateService {
                $0.id = ServiceID(high: 7, low: number)
                $0.spec = spec
            }
            let outcome = fixture.run(.createService(command), request: RequestID(high: 1, low: number))
            #expect(outcome.failure?.code == .notFound)
            #expect(outcome.encodedSize < 4 * Limits.sentenceBytes)
        }
        let saved = pieces(fixture.store)
        #expect(saved.reduce(0) { $0 + $1.bytes.count } < 1 << 20)
        #expect(pieces(try Self.load(saved)) == saved)
    }

    @Test func `a command may have more elements than one message may`() {
        var fixture = StoreFixture()
        _ = fixture.secret("s")
        var command = UpdateSecret()
        command.id = SecretID(high: 9, low: 1)
        command.spec = SecretSpec()
        command.spec?.name = "s"
        for number in 100_000..<170_000 { command.spec?.labels["\(number)"] = "" }
        #expect(fixture.run(.updateSecret(command)).failure?.code == .invalid)
    }

    @Test func `the verdict ignores the wording of a refusal`() {
        var (one, other) = (Outcome(), Outcome())
        one.failure = Failure(.conflict, "secret db already exists")
        other.failure = Failure(.conflict, "there is a secret db", try: "another name")
        #expect(one.verdict == other.verdict)
        other.failure?.code = .invalid
        #expect(one.verdict != other.verdict)
    }
}
