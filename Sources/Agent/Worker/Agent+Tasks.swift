import Meanings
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
        held.files.recall(adopted.shown, unnotified: adopted.unnotified)
        held.isAdopted = true
        held.folder?.knowsConsumers = false
        if adopted.shown.contains(where: { $0.secretID != .none && !$0.atStart }) { held.formerValues.markIncomplete() }
        held.needsWrite = !held.files.sources.isEmpty
        order.append(id)
        switch adopted.found {
        case .unknown where adopted.isOfEarlierBoot, .program where adopted.isOfEarlierBoot:
            // No runner can tell a program that finished from one that exited on the shutdown's signal.
            tasks[id] = held
            setTaskState(id, .shutdown, "shutdown", held.status.state >= .starting ? .hostRestarted : nil)
            cleanUpTask(id, &effects)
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
            programStarted(id, isHealthy: adopted.isHealthy, at: now, &effects)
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
            tasks[id] = held
            cleanUpTask(id, &effects)
        }
    }

    mutating func acceptTask(_ task: StoredTask, at now: Moment, _ effects: inout [Effect]) {
        if tasks[task.id] == nil {
            var held = HeldTask(task)
            held.status = TaskStatus()
            held.isStale = true
            if task.kind == .grant { held.files.setAttended(false) }
            order.append(task.id)
            tasks[task.id] = held
            setTaskState(task.id, .accepted, "accepted")
        } else if let known = tasks[task.id], task.desired >= known.task.desired {
            // Desired states only advance; the status is this node's to report, so the dispatcher's is ignored.
            tasks[task.id]?.task.desired = task.desired
            tasks[task.id]?.task.hasPeers = task.hasPeers
            tasks[task.id]?.task.volumeRules = task.volumeRules ?? known.task.volumeRules
            if task.hasPeers != known.task.hasPeers || tasks[task.id]?.task.volumeRules != known.task.volumeRules {
                effects.append(.noteVolumeRules(task.id))
            }
            tasks[task.id]?.isRemoved = false
            changeFolder(to: task)
            followHandover(of: task, &effects)
        }
        if task.desired >= .shutdown {
            endTask(task.id, drain: .milliseconds(min(task.drainMilliseconds, 3_600_000)), at: now, &effects)
        }
    }

    mutating func removeTask(_ id: TaskID, at now: Moment, _ effects: inout [Effect]) {
        guard let held = tasks[id] else { return }
        tasks[id]?.isRemoved = true
        if held.phase == .cleaned { forgetTask(id, &effects) } else { endTask(id, at: now, &effects) }
    }

    /// Moves a task to its next phase if that phase's prerequisites are met.
    mutating func advanceTask(_ id: TaskID, at now: Moment, _ effects: inout [Effect]) {
        guard let held = tasks[id], !held.isStopping, !isShuttingDown else { return }
        switch held.phase {
        case .accepted:
            guard siblings(of: held).allSatisfy({ $0.phase == .cleaned || $0.phase == .accepted }) else { return }
            guard !hasTakenAddress(held) else {
                let why = Fault(.volumeAway, text: "a task from before the restore still has its address")
                return failTask(id, .rejected, why, &effects)
            }
            guard !awaitsPredecessor(held) else {
                if held.status.reason != .awaitsPredecessor { setTaskState(id, .accepted, "", .awaitsPredecessor) }
                return
            }
            let credentials = held.registryLogin
            guard held.registry == nil || credentials != nil, let files = advanceFiles(of: id, at: now, &effects) else {
                if let why = tasks[id]?.templates.failure { failTask(id, .rejected, Fault(text: why), &effects) }
                return
            }
            tasks[id]?.phase = .preparing
            setTaskState(id, .preparing, "preparing")
            effects.append(.prepare(held.task, files, credentials: credentials))
        case .ready:
            guard !awaitsPredecessor(held) else {
                if held.status.reason != .awaitsPredecessor { setTaskState(id, .ready, "", .awaitsPredecessor) }
                return
            }
            guard !awaitsKeptVolume(held) else {
                if held.status.reason != .awaitsVolume { setTaskState(id, .ready, "", .awaitsVolume) }
                return
            }
            // The leader must know where a task writes before it does, or a crash could send its successor elsewhere.
            guard !held.keepsData || isActive && !owesDescription else { return }
            // Without a lease, or before a new session's first assignment, the slot may have moved to another node:
            // running tasks continue, but no new one starts (D2).
            guard held.task.desired >= .running, holdsLease(at: now), applied > 0, opening.isEmpty,
                held.isAttached || held.task.spec?.isAttached != true
            else { return }
            // Values that arrived during the image fetch are published first: many programs read their secrets only
            // once.
            advanceFiles(of: id, at: now, &effects)
            tasks[id]?.phase = .starting
            setTaskState(id, .starting, "starting")
            effects.append(.start(id))
        case .running, .starting:
            advanceFiles(of: id, at: now, &effects)
            verifyNextVersions(of: id, &effects)
        case .preparing, .cleaning, .cleaned: return
        }
    }

    /// Ends a task: stops its program if it may be alive, else cleans up at once.
    ///
    /// - Parameter drain: how long a running program serves on; zero also cuts an earlier drain short.
    mutating func endTask(_ id: TaskID, drain: Duration = .zero, at now: Moment, _ effects: inout [Effect]) {
        guard let held = tasks[id] else { return }
        guard !held.isStopping else { return resetDrain(of: id, to: drain, at: now) }
        switch held.phase {
        case .starting, .running:
            tasks[id]?.isStopping = true
            ending.insert(id)
            stopProgram(id, drain: held.complaint == nil ? drain : .zero, at: now, &effects)
        case .preparing:
            ending.insert(id)
            tasks[id]?.isStopping = true  // `prepared` or `failed` will come, and then it is cleaned.
            effects.append(.abandonPreparation(id))
        case .accepted, .ready:
            tasks[id]?.isStopping = true
            setTaskState(id, .shutdown, "shutdown")
            cleanUpTask(id, &effects)
        case .cleaning, .cleaned: return
        }
    }

    mutating func handleRunnerEvent(_ id: TaskID, _ event: RunnerEvent, at now: Moment, _ effects: inout [Effect]) {
        if case .proved(let revision, let digest, let fault, let isNoPull) = event {
            recordProof(beside: id, revision, digest: digest, fault: fault, isNoPull: isNoPull, at: now)
        }
        if case .logged(let values) = event { logged += values.filter { !logged.contains($0) } }
        guard let held = tasks[id] else { return }
        switch event {
        case .prepared(let prepared):
            guard held.phase == .preparing else { return }
            tasks[id]?.phase = .ready
            recordPreparation(prepared, of: id)
            filesPublished(of: id, at: now, &effects)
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
            programStarted(id, isHealthy: held.wasHealthy, at: now, &effects)
            advanceTask(id, at: now, &effects)
        case .program(.ended(let code, let message)): programExited(id, code: code, message: message, &effects)
        case .program(.failed(let why)):
            guard held.phase == .preparing || held.phase == .starting else { return }
            failTask(id, held.phase == .preparing ? .rejected : .failed, why, &effects)
        case .published(let generation):
            if generation == held.generation { filesPublished(of: id, at: now, &effects) }
        case .publishFailed(let generation, let why):
            if generation == held.generation { publishingFailed(of: id, why) }
        case .actionEnded(let generation, let result):
            if generation == held.generation { actionEnded(in: id, result, at: now, &effects) }
        case .retry: advanceTask(id, at: now, &effects)
        case .idle: stopIdleTask(id, at: now, &effects)
        case .listeners(let ports): listenersRead(of: id, ports, at: now, &effects)
        case .proved, .logged: break
        case .searched(let findings):
            guard held.isLive, held.status.loginFindings != findings else { return }
            tasks[id]?.status.loginFindings = findings
            if !dirty.contains(id) { dirty.append(id) }
        case .attached:
            tasks[id]?.isAttached = true
            advanceTask(id, at: now, &effects)
        case .opened(let versions):
            guard held.mayHoldValues else { return }
            var held = held
            held.files.markOpened(versions, at: time)
            storeTask(held)
        case .opensMissed(let isLasting):
            guard held.mayHoldValues else { return }
            var held = held
            held.files.markOpensMissed(isLasting: isLasting)
            storeTask(held)
        case .cleaned:
            guard held.phase == .cleaning else { return }
            tasks[id]?.phase = .cleaned
            if held.isRemoved { forgetTask(id, &effects) }
            for next in siblings(of: held) { advanceTask(next.task.id, at: now, &effects) }
            releaseSuccessors(of: id, at: now, &effects)
        }
    }

    /// The exit code of a program that SIGHUP has ended.
    private static let hangUpCode: Int32 = 129
    /// The exit code of a program whose end nobody saw.
    private static let unknownCode: Int32 = -1

    private mutating func programExited(_ id: TaskID, code: Int32, message: Fault, _ effects: inout [Effect]) {
        guard let held = tasks[id], held.isLive else { return }
        tasks[id]?.status.exitCode = code
        if held.isStopping {
            setTaskState(id, .shutdown, "shutdown", held.endsWithHost ? .hostShutDown : nil)
        } else if let complaint = held.complaint {
            tasks[id]?.status.fault = complaint
            setTaskState(id, .failed, "started")
        } else if code == 0 {
            setTaskState(id, .complete, "finished", message.reason == .engineFailed ? .endedWithEngine : nil)
        } else {
            var fault = message
            if fault.revealed.isEmpty { fault.text = "task: non-zero exit (\(code))" }
            if fault.reason == .unspecified, code == Self.hangUpCode { fault.reason = .hangUp }
            tasks[id]?.status.fault = fault
            setTaskState(id, .failed, "started")
        }
        cleanUpTask(id, &effects)
    }

    private mutating func failTask(_ id: TaskID, _ state: TaskState, _ why: Fault, _ effects: inout [Effect]) {
        if tasks[id]?.isStopping == true {
            // The task was being stopped anyway, so it is not at fault for never running.
            setTaskState(id, .shutdown, "shutdown")
        } else {
            // The program may have run under the earlier daemon, so the task must not count as `neverBegan`.
            if tasks[id]?.isAdopted == true { tasks[id]?.status.exitCode = Self.unknownCode }
            tasks[id]?.status.fault = why
            setTaskState(id, state, state == .rejected ? "preparing" : "starting")
        }
        cleanUpTask(id, &effects)
    }

    private mutating func cleanUpTask(_ id: TaskID, _ effects: inout [Effect]) {
        tasks[id]?.phase = .cleaning
        ending.insert(id)
        watched.removeAll { $0 == id }
        tasks[id]?.dropAllValues()
        tasks[id]?.change = nil
        tasks[id]?.shownConfigs = [:]
        tasks[id]?.files.forgetLines()
        effects.append(.cleanUp(id))
    }

    private mutating func forgetTask(_ id: TaskID, _ effects: inout [Effect]) {
        tasks[id] = nil
        order.removeAll { $0 == id }
        dirty.removeAll { $0 == id }
        effects.append(.forget(id))
    }

    /// - Parameter reason: brings its own message.
    mutating func setTaskState(_ id: TaskID, _ state: TaskState, _ message: String = "", _ reason: StatusReason? = nil)
    {
        tasks[id]?.status.state = state
        tasks[id]?.status.reason = reason ?? .unspecified
        if reason == nil { tasks[id]?.status.message = message }
        if !dirty.contains(id) { dirty.append(id) }
    }

    /// Sends the next report. Only one is under way at a time; changes in the meantime go with the next one.
    mutating func sendReport(_ effects: inout [Effect]) {
        guard case .active(let session) = session, reporting == 0,
            !dirty.isEmpty || !dirtyHeld.isEmpty || !withdrawn.isEmpty || !guestProofs.isEmpty || grants.owesDemands
                || !logged.isEmpty
        else { return }
        // The leader hears of the shutdown first, or it might place a successor here.
        guard !(isShuttingDown && owesDescription) else { return }
        reportNumber += 1
        reporting = reportNumber
        var report = ReportTasks()
        report.session = session
        report.number = reportNumber
        if grants.owesDemands { report.demands = grants.demands }
        grants.owesDemands = false
        report.withdrawals = exchange(&withdrawn, with: []).map { Withdrawal($0, .done) }
        (report.tasks, report.held) = takeUnreported()
        report.tasks += guestProofs.takeFirst(fitting: Self.listBytes / 8)
        report.logged = logged.takeFirst(fitting: Self.listBytes / 64)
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
