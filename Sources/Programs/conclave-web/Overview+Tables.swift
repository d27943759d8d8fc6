import DockerJSON
import Meanings
import Metrics
import Model
import Text

/// The tables of the whole cluster.
extension Overview {
    var problemTable: PageTable {
        let rows = problems.map { notice in
            [
                Cell(notice.text, notice.tone, link: notice.link), Cell(notice.advice), Cell(notice.code),
                Cell(notice.since),
                Cell(notice.isAccepted ? "accepted" : "open"),
            ]
        }
        return PageTable(
            "Problems", ["Problem", "Try", "Code", "Since", "State"], empty: "Nothing needs action.", rows)
    }

    var sourceTable: PageTable { sourceTable(of: sample.sources) }

    func sourceTable(of sources: [SourceSummary]) -> PageTable {
        let rollouts = Dictionary(sample.rollouts.map { ($0.rollout?.id ?? .none, $0) }) { first, _ in first }
        let hasRotations = sources.contains { ($0.object as? Secret)?.rotation != nil }
        let rows = sources.map { source -> [Cell] in
            [
                Cell(Subject(source.object)), Cell(source.object.source.kind), Self.versionCell(source),
                source.object.standing.flatMap { rollouts[$0.rolloutID] }.map {
                    Self.rolloutCell($0, of: source.object.source)
                } ?? "",
                Cell(source.services.prefix(5).joined(separator: ", ") + (source.services.count > 5 ? ", …" : "")),
                Cell(ago(source.object.newest?.created ?? now)), expiryCell(source),
            ] + (hasRotations ? rotationCells(source) : [])
        }
        return PageTable(
            "Secrets and configs",
            ["Name", "Kind", "Version", "Rollout", "Used by", "Changed", "Expires"]
                + (hasRotations ? Self.rotationHeadings : []),
            empty: "None yet: conclave secret create", rows)
    }

    static func versionCell(_ source: SourceSummary) -> Cell {
        source.current == 0
            ? "none yet" : "v\(source.current) \(source.using == 0 ? "" : "on \(source.holding)/\(source.using) tasks")"
    }

    func expiryCell(_ source: SourceSummary) -> Cell {
        guard let version = source.object[version: source.object.completed], let warning = version.warnsFrom else {
            return ""
        }
        return Cell(version.expiryText(at: now), version.expires <= now ? .bad : warning <= now ? .warning : .plain)
    }

    static func rolloutCell(_ shown: ShownRollout, of source: Source) -> Cell {
        let rollout = shown.rollout ?? Rollout()
        let text = "v\(rollout.steps.first { $0.source == source }?.to ?? 0) \(rollout.state.word)"
        guard !rollout.state.hasEnded else { return Cell(text, rollout.state == .rolledBack ? .warning : .good) }
        return Cell(
            text, rollout.state == .paused || rollout.state == .rollingBack ? .warning : .busy,
            progress: (shown.confirmed, shown.tasks))
    }

    static let serviceHeadings = ["Name", "Tasks", "Mode", "Runs", "Update"]

    var serviceTable: PageTable {
        PageTable(
            "Services", Self.serviceHeadings, empty: "None yet: conclave service create",
            sample.services.map(serviceRow))
    }

    func serviceRow(_ shown: ShownService) -> [Cell] {
        let service = shown.service ?? Service()
        let tone: Tone =
            shown.running >= shown.desired
            ? .good
            : problem(.serviceBelowReplicas, .jobFailed, of: shown) == nil
                ? .busy : shown.running == 0 ? .bad : .warning
        let count =
            service.spec?.job == nil
            ? "\(shown.running)/\(shown.desired) running"
            : "\(shown.running) running, \(shown.completed)/\(shown.totalCompletions) completed"
        let update = service.updateStatus?.state.dockerWord.split(separator: "_").joined(separator: " ") ?? ""
        return [
            Cell(Subject(service: service.name)),
            !isLed ? "unknown" : service.isStopped ? "stopped" : Cell(count, tone),
            Cell((service.spec ?? ServiceSpec()).modeWords),
            Cell(service.spec?.task?.container?.image ?? service.spec?.task?.program?.command.first ?? ""),
            Cell(update, service.updateStatus?.isPaused == true ? .warning : .plain),
        ]
    }

    var nodeTable: PageTable {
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
        return PageTable("Nodes", ["Name", "State", "Role", "Availability", "Address", "Version"], empty: "", rows)
    }

    var taskTable: PageTable { taskTable(of: tasks) }

    /// The text for an empty table of tasks.
    func withoutTasks(_ text: String) -> String {
        isLed && sample.failure == nil ? text : "Only a leader knows the tasks."
    }

    func taskTable(of tasks: [ShownTask], usages: [TaskID: ServiceDetails.Usage]? = nil) -> PageTable {
        let names = Dictionary(sample.sources.map { ($0.object.source, $0.object.name) }) { first, _ in first }
        let rows = tasks.compactMap { shown -> [Cell]? in
            guard let task = shown.task, task.isAlive, task.kind != .grant else { return nil }
            let error = task.shownError
            let held = shown.held.compactMap { held in names[held.source].map { "\($0) \(held.holdingText)" } }
            return [
                task.nameCell,
                Cell(task.stateText, task.state == .running ? .good : .busy), Cell(shown.nodeName),
                Cell(ago(task.status?.since ?? now)),
                Cell(error.isEmpty ? held.prefix(4).joined(separator: ", ") : error),
            ] + (usages.map { Self.usageCells($0[task.id], of: task) } ?? [])
        }
        return PageTable(
            "Tasks", ["Name", "State", "Node", "Since", "Holds"] + (usages == nil ? [] : ["CPU", "Memory"]),
            empty: withoutTasks("No task is running."), rows)
    }

    private static func usageCells(_ usage: ServiceDetails.Usage?, of task: StoredTask) -> [Cell] {
        let used = usage?.sample.memoryBytes
        let limit = task.spec?.limits?.memoryBytes ?? 0
        let sizes = [used, limit == 0 ? nil : limit].compactMap { $0.map { Quantities.bytes(Int64(clamping: $0)) } }
        let isTight = limit > 0 && used ?? 0 >= limit / 10 * 9
        return [
            Cell(TaskUsage.text(ofPercent: usage?.percent)),
            Cell(used == nil ? "-" : sizes.joined(separator: " of "), isTight ? .warning : .plain),
        ]
    }

    var eventTable: PageTable {
        let rows = events.map { event -> [Cell] in
            let isBad = ["down", "failed", "rejected", "rolled back", "paused"].contains(event.state)
            let what = event.event == "update" && !event.state.isEmpty ? event.state : event.event + "d"
            return [
                "\(event.type) \(event.name)", Cell(what, isBad ? .warning : .plain), Cell(event.shownActor),
                Cell(ago(event.time)),
            ]
        }
        return PageTable(
            "Last events", ["Object", "Event", "By", "When"], empty: "Nothing has happened since this manager started.",
            isByTime: true,
            rows)
    }
}

extension StoredTask {
    var nameCell: Cell { Cell(slot > 0 ? name : serviceName, link: Subject(service: serviceName)) }

    /// A task that is given up before it has a node keeps the state `pending`, since no node ever reports its end.
    var stateText: String { isAlive || hasEnded ? state.dockerWord.lowercased() : "never started" }

    var shownError: String {
        guard let status else { return "" }
        // A task that was orphaned with its node had no chance to report an error.
        return status.fault?.text ?? (status.state == .orphaned ? status.message : "")
    }
}
