import Metrics
import Testing

@testable import Compose
@testable import conclave_web

/// The metrics and health checks of `conclave-web`, and the packaged alert rules.
enum MetricsPage {
    private static let rulesPath = "Tools/Packaging/prometheus/alerts.yml"

    static func generate() throws -> ReferencePage {
        var page = ReferencePage(
            "Metrics and alerts",
            """
            This page lists the metrics that `conclave-web` serves, its health states, and the alert rules in the package.
            [The guide](../Users/Monitoring/Metrics.md) shows how to connect Prometheus. Counters restart at 0 with the daemon.
            """, source: "Sources/Clients/Metrics and \(rulesPath)")
        addMetrics(to: &page)
        page.addHeading("Health states")
        page.addParagraph(
            """
            `/healthz` and `/readyz` answer with one of these words, which is also the label `state` of `conclave_daemon_state`.
            `/healthz` has the status 200 unless the daemon is down.
            """)
        page.addTable(
            ["State", "Status of `/readyz`", "Meaning"],
            DaemonState.allCases.map { [$0.rawValue.code, "\(Site.readiness($0))", meaning(of: $0)] })
        try addAlerts(to: &page)
        return page
    }

    private static func addMetrics(to page: inout ReferencePage) {
        let groups = [
            (
                "Metrics of every node",
                """
                These describe the node that reports them. If `conclave_memory_locked` is 0, raise the daemon's limit on
                locked memory.
                """, MetricSamples.worker
            ),
            ("Metrics of managers", "Every manager reports these as well.", MetricSamples.managerWithoutLeader),
            (
                "Metrics of the cluster", "These describe the whole cluster. Every manager with a leader reports them.",
                MetricSamples.leader
            ),
        ]
        var listed: Set<String> = []
        for (title, introduction, sample) in groups {
            let names = Set(sample.metrics.map(\.name)).subtracting(listed)
            listed.formUnion(names)
            let metrics = MetricSamples.leader.metrics.filter { names.contains($0.name) }.sorted { $0.name < $1.name }
            page.addHeading(title)
            page.addParagraph(introduction)
            page.addTable(
                ["Metric", "Type", "Labels", "Meaning"],
                metrics.map { metric in
                    let labels = metric.samples.first?.labels.map(\.key) ?? []
                    return [metric.fullName.code, metric.type, labels.codeList, metric.help.prose]
                })
        }
    }

    private static func meaning(of state: DaemonState) -> String {
        switch state {
        case .leader: "The manager is the leader."
        case .standby: "The manager follows a leader, and serves every request through it."
        case .worker: "The worker has a session with the leader."
        case .disconnected: "The worker can't reach a leader."
        case .noQuorum: "The manager has no leader."
        case .locked: "The manager is waiting to be [unlocked](../Users/Cluster/LockManagers.md)."
        case .outside: "The node is not part of a cluster."
        case .down: "The daemon does not answer."
        }
    }

    /// The comment above a rule says what to do when it fires.
    private static func addAlerts(to page: inout ReferencePage) throws {
        page.addHeading("Alerts")
        page.addParagraph(
            """
            The package installs these rules as `/usr/share/conclave/alerts.yml`. Accepted [problems](Problems.md) raise no alert.
            Words in capitals, such as NODE, stand for the alert's labels or its value. An alert that fires after a given time
            does so once its condition has held for that long.
            """)
        let file = try SourceFiles(rulesPath)
        let comments = try file.matches(#"((?: +#.*\n)+) +- alert: (\w+)"#)
        let groups = try YAMLNode.read(Array(file.text.utf8), file: rulesPath)?["groups"]
        for rule in items(of: groups).flatMap({ items(of: $0["rules"]) }) {
            let name = try #require(rule["alert"]?.text)
            let comment = try #require(comments.first { $0[1] == name }, "\(name) needs a comment on what to do")
            let summary = try #require(rule["annotations"]?["summary"]?.text)
            let severity = rule["labels"]?["severity"]?.text ?? "that of the problem"
            let delay = rule["for"]?.text.map { "after \($0)" } ?? "at once"
            page.addSubheading(name)
            page.addParagraph(
                [withPlaceholders(summary).prose, SourceFiles.unwrapped(comment[0], marker: "#")].paragraph)
            page.addParagraph("Its severity is \(severity), and it fires \(delay).")
            page.addCode(try #require(rule["expr"]?.text))
        }
    }

    private static func items(of node: YAMLNode?) -> [YAMLNode] {
        if case .sequence(let items)? = node?.content { items } else { [] }
    }

    /// `{{ $labels.node }}` becomes `NODE`.
    private static func withPlaceholders(_ summary: String) -> String {
        summary.replacing(/\{\{ \$(?:labels\.)?(\w+) \}\}/) { $0.1.uppercased() }
    }
}
