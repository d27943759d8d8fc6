import Metrics
import Model
import Testing
import Wire

struct MetricTests {
    @Test func `a metric is written in Prometheus's text format`() {
        let metric = Metric("a_total", "Help.", [.init(["n": "x\"\\\ny"], 3), .init([:], 0.25)])
        #expect(
            metric.text == "# HELP conclave_a_total Help.\n# TYPE conclave_a_total counter\n"
                + #"conclave_a_total{n="x\"\\\ny"} 3"# + "\nconclave_a_total 0.25\n")
        #expect(Metric("b", "Help.", []).text == "")
    }

    @Test func `a daemon's state follows from its two statuses`() {
        var sample = ClusterSample()
        var seen = [sample.state]
        let changes: [(inout ClusterSample) -> Void] = [
            { $0.own = ClusterStatus() }, { $0.own?.role = .worker },
            { $0.own?.counts = NodeCounts { $0.hasSession = true } },
            { $0.own?.role = .manager }, { $0.cluster = ClusterStatus() },
            { $0.cluster?.members = [MemberStatus { $0.leader = true }] },
            { $0.own?.locked = true },
        ]
        for change in changes {
            change(&sample)
            seen.append(sample.state)
        }
        #expect(seen == [.down, .outside, .disconnected, .worker, .noQuorum, .standby, .leader, .locked])
    }

    @Test func `without a leader no metric claims that tasks are missing`() {
        var sample = ClusterSample()
        (sample.own, sample.services) = (ClusterStatus { $0.role = .manager }, [ShownService { $0.desired = 3 }])
        #expect(!sample.metrics.contains { $0.name.hasPrefix("service") })
    }
}
