import Bytes
import Glibc
import Meanings
import Model
import Platform
import Worker

// MARK: - Effects

extension AgentDriver {
    func carryOut(_ effect: Agent.Effect) {
        switch effect {
        case .dial(let manager):
            isLinked = true
            link.dialManager(manager)
        case .hangUp:
            guard isLinked else { return }
            unlink()
            link.hangUp()
        case .register(var message):
            stamp(&message.tasks)
            stamp(&message.held)
            stamp(&message.guarded)
            sendSessionMessage(.register, message)
        case .heartbeat(let message): sendSessionMessage(.heartbeat, message)
        case .acknowledge(var message):
            stamp(&message.held)
            sendSessionMessage(.assignmentApplied, message)
        case .report(var message):
            stamp(&message.tasks)
            stamp(&message.held)
            sendSessionMessage(.reportTasks, message)
        case .open(let value):
            link.openDelivery(value) { [weak self] opened in
                self?.stepAgent(.opened(value.taskID, value.secretID, version: value.version, opened))
            }
        case .prepare(let task, let files, let credentials):
            checkPlaces(of: task) { [self] in prepareTask($0, files, credentials) }
        case .start(let id): startTask(id)
        case .publish(let id, let generation, let files):
            let entry = drive(id)
            entry.unshown = (generation, files)
            if let task = agent.task(id)?.task, task.kind == .grant, let spec = task.spec { entry.launch?.spec = spec }
            entry.staged = nil
            // The next agent must know that a notice is owed, whenever this one dies. No other record is waited for: a
            // `start` may follow.
            guard hasUnrecordedNotice(id) else { return publishFiles(id, generation) }
            recordChange(of: id) { [self] in publishFiles(id, generation) }
        case .verify(let id, let generation, let files, let action):
            driven[id]?.unshown = nil
            verifyFiles(files, of: id, generation, by: action)
        case .discard(let id):
            driven[id]?.staged = nil
            taskFiles.discardStagedFiles(id)
        case .notify(let id, let generation, let action): performAction(action, in: id, generation)
        case .check(let id, let number, let check): self.runHealthCheck(id, number, check)
        case .abandonPreparation(let id): abandonPreparation(of: id)
        case .stop(let id, let grace): runner(of: id).stopTask(id, grace: .milliseconds(grace))
        case .cleanUp(let id):
            // The task's outcome is recorded before the runner forgets it.
            recordChange(of: id) { [self] in cleanUpTask(id) }
        case .forget(let id): forgetTask(id)
        case .view(let rows, let beginsSession): networks?.takeRows(rows, beginsSession: beginsSession)
        case .awaitWithdrawal(let id): networks?.awaitRows { [weak self] in self?.stepAgent(.withdrawn(id)) }
        case .awaitIdle(let id, let quiet): awaitIdle(id, for: quiet)
        case .readListeners(let id, let pause): readListeners(of: id, after: pause)
        case .prove(let question, let credentials): proveSuccessor(question, credentials)
        case .watchPlaces(let list): watchPlaces(list)
        case .watchLogins(let question): watchLogins(question)
        case .noteVolumeRules(let id): noteVolumeRules(of: id)
        case .remember(let managers): link.rememberManagers(managers)
        case .releaseHost: if let done = hostReleased.take() { environment.time.atEndOfTurn(done) }
        case .wakeAt: break  // `rearmTimer` handles it.
        }
    }

    /// How many tries, one a second, a generation that lacks space may wait for an older one to be removed.
    static let quickTries = 8

    /// Fills in when each task entered its state, by the wall clock, which the core does not know.
    private func stamp(_ reports: inout [TaskReport]) {
        for index in reports.indices {
            guard var status = reports[index].status else { continue }
            stampStatus(&status, of: reports[index].taskID)
            reports[index].status = status
        }
    }

    /// Fills in how the memory that holds the values is protected.
    private func stamp(_ held: inout [HeldVersion]) {
        for index in held.indices {
            let id = held[index].taskID
            held[index].protection = taskFiles.protection(
                of: id, program: Int32(clamping: agent.task(id)?.status.pid ?? 0))
        }
    }

    /// Fills in where the host has each file.
    private func stamp(_ files: inout [GuardedFile]) {
        for (index, file) in files.enumerated() {
            guard let folder = driven[file.taskID]?.launch?.secretsDirectory else { continue }
            files[index].path = folder + "/" + (agent.task(file.taskID)?.path(of: file.secretID) ?? "")
        }
    }

    /// Fills in when a task entered its state and, if it was running before that, when it began to run.
    func stampStatus(_ status: inout TaskStatus, of id: TaskID) {
        // The report may be a proof for another node's task, which needs no times.
        guard let entry = driven[id] ?? agent.task(id).map({ _ in drive(id) }) else { return }
        let known = entry.since
        if known?.state != status.state {
            let began = known?.state == .running ? known?.at : nil
            entry.since = (status.state, environment.time.wallClock, began ?? .zero)
        }
        status.since = entry.since?.at ?? .zero
        status.started = entry.since?.began ?? .zero
    }

    // MARK: - Start

    private func prepareTask(_ task: StoredTask, _ files: [PublishedFile], _ credentials: SecretBox?) {
        guard discards[task.id] == nil else {
            discards[task.id]?.done = { [weak self] in self?.prepareTask(task, files, credentials) }
            return
        }
        guard !environment.quarantine.omits(WorkItem(.running, task)) else {
            return stepAgent(
                .runner(task.id, .program(.failed(reason: Fault(text: WorkItem(.running, task).notice(of: nodeName))))))
        }
        placeIfGranted(task)
        guard task.spec?.container == nil, task.kind != .grant else {
            // A container has its own users; its files belong to its user 0, as in Swarm. A grant's belong to root.
            guard let engine = runner(for: task.spec).containerEngine else {
                return recordTask(task, files, credentials, as: UserTable.User(uid: 0, gid: 0))
            }
            return engine.refreshSettings { [self] in
                let root = engine.rootOwner
                recordTask(task, files, credentials, as: UserTable.User(uid: root.uid, gid: root.gid))
            }
        }
        let plan = plan
        let world = environment.files
        let find = { @Sendable in Result { () throws(SystemError) in try plan.user(of: task, in: world) } }
        let found = { [self] (user: Result<UserTable.User, SystemError>) in
            switch user {
            case .success(let user): recordTask(task, files, credentials, as: user)
            case .failure(let error): rejectTask(task.id, error)
            }
        }
        if plan.readsUserTable(task) { environment.work.diskJob(find, done: found) } else { found(find()) }
    }

    /// Records a task before any part of it exists, so that a crash leaves no orphans.
    private func recordTask(
        _ task: StoredTask, _ files: [PublishedFile], _ credentials: SecretBox?, as user: UserTable.User
    ) {
        var note = TaskNote()
        note.boot = plan.options.boot
        note.task = task
        note.uid = user.uid
        note.gid = user.gid
        drive(task.id).note = note
        if concernsWarnings(task) { reviewUsers() }
        records.saveRecord(task.id, note) { [self] error in
            if let error { return rejectTask(task.id, error) }
            do throws(SystemError) {
                try working(on: task.id) { () throws(SystemError) in
                    try prepareWithRunner(task, files, credentials, as: user)
                }
            } catch {
                rejectTask(task.id, error)
            }
        }
    }

    private func prepareWithRunner(
        _ task: StoredTask, _ files: [PublishedFile], _ credentials: SecretBox?, as user: UserTable.User
    ) throws(SystemError) {
        let owned = try plan.ownedFiles(files, of: task.spec, uid: user.uid, gid: user.gid)
        // A program that can't be started must not get its values first.
        _ = try plan.launch(of: task, as: user, folders: nil)
        let folders = try taskFiles.prepareFiles(task.id, owned, required: plan.requiresMemory(task))
        var launch = try plan.launch(of: task, as: user, folders: folders)
        if !task.addresses.isEmpty { launch.networkNamespace = networks?.namespace(of: task.id) }
        drive(task.id).launch = launch
        if !runner(of: task.id).showsOpeners { opensMissed(in: task.id) }
        runner(of: task.id).prepareTask(launch, credentials: credentials) { [self] result in
            switch result {
            case .success(let prepared):
                if !prepared.imageWarning.isEmpty { notice("task \(task.name): \(prepared.imageWarning)") }
                // They may have changed before the runner knew the task.
                noteVolumeRules(of: task.id)
                reportData(of: task, prepared) { [self] in connectTask(task, prepared: $0) }
            case .failure(let error): rejectTask(task.id, error)
            }
        }
        // The stop may have come before the runner knew the task.
        if agent.task(task.id)?.isStopping == true { abandonPreparation(of: task.id) }
    }

    /// The engine answers inside the call, and the agent must have finished its present step by then.
    private func abandonPreparation(of id: TaskID) {
        environment.time.atEndOfTurn { [weak self] in
            guard let self, !isShut, agent.task(id)?.phase == .preparing else { return }
            engine(of: id)?.abandonPreparation(of: id)
        }
    }

    func rejectTask(_ id: TaskID, _ error: SystemError) {
        stepAgent(.runner(id, .program(.failed(reason: error.fault))))
    }

    private func startTask(_ id: TaskID) {
        guard let launch = driven[id]?.launch else {
            preconditionFailure("task \(id) was started before it was prepared")
        }
        runner(of: id).startTask(launch) { [weak self] event in self?.handleTaskEvent(id, event) }
    }

    func handleTaskEvent(_ id: TaskID, _ event: TaskEvent) {
        if let answered = discards[id]?.answered.take() { return answered() }
        if let adopt = driven[id]?.adopt.take() { return adopt(event) }
        guard case .ended = event else { return stepAgent(.runner(id, .program(event))) }
        searchLogins(afterEndOf: id) { [self] in stepAgent(.runner(id, .program(event))) }
    }

    // MARK: - Files

    /// Publishes a task's newest files. A failed write is reported once, and retried until it succeeds or newer files
    /// arrive.
    private func publishFiles(_ id: TaskID, _ generation: UInt64, tries: Int = 0, isReported: Bool = false) {
        guard let newest = driven[id]?.unshown, newest.generation == generation, let launch = driven[id]?.launch else {
            return
        }
        do throws(SystemError) {
            try taskFiles.publishFiles(
                id, try plan.ownedFiles(newest.files, of: launch.spec, uid: launch.uid, gid: launch.gid))
            refreshMounts(id, generation)
        } catch {
            let isLate = error.code != ENOSPC || tries >= Self.quickTries
            if isLate, !isReported { reportUnpublished(id, generation, error) }
            let pause = min(60, max(1, tries - Self.quickTries))
            environment.time.after(.seconds(pause)) { [weak self] in
                self?.publishFiles(id, generation, tries: tries + 1, isReported: isReported || isLate)
            }
        }
    }

    /// A generation counts as published once the individually mounted files are replaced too. A failure is reported
    /// once, and retried until newer files arrive.
    private func refreshMounts(_ id: TaskID, _ generation: UInt64, tries: Int = 0) {
        guard driven[id]?.unshown?.generation == generation else { return }
        runner(of: id).refreshFiles(of: id) { [weak self] result in
            guard let self, driven[id]?.unshown?.generation == generation else { return }
            guard case .failure(let error) = result else {
                driven[id]?.unshown = nil
                return stepAgent(.runner(id, .published(generation: generation)))
            }
            if tries == 0 { reportUnpublished(id, generation, error) }
            environment.time.after(.seconds(min(60, tries + 1))) { [weak self] in
                self?.refreshMounts(id, generation, tries: tries + 1)
            }
        }
    }

    private func reportUnpublished(_ id: TaskID, _ generation: UInt64, _ error: SystemError) {
        notice("task \(id) did not receive an updated file: \(error)")
        stepAgent(.runner(id, .publishFailed(generation: generation, error.fault)))
    }

    // MARK: - End

    static let cleanUpBackoff = Backoff<Duration>(from: .seconds(1), upTo: .seconds(60))

    /// The runner cleans up first: nothing is wiped while a process of the task may be alive (W2).
    private func cleanUpTask(_ id: TaskID, backoff: Backoff<Duration> = AgentDriver.cleanUpBackoff) {
        driven[id]?.unshown = nil
        driven[id]?.staged = nil
        runner(of: id).cleanUp(id) { [self] result in
            switch result {
            case .success:
                taskFiles.wipeFiles(id)
                maskLog(of: id)
                stepAgent(.runner(id, .cleaned))
            case .failure(let error):
                // An engine that is away, as it is early in a boot, is logged once for all tasks.
                if runner(of: id).unavailable == nil { notice("task \(id) is not cleaned up yet: \(error)") }
                environment.time.after(backoff.pause) { [weak self] in
                    self?.cleanUpTask(id, backoff: backoff.doubled())
                }
            }
        }
    }

    private func forgetTask(_ id: TaskID) {
        let entry = driven.removeValue(forKey: id)
        if concernsWarnings(entry?.note?.task) { reviewUsers() }
        if entry?.isUnwritten == true { removeUnwrittenMark(of: id) }
        entry?.logSearchTimer?.cancel()
        entry?.loginTimer?.cancel()
        records.removeRecord(id) { [self] error in
            if let error { notice("the folder of task \(id) was not removed: \(error)") }
        }
    }

    // MARK: - Leaving

    /// Why the node must not stop its tasks; `nil`: they have nothing that the cluster may lack.
    ///
    /// - Parameter isManager: a manager's own state has what its tasks have, and a guard of its own.
    package func lossByLeaving(isManager: Bool) -> Failure? {
        let discard = "conclave swarm leave --force --discard"
        if let file = agent.onlyCopies.first {
            return Failure(
                .conflict, "this node has not left, since task \(file.taskName) has the only copy of \(file.name)",
                why: "the cluster was restored from a backup that lacks it",
                try: "the advice of value-unknown, in conclave problem ls on a manager; or \(discard)")
        }
        var keys = isManager ? [] : agent.unconfirmedKeys
        guard !keys.isEmpty else { return nil }
        stamp(&keys)
        let paths = Dictionary(keys.map { ($0.name, $0.path) }) { newest, _ in newest }.sorted { $0.key < $1.key }
        return Failure(
            .conflict, "this node has not left, since no manager can confirm that the cluster has its tasks' data keys",
            why: paths.map { "\($0.key) is in \($0.value)" }.joined(separator: ", "),
            try: "if the cluster is lost or was restored from a backup, copy those files; then \(discard)")
    }

    func concludeLeave() {
        guard leaveDone != nil, agent.unfinishedTasks.isEmpty, let done = leaveDone else { return }
        leaveDone = nil
        taskFiles.wipeOrphanedFiles(keeping: [])
        var left = 1
        let one = {
            left -= 1
            if left == 0 { done() }
        }
        for (id, _) in notes {
            left += 1
            records.removeRecord(id) { _ in one() }
        }
        if let networks {
            left += 1
            networks.leaveNetworks(done: one)
        }
        environment.time.atEndOfTurn { one() }
    }
}
