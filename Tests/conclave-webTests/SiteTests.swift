import Meanings
import Metrics
import Model
import Testing
import Text
import Wire

@testable import conclave_web

struct SiteTests {
    private struct Source: SiteSource {
        var state = DaemonState.leader
        func readState() -> DaemonState { state }
        func readCluster() -> ClusterSample { ClusterSample() }
        func readOverview() -> Overview { Overview(sample: ClusterSample()) }
    }

    /// The status codes of `/metrics` and `/overview.json`.
    private func codes(
        _ access: Site.Access, host: String = "localhost:9377", token: String = "", isProxied: Bool = false
    ) -> [UInt32] {
        ["/metrics", "/overview.json"].map {
            Site(access, Source()).answer(.init(path: $0, host: host, authorization: token, isProxied: isProxied))
                .status
        }
    }

    @Test func `with a token, nothing of the cluster is shown without it`() {
        for wrong in ["", "Bearer ", "Bearer sesam", "Bearer sesame2", "sesame"] {
            #expect(codes(.token("sesame"), token: wrong) == [401, 401])
        }
        #expect(codes(.token("sesame"), host: "far", token: "Bearer sesame") == [200, 200])
    }

    @Test func `without a token, a port shows no metrics, and the page only to this host's own browser`() {
        #expect(
            codes(.loopback) == [403, 200] && codes(.loopback, host: "[::1]:9377") == [403, 200]
                && codes(.byFileMode) == [200, 200])
        for host in ["evil.example", "127.0.0.1.evil.example", ""] {
            #expect(codes(.loopback, host: host) == [403, 403])
        }
        #expect(codes(.loopback, isProxied: true) == [403, 403])
    }

    @Test func `readiness tells locked, standby and no quorum apart, and all three are alive`() {
        func codes(_ path: String) -> [UInt32] {
            [.leader, .standby, .locked, .noQuorum, .down].map {
                Site(.token("x"), Source(state: $0)).answer(.init(path: path)).status
            }
        }
        #expect(codes("/readyz") == [200, 202, 423, 503, 502] && codes("/healthz") == [200, 200, 200, 200, 502])
    }

    @Test func `a task holds the version in its file, not one that it has refused`() {
        var sample = ClusterSample()
        (sample.own, sample.cluster) = (ClusterStatus { $0.role = .manager }, ClusterStatus())
        let secret = Secret { ($0.id, $0.spec) = (SecretID(high: 1, low: 1), SecretSpec { $0.name = "db" }) }
        let held = HeldVersion {
            ($0.secretID, $0.version, $0.shown, $0.stage, $0.error) = (secret.id, 2, 1, .failed, "verify failed")
        }
        sample.sources = [SourceSummary(ShownSecret { $0.secret = secret })]
        let tasks = [ShownTask { ($0.task, $0.held) = (StoredTask(), [held]) }]
        #expect(Overview(sample: sample, tasks: tasks).json().text.contains("db v1, refused v2"))
    }

    @Test(arguments: [false, true])
    func `the tile of the secrets says whether their backup is outdated`(isOutdated: Bool) {
        var sample = ClusterSample()
        let backups = BackupRecord { $0.stored = Timestamp(rawValue: 1) }
        sample.own = ClusterStatus { $0.role = .manager }
        sample.cluster = ClusterStatus { $0.backups = backups }
        sample.cluster?.addProblems(isOutdated ? [.backupOutdated] : [], acceptances: [])
        let note = Overview(sample: sample).json()["summary"]?.array?.last?["note"]?.string
        #expect(note?.hasSuffix(", outdated") == isOutdated)
    }

    @Test func `a job shows its completions, and is marked once the cluster lists it as failed`() {
        var sample = ClusterSample()
        (sample.own, sample.cluster) = (ClusterStatus { $0.role = .manager }, ClusterStatus { $0.listsProblems = true })
        let spec = ServiceSpec {
            ($0.name, $0.job, $0.replicated) = ("migrate", JobSpec(), ReplicatedMode { $0.replicas = 2 })
        }
        sample.services = [ShownService { ($0.service, $0.completed) = (Service { $0.spec = spec }, 2) }]
        let row = Overview(sample: sample).json()["tables"]?.array?[1]["rows"]?.array?[0].array
        #expect(row?[1]["text"] == "0 running, 2/2 completed" && row?[2]["text"] == "replicated job")
        #expect(Overview(sample: sample).problems == [])
        (sample.services[0].completed, sample.services[0].desired) = (1, 1)
        let job = ProblemObject(sample.services[0].service ?? Service())
        sample.cluster?.addProblems([Problem(.jobFailed, job, "job migrate has failed")], acceptances: [])
        #expect(Overview(sample: sample).problems.map(\.text) == ["job migrate has failed"])
        #expect(Overview(sample: sample).json()["tables"]?.array?[1]["rows"]?.array?[0].array?[1]["tone"] == "bad")
    }

    @Test func `a long table is cut, and keeps the rows that need attention`() {
        var sample = ClusterSample()
        (sample.own, sample.cluster) = (ClusterStatus { $0.role = .manager }, ClusterStatus())
        sample.services = (1...300).map { number in
            ShownService {
                ($0.service, $0.desired) = (
                    Service { $0.spec = ServiceSpec { $0.name = "s\(number)" } }, number == 300 ? 1 : 0
                )
            }
        }
        let table = Overview(sample: sample).json()["tables"]?.array?[1]
        #expect(table?["more"] == 100 && table?["rows"]?.array?[0].array?[0]["text"] == "s300")
    }
}
