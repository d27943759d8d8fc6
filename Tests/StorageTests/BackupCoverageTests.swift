import Model
import Storage
import Testing
import Wire

@testable import Store

@Suite struct BackupCoverageTests {
    private func second(_ count: Int) -> Moment { .zero + .seconds(count) }

    private func store(link: UInt32, at index: UInt64, recorded: UInt64 = 0) -> ReplicatedStore {
        var store = ReplicatedStore()
        store.index = Index(index)
        store.cluster = Cluster { ($0.linkEpoch, $0.rootEpoch) = (link, 1) }
        store.cluster?.backups = BackupRecord { $0.storedIndex = Index(recorded) }
        return store
    }

    @Test func `a rotation makes a backup due in the next second, unless the known backup has its keys`() {
        var coverage = BackupCoverage()
        #expect(coverage.timeUntilDue(newest: "a", rank: 0, store(link: 1, at: 5), at: second(0)) == nil)
        let rotated = store(link: 2, at: 9)
        #expect(coverage.timeUntilDue(newest: "a", rank: 0, rotated, at: second(1)) == .seconds(1))
        #expect(coverage.timeUntilDue(newest: "a", rank: 0, rotated, at: second(2)) == .zero)

        var restarted = BackupCoverage()
        restarted.known = BackupCoverage.Known(text: BackupCoverage.Known(name: "b", keys: .init(rotated)).text)
        for replayed in [store(link: 1, at: 5), rotated] {
            #expect(restarted.timeUntilDue(newest: "b", rank: 0, replayed, at: second(0)) == nil)
        }
        // The known backup was deleted.
        #expect(restarted.timeUntilDue(newest: "a", rank: 0, rotated, at: second(0)) != nil)
    }

    @Test func `another manager's backup counts once it is in the folder and in the cluster's record`() {
        var coverage = BackupCoverage()
        let (rotated, recorded) = (store(link: 2, at: 9), store(link: 2, at: 12, recorded: 10))
        #expect(coverage.timeUntilDue(newest: "a", rank: 1, rotated, at: second(0)) == .seconds(4))
        #expect(coverage.timeUntilDue(newest: "b", rank: 1, rotated, at: second(4)) == .zero)
        #expect(coverage.timeUntilDue(newest: "a", rank: 1, recorded, at: second(4)) == .zero)
        #expect(coverage.timeUntilDue(newest: "b", rank: 1, recorded, at: second(4)) == nil)
        #expect(coverage.known?.name == "b")
    }
}
