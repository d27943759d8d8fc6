import Logging
import Model
import Platform
import Queries
import Storage
import Store

/// A manager's scheduled backups, from the daemon's flags: where, how often, and for which recipient.
package struct BackupPlan: Equatable, Sendable {
    package var directory: String
    package var every: Duration
    /// `nil`: the cluster's recovery key.
    package var recipient: BackupRecipient?
    /// How many backups are kept, at least 1.
    package var keep: Int

    package init(directory: String, every: Duration, recipient: BackupRecipient?, keep: Int) {
        self.directory = directory
        self.every = every
        self.recipient = recipient
        self.keep = max(1, keep)
    }
}

/// Carries out a `BackupTimetable`: stores a backup whenever this cluster's latest one in the folder is old enough, or
/// lacks the keys that the workers connect with.
///
/// A new backup counts once it was read back; only then are older ones removed, so the last good one always stays. The
/// outcome is recorded in the cluster, for `status` on every manager.
final class BackupSchedule {
    private unowned let manager: Manager
    let plan: BackupPlan
    private let worker: any SerialWorker
    private var timetable: BackupTimetable
    private var coverage = BackupCoverage()
    /// The keys that were in use when the timetable was last notified.
    private var keys: BackupCoverage.Keys
    /// The recipient when the timetable was last notified.
    private var notedRecipient: BackupRecipient?
    /// Whether the backup that is due comes before its time, because of a change.
    private var isExtra = false
    /// Extra backups take at most a tenth of the time.
    private var nextExtra = Moment.zero
    private let effects = EffectQueue<BackupTimetable.Effect>()
    /// `nil` before the start and after the stop.
    private var alarm: Alarm?
    /// The date's lead over the monotonic clock, in milliseconds, as of the last tick.
    private var clockLead: Int64?

    init(_ manager: Manager, _ plan: BackupPlan) {
        self.manager = manager
        self.plan = plan
        keys = BackupCoverage.Keys(manager.store)
        worker = manager.environment.work.makeSerial("backups", bound: 4)
        timetable = BackupTimetable(every: plan.every, nodeName: manager.identity.name)
    }

    var isRestingAfterFailure: Bool { timetable.isRestingAfterFailure }

    func startSchedule() {
        alarm = Alarm(manager.environment.time, wake: { [unowned self] in stepTimetable(.wake) })
        stepTimetable(.wake)
    }

    func stopSchedule() {
        alarm = nil
        worker.finishThread {}
    }

    /// A date that was set, or a host that was suspended, changes when the next backup is due.
    func noticeClockJump() {
        let lead = Int64(manager.wallClock.rawValue / 1_000_000) - Int64(clamping: manager.now.rawValue)
        defer { clockLead = lead }
        if let clockLead, (lead - clockLead).magnitude > RotationQueries.clockSlackMilliseconds {
            stepTimetable(.outdated)
        }
    }

    func storeChanged() {
        guard keys.areOutdated(in: manager.store) || notedRecipient != recipient else { return }
        notedRecipient = recipient
        keys = BackupCoverage.Keys(manager.store)
        stepTimetable(.outdated)
    }

    private func stepTimetable(_ event: BackupTimetable.Event) {
        guard alarm != nil else { return }
        effects.runEffects(timetable.step(event, at: manager.environment.time.now), by: carryOut)
    }

    private func carryOut(_ effect: BackupTimetable.Effect) {
        switch effect {
        case .checkFolder: checkFolder()
        case .readState: manager.member.readIndex { [weak self] in self?.stateConfirmed($0) }
        case .record(let note, let number):
            manager.submitRequest(.noteBackup(note), within: .seconds(30)) { [weak self] failure in
                if let failure { self?.stepTimetable(.recordRefused(number: number, failure.message)) }
            }
        case .logFailure(let why): manager.logger.error("a backup could not be stored: \(why)")
        case .logRefusal(let why): manager.logger.warning("a backup could not be recorded in the cluster: \(why)")
        case .wakeAt(let moment): alarm?.wakeAt(moment)
        }
    }

    private var folder: BackupFolder { BackupFolder(manager, path: plan.directory, keep: plan.keep) }
    private var recipient: BackupRecipient? { plan.recipient ?? manager.store.recoveryKey.map(BackupRecipient.init) }

    private func checkFolder() {
        let folder = folder
        let every = plan.every
        let now = manager.environment.time.wallClock
        guard let recipient else { return stepTimetable(.dueIn(.zero)) }
        let look = { @Sendable in
            (
                left: folder.timeUntilDue(of: every, for: recipient, at: now),
                newest: folder.newestBackup(for: recipient, at: now), known: folder.recallKnown()
            )
        }
        worker.submit(look) { [weak self] found in
            guard let self, alarm != nil else { return }
            if coverage.known == nil { coverage.known = found.known }
            isExtra = found.left > .zero
            let pause = nextExtra > manager.now ? nextExtra - manager.now : .zero
            let untilExtra = found.newest.flatMap(timeUntilKeysAreDue).map { max($0, pause) }
            stepTimetable(.dueIn(min(found.left, untilExtra ?? found.left)))
        }
    }

    private func timeUntilKeysAreDue(newest: String) -> Duration? {
        let membersBefore = manager.store.memberRows.count { $0.member < manager.identity.member }
        let folder = folder
        let before = coverage.known
        let left = coverage.timeUntilDue(
            newest: newest, rank: folder.isOwn(newest) ? 0 : 1 + membersBefore, manager.store,
            at: manager.environment.time.now)
        if let known = coverage.known, known != before { worker.submit({ folder.rememberKnown(known) }) {} }
        return left
    }

    private func stateConfirmed(_ result: Result<Index, Failure>) {
        guard alarm != nil else { return }
        do throws(Failure) {
            _ = try result.get()
            guard let recipient else {
                throw Failure(
                    .conflict, "there is neither a backup-key nor a recovery key; conclave swarm recovery-key makes one"
                )
            }
            let source = try BackupSource(whole: manager)
            stepTimetable(.stateRead)
            storeBackup(source, for: recipient)
        } catch {
            stepTimetable(.stateUnreadable(error.message))
        }
    }

    private func storeBackup(_ source: BackupSource, for recipient: BackupRecipient) {
        let folder = folder
        let state = manager.stateDirectory
        let occasion: BackupFolder.Occasion = isExtra ? .extra : .scheduled
        let generator = manager.environment.makeGenerator()
        let keys = BackupCoverage.Keys(manager.store)
        let begun = manager.now
        let store = { @Sendable in
            let result = folder.storeBackup(of: source, for: recipient, occasion, generator)
            if case .success(let stored) = result { folder.rememberKnown(.init(name: stored.name, keys: keys)) }
            return (result, folder.isBeside(state))
        }
        worker.submit(store) { [weak self] result, isBesideState in
            guard let self, alarm != nil else { return }
            nextExtra = manager.now + (manager.now - begun) * AutomaticBackupPacer.restFactor
            switch result {
            case .failure(let failure): stepTimetable(.failed(failure.why.isEmpty ? failure.message : failure.why))
            case .success(let stored):
                manager.logger.info("backup stored", ["file": stored.path, "index": "\(source.head.index)"])
                if let why = stored.surplus { manager.logger.warning("an old backup can't be removed: \(why)") }
                coverage.known = BackupCoverage.Known(name: stored.name, keys: keys)
                stepTimetable(.stored(index: source.head.index, through: source.through, isBesideState: isBesideState))
            }
        }
    }
}
