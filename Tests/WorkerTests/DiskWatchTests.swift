import Meanings
import Model
import Testing
import Worker

struct DiskWatchTests {
    private func reasons(gibibytes: UInt64, _ percents: [UInt64], ofInodes: Bool = false) -> [FaultReason?] {
        var watch = DiskWatch()
        return percents.map { percent in
            let (all, used) = (gibibytes << 30, (gibibytes << 30) / 100 * percent)
            let usage =
                ofInodes
                ? DiskUsage(device: 1, bytes: (0, all), inodes: (percent, 100 - percent))
                : DiskUsage(device: 1, bytes: (used, all - used))
            let faults = watch.faults(for: ["/a", "/b"].map { DiskWatch.Reading("a volume", path: $0, usage: usage) })
            #expect(faults.map(\.subject) == (faults.isEmpty ? [] : ["/a"]))
            return faults.first?.reason
        }
    }

    @Test(arguments: [false, true])
    func `a disk is a problem over 90 percent, critical over 98, and none again at 85`(ofInodes: Bool) {
        #expect(
            reasons(gibibytes: 100, [90, 91, 99, 86, 85, 89], ofInodes: ofInodes)
                == [nil, .diskFilling, .diskNearlyFull, .diskFilling, nil, nil])
    }

    @Test func `a large disk is judged by its 20 GiB, and a small one is critical under 200 MiB`() {
        #expect(reasons(gibibytes: 1000, [97, 99, 94, 92]) == [nil, .diskNearlyFull, .diskFilling, nil])
        #expect(reasons(gibibytes: 1, [89, 91]) == [nil, .diskNearlyFull])
    }
}
