import Bytes
import Model
import TestSupport
import Testing
import Wire

@testable import Store
@testable import StoreSupport

struct AuditTests {
    private func records(_ store: ReplicatedStore) throws -> [AuditRecord] {
        var all: [AuditRecord] = []
        while case let page = try store.readAudit(ReadAudit { $0.after = all.last?.sequence ?? 0 }).records,
            !page.isEmpty
        { all += page }
        return all
    }

    private func record(day: UInt64) -> AuditRecord { AuditRecord { $0.time = Timestamp(seconds: day * 86_400 + 5) } }

    private func formerFixture() -> StoreFixture {
        var fixture = StoreFixture(clustered: false)
        fixture.run(.bootstrap(.formerFounder))
        return fixture
    }

    @Test func `commands and their refusals are recorded, each chained to the one before`() throws {
        var fixture = StoreFixture()
        _ = (fixture.secret("db"), fixture.secret("db"))
        _ = fixture.service(fixture.spec("web", [fixture.reference("db")]))
        _ = (fixture.removeSecret("db"), fixture.removeService("web"), fixture.removeSecret("db"))
        let all = try records(fixture.store)
        #expect(
            all.map { "\($0.sequence) \($0.action) \($0.name) \($0.refusal) \($0.detail)" } == [
                "1 cluster.create  0 on m1", "2 secret.create db 0 ", "3 secret.create db 5 ",
                "4 service.create web 0 uses db",
                "5 secret.remove db 5 ", "6 service.remove web 0 ", "7 secret.remove db 0 ",
            ])
        #expect(all.map(\.previous) == [Bytes()] + all.dropLast().map(\.hash))
        #expect(fixture.store.auditHead?.hash == all.last?.hash)
        // Managers of different versions must arrive at this very hash.
        #expect(Hex.text(all[6].hash) == "c76ceae55030c618e29bfa95eb39e20c56e680fc00d5fbfcd7f0d6412a9dd79b")
    }

    @Test func `a request that is repeated is recorded once`() throws {
        var fixture = StoreFixture()
        for _ in 1...2 {
            fixture.run(.noteBackup(NoteBackup { $0.news = .stored }), request: RequestID(high: 1, low: 1))
        }
        #expect(try records(fixture.store).map(\.action) == ["cluster.create", "backup.store"])
    }

    @Test func `below level 4 nothing of the audit trail is stored, and the level never falls`() throws {
        var fixture = formerFixture()
        let before = fixture.store.cluster?.spec
        fixture.run(.changeCluster(ChangeCluster { $0.auditDays = 7 }))
        _ = fixture.secret("db")
        #expect(
            fixture.store.auditHead == nil && fixture.store.audit.bytes == 0
                && fixture.store.cluster?.spec?.auditDays ?? 0 == before?.auditDays ?? 0)
        #expect(throws: Failure.self) { try fixture.store.readAudit(ReadAudit()) }
        for level in [3, FeatureLevel.own + 1] {
            #expect(fixture.run(.raiseLevel(RaiseLevel { $0.level = level })).failure != nil)
        }
        #expect(fixture.run(.raiseLevel(RaiseLevel { $0.level = 4 })).failure == nil && fixture.store.level == 4)
        #expect(try records(fixture.store).first?.action == "cluster.upgrade")
    }

    @Test func `a loaded snapshot has the same trail, and goes on with the same hashes`() throws {
        var fixture = StoreFixture()
        for number in 1...1500 { _ = fixture.secret("s\(number % 7)") }
        #expect(fixture.store.audit.chunks.count > 2)
        var (loader, other) = (StoreLoader(), fixture)
        try loader.loadPortion(Bytes(stream(pieces(fixture.store))))
        other.store = try loader.finishLoading()
        _ = (fixture.secret("last"), other.secret("last"))
        #expect(try records(other.store) == records(fixture.store) && records(fixture.store).count == 1502)
        #expect(other.store.stateHash == fixture.store.stateHash && other.store.auditHead == fixture.store.auditHead)
    }

    @Test func `a store whose trail differs has another state hash`() {
        var (fixture, forged) = (StoreFixture(), StoreFixture())
        forged.store.audit.append(AuditRecord(), days: 90)
        _ = (fixture.secret("db"), forged.secret("db"))
        #expect(fixture.store.stateHash != forged.store.stateHash)
    }

    @Test func `a saved chunk that does not continue the trail is refused`() {
        var (trail, loaded) = (AuditTrail(), AuditTrail())
        for day: UInt64 in 1...3 { trail.append(record(day: day), days: 90) }
        let outcomes = [0, 2, 1].map { loaded.appendLoaded(trail.chunks[$0]) }
        #expect(outcomes == [true, false, true])
    }

    @Test func `records are kept for their days, and then dropped`() {
        var trail = AuditTrail()
        for day: UInt64 in 100...130 {
            trail.append(record(day: day), days: 10)
            let oldest = trail.head(days: 10).oldest.seconds / 86_400
            #expect(oldest <= max(100, day - 10) && oldest >= day - 12)
        }
        #expect(trail.records(ReadAudit())?.first?.previous.count == 32)
    }

    @Test func `a clock that is years ahead for some hours erases nothing`() {
        var trail = AuditTrail()
        for day: UInt64 in [100, 101, 5000, 5000, 101, 102, 103] { trail.append(record(day: day), days: 10) }
        #expect(trail.head(days: 10).first == 1)
    }

    @Test func `beyond its size the trail drops its oldest records`() {
        var trail = AuditTrail()
        let large = AuditRecord { $0.detail = String(repeating: "x", count: 1000) }
        for _ in 1...500 { trail.append(large, days: 90, maxBytes: 100_000) }
        #expect((60_000...100_000).contains(trail.bytes) && trail.last == 500)
    }

    @Test func `a read begins at a time`() {
        var trail = AuditTrail()
        for day: UInt64 in [1, 2, 2, 3] { trail.append(record(day: day), days: 90) }
        #expect(trail.records(ReadAudit { $0.since = Timestamp(seconds: 2 * 86_400) })?.map(\.sequence) == [2, 3])
        #expect(trail.records(ReadAudit { $0.after = .max }) == [])
    }
}
