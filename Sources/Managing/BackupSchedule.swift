import Bytes
import Logging
import Model
import Primitives
import Seams
import Storage
import Store
import Text

/// A manager's automatic backups, from the daemon's flags: where, how often, and for which recipient.
package struct BackupPlan: Equatable, Sendable {
    package var directory: String
    package var every: Duration
    package var recipient: BackupRecipient
    /// How many backups are kept, at least 1.
    package var keep: Int

    package init(directory: String, every: Duration, recipient: BackupRecipient, keep: Int) {
        self.directory = directory
        self.every = every
        self.recipient = recipient
        self.keep = max(1, keep)
    }
}

/// Stores a backup whenever this cluster's latest backup in the folder is old enough, whichever manager stored it.
///
/// A new backup counts once it was read back; only then are older ones removed, so the last good one always stays. The
/// outcome is recorded in the cluster, for `status` on every manager.
final class BackupSchedule {
    private unowned let manager: Manager
    private let plan: BackupPlan
    private let worker: any SerialWorker
    private var timer: (any Seams.Timer)?
    /// Counts the outcomes so far; only the newest one is recorded in the cluster.
    private var outcomes = 0
    private var isStopped = false
    /// Consecutive failures.
    private var failures = 0
    private var againAt = Moment.zero
    /// Consecutive attempts at a due backup that found no leader, or no complete state.
    private var missed = 0

    /// The delay after a failure, unless backups are due more often. It doubles with each further failure, up to an
    /// hour: a backup that does not fit fills the disk for a while.
    private static let pause = Duration.seconds(300)
    /// Seconds without a leader that do not count as a failure: a cluster needs time to start or to elect a leader.
    private static let patience = 60
    /// The wait before an outcome that the cluster did not record is sent again.
    private static let recordPause = Duration.seconds(10)

    init(_ manager: Manager, _ plan: BackupPlan) {
        self.manager = manager
        self.plan = plan
        worker = manager.environment.work.makeSerial("backups", bound: 4)
    }

    func scheduleBackup() {
        let rest = againAt - manager.environment.time.now
        if rest > .zero { return waitForBackup(rest) }
        let (folder, plan, now) = (folder, plan, manager.environment.time.wallClock)
        worker.submit({ folder.timeUntilDue(of: plan.every, for: plan.recipient, at: now) }) { [weak self] left in
            guard let self, !isStopped else { return }
            if left > .zero { waitForBackup(left) } else { takeBackup() }
        }
    }

    func stopSchedule() {
        isStopped = true
        timer?.cancel()
        worker.finishThread {}
    }

    private var folder: BackupFolder {
        BackupFolder(
            files: manager.environment.files, path: plan.directory, keep: plan.keep,
            cluster: "conclave-\(manager.identity.clusterID.short)", member: manager.identity.member,
            memory: "\(manager.stateDirectory)/backups")
    }

    private func waitForBackup(_ delay: Duration) {
        guard !isStopped else { return }
        // No timer runs while the host is suspended.
        timer = manager.environment.time.after(min(delay, .seconds(600))) { [weak self] in self?.scheduleBackup() }
    }

    private func takeBackup() {
        manager.member.readIndex { [weak self] result in
            guard let self, !isStopped else { return }
            do throws(Failure) {
                _ = try result.get()
                // Incomplete backups would push out the complete ones.
                guard manager.store.skippedSavingDuties(manager.environment.caution).isEmpty else {
                    throw Failure(.unavailable, "this manager skips part of the state after repeated crashes")
                }
                let source = try BackupSource(manager)
                missed = 0
                storeBackup(source)
            } catch {
                missed += 1
                if missed < Self.patience { return waitForBackup(.seconds(1)) }
                missed = 0
                backupFailed(error.message)
            }
        }
    }

    private func storeBackup(_ source: BackupSource) {
        let (folder, recipient, generator) = (folder, plan.recipient, manager.environment.makeGenerator())
        worker.submit(
            { () -> Result<BackupFolder.Stored, Failure> in
                do throws(Failure) {
                    let writer: BackupWriter
                    do throws(BackupError) { writer = try source.makeWriter(for: recipient, generator) } catch {
                        throw Failure(error, "--backup-key")
                    }
                    return .success(try folder.storeBackup(writer, taken: source.head.taken, for: recipient))
                } catch {
                    return .failure(error)
                }
            },
            done: { [weak self] result in
                guard let self, !isStopped else { return }
                switch result {
                case .failure(let failure): backupFailed(failure.why.isEmpty ? failure.message : failure.why)
                case .success(let stored):
                    failures = 0
                    manager.logger.info("backup stored", ["file": stored.path, "index": "\(source.head.index)"])
                    if let why = stored.surplus { manager.logger.warning("an old backup can't be removed: \(why)") }
                    recordBackup(NoteBackup(.stored, index: source.head.index))
                    waitForBackup(plan.every)
                }
            })
    }

    private func backupFailed(_ why: String) {
        manager.logger.error("a backup could not be stored: \(why)")
        recordBackup(NoteBackup(.failed, reason: "\(manager.identity.name): \(why)"))
        let pause = min(plan.every, Self.pause * (1 << failures), .seconds(3600))
        failures = min(failures + 1, 4)
        againAt = manager.environment.time.now + pause
        waitForBackup(pause)
    }

    /// Records an outcome in the cluster, and tries again until that succeeds or there is a newer one.
    private func recordBackup(_ note: NoteBackup, isRetry: Bool = false) {
        outcomes += 1
        manager.submitRequest(.noteBackup(note), within: .seconds(30)) { [weak self, outcome = outcomes] failure in
            guard let self, let failure, !isStopped else { return }
            if !isRetry { manager.logger.warning("a backup could not be recorded in the cluster: \(failure.message)") }
            manager.environment.time.after(Self.recordPause) { [weak self] in
                if let self, !isStopped, outcome == outcomes { recordBackup(note, isRetry: true) }
            }
        }
    }
}

/// A folder of backups, named so that they sort by time. Used off the loop.
struct BackupFolder: Sendable {
    let files: any Files
    let path: String
    let keep: Int
    /// The prefix of the names of this cluster's backups.
    let cluster: String
    let member: MemberID
    /// The path of a file that records where the last backup was stored.
    let memory: String

    /// `CLUSTER-2026-12-17T181942Z-MEMBER.backup`: without colons, which some file systems refuse.
    private func fileName(_ taken: Timestamp, _ member: String) -> String {
        let second = Int64(clamping: taken.seconds) * 1_000_000_000
        return "\(cluster)-\(Moments.timestamp(second).filter { $0 != ":" })-\(member).backup"
    }

    /// When a backup was taken, by its file name; `nil`: no manager of this cluster stored the file. Backups from
    /// before a restore or recovery count as another cluster's: they may hold data that was lost then.
    private func backupTime(_ name: String) -> Timestamp? {
        guard name.hasPrefix("\(cluster)-") else { return nil }
        var stamp = Array(name.dropFirst(cluster.count + 1).prefix(18))
        guard stamp.count == 18 else { return nil }
        stamp.insert(":", at: 15)
        stamp.insert(":", at: 13)
        let member = name.dropFirst(cluster.count + 20).prefix { $0.isASCII && $0.isNumber }
        guard let time = try? Moments.read(timestamp: String(stamp)) else { return nil }
        let taken = Timestamp(rawValue: UInt64(clamping: time))
        guard let number = UInt64(member), name == self.fileName(taken, String(member)) else { return nil }
        return ReplicatedStore.areOfSameFounding(MemberID(number), self.member) ? taken : nil
    }

    private var names: [String] { ((try? files.list(path)) ?? []).filter { backupTime($0) != nil } }

    /// The oldest backups, to be removed once the backup of `time` exists. A backup dated later than that was stored
    /// while a clock was wrong, then or now, and counts as older. Backups for another key stay: the new key is not yet
    /// proven to open its backups.
    private func surplusBackups(at time: Timestamp, for recipient: BackupRecipient) -> [String] {
        let names = names.filter { isSealed($0, to: recipient) }
        let (later, earlier) = (names.filter { backupTime($0)! > time }, names.filter { backupTime($0)! <= time })
        return (later.sorted() + earlier.sorted()).dropLast(keep)
    }

    /// The time until the latest backup that `recipient` can open is `every` old. A manager that did not store that
    /// backup waits a little longer, so that only one of several managers takes the next.
    func timeUntilDue(of every: Duration, for recipient: BackupRecipient, at now: Timestamp) -> Duration {
        let newest = names.sorted().last { backupTime($0)! <= now && isSealed($0, to: recipient) }
        guard let newest, let taken = backupTime(newest) else { return .zero }
        let patience = newest.hasSuffix("-\(member).backup") ? .zero : min(every / 10, .seconds(300))
        return max(.zero, every + patience - .milliseconds((now.rawValue - taken.rawValue) / 1_000_000))
    }

    private func isSealed(_ name: String, to recipient: BackupRecipient) -> Bool {
        // A write-protected backup can't be opened here, and is assumed to be sealed to this recipient.
        guard let file = try? files.open("\(path)/\(name)", create: false) else { return true }
        defer { file.close() }
        let head = (try? file.read(at: 0, count: BackupHeader.byteCount)) ?? Bytes()
        return (try? BackupHeader(head))?.recipient.key == recipient.key
    }

    struct Stored: Sendable {
        var path: String
        /// Why a surplus backup could not be removed.
        var surplus: String?
    }

    /// Writes a backup, reads it back, and tries to remove the oldest ones beyond `keep`.
    func storeBackup(
        _ writer: BackupWriter, taken: Timestamp, for recipient: BackupRecipient
    ) throws(Failure) -> Stored {
        let final = "\(path)/\(fileName(taken, "\(member)"))"
        let temporary = final + ".tmp"
        do throws(SystemError) {
            try prepareFolder()
            for name in try files.list(path) where name.hasPrefix(cluster) && name.hasSuffix("-\(member).backup.tmp") {
                try files.remove("\(path)/\(name)")
            }
            try writeAndVerify(writer, to: temporary)
            try files.rename(temporary, to: final)
            try files.syncDirectory(path)
        } catch {
            writer.abandonBackup()
            _ = try? files.remove(temporary)
            throw Failure(.unspecified, "a backup can't be stored", why: "\(error)", try: "--backup-dir")
        }
        try? files.replace(memory, with: place, mode: 0o600)
        var stored = Stored(path: final)
        for name in surplusBackups(at: taken, for: recipient) {
            do throws(SystemError) { try files.remove("\(path)/\(name)") } catch { stored.surplus = "\(error)" }
        }
        return stored
    }

    private var place: Bytes { Bytes(utf8: "\(cluster) \(path)") }

    /// Creates the folder the first time. Later, a missing or empty folder means that its disk is not mounted: backups
    /// would be stored next to the data that they must outlive.
    private func prepareFolder() throws(SystemError) {
        let isThere = try files.status(path) != nil
        let isEmpty = isThere ? try files.list(path).isEmpty : true
        if isEmpty, (try? files.read(memory, limit: 8192)) == place {
            throw SystemError(
                "use", path,
                detail: "it held backups but is now empty: mount its disk, or put any file in it if it is new")
        }
        if !isThere { try files.makeDirectory(path, mode: 0o700) }
    }

    private func writeAndVerify(_ writer: BackupWriter, to path: String) throws(SystemError) {
        let file = try files.open(path, create: true)
        defer { file.close() }
        var written = HashStream()
        var count: UInt64 = 0
        func next() throws(SystemError) -> Bytes? {
            do throws(Failure) { return try writer.nextPortion() } catch {
                throw SystemError("write", path, detail: error.why)
            }
        }
        while let portion = try next() {
            try file.write([portion], at: count)
            written.update(portion)
            count += UInt64(portion.count)
        }
        try file.sync()
        var read = HashStream()
        var offset: UInt64 = 0
        while offset < count {
            let portion = try file.read(at: offset, count: 1 << 20)
            guard !portion.isEmpty else { break }
            read.update(portion)
            offset += UInt64(portion.count)
        }
        guard written.digest() == read.digest() else {
            throw SystemError("read", path, detail: "its contents differ from what was written")
        }
    }
}
