import Meanings
import Metrics
import Model
import Testing
import Text
import Wire

@testable import conclave_web

/// The service `web` with one task that is starting, and its secret `db`, whose second version was rolled back.
final class OverviewTests {
    private var sample = ClusterSample()
    private var task = ShownTask { $0.nodeName = "w1" }
    private var now = Timestamp(seconds: 10)
    private let failure = "verify failed: exit 1: hunter2"
    private var overview: Overview { Overview(sample: sample, tasks: [task], now: now) }

    init() {
        (sample.own, sample.cluster) = (ClusterStatus { $0.role = .manager }, ClusterStatus { $0.listsProblems = true })
        var secret = Secret { ($0.id, $0.spec) = (SecretID(high: 1, low: 1), SecretSpec { $0.name = "db" }) }
        var rollout = Rollout { ($0.id, $0.state, $0.message) = (RolloutID(high: 2, low: 2), .rolledBack, failure) }
        rollout.steps = [RolloutStep { ($0.secretID, $0.name, $0.from, $0.to) = (secret.id, "db", 1, 2) }]
        rollout.troubles = [TaskTrouble { ($0.task, $0.node, $0.reason) = ("web.1", "w1", failure) }]
        secret.standing = Standing { ($0.completed, $0.rolloutID) = (1, rollout.id) }
        secret.versions = [
            StoredVersion { ($0.number, $0.expires) = (1, Timestamp(seconds: 86_400)) },
            StoredVersion { ($0.number, $0.note) = (2, "yearly") },
        ]
        var program = ProgramSpec { ($0.command, $0.environment) = (["serve", "hunter2"], ["A=hunter2"]) }
        program.secrets = [SecretReference { ($0.secretID, $0.secretName) = (secret.id, "db") }]
        let spec = ServiceSpec { ($0.name, $0.task) = ("web", TaskSpec { $0.program = program }) }
        sample.sources = [SourceSummary(ShownSecret { ($0.secret, $0.current) = (secret, 1) })]
        sample.rollouts = [ShownRollout { $0.rollout = rollout }]
        sample.services = [ShownService { ($0.service, $0.desired) = (Service { $0.spec = spec }, 1) }]
        task.task = StoredTask { ($0.serviceName, $0.slot, $0.desired, $0.spec) = ("web", 1, .running, spec.task) }
        task.task?.status = TaskStatus { $0.state = .starting }
        task.held = [
            HeldVersion {
                ($0.secretID, $0.version, $0.shown, $0.stage, $0.error) = (secret.id, 2, 1, .failed, failure)
            }
        ]
    }

    @Test func `services lead the first page, and tasks and events have only their tabs`() {
        let tables: [JSON] = overview.json()["tables"]?.array ?? []
        #expect(tables.map { $0["title"] } == ["Secrets and configs", "Services", "Nodes", "Tasks", "Last events"])
        #expect(tables.map { $0["area"]?.string } == ["below", "lead", "below", nil, nil])
    }

    /// The rows of one table, without their empty cells.
    private func rows(_ table: String, _ arguments: [String: String] = [:], of overview: Overview? = nil) -> [String] {
        let json = (overview ?? self.overview).json(for: PageQuery { $0 == "table" ? table : arguments[$0] })
        #expect(!json.text.contains("hunter2"))
        let rows: [JSON] = json["tables"]?.array?.first?["rows"]?.array ?? []
        return rows.map {
            ($0.array ?? []).compactMap { $0["text"]?.string }.filter { !$0.isEmpty }.joined(separator: "|")
        }
    }

    @Test func `a grant's view names its consumers, and shows nothing that they printed`() {
        sample.grants = sample.services
        sample.services = []
        sample.grants[0].service?.spec?.task?.grant = GrantSpec()
        task.task?.serviceName = "grant:web"
        task.task?.status = TaskStatus {
            $0.folder = FolderStatus { $0.consumers = [Consumer(name: "unit a.service")] }
        }
        task.held = [HeldVersion { ($0.stage, $0.error, $0.commandOutput) = (.failed, failure, "hunter2") }]
        let query = PageQuery { ["kind": "grant", "name": "web"][$0] }
        let text = overview.json(for: query).text
        #expect(text.contains("unit a.service") && text.contains("verify failed") && !text.contains("hunter2"))
    }

    @Test func `a secret opens its history, its tasks and its rollout, without a program's output`() {
        let secret = ["kind": "secret", "name": "db"]
        #expect(rows("History", secret) == ["v2|rolled back|yearly", "v1|current|1970-01-02"])
        #expect(rows("Tasks", secret) == ["web.1|w1|v1, refused v2|failed|none|verify failed: exit 1"])
        #expect(rows("Latest rollout", secret).contains("Changes|secret db v1 → v2"))
        #expect(rows("Latest rollout", secret).contains("Failed|web.1 on w1: verify failed: exit 1"))
        #expect(rows("History", ["kind": "config", "name": "db"]) == [])
    }

    @Test func `a service opens its tasks, ports and errors, without its variables and arguments`() {
        let service = ["kind": "service", "name": "web"]
        sample.services[0].service?.ports = [PortConfig { ($0.published, $0.target) = (80, 8080) }]
        task.task?.ports = [PortConfig { ($0.published, $0.target, $0.isHostMode) = (53, 53, true) }]
        #expect(rows("Tasks", service) == ["web.1|starting|w1|db v1, refused v2"])
        #expect(rows("Ports", service) == ["*:80->8080/tcp|ingress|every node", "*:53->53/tcp|host|w1"])
        task.held = []
        task.task?.status = TaskStatus { ($0.state, $0.error) = (.failed, "exit 3: hunter2") }
        #expect(rows("Errors", service) == ["web.1|failed|w1|exit 3"])
    }

    @Test func `a task that was given up before it had a node is no longer pending`() {
        let service = ["kind": "service", "name": "web"]
        task.nodeName = ""
        task.held = []
        task.task?.status = TaskStatus { $0.state = .pending }
        task.task?.status?.error = "no suitable node"
        #expect(rows("Tasks", service) == ["web.1|pending|no suitable node"])
        #expect(rows("Errors", service) == ["web.1|pending|no suitable node"])
        task.task?.desired = .shutdown
        #expect(rows("Tasks") == [] && rows("Tasks", service) == [])
        #expect(rows("Errors", service) == ["web.1|never started|no suitable node"])
    }

    @Test func `the expiry of the version in use is a column`() {
        for (time, mark) in [
            (now, ""), (Timestamp(seconds: 80_000), " (soon)"), (Timestamp(seconds: 90_000), " (expired)"),
        ] {
            now = time
            #expect(rows("Secrets and configs")[0].hasSuffix("|1970-01-02" + mark))
        }
    }

    @Test func `the page and the metrics show the last and the next rotation, and one that is overdue`() throws {
        var secret = try #require(sample.sources[0].object as? Secret)
        secret.rotation = RotationStatus { ($0.last, $0.next) = (Timestamp(seconds: 5), Timestamp(seconds: 7210)) }
        secret.rotation?.error = "on m1: exit code 1: hunter2"
        sample.sources = [SourceSummary(ShownSecret { ($0.secret, $0.current) = (secret, 1) })]
        func values() -> [Double] {
            sample.metrics.filter { $0.name.hasPrefix("rotation") }.flatMap(\.samples).map(\.value)
        }
        #expect(rows("Secrets and configs")[0].hasSuffix("|5 seconds ago|in 2 hours"))
        #expect(values() == [7210, 5, 0, 0])
        now = Timestamp(seconds: 7810)
        sample.taken = now
        #expect(rows("Secrets and configs")[0].hasSuffix("|overdue by 10 minutes"))
        #expect(values() == [7210, 5, 0, 1])
        #expect(rows("History", ["kind": "secret", "name": "db"]).count == 2)
    }

    @Test func `the page and the metrics show the cluster's list of problems, without a program's output`() {
        #expect(overview.problems == [])
        let fault = Fault(text: "service web runs 0 of 1 tasks", output: "hunter2")
        let web = Problem(
            .serviceBelowReplicas, ProblemObject("service", "web", id: "1"), since: Timestamp(seconds: 5), fault,
            try: "look")
        let node = Problem(.nodeDown, ProblemObject("node", "w1", id: "2"), "node w1 is down")
        sample.cluster?.addProblems(
            [node, web], acceptances: [Acceptance { ($0.code, $0.object) = (node.code, node.object) }])
        #expect(
            rows("Problems") == [
                "service web runs 0 of 1 tasks|look|service-below-replicas|5 seconds ago|open",
                "node w1 is down|node-down|accepted",
            ])
        #expect(
            sample.metrics.first { $0.name == "problem" }?.text.split(separator: "\n").suffix(2) == [
                #"conclave_problem{code="service-below-replicas",severity="critical",kind="service",name="web",accepted="false"} 1"#,
                #"conclave_problem{code="node-down",severity="critical",kind="node",name="w1",accepted="true"} 1"#,
            ])
    }

    @Test func `events keep their order when their table is cut`() {
        let events = ["ready", "down"].map { state in ClusterEvent { ($0.event, $0.state) = ("update", state) } }
        #expect(rows("Last events", ["rows": "1"], of: Overview(sample: sample, events: events))[0].contains("ready"))
    }

    @Test func `the filter and the pages reach each of 3,000 services`() {
        sample.services = (1...3000).map { number in
            ShownService { $0.service = Service { $0.spec = ServiceSpec { $0.name = "Shop\(number)" } } }
        }
        let overview = overview
        func names(_ arguments: [String: String]) -> [Substring] {
            rows("Services", arguments, of: overview).map { $0.prefix { $0 != "|" } }
        }
        #expect(names(["filter": " REPLICATED  shop2999"]) == ["Shop2999"])
        #expect(names(["filter": "shop2999 global"]) == [])
        #expect(names(["skip": "2000", "rows": "2"]) == ["Shop2001", "Shop2002"])
        #expect(names(["skip": "\(Int.max)", "rows": "1"]) == ["Shop3000"])
        for odd in ["-1", "0", "x", "201", "99999999999999999999"] {
            #expect(names(["skip": odd, "rows": odd]).count == 200)
        }
    }
}
