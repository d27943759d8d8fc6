import DockerJSON
import Model
import Text

/// The view of one service. It has no variables and no arguments, which may hold passwords.
extension Overview {
    func serviceView(_ shown: ShownService) -> View {
        let service = shown.service ?? Service()
        let tasks = tasksByService[service.id] ?? []
        var view = View(tables: [
            taskTable(of: tasks), portTable(service, tasks), errorTable(tasks), fileTable(service),
        ])
        view.facts = zip(Self.serviceHeadings, serviceRow(shown)).dropFirst().map { (label: $0, cell: $1) }
        if service.updateStatus?.state != .completed {
            view.facts.append(("Why", Cell(service.updateStatus?.fault?.text ?? "")))
        }
        view.facts.append(
            ("Next run", Cell(shown.nextRun == .zero ? "" : Moments.timestamp(Int64(clamping: shown.nextRun.rawValue))))
        )
        view.facts.append(("Changed", Cell(ago(service.meta?.updated ?? .zero))))
        if let problem = problem(.serviceBelowReplicas, .jobFailed, .updatePaused, of: shown) {
            view.facts.append(("Try", Cell(problem.advice)))
        }
        return view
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
                    task.nameCell, Cell(task.state.dockerWord.lowercased(), task.hasEnded ? .bad : .warning),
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
            [Cell(Subject(kind: file.source.kind, name: file.name)), Cell(file.source.kind), Cell(file.changeText)]
        }
        return PageTable("Secrets and configs", ["Name", "Kind", "On change"], empty: "The service uses none.", rows)
    }
}

extension SourceReference {
    var changeText: String { pin != 0 ? "pinned to v\(pin)" : reaction?.onChangeText ?? "none" }
}
