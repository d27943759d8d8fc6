import Model
import Testing
import Text
import Wire

@testable import conclave

private func shown(limit: UInt64 = 0) -> ShownTask {
    let task = StoredTask {
        $0.serviceName = "web"
        $0.slot = 1
        $0.spec = TaskSpec()
        $0.spec?.limits = Resources()
        $0.spec?.limits?.memoryBytes = limit
    }
    return ShownTask {
        $0.task = task
        $0.nodeName = "w1"
    }
}

private func usage(at milliseconds: UInt64, processor: UInt64?, memory: UInt64? = nil) -> TaskUsage {
    TaskUsage {
        $0.clockMilliseconds = milliseconds
        $0.processorNanoseconds = processor
        $0.memoryBytes = memory
    }
}

@Test func `CPU use is the share of the time between two samples`() {
    func cells(_ first: TaskUsage, _ second: TaskUsage, limit: UInt64 = 0) -> [String?] {
        let row = StatsCommand.Row(shown(limit: limit), first, second)
        let object = StatsCommand.listing([row], full: false).rows[0]
        return ["Name", "Node", "CPUPerc", "MemUsage", "PIDs"].map { object[$0]?.string }
    }
    let first = usage(at: 5000, processor: 100_000_000)
    #expect(
        cells(first, usage(at: 7000, processor: 3_151_000_000, memory: 3 << 19), limit: 64 << 20)
            == ["web.1", "w1", "152.55%", "1.5MiB / 64MiB", "-"])
    #expect(cells(first, usage(at: 6000, processor: 100_500_000))[2] == "0.05%")
    // Unknown use is not shown as zero: no counter, a stopped clock, or a counter from another run.
    #expect(cells(first, usage(at: 6000, processor: nil)) == ["web.1", "w1", "-", "- / -", "-"])
    #expect(cells(first, usage(at: 5000, processor: 200_000_000))[2] == "-")
    #expect(cells(first, usage(at: 6000, processor: 1))[2] == "-")
}
