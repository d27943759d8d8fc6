import Bytes
import Logging
import Model
import Platform
import Storage
import Store
import Wire

/// Keeps one current backup outside a manager's state directory, sealed to the recovery key.
///
/// `AutomaticBackupPacer` says when. What the folder has is reported through the log, so that every manager knows it: for
/// `status`, and for a manager that leaves and must know whether another has a copy.
package final class AutomaticBackups {
    /// A file in the state directory. While it exists, purging the package keeps that directory.
    private static let markName = "only-copy"
    /// Another one, which exists while other managers keep automatic backups too. A manager that is demoted while it is off
    /// never reads its log again, and knows only this.
    private static let companyName = "backup-elsewhere"
    package static let markNames = [markName, companyName]

    private unowned let manager: Manager
    private let directory: String
    private let worker: any SerialWorker
    private var pacer = AutomaticBackupPacer()
    private var report = AutomaticBackup()
    /// The time of the last entry in the backup; `nil`: none was stored since this manager started.
    private var through: Timestamp?
    /// The cluster's keys when the pacer was last told of them.
    private var keys: BackupCoverage.Keys
    private var purge = Index.zero
    /// Whether the store has caught up with the log since the start. Before that, it may be older than the folder's backup.
    private var hasCaughtUp = false
    private var isCatchingUp = false
    private var isReporting = false
    /// Whether the backup was deleted for good. A manager that leaves runs on until its tasks have stopped.
    private var isHandedOver = false
    private var nextSurvey = Moment.zero
    /// Whether each of those files exists, where that is known.
    private var marks: [String: Bool] = [:]
    /// Those who wait for the backup that is due or being written.
    private var waiting: [() -> Void] = []

    private static let surveyPause = Duration.seconds(10)
    private static let mostOthers = 8

    init(_ manager: Manager, directory: String) {
        self.manager = manager
        self.directory = directory
        keys = BackupCoverage.Keys(manager.store)
        worker = manager.environment.work.makeSerial("automatic", bound: 8)
        report.member = manager.identity.member
    }

    private var folder: BackupFolder { BackupFolder(manager, path: directory, keep: 1) }
    private func path(ofMark name: String) -> String { "\(manager.stateDirectory)/\(name)" }

    func stopBackups() {
        worker.finishThread {}
        for done in exchange(&waiting, with: []) { done() }
    }

    /// - Parameter changes: `nil`: the whole store was replaced.
    func storeChanged(_ changes: [Change]?) {
        let store = manager.store
        guard store.recoveryKey != nil, changes?.isEmpty != true else { return }
        let hasNewValue = changes?.contains { if case .secret = $0.object { true } else { false } } ?? true
        let hasNewKeys = !hasNewValue && (keys.areOutdated(in: store) || purge != store.keyState?.purge)
        if hasNewValue || hasNewKeys {
            keys = BackupCoverage.Keys(store)
            purge = store.keyState?.purge ?? .zero
        }
        pacer.noteChange(hasNewValue || hasNewKeys ? .soon : .withinHour, at: manager.now)
    }

    func tickBackups() {
        guard !isHandedOver else { return }
        guard hasCaughtUp else { return catchUp() }
        updateMarks()
        guard let key = manager.store.recoveryKey else { return }
        if pacer.isDue(at: manager.now) { storeBackup(for: key) }
        if nextSurvey <= manager.now, !pacer.isWriting { surveyFolder(key) }
    }

    private func catchUp() {
        guard !isCatchingUp, manager.isLed else { return }
        isCatchingUp = true
        manager.member.readIndex { [weak self] result in
            self?.isCatchingUp = false
            if case .success = result { self?.hasCaughtUp = true }
        }
    }

    // MARK: - Storing

    private func storeBackup(for key: RecoveryKey) {
        pacer.noteStart(at: manager.now)
        let source: BackupSource
        do throws(Failure) { source = try BackupSource(whole: manager) } catch { return backupEnded(failure: error) }
        let folder = folder
        let generator = manager.environment.makeGenerator()
        worker.submit({ folder.storeBackup(of: source, for: BackupRecipient(key), .automatic, generator) }) {
            [weak self] result in
            guard let self, !manager.isStopped else { return }
            switch result {
            case .failure(let failure): backupEnded(failure: failure)
            case .success(let stored):
                through = source.through
                report.path = stored.path
                report.taken = source.head.taken
                report.index = source.head.index
                report.key = key.key
                backupEnded(failure: stored.surplus.map { Failure(.unspecified, "its predecessor stays: \($0)") })
            }
        }
    }

    private func backupEnded(failure: Failure?) {
        pacer.noteEnd(isStored: failure == nil, at: manager.now)
        let why = failure.map { ($0.why.isEmpty ? $0.message : $0.why).prefix(bytes: Limits.sentenceBytes) } ?? ""
        if !why.isEmpty, report.failure.isEmpty { manager.logger.error("the automatic backup has failed: \(why)") }
        report.failure = why
        nextSurvey = .zero
        updateMarks()
        for done in exchange(&waiting, with: []) { done() }
    }

    // MARK: - Reporting

    private func surveyFolder(_ key: RecoveryKey) {
        guard !isReporting else { return }
        isReporting = true
        nextSurvey = manager.now + Self.surveyPause
        let folder = folder
        let path = report.path
        let look = { @Sendable in
            func hasFile(_ path: String) -> Bool { !path.isEmpty && (try? folder.files.status(path))?.kind == .file }
            return (others: folder.otherBackups, hasBackup: hasFile(path), hasKeyFile: hasFile(key.file))
        }
        worker.submit(look) { [weak self] found in
            guard let self, !manager.isStopped else { return }
            report.others = Array(found.others.prefix(Self.mostOthers))
            report.hasKeyFile = found.hasKeyFile
            if !found.hasBackup, !path.isEmpty, report.path == path {
                report.path = ""
                through = nil
                pacer.noteChange(.soon, at: manager.now)
            }
            sendReport()
        }
    }

    private func sendReport() {
        guard manager.isLed, !manager.store.automaticBackups.contains(report) else { return isReporting = false }
        let note = NoteBackup { [report] in $0.automatic = report }
        manager.submitRequest(.noteBackup(note), within: Self.surveyPause) { [weak self] _ in self?.isReporting = false
        }
    }

    // MARK: - The end of a manager

    /// Whether this manager's state has a value that exists nowhere else, and that no known backup has.
    var hasOnlyCopy: Bool {
        let store = manager.store
        let record = store.cluster?.backups ?? BackupRecord()
        // The replaced key may be lost.
        let own = report.key == store.recoveryKey?.key ? through : nil
        return store.hasSoleValue(after: max(own ?? .zero, store.knowsRecoveryKeys ? record.through : record.stored))
    }

    /// The other managers' backups that the present key opens, or the key of this manager's own.
    private var otherBackups: [AutomaticBackup] {
        let keys = [manager.store.recoveryKey?.key, report.key]
        return manager.store.automaticBackups.filter {
            $0.member != report.member && !$0.path.isEmpty && keys.contains($0.key)
        }
    }

    private func updateMarks() {
        updateMark(Self.markName, isWanted: hasOnlyCopy)
        updateMark(Self.companyName, isWanted: otherBackups.contains(where: \.failure.isEmpty))
    }

    private func updateMark(_ name: String, isWanted: Bool) {
        guard marks[name] != isWanted, worker.pending < 4 else { return }
        marks[name] = isWanted
        let files = manager.environment.files
        let path = path(ofMark: name)
        worker.submit({
            if isWanted { try? files.replace(path, with: Bytes(), mode: 0o600) } else { _ = try? files.remove(path) }
        }) {}
    }

    /// Brings the backup up to date if it lacks such a value, and there is a recovery key.
    func secureOnlyCopy(done: @escaping () -> Void) {
        guard hasOnlyCopy, hasCaughtUp, !manager.isStopped, let key = manager.store.recoveryKey else { return done() }
        guard !pacer.isWriting else { return waiting.append { [self] in secureOnlyCopy(done: done) } }
        waiting.append(done)
        storeBackup(for: key)
    }

    /// For a manager that the leader has demoted or removed. Its backup goes if the log shows that another manager's has
    /// the same values; otherwise it may be the last.
    func handOverBackup() {
        let store = manager.store
        var needed = Index.zero
        for (_, secret) in store.secrets { needed = max(needed, secret.meta?.revision ?? .zero) }
        if through != nil { needed = min(needed, report.index) }
        let hadCompany = !hasCaughtUp && (try? folder.files.status(path(ofMark: Self.companyName))) != nil
        let isElsewhere = hadCompany || otherBackups.contains { $0.index >= needed }
        if !isElsewhere, !report.path.isEmpty {
            manager.logger.warning(
                "the automatic backup stays, since no other manager has a current one", ["file": report.path])
        }
        isHandedOver = isElsewhere
        let folder = folder
        let paths = Self.markNames.map { path(ofMark: $0) }
        worker.submit({
            for path in paths { _ = try? folder.files.remove(path) }
            if isElsewhere { try? folder.removeBackups() }
        }) {}
    }

    /// The same for a manager that was demoted while it was locked, and so has never started.
    package static func handOverBackup(
        of identity: NodeIdentity, in directory: String, stateDirectory: String, _ files: any Files
    ) throws(SystemError) {
        if try files.status("\(stateDirectory)/\(companyName)") != nil {
            try BackupFolder(identity, in: stateDirectory, files, path: directory, keep: 1).removeOwnBackups()
        }
        for name in markNames { try files.remove("\(stateDirectory)/\(name)") }
    }
}

extension Manager {
    package func keepAutomaticBackups(in directory: String) {
        automaticBackups = AutomaticBackups(self, directory: directory)
    }

    /// Calls `done` once the automatic backup has the values that exist nowhere else, if that is possible.
    package func backUpOnlyCopies(done: @escaping () -> Void) {
        guard let automaticBackups else { return done() }
        automaticBackups.secureOnlyCopy(done: done)
    }

    /// Whether erasing this manager's state, if it is the last, would lose a value for good.
    package var hasOnlyCopy: Bool { automaticBackups?.hasOnlyCopy ?? false }

    package func handOverAutomaticBackup() { automaticBackups?.handOverBackup() }
}
