import Model
import Testing

struct CrashQuarantineTests {
    private func workItem(_ revision: UInt64) -> WorkItem {
        WorkItem(.planning, ServiceID(high: 1, low: 1), Revision(revision))
    }

    private func omitted(_ crashes: [(revision: UInt64, second: UInt64)]) -> [WorkItem] {
        CrashQuarantine(
            after: crashes.map { Crash(in: workItem($0.revision), at: Moment(milliseconds: $0.second * 1000)) }
        ).omitted
    }

    @Test func `a work item is skipped after three crashes within ten minutes, even with other crashes between`() {
        #expect(omitted([(1, 0), (2, 1), (1, 2), (2, 3), (1, 600), (1, 601)]) == [workItem(1)])
    }

    @Test func `crashes that are far apart, or from an earlier boot, cause no work item to be skipped`() {
        #expect(omitted([(1, 0), (1, 300), (1, 601)]).isEmpty)
        #expect(omitted([(1, 9000), (1, 9001), (1, 5)]).isEmpty)
    }
}
