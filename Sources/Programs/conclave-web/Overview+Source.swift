import DockerJSON
import Meanings
import Metrics
import Model
import Text

/// The view of one secret or config.
extension Overview {
    func sourceView(_ source: SourceSummary) -> View {
        let latest = sample.rollouts.first { $0.rollout?.id == source.object.standing?.rolloutID }
        var view = View(
            facts: [
                ("Version", Self.versionCell(source)), ("Expires", expiryCell(source)),
                ("Hook", Cell(source.object.hook)),
            ],
            tables: [historyTable(source, latest?.rollout?.state ?? .unspecified), holderTable(source.object.source)])
        view.facts += rotationFacts(source)
        guard let latest, let rollout = latest.rollout else { return view }
        view.facts.append(("Rollout", Self.rolloutCell(latest, of: source.object.source)))
        view.facts.append(("Why", Cell(rollout.fault?.text ?? "")))
        view.tables.insert(rolloutTable(rollout, latest), at: rollout.state.hasEnded ? 1 : 0)
        return view
    }

    private func historyTable(_ source: SourceSummary, _ rollout: RolloutState) -> PageTable {
        let rows = source.object.versions.reversed().map { version -> [Cell] in
            let members = source.object.dockerMembers(of: version, current: source.current, rollout)
            func text(_ key: String) -> String { members[key]?.string ?? "" }
            let state = [
                text("State"), version.exposed ? "exposed" : "", text("Credential"),
                version.hook?.fault?.text ?? "",
            ]
            return [
                "v\(version.number)",
                Cell(
                    state.filter { !$0.isEmpty }.joined(separator: ", "),
                    state[0] == "current" && !version.exposed ? .good : .plain),
                Cell(ago(version.created)), Cell(text("Author")), Cell(version.expiryText(at: now)), Cell(version.note),
            ]
        }
        return PageTable("History", ["Version", "State", "Created", "By", "Expires", "Note"], empty: "", rows)
    }

    private func holderTable(_ source: Source) -> PageTable {
        let rows = tasks.compactMap { shown -> [Cell]? in
            guard let task = shown.task, task.isAlive,
                let reference = task.spec.references.first(where: { $0.source == source })
            else { return nil }
            let held = shown.held[source] ?? HeldVersion()
            return [
                task.nameCell, Cell(shown.nodeName), Cell(held.holdingText),
                Cell(held.stageText, held.stage == .failed ? .bad : held.confirmed ? .good : .busy),
                Cell((shown.reactingReference(to: source) ?? reference).changeText),
                Cell(held.fault?.text ?? ""),
            ]
        }
        return PageTable(
            "Tasks", ["Name", "Node", "Holds", "Stage", "On change", "Error"], empty: withoutTasks("No task uses it."),
            rows)
    }

    /// What the latest rollout changes, how far it has come, and which tasks hold it up.
    private func rolloutTable(_ rollout: Rollout, _ shown: ShownRollout) -> PageTable {
        var rows: [[Cell]] = [["Begun", Cell(ago(rollout.meta?.created ?? .zero))]]
        for step in rollout.steps {
            let subject = Subject(kind: step.source.kind, name: step.name)
            rows.append(["Changes", Cell("\(subject.kind) \(step.name) v\(step.from) → v\(step.to)", link: subject)])
        }
        if isLed, !rollout.state.hasEnded, shown.batches > 0 {
            rows.append([
                "Batch \(shown.batches)",
                "\(shown.reached) of \(shown.tasks) tasks reached, \(shown.confirmed) confirmed, \(shown.failed) failed",
            ])
        }
        for (label, troubles) in [
            ("Waits for", shown.waiting), ("Failed", rollout.troubles), ("Unreachable", rollout.unreachable),
        ] {
            for trouble in troubles {
                rows.append([Cell(label), "\(trouble.taskAndNode): \(trouble.fault?.text ?? "")"])
            }
        }
        let ended: [Cell] = ["Ended", "\(rollout.state.word) \(ago(rollout.meta?.updated ?? .zero))"]
        rows.append(rollout.state.hasEnded ? ended : ["Now", Cell(rollout.state.word)])
        return PageTable("Latest rollout", ["Step", ""], empty: "", rows)
    }
}
