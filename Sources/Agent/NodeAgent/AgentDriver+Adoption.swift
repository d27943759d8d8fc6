import Bytes
import Model
import Platform
import Worker

// MARK: - The tasks of an earlier agent

extension AgentDriver {
    /// Adopts every task that has a record; `done` gets the tasks that the core must know about.
    func adoptAll(done: @escaping ([AdoptedTask]) -> Void) {
        records.loadRecords { [self] found in
            for (_, note) in found where note?.isOver == false { placeIfGranted(note?.task) }
            // A task with a record may still run; files without a record are orphans.
            taskFiles.wipeOrphanedFiles(keeping: found.map(\.id))
            beginRunners(keeping: found.map(\.id))
            var notes: [TaskNote] = []
            for (id, note) in found {
                guard let note, let task = note.task else {
                    discardTask(id, "the record of task \(id) is unreadable")
                    continue
                }
                if environment.quarantine.omits(WorkItem(.running, task)) {
                    discardTask(id, "this daemon crashed on the service of task \(id)")
                } else {
                    notes.append(note)
                }
            }
            adoptRecorded(notes, done)
        }
    }

    private func adoptRecorded(_ notes: [TaskNote], _ done: @escaping ([AdoptedTask]) -> Void) {
        var adopted: [AdoptedTask?] = Array(repeating: nil, count: notes.count)
        var left = notes.count
        guard left > 0 else { return done([]) }
        for (index, note) in notes.enumerated() {
            guard let task = note.task else { preconditionFailure("a record without its task was loaded") }
            let entry = drive(task.id)
            entry.note = note
            if let status = task.status { entry.since = (status.state, status.since, status.started) }
            let launch = adoptedLaunch(of: task, as: UserTable.User(uid: note.uid, gid: note.gid))
            entry.launch = launch
            if !note.isOver { watchAdopted(task, note.shown, launch) }
            let isStale = (try? environment.files.status(unwrittenMark(of: task.id))) != nil
            entry.isUnwritten = isStale
            let isOfEarlierBoot = !note.boot.isEmpty && note.boot != plan.options.boot
            entry.adopt = { event in
                adopted[index] = AdoptedTask(
                    task: task, found: note.isOver ? .over : event.map(AdoptedTask.Found.program) ?? .unknown,
                    shown: note.shown,
                    isHealthy: note.isHealthy)
                adopted[index]?.unnotified = isStale ? task.spec.files.map(\.source) : note.unnotified.map(\.source)
                adopted[index]?.isOfEarlierBoot = isOfEarlierBoot
                left -= 1
                if left == 0 { done(adopted.compactMap(\.self)) }
            }
            environment.quarantine.during(WorkItem(.running, task)) {
                runner(of: task.id).adoptTask(launch) { [weak self] event in self?.handleTaskEvent(task.id, event) }
            }
        }
        // An engine that does not answer about one task must not keep the node from its leader, which would give up all
        // its tasks. A late answer still counts.
        environment.time.after(Self.adoptionTimeout) { [weak self] in
            guard let self else { return }
            for id in notes.compactMap(\.task?.id) { driven[id]?.adopt.take()?(nil) }
        }
    }

    private static let adoptionTimeout = Duration.seconds(1)

    /// The launch of a task that already runs; any part that can't be rebuilt is no longer needed.
    private func adoptedLaunch(of task: StoredTask, as user: UserTable.User) -> TaskLaunch {
        let folders = taskFiles.adoptFiles(task.id)
        if let launch = try? plan.launch(of: task, as: user, folders: folders) { return launch }
        var launch = TaskLaunch()
        launch.task = task.id
        launch.service = task.serviceID
        launch.spec = task.spec ?? TaskSpec()
        launch.stateDirectory = plan.options.folder(of: task.id)
        launch.secretsDirectory = folders?.secrets
        launch.configsDirectory = folders?.configs
        return launch
    }

    /// Stops and removes a task without using its record.
    ///
    /// The manager is not notified, and may assign the task again. The second run is prepared only when the first is
    /// gone, or the first's cleanup would remove the second's record and program.
    private func discardTask(_ id: TaskID, _ reason: String) {
        discards[id] = Discard()
        notice("\(reason); stopping and removing the task")
        var launch = TaskLaunch()
        launch.task = id
        launch.stateDirectory = plan.options.folder(of: id)
        if let folders = taskFiles.adoptFiles(id) {
            launch.secretsDirectory = folders.secrets
            launch.configsDirectory = folders.configs
        }
        discardAtRunners(launch, from: runners[...])
    }

    /// The task's runner is unknown, so every runner is asked.
    private func discardAtRunners(_ launch: TaskLaunch, from rest: ArraySlice<any Runner>) {
        let id = launch.task
        guard let runner = rest.first else {
            taskFiles.wipeFiles(id)
            return records.removeRecord(id) { [self] _ in discards.removeValue(forKey: id)?.done() }
        }
        discards[id]?.answered = { [self] in
            finishDiscard(id, runner) { [self] in discardAtRunners(launch, from: rest.dropFirst()) }
        }
        runner.adoptTask(launch) { [weak self] event in self?.handleTaskEvent(id, event) }
    }

    private func finishDiscard(
        _ id: TaskID, _ runner: any Runner, backoff: Backoff<Duration> = AgentDriver.cleanUpBackoff,
        done: @escaping () -> Void
    ) {
        runner.killTask(id)
        runner.cleanUp(id) { [self] result in
            if case .success = result { return done() }
            environment.time.after(backoff.pause) { [weak self] in
                self?.finishDiscard(id, runner, backoff: backoff.doubled(), done: done)
            }
        }
    }
}
