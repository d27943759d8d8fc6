import Model
import Wire

// MARK: - The life of a task on this node
//
//     accepted ──values held──▶ preparing ──▶ ready ──▶ starting ──▶ running
//         │                        │            │           │           │
//         └────────────────────────┴────────────┴───────────┴───────────┴──▶ cleaning ──▶ cleaned
//
// A program that may be alive is first stopped; only its end leads to `cleaning` (W2).

extension Agent {
    mutating func adoptTask(_ adopted: AdoptedTask, at now: Moment, _ effects: inout [Effect]) {
        let id = adopted.task.id
        guard tasks[id] == nil else { return }
        var held = HeldTask(adopted.task)
        held.shown = adopted.shown
        order.append(id)
        switch adopted.found {
        case .unknown:
            held.phase = .starting
            held.wasHealthy = adopted.isHealthy
            tasks[id] = held
            // A task that was running is assumed to be still running: its start time matters for restarts.
            setTaskState(id, held.status.state == .running ? .running : .starting, "waiting for the container engine")
        case .program(.started(let pid)):
            held.phase = .running
            held.status.pid = UInt32(clamping: pid)
            tasks[id] = held
            programStarted(id, isHealthy: adopted.isHealthy, at: now)
        case .program(.ended(let code, let message)):
            held.phase = .running
            tasks[id] = held
            programExited(id, code: code, message: message, &effects)
        case .program(.failed) where held.status.state < .running:
            // The daemon stopped while the task was starting. That is not the service's fault, and must not stop an
            // update.
            tasks[id] = held
            setTaskState(id, .shutdown, "the node's daemon stopped before the task started")
            cleanUpTask(id, &effects)
        case .program(.failed(let why)):
            tasks[id] = held
            failTask(id, .failed, why, &effects)
        case .over:
            held.shown = []
            tasks[id] = held
            cleanUpTask(id, &effects)
        }
    }

    mutating func acceptTask(_ task: StoredTask, at now: Moment, _ effects: inout [Effect]) {
        if tasks[task.id] == nil {
            var held = HeldTask(task)
            held.status = TaskStatus()
            order.append(task.id)
            tasks[task.id] = held
            setTaskState(task.id, .accepted, "accepted")
        } else if let known = tasks[task.id], task.desired >= known.task.desired {
            // Desired states only advance; the status is this node's to report, so the dispatcher's is ignored.
            tasks[task.id]?.task.desired = task.desired
            tasks[task.id]?.isRemoved = false
        }
        if task.desired >= .shutdown { endTask(task.id, at: now, &effects) }
    }

    mutating func removeTask(_ id: TaskID, at now: Moment, _ effects: inout [Effect]) {
        guard let held = tasks[id] else { return }
        tasks[id]?.isRemoved = true
        if held.phase == .cleaned { forgetTask(id, &effects) } else { endTask(id, at: now, &effects) }
    }

    /// Moves a task to its next phase if that phase's prerequisites are met.
    mutating func advanceTask(_ id: TaskID, at now: Moment, _ effects: inout [Effect]) {
        guard let held = tasks[id], !held.isStopping else { return }
        switch held.phase {
        case .accepted:
            guard let files = files(of: held) else { return }
            let credentials = held.values.first { $0.secretID == held.registry?.secretID }?.value
            if held.registry != nil, credentials == nil { return }
            tasks[id]?.phase = .preparing
            tasks[id]?.generation = 1
            tasks[id]?.isStale = false
            setTaskState(id, .preparing, "preparing")
            effects.append(.prepare(held.task, files, credentials: credentials))
        case .ready:
            // Without a lease, or before a new session's first assignment, the slot may have moved to another node:
            // running tasks continue, but no new one starts (D2).
            guard held.task.desired >= .running, holdsLease(at: now), applied > 0,
                opening.isEmpty
            else { return }
            // Values that arrived during the image fetch are published first: many programs read their secrets only
            // once.
            if held.isStale, let files = files(of: held) { publishGeneration(id, files, &effects) }
            tasks[id]?.phase = .starting
            setTaskState(id, .starting, "starting")
            effects.append(.start(id))
        case .running, .starting:
            // All changes of one assignment become visible together.
            guard applied > 0, opening.isEmpty, held.isStale, let files = files(of: held) else { return }
            publishGeneration(id, files, &effects)
        case .preparing, .cleaning, .cleaned: return
        }
    }

    private mutating func publishGeneration(_ id: TaskID, _ files: [PublishedFile], _ effects: inout [Effect]) {
        tasks[id]?.isStale = false
        tasks[id]?.generation += 1
        effects.append(.publish(id, generation: tasks[id]?.generation ?? 0, files))
    }

    /// Ends a task: stops its program if it may be alive, else cleans up at once.
    mutating func endTask(_ id: TaskID, at now: Moment, _ effects: inout [Effect]) {
        guard let held = tasks[id], !held.isStopping else { return }
        switch held.phase {
        case .starting, .running:
            tasks[id]?.isStopping = true
            effects.append(.stop(id, graceMilliseconds: held.task.graceMilliseconds))
        case .preparing:
            tasks[id]?.isStopping = true  // `prepared` or `failed` will come, and then it is cleaned.
        case .accepted, .ready:
            tasks[id]?.isStopping = true
            setTaskState(id, .shutdown, "shutdown")
            cleanUpTask(id, &effects)
        case .cleaning, .cleaned: return
        }
    }

    mutating func handleRunnerEvent(_ id: TaskID, _ event: RunnerEvent, at now: Moment, _ effects: inout [Effect]) {
        guard let held = tasks[id] else { return }
        switch event {
        case .prepared(let prepared):
            guard held.phase == .preparing else { return }
            tasks[id]?.phase = .ready
            recordPreparation(prepared, of: id)
            if !held.isStale { recordShownVersions(id) }
            setTaskState(id, .ready, "prepared")
            if held.isStopping {
                setTaskState(id, .shutdown, "shutdown")
                cleanUpTask(id, &effects)
            } else {
                advanceTask(id, at: now, &effects)
            }
        case .program(.started(let pid)):
            guard held.phase == .starting else { return }
            tasks[id]?.phase = .running
            tasks[id]?.status.pid = UInt32(clamping: pid)
            programStarted(id, isHealthy: held.wasHealthy, at: now)
            advanceTask(id, at: now, &effects)
        case .program(.ended(let code, let message)): programExited(id, code: code, message: message, &effects)
        case .program(.failed(let why)):
            guard held.phase == .preparing || held.phase == .starting else { return }
            failTask(id, held.phase == .preparing ? .rejected : .failed, why, &effects)
        case .published(let generation):
            guard generation == held.generation, !held.isStale else { return }
            recordShownVersions(id)
        case .publishFailed(let generation, let why):
            guard generation == held.generation else { return }
            for value in held.values {
                let failed = HeldVersion {
                    $0.taskID = id
                    $0.secretID = value.secretID
                    $0.version = value.version
                    $0.stage = .failed
                    $0.error = why.abridged
                }
                dirtyHeld.append(failed)
            }
        case .cleaned:
            guard held.phase == .cleaning else { return }
            tasks[id]?.phase = .cleaned
            if held.isRemoved { forgetTask(id, &effects) }
        }
    }

    /// Records that the task's files now show the held values.
    private mutating func recordShownVersions(_ id: TaskID) {
        guard let held = tasks[id] else { return }
        var shown: [HeldVersion] = []
        for value in held.values {
            let version = HeldVersion {
                $0.taskID = id
                $0.secretID = value.secretID
                $0.version = value.version
                $0.stage = .swapped
            }
            shown.append(version)
        }
        tasks[id]?.shown = shown
        dirtyHeld.append(contentsOf: shown)
    }

    private mutating func programExited(_ id: TaskID, code: Int32, message: String, _ effects: inout [Effect]) {
        guard let held = tasks[id], held.isLive else { return }
        tasks[id]?.status.exitCode = code
        if held.isStopping {
            setTaskState(id, .shutdown, "shutdown")
        } else if let complaint = held.complaint {
            tasks[id]?.status.error = complaint
            setTaskState(id, .failed, "started")
        } else if code == 0 {
            setTaskState(id, .complete, "finished")
        } else {
            tasks[id]?.status.error = message.isEmpty ? "task: non-zero exit (\(code))" : message
            setTaskState(id, .failed, "started")
        }
        cleanUpTask(id, &effects)
    }

    private mutating func failTask(_ id: TaskID, _ state: TaskState, _ why: String, _ effects: inout [Effect]) {
        if tasks[id]?.isStopping == true {
            // The task was being stopped anyway, so it is not at fault for never running.
            setTaskState(id, .shutdown, "shutdown")
        } else {
            tasks[id]?.status.error = why.abridged
            setTaskState(id, state, state == .rejected ? "preparing" : "starting")
        }
        cleanUpTask(id, &effects)
    }

    private mutating func cleanUpTask(_ id: TaskID, _ effects: inout [Effect]) {
        tasks[id]?.phase = .cleaning
        watched.removeAll { $0 == id }
        tasks[id]?.values = []
        tasks[id]?.shown = []
        effects.append(.cleanUp(id))
    }

    private mutating func forgetTask(_ id: TaskID, _ effects: inout [Effect]) {
        tasks[id] = nil
        order.removeAll { $0 == id }
        dirty.removeAll { $0 == id }
        effects.append(.forget(id))
    }

    mutating func setTaskState(_ id: TaskID, _ state: TaskState, _ message: String) {
        tasks[id]?.status.state = state
        tasks[id]?.status.message = message
        if !dirty.contains(id) { dirty.append(id) }
    }

    /// Sends the next report. Only one is under way at a time; changes in the meantime go with the next one.
    mutating func sendReport(_ effects: inout [Effect]) {
        guard case .active(let session) = session, reporting == 0, !dirty.isEmpty || !dirtyHeld.isEmpty else { return }
        reportNumber += 1
        reporting = reportNumber
        var report = ReportTasks()
        report.session = session
        report.number = reportNumber
        (report.tasks, report.held) = takeUnreported()
        effects.append(.report(report))
    }

    /// Removes and returns the oldest unreported task statuses and held versions, as many as fit into one message.
    mutating func takeUnreported() -> (tasks: [TaskReport], held: [HeldVersion]) {
        let reports = dirty.map { id in
            TaskReport {
                $0.taskID = id
                $0.status = tasks[id]?.status.bounded
            }
        }.prefix(fitting: Self.listBytes)
        dirty.removeFirst(reports.count)
        return (reports, dirtyHeld.takeFirst(fitting: Self.listBytes))
    }
}
