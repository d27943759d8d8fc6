import Causes
import Compose
import DockerJSON
import Meanings
import Metrics
import Model
import Text

/// The view of one service. It has no variables and no arguments, which may hold passwords.
extension Overview {
    func serviceView(_ shown: ShownService, _ details: ServiceDetails?) -> View {
        let service = shown.service ?? Service()
        let tasks = tasksByService[service.id] ?? []
        var view = View(tables: [
            taskTable(of: tasks, usages: details?.usages), portTable(service, tasks), errorTable(tasks),
            fileTable(service),
        ])
        if isOwn, let changes = changeTable(service) { view.tables.insert(changes, at: 1) }
        view.causes = causes(of: shown).map { json(of: $0, details) }
        if let fault = shown.holdReason?.fault {
            let awaited = shown.holdReason?.service ?? ""
            view.facts.append(
                ("Deploy waits", Cell(fault.text, .warning, link: awaited.isEmpty ? nil : Subject(service: awaited))))
        }
        view.facts += zip(Self.serviceHeadings, serviceRow(shown)).dropFirst().map { (label: $0, cell: $1) }
        if service.updateStatus?.state != .completed {
            view.facts.append(("Why", Cell(service.updateStatus?.fault?.text ?? "")))
        }
        view.facts.append(
            ("Next run", Cell(shown.nextRun == .zero ? "" : Moments.timestamp(Int64(clamping: shown.nextRun.rawValue))))
        )
        view.facts.append(("Changed", Cell(ago(service.meta?.updated ?? .zero))))
        if view.causes.isEmpty || !isOwn,
            let problem = problem(.serviceBelowReplicas, .jobFailed, .updatePaused, of: shown)
        {
            view.facts.append(("Try", Cell(problem.advice)))
        }
        return view
    }

    func causes(of shown: ShownService) -> [Cause] {
        Cause.all(of: shown, tasksByService[shown.service?.id ?? .none] ?? [], now: now).map { found in
            var cause = found
            if cause.needsNodes { cause.nodes = sample.nodes.compactMap(\.node) }
            return cause
        }.filter(\.holds)
    }

    /// The shared console quotes no program.
    private func json(of cause: Cause, _ details: ServiceDetails?) -> JSON {
        var cause = cause
        cause.output = details?.outputs[cause.task.id]
        let quotations: [JSON] = (isOwn ? cause.quotations : []).map {
            ["title": .string($0.title), "lines": .array($0.lines.map(JSON.string))]
        }
        return [
            "tone": .string((cause.isLive ? Tone.busy : cause.kind == .rolledBack ? .warning : .bad).rawValue),
            "text": .string(cause.headline), "facts": .array(cause.facts.map(JSON.string)),
            "quotations": .array(quotations),
        ]
    }

    /// What a rollback would undo; `nil`: there is no previous spec, or the user may not see it.
    private func changeTable(_ service: Service) -> PageTable? {
        guard let previous = service.previousSpec, let spec = service.spec else { return nil }
        let rows = SpecDifference(from: previous, to: spec).lines.map { line -> [Cell] in
            let key = line.ranges(of: ": ").first ?? line.endIndex..<line.endIndex
            return [Cell(String(line[..<key.lowerBound])), Cell(String(line[key.upperBound...]))]
        }
        return PageTable(
            "Changed by the last deploy", ["Setting", "Change"], empty: "No setting has changed.", isByTime: true, rows)
    }

    private func portTable(_ service: Service, _ tasks: [ShownTask]) -> PageTable {
        var rows: [[Cell]] = service.ports.filter { !$0.isHostMode }.dockerWords.map {
            [Cell($0), "ingress", "every node"]
        }
        for shown in tasks {
            guard let task = shown.task, !task.hasEnded else { continue }
            rows += task.ports.filter(\.isHostMode).dockerWords.map { [Cell($0), "host", Cell(shown.nodeName)] }
        }
        return PageTable("Ports", ["Port", "Mode", "Open on"], empty: "No port is open.", rows)
    }

    /// Why tasks wait, have ended, or lack a version; the newest first.
    private func errorTable(_ tasks: [ShownTask]) -> PageTable {
        func since(_ shown: ShownTask) -> Timestamp { shown.task?.status?.since ?? .zero }
        let rows = tasks.sorted { since($0) > since($1) }.flatMap { shown -> [[Cell]] in
            let task = shown.task ?? StoredTask()
            return ([task.shownError] + shown.held.compactMap(\.fault?.text)).filter { !$0.isEmpty }.map {
                [
                    task.nameCell, Cell(task.stateText, task.isAlive ? .warning : .bad),
                    Cell(shown.nodeName), Cell(ago(since(shown))), Cell($0),
                ]
            }
        }
        return PageTable(
            "Errors", ["Task", "State", "Node", "Since", "Error"], empty: withoutTasks("No task has an error."),
            isByTime: true, rows)
    }

    func fileTable(_ service: Service) -> PageTable {
        let rows = (service.spec?.task).files.map { file -> [Cell] in
            let newest = sample.sources.first { $0.object.source == file.source }?.object.newest
            return [
                Cell(Subject(kind: file.source.kind, name: file.name)), Cell(file.source.kind), Cell(file.changeText),
                Cell(ago(newest?.created ?? .zero)),
            ]
        }
        return PageTable(
            "Secrets and configs", ["Name", "Kind", "On change", "Changed"], empty: "The service uses none.", rows)
    }
}

extension SourceReference {
    var changeText: String { pin != 0 ? "pinned to v\(pin)" : reaction?.onChangeText ?? "none" }
}
