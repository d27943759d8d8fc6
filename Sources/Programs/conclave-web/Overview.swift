import DockerJSON
import Meanings
import Metrics
import Model
import Text

/// All that the page shows, in words. The page's script only lays it out.
struct Overview {
    /// A problem in words.
    struct Notice: Equatable {
        var tone: Tone
        var text: String
        var advice = ""
        var link: Subject?
        var code = ""
        var since = ""
        var isAccepted = false

        var json: JSON {
            [
                "tone": .string(tone.rawValue), "text": .string(text), "advice": .string(advice),
                "link": link?.json ?? .null, "code": .string(code), "since": .string(since),
                "accepted": .bool(isAccepted),
            ]
        }
    }

    /// The view of the cluster, or of one object.
    struct View {
        var facts: [(label: String, cell: Cell)] = []
        var causes: [JSON] = []
        var tables: [PageTable] = []
    }

    let sample: ClusterSample
    let tasks: [ShownTask]
    let events: [ClusterEvent]
    let now: Timestamp
    /// Whether this is a user's own console, which has logs and actions.
    let isOwn: Bool
    let tasksByService: [ServiceID: [ShownTask]]
    /// The worst come first.
    private(set) var problems: [Notice] = []
    /// By the ID of their object.
    let serviceProblems: [String: [Problem]]
    /// Built once for all readers and filters.
    private var clusterView = View()

    private static let maxProblems = 20

    init(
        sample: ClusterSample, tasks: [ShownTask] = [], events: [ClusterEvent] = [], now: Timestamp = .zero,
        isOwn: Bool = false
    ) {
        self.isOwn = isOwn
        self.sample = sample
        self.tasks = tasks
        self.events = events
        self.now = now
        tasksByService = Dictionary(grouping: tasks) { $0.task?.serviceID ?? .none }
        serviceProblems = Dictionary(grouping: sample.problems) { $0.object?.id ?? "" }
        problems = findProblems()
        if sample.own?.role == .manager, sample.state != .locked {
            // Scripts may rely on this order, so the page arranges the tables by their areas.
            let tables = [
                stackTable?.shown(in: .side), sourceTable.shown(in: .below), serviceTable.shown(in: .lead),
                sample.grants.isEmpty ? nil : grantTable.shown(in: .below), nodeTable.shown(in: .below), taskTable,
                eventTable,
            ]
            clusterView = View(tables: tables.compactMap { $0 })
        }
    }

    /// - Parameter details: of the service that the query names; `nil`: this console does not ask the nodes.
    func json(for query: PageQuery = PageQuery(), _ details: ServiceDetails? = nil) -> JSON {
        let view = query.subject.map { self.view(of: $0, details) } ?? clusterView
        let tables =
            query.table == "Problems"
            ? [problemTable] : view.tables.filter { query.table.isEmpty || $0.title == query.table }
        return [
            "node": .string(sample.own?.name ?? ""), "standing": .string(sample.state.rawValue),
            "version": .string(sample.own?.version ?? ""), "summary": .array(summary),
            "problems": .array(problems.prefix(Self.maxProblems).map(\.json)),
            "moreProblems": JSON(max(0, problems.count - Self.maxProblems)),
            "user": .string(sample.own?.asker?.name ?? ""), "actions": .array(query.subject.map(actions) ?? []),
            "hasLogs": .bool(query.subject.map(showsLogs) ?? false),
            "acceptedProblems": JSON(problems.count(where: \.isAccepted)),
            "tables": .array(tables.map { $0.json(for: query) }),
            "causes": .array(view.causes),
            "sections": .array(clusterView.tables.map { .string($0.title) }),
            "facts": .array(
                view.facts.filter { !$0.cell.text.isEmpty }.map { ["label": .string($0.label), "value": $0.cell.json] }),
        ]
    }

    func service(_ subject: Subject) -> ShownService? {
        subject.kind == "service" ? sample.services.first { $0.service?.name == subject.name } : nil
    }

    private func view(of subject: Subject, _ details: ServiceDetails?) -> View {
        if let shown = service(subject) { return serviceView(shown, details) }
        if let shown = sample.grants.first(where: { Subject(service: $0.service?.name ?? "") == subject }) {
            return grantView(shown)
        }
        if let source = sample.sources.first(where: { Subject($0.object) == subject }) { return sourceView(source) }
        if subject.kind == "stack", let view = stackView(subject.name) { return view }
        let isComplete = isLed && sample.failure == nil
        return View(facts: [
            ("State", Cell(isComplete ? "does not exist" : "not known to this node at present", .warning))
        ])
    }

    var isLed: Bool { sample.cluster != nil }

    private var summary: [JSON] {
        func tile(_ label: String, _ value: String, _ note: String) -> JSON {
            ["label": .string(label), "value": .string(value), "note": .string(note)]
        }
        guard let cluster = sample.cluster else {
            return sample.own?.role == .worker
                ? [tile("Tasks", "\(sample.own?.counts?.tasks ?? 0)", "on this worker; a manager shows the cluster")]
                : []
        }
        guard cluster.limitingPermits == nil else {
            let running = sample.services.reduce(0) { $0 + $1.running }
            let desired = sample.services.reduce(0) { $0 + $1.desired }
            return [
                tile("Nodes", "\(cluster.nodesReady)/\(cluster.nodes)", "ready"),
                tile("Tasks", "\(running)/\(desired)", "running in your stacks"),
            ]
        }
        let stored = cluster.backups?.stored ?? .zero
        let caveat = cluster.has(.backupOutdated) ? ", outdated" : ""
        return [
            tile(
                "Managers", "\(cluster.members.count(where: \.isSound))/\(cluster.members.count)",
                "\(max(0, cluster.survivableFailures)) may still fail"),
            tile("Nodes", "\(cluster.nodesReady)/\(cluster.nodes)", "ready"),
            tile("Tasks", "\(cluster.tasksRunning)/\(sample.services.reduce(0) { $0 + $1.desired })", "running"),
            tile(
                "Secrets", "\(cluster.secrets)",
                stored == .zero ? "never backed up" : "backed up \(ago(stored))\(caveat)"),
        ]
    }

    func ago(_ time: Timestamp) -> String {
        time == .zero
            ? "" : Moments.ago(Int64(clamping: time.rawValue), now: Int64(clamping: now.rawValue)).lowercased()
    }
}
