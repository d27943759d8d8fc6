import DockerJSON
import Metrics
import Model
import Text
import Wire

/// All that the page shows, in words. The page's script only lays it out.
struct Overview {
    /// How a word is coloured.
    enum Tone: String {
        case plain, good, busy, warning, bad
    }

    /// Something that is wrong, and what to do about it.
    struct Problem: Equatable {
        var tone: Tone
        var text: String
        var advice = ""
    }

    var sample: ClusterSample
    var tasks: [ShownTask] = []
    var events: [ClusterEvent] = []
    var now = Timestamp.zero

    /// The rows of one table; those that need attention come first.
    static let maxRows = 200
    private static let maxProblems = 20

    var json: JSON {
        let problems = problems
        return [
            "node": .string(sample.own?.name ?? ""), "standing": .string(sample.state.rawValue),
            "version": .string(sample.own?.version ?? ""), "summary": .array(summary),
            "problems": .array(
                problems.prefix(Self.maxProblems).map {
                    ["tone": .string($0.tone.rawValue), "text": .string($0.text), "advice": .string($0.advice)]
                }),
            "moreProblems": JSON(max(0, problems.count - Self.maxProblems)),
            "tables": .array(
                sample.own?.role == .manager && sample.state != .locked
                    ? [sourceTable, serviceTable, nodeTable, taskTable, eventTable] : []),
        ]
    }

    private var isLed: Bool { sample.cluster != nil }

    private var summary: [JSON] {
        func tile(_ label: String, _ value: String, _ note: String) -> JSON {
            ["label": .string(label), "value": .string(value), "note": .string(note)]
        }
        guard let cluster = sample.cluster else {
            return sample.own?.role == .worker
                ? [tile("Tasks", "\(sample.own?.counts?.tasks ?? 0)", "on this worker; a manager shows the cluster")]
                : []
        }
        let stored = cluster.backups?.stored ?? .zero
        let caveat = cluster.warnings.contains(BackupRecord.outdatedWarning) ? ", outdated" : ""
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

    private func ago(_ time: Timestamp) -> String {
        Moments.ago(Int64(clamping: time.rawValue), now: Int64(clamping: now.rawValue)).lowercased()
    }
}

// MARK: - What is wrong

extension Overview {
    var problems: [Problem] {
        let status = sample.cluster ?? sample.own ?? ClusterStatus()
        let warnings = (status.warnings + status.careful).map { Problem(tone: .warning, text: $0.withoutProgramOutput) }
        return daemonProblems + managerProblems(status)
            + (isLed ? nodeProblems + serviceProblems + rolloutProblems : []) + warnings
    }

    private var daemonProblems: [Problem] {
        switch sample.state {
        case .down:
            [
                Problem(
                    tone: .bad, text: "the daemon does not answer: \(sample.failure?.why ?? "")",
                    advice: "systemctl status conclaved")
            ]
        case .locked: [Problem(tone: .bad, text: "this manager is locked", advice: "conclave swarm unlock")]
        case .outside:
            [Problem(tone: .warning, text: "this node is not part of a cluster", advice: "conclave swarm init")]
        case .disconnected:
            [
                Problem(
                    tone: .bad, text: "this worker has no leader: \(sample.own?.state ?? "")",
                    advice: "conclave status")
            ]
        case .noQuorum:
            [
                Problem(
                    tone: .bad,
                    text:
                        "the cluster has no leader: tasks keep running, but nothing can change, and this page may be out of date",
                    advice: "conclave status")
            ]
        case .leader, .standby, .worker:
            sample.failure.map { [Problem(tone: .warning, text: "this page is incomplete: \($0.message)")] } ?? []
        }
    }

    private func managerProblems(_ status: ClusterStatus) -> [Problem] {
        status.members.filter { !$0.isSound }.map { member in
            let why = member.full ? "has a full disk" : member.recovering ? "is recovering its log" : "is unreachable"
            return Problem(
                tone: .bad, text: "manager \(member.name) \(why)",
                advice: "ssh \(SocketAddress(member.address)?.host ?? member.name) journalctl -u conclaved")
        }
    }

    private var nodeProblems: [Problem] {
        sample.nodes.compactMap(\.node).compactMap { node in
            if node.pending {
                return Problem(
                    tone: .warning, text: "node \(node.name) waits for approval",
                    advice: "conclave node approve \(node.id.short)")
            }
            guard node.status?.state == .down, node.role != .manager else { return nil }
            return Problem(
                tone: .bad, text: "node \(node.name) went down \(ago(node.status?.since ?? now))",
                advice: "ssh \(node.status?.address ?? node.name) journalctl -u conclaved")
        }
    }

    private var serviceProblems: [Problem] {
        let reasons = Dictionary(
            tasks.compactMap(\.task).filter { $0.status?.error.isEmpty == false }.map { ($0.serviceID, $0.shownError) }
        ) { first, _ in first }
        return sample.services.compactMap { shown in
            guard let service = shown.service, shown.running < shown.desired || service.updateStatus?.state == .paused
            else { return nil }
            let kind = service.spec?.job == nil ? "service" : "job"
            let text =
                shown.running < shown.desired
                ? "\(kind) \(service.name) runs \(shown.running) of \(shown.desired) tasks"
                : "the update of \(service.name) is paused"
            return Problem(
                tone: shown.running == 0 ? .bad : .warning, text: text + (reasons[service.id].map { ": \($0)" } ?? ""),
                advice: "conclave service ps --no-trunc \(service.name)")
        }
    }

    /// A rollback is news for a day, unless a later rollout has followed it.
    private var rolloutProblems: [Problem] {
        let latest = Set(sample.sources.compactMap(\.object.standing?.rolloutID))
        return sample.rollouts.compactMap(\.rollout).compactMap { rollout in
            guard rollout.state == .rolledBack, latest.contains(rollout.id),
                now.seconds < (rollout.meta?.updated.seconds ?? 0) + 86_400
            else { return nil }
            return Problem(
                tone: .warning, text: "\(rollout.failureText): \(rollout.message.withoutProgramOutput)",
                advice:
                    "conclave \(rollout.steps.first?.source.kind ?? "secret") rollout inspect --pretty \(rollout.id.short)"
            )
        }
    }
}

// MARK: - Tables

extension Overview {
    private struct Cell: ExpressibleByStringInterpolation {
        var text: String
        var tone = Tone.plain
        /// Shown as a bar.
        var progress: (done: UInt64, all: UInt64)?

        init(_ text: String, _ tone: Tone = .plain, progress: (UInt64, UInt64)? = nil) {
            self.text = text
            self.tone = tone
            self.progress = progress
        }
        init(stringLiteral text: String) { self.init(text) }

        var json: JSON {
            [
                "text": .string(text), "tone": .string(tone.rawValue),
                "progress": progress.map { [JSON($0.done), JSON($0.all)] } ?? nil,
            ]
        }
    }

    private func table(_ title: String, _ headings: [String], empty: String, _ rows: [[Cell]]) -> JSON {
        func isCalm(_ row: [Cell]) -> Bool { row.allSatisfy { $0.tone == .plain || $0.tone == .good } }
        let shown =
            rows.count <= Self.maxRows
            ? rows[...] : (rows.filter { !isCalm($0) } + rows.filter(isCalm)).prefix(Self.maxRows)
        return [
            "title": .string(title), "headings": .array(headings.map(JSON.string)), "empty": .string(empty),
            "rows": .array(shown.map { .array($0.map(\.json)) }), "more": JSON(rows.count - shown.count),
        ]
    }

    private var sourceTable: JSON {
        let rollouts = Dictionary(sample.rollouts.map { ($0.rollout?.id ?? .none, $0) }) { first, _ in first }
        let rows = sample.sources.map { source -> [Cell] in
            let tasks = source.using == 0 ? "" : "on \(source.holding)/\(source.using) tasks"
            return [
                Cell(source.object.name), Cell(source.object.source.kind), "v\(source.current) \(tasks)",
                source.object.standing.flatMap { rollouts[$0.rolloutID] }.map {
                    Self.cell($0, of: source.object.source)
                } ?? "",
                Cell(source.services.prefix(5).joined(separator: ", ") + (source.services.count > 5 ? ", …" : "")),
                Cell(ago(source.object.newest?.created ?? now)),
            ]
        }
        return table(
            "Secrets and configs", ["Name", "Kind", "Version", "Rollout", "Used by", "Changed"],
            empty: "None yet: conclave secret create", rows)
    }

    private static func cell(_ shown: ShownRollout, of source: Source) -> Cell {
        let rollout = shown.rollout ?? Rollout()
        let text = "v\(rollout.steps.first { $0.source == source }?.to ?? 0) \(rollout.state.word)"
        guard !rollout.state.hasEnded else { return Cell(text, rollout.state == .rolledBack ? .warning : .good) }
        return Cell(
            text, rollout.state == .paused || rollout.state == .rollingBack ? .warning : .busy,
            progress: (shown.confirmed, shown.tasks))
    }

    private var serviceTable: JSON {
        let rows = sample.services.map { shown -> [Cell] in
            let (service, tone): (_, Tone) = (
                shown.service ?? Service(),
                shown.running >= shown.desired ? .good : shown.running == 0 ? .bad : .warning
            )
            let count =
                service.spec?.job == nil
                ? "\(shown.running)/\(shown.desired) running"
                : "\(shown.running) running, \(shown.completed)/\(shown.totalCompletions) completed"
            return [
                Cell(service.name), isLed ? Cell(count, tone) : "unknown",
                Cell((service.spec ?? ServiceSpec()).modeWords),
                Cell(service.spec?.task?.container?.image ?? service.spec?.task?.program?.command.first ?? ""),
                Cell(service.updateStatus?.state.dockerWord.split(separator: "_").joined(separator: " ") ?? ""),
            ]
        }
        return table(
            "Services", ["Name", "Tasks", "Mode", "Runs", "Update"], empty: "None yet: conclave service create", rows)
    }

    private var nodeTable: JSON {
        let rows = sample.nodes.map { shown -> [Cell] in
            let node = shown.node ?? Node()
            let state: Cell =
                isLed
                ? Cell(node.stateWord.lowercased(), node.status?.state == .ready ? .good : .bad)
                : node.role != .manager
                    ? "unknown" : shown.reachable ? Cell("reachable", .good) : Cell("unreachable", .bad)
            return [
                Cell(node.name), state, Cell(shown.leader && isLed ? "leader" : node.role.dockerWord),
                Cell(node.availabilityWord.lowercased()),
                Cell(node.address), Cell(node.description?.version ?? ""),
            ]
        }
        return table("Nodes", ["Name", "State", "Role", "Availability", "Address", "Version"], empty: "", rows)
    }

    private var taskTable: JSON {
        let names = Dictionary(sample.sources.map { ($0.object.source, $0.object.name) }) { first, _ in first }
        let rows = tasks.compactMap { shown -> [Cell]? in
            guard let task = shown.task, !task.hasEnded else { return nil }
            let held = shown.held.compactMap { held in names[held.source].map { "\($0) \(held.holdingText)" } }
            return [
                Cell(task.slot > 0 ? task.name : task.serviceName),
                Cell(task.state.dockerWord.lowercased(), task.state == .running ? .good : .busy), Cell(shown.nodeName),
                Cell(ago(task.status?.since ?? now)),
                Cell(task.shownError.isEmpty ? held.prefix(4).joined(separator: ", ") : task.shownError),
            ]
        }
        return table(
            "Tasks", ["Name", "State", "Node", "Since", "Holds"],
            empty: isLed ? "No task is running." : "Only a leader knows the tasks.", rows)
    }

    private var eventTable: JSON {
        let rows = events.map { event -> [Cell] in
            let isBad = ["down", "failed", "rejected", "rolled back", "paused"].contains(event.state)
            let what = event.event == "update" && !event.state.isEmpty ? event.state : event.event + "d"
            return [
                "\(event.type) \(event.name)", Cell(what, isBad ? .warning : .plain), Cell(event.shownActor),
                Cell(ago(event.time)),
            ]
        }
        return table(
            "Last events", ["Object", "Event", "By", "When"], empty: "Nothing has happened since this manager started.",
            rows)
    }
}

extension StoredTask {
    fileprivate var shownError: String { status?.error.withoutProgramOutput ?? "" }
}
