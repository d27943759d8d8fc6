import Model
import Platform
import Worker

// MARK: - Keeping the tasks' records up to date

extension AgentDriver {
    /// Records what the next agent must know: the versions in the task's files, and whether and how the task ended.
    ///
    /// - Parameter done: called when the record is on disk or its write has failed; at once if no write is urgent.
    func recordChange(of id: TaskID, done: @escaping () -> Void = {}) {
        guard let held = agent.task(id), let note = driven[id]?.note else { return done() }
        let shown = held.files.shown
        let unnotified = held.files.unnotified
        let isKnown =
            note.isOver == (held.phase == .cleaning) && note.shown.isEmpty == shown.isEmpty
            && !hasUnrecordedNotice(id) && note.task?.serviceRevision == held.task.serviceRevision
            && note.task?.status?.containerID ?? "" == held.status.containerID
            // After a restore, the leader may have no later version to send.
            && note.shown.map(\.guarded) == shown.map(\.guarded)
            // Only the record keeps the time at which a task began to run.
            && (held.status.state != .running || note.task?.status?.state == .running)
        guard isKnown else { return writeRecord(noteOf: held, done: done) }
        let isCurrent =
            note.shown == shown && note.unnotified.count == unnotified.count && note.isHealthy == held.isHealthy
            && note.task?.status?.state == held.status.state
        if !isCurrent { writeLater(noteOf: id) }
        done()
    }

    func hasUnrecordedNotice(_ id: TaskID) -> Bool {
        agent.task(id)?.files.unnotified.contains { driven[id]?.note?.unnotified[$0] == nil } ?? false
    }

    /// A record can wait if only its versions, its health or a state before running are out of date: an agent that does
    /// not know of the latest version is sent it again. So a rollout to many tasks never waits for the disk.
    func writeLater(noteOf id: TaskID) {
        lateNotes.insert(id)
        guard noteTimer == nil else { return }
        noteTimer = environment.time.after(.seconds(1)) { [weak self] in self?.writeLateRecords() }
    }

    /// Writes the records one at a time: all at once would keep urgent ones waiting.
    private func writeLateRecords() {
        guard !isShut, let id = lateNotes.min() else {
            noteTimer = nil
            return
        }
        lateNotes.remove(id)
        guard let held = agent.task(id) else { return writeLateRecords() }
        writeRecord(noteOf: held) { [weak self] in self?.writeLateRecords() }
    }

    private func writeRecord(noteOf held: HeldTask, done: @escaping () -> Void = {}) {
        let id = held.task.id
        lateNotes.remove(id)
        guard held.phase != .cleaned, var note = driven[id]?.note else { return done() }
        note.shown = held.files.shown
        note.unnotified = held.files.unnotified.map { SourceVersion($0, 0) }
        note.isOver = held.phase == .cleaning
        note.isHealthy = held.isHealthy
        var status = held.status
        stampStatus(&status, of: id)
        note.task?.status = status
        // The spec now includes the image's health check.
        note.task?.spec = held.task.spec
        note.task?.serviceRevision = held.task.serviceRevision
        driven[id]?.note = note
        records.saveRecord(id, note) { [self] error in
            if let error { retryRecord(of: id, after: error) } else { clearUnwritten(id) }
            done()
        }
    }

    /// A record that the disk refused is written again until that succeeds. The failure is logged once.
    private func retryRecord(of id: TaskID, after error: SystemError) {
        probeDisk()
        guard let entry = driven[id] else { return }
        if !entry.isUnwritten {
            entry.isUnwritten = true
            notice("the record of task \(id) was not written to the state directory: \(error)")
            try? environment.files.makeDirectory(unwrittenMark(of: id), mode: 0o700)
        }
        environment.time.after(.seconds(5)) { [weak self] in
            if self?.driven[id]?.isUnwritten == true { self?.writeLater(noteOf: id) }
        }
    }

    /// Tells the next agent that a task's record may lack a notice that is owed. The run directory is in memory, so it
    /// has room when the disk is full, and it lasts as long as the task can.
    func unwrittenMark(of id: TaskID) -> String { "\(plan.options.runDirectory)/unwritten-\(id)" }

    private func clearUnwritten(_ id: TaskID) {
        guard let entry = driven[id], entry.isUnwritten else { return }
        entry.isUnwritten = false
        removeUnwrittenMark(of: id)
    }

    func removeUnwrittenMark(of id: TaskID) { try? environment.files.removeTree(unwrittenMark(of: id)) }
}
