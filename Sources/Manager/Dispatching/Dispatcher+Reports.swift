import Meanings
import Model
import Queries
import Store
import Wire

// MARK: - Reports

extension Dispatcher {
    mutating func reportReceived(
        _ node: NodeID, _ channel: ChannelID, _ report: ReportTasks, _ store: ReplicatedStore,
        _ time: Timestamp, _ effects: inout [Effect]
    ) {
        guard requireSession(node, channel, report.session, &effects) else { return }
        if let stated = report.demands { recordDemands(stated, of: node) }
        recordHeldVersions(report.held, of: node, store)
        recordWithdrawals(report.withdrawals, of: node)
        commitLoggedValues(report.logged, of: node, report.session, store, &effects)
        recordTaskReports(report.tasks, of: node, report.session, report: report.number, store, time, &effects)
        effects.append(.replan)
    }

    /// A node repeats its findings, so one that is not committed needs no retry here.
    private func commitLoggedValues(
        _ values: [LoggedValue], of node: NodeID, _ session: SessionID, _ store: ReplicatedStore,
        _ effects: inout [Effect]
    ) {
        var changes: [TaskID: TaskChange] = [:]
        for value in values where store.isNews(value, from: node) {
            let version = SourceVersion(.secret(value.secretID), value.version)
            guard changes[value.taskID]?.logged.contains(version) != true else { continue }
            changes[value.taskID, default: TaskChange { $0.id = value.taskID }].logged.append(version)
        }
        commitTaskChanges(changes.values.sorted { $0.id < $1.id }, of: node, session, report: 0, &effects)
    }

    /// Records an agent's reports of its own tasks; reports of other nodes' tasks are ignored.
    ///
    /// - Parameter number: the report's number; 0: a registration, whose states may have begun at any earlier time.
    mutating func recordTaskReports(
        _ reports: [TaskReport], of node: NodeID, _ session: SessionID, report number: UInt64,
        _ store: ReplicatedStore, _ time: Timestamp, _ effects: inout [Effect]
    ) {
        var changes: [TaskChange] = []
        // A task ends only once, however often its node reports that.
        var ended: Set<TaskID> = []
        for report in reports where !ended.contains(report.taskID) {
            if let answer = report.status, answer.state == .unspecified {
                recordProof(answer.bounded, beside: report.taskID, by: node)
            }
            guard let task = store.task(report.taskID), task.nodeID == node, var status = report.status?.bounded,
                status.state.isReported
            else { continue }
            if task.kind != .grant || status.state.hasEnded { status.folder = nil }
            if let answer = successors.answers[task.id] { status.takeProof(from: answer) }
            let known = observed[task.id]
            // Within a session a task's state only advances.
            if let known, status.state < known.state { continue }
            stampStatus(&status, task, known, isNew: number != 0, time)
            directory.noticeTask(task)
            if status.state.hasEnded || task.hasEnded {
                setObserved(nil, of: task)
                setHeld(nil, of: task.id)
                guard !task.hasEnded else { continue }
                let change = TaskChange {
                    $0.id = task.id
                    $0.status = status
                }
                changes.append(change)
                ended.insert(task.id)
            } else {
                setObserved(status, of: task)
                if known?.state != status.state || known?.folder != status.folder
                    || known?.nextRevision != status.nextRevision || known?.listeners != status.listeners
                {
                    changedTasks.insert(task.id)
                }
            }
        }
        guard !changes.isEmpty else { return answerReport(node, session, number, &effects) }
        commitTaskChanges(changes, of: node, session, report: number, &effects)
    }

    /// Commits changes in order, in as many entries as needed: once the last entry is applied, all are.
    func commitTaskChanges(
        _ changes: [TaskChange], of node: NodeID, _ session: SessionID, report: UInt64, _ effects: inout [Effect]
    ) {
        var rest = changes
        while !rest.isEmpty {
            let part = rest.takeFirst(fitting: Self.commitBytes)
            effects.append(.commit(node, session, report: rest.isEmpty ? report : 0, part))
        }
    }

    /// Stamps a status, by the leader's clock, with when the task entered its state and when it started running. Time
    /// limits, delays and update monitoring rely on these times, and an agent's clock may be wrong.
    ///
    /// A state in a report begins now. A running or ended state in a registration began when the agent says, but not
    /// before the task was assigned and not in the future. The duration of a run is right by any clock.
    private func stampStatus(
        _ status: inout TaskStatus, _ task: StoredTask, _ known: TaskStatus?, isNew: Bool, _ time: Timestamp
    ) {
        let asReported = status
        let earliest = (task.isTakenBack ? task.meta?.created : task.status?.since) ?? .zero
        status.since = time
        if let known, known.state == status.state {
            status.since = known.since
        } else if !isNew, status.state >= .running, asReported.since != .zero {
            status.since = min(max(asReported.since, earliest), time)
        }
        status.started = .zero
        guard status.state.hasEnded else { return }
        // The task's running time decides whether it was healthy, also for a later leader.
        if asReported.started != .zero {
            let ran = asReported.since.rawValue - min(asReported.started.rawValue, asReported.since.rawValue)
            status.started = Timestamp(rawValue: status.since.rawValue - min(ran, status.since.rawValue))
        }
        // What this leader knows is too late if it comes from the registration of a node whose clock is ahead.
        guard let known, known.state == .running else { return }
        // An assignment that another leader's clock has stamped is no bound on a duration.
        let bound = task.meta?.specRevision ?? .zero > inherited ? earliest : .zero
        status.started = min(known.since, max(status.started.unlessZero ?? known.since, bound))
    }

    mutating func answerReport(
        _ node: NodeID, _ id: SessionID, _ number: UInt64, _ effects: inout [Effect]
    ) {
        guard number != 0, let session = sessions[node], session.id == id, let channel = session.channel else { return }
        let answer = ReportTasksAnswer {
            $0.session = id
            $0.number = number
        }
        effects.append(.send(channel, .reportAnswer(answer)))
    }

    /// Records which versions a node's tasks see. Only sources that those tasks use are accepted, so that a node can't
    /// grow the table without bound.
    mutating func recordHeldVersions(_ versions: [HeldVersion], of node: NodeID, _ store: ReplicatedStore) {
        for version in versions {
            guard let task = store.sharedTask(version.taskID)?.value, task.nodeID == node, !task.hasEnded,
                task.spec.secretIDs.contains(version.secretID) && version.configID == .none
                    || task.spec.configIDs.contains(version.configID)
            else { continue }
            var version = version
            version.error = version.error.prefix(bytes: Limits.sentenceBytes / 2)
            version.commandOutput = ProgramOutput(
                version.commandOutput.revealed.prefix(bytes: Limits.sentenceBytes / 2))
            version.recordedFault = version.recordedFault?.bounded
            // Programs read their files after a rollout has reached them, and that changes none of its decisions.
            guard replaceHeldLine(version, of: task.id)?.withoutOpens != version.withoutOpens else { continue }
            let allowsRestart = version.stage == .verified && task.frozen[version.source] != nil
            if version.isVerdict || allowsRestart { changedTasks.insert(task.id) }
        }
    }
}

extension HeldVersion {
    /// Whether the line can bring a rollout forward.
    var isVerdict: Bool { confirmed || stage == .failed || obstacle != nil }

    fileprivate var withoutOpens: HeldVersion {
        var line = self
        line.opened = 0
        line.openedAt = .zero
        line.isWatched = false
        return line
    }
}

extension TaskState {
    /// Whether a node may report this state.
    fileprivate var isReported: Bool { self >= .accepted && self <= .rejected }
}
