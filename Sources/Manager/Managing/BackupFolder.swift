import Bytes
import Cryptography
import Meanings
import Model
import Platform
import Storage
import Store
import Text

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
    /// The other managers, whose automatic backups stay if they share the folder.
    var peers: [MemberID] = []

    /// Why a backup is taken. It replaces only backups of its own kind, since one folder may have all three.
    enum Occasion: Sendable {
        /// The newest `keep` of these stay.
        case scheduled
        /// After a change that outdates the last scheduled one. Only the newest of these stays.
        case extra
        /// Only the newest of these stays, whichever key the earlier ones have. Its disk also has the manager's state.
        case automatic

        init(ofFile name: String) {
            self = [.extra, .automatic].first { name.hasSuffix($0.ending) } ?? .scheduled
        }

        var ending: String {
            switch self {
            case .scheduled: ".backup"
            case .extra: ".extra.backup"
            case .automatic: ".automatic.backup"
            }
        }
    }

    /// What an automatic backup leaves free on its disk, for the manager's log and for the tasks.
    private static let reserveBytes: UInt64 = 256 << 20

    /// `CLUSTER-2026-12-17T181942Z-MEMBER.backup`: without colons, which some file systems refuse.
    private func fileName(_ taken: Timestamp, _ member: String, _ occasion: Occasion) -> String {
        let second = Int64(clamping: taken.seconds) * 1_000_000_000
        return "\(cluster)-\(Moments.timestamp(second).filter { $0 != ":" })-\(member)\(occasion.ending)"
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
        guard let number = UInt64(member), name == fileName(taken, String(member), Occasion(ofFile: name)) else {
            return nil
        }
        return ReplicatedStore.areOfSameBootstrap(MemberID(number), self.member) ? taken : nil
    }

    private func names(_ occasion: Occasion) -> [String] {
        ((try? files.list(path)) ?? []).filter { backupTime($0) != nil && Occasion(ofFile: $0) == occasion }
    }

    /// This manager's automatic backups, and those that its host wrote when it was a manager before.
    private var automaticNames: [String] {
        names(.automatic).filter { name in !peers.contains { isFile(name, of: $0) } }
    }

    /// The oldest backups, to be removed once the backup of `time` exists. A backup dated later than that was stored
    /// while a clock was wrong, then or now, and counts as older. Backups for another key stay: the new key is not yet
    /// proven to open its backups.
    private func surplusBackups(at time: Timestamp, for recipient: BackupRecipient, _ occasion: Occasion) -> [String] {
        let names = occasion == .automatic ? automaticNames : names(occasion).filter { isSealed($0, to: recipient) }
        let later = names.filter { backupTime($0)! > time }
        let earlier = names.filter { backupTime($0)! <= time }
        return (later.sorted() + earlier.sorted()).dropLast(occasion == .scheduled ? keep : 1)
    }

    /// The time until the latest scheduled backup that `recipient` can open is `every` old. A manager that did not store that
    /// backup waits a little longer, so that only one of several managers takes the next.
    func timeUntilDue(of every: Duration, for recipient: BackupRecipient, at now: Timestamp) -> Duration {
        guard let newest = newest(of: names(.scheduled), for: recipient, at: now), let taken = backupTime(newest) else {
            return .zero
        }
        let timeout = isOwn(newest) ? .zero : min(every / 10, .seconds(300))
        return max(.zero, every + timeout - .milliseconds((now.rawValue - taken.rawValue) / 1_000_000))
    }

    /// The name of the latest backup that `recipient` can open.
    func newestBackup(for recipient: BackupRecipient, at now: Timestamp) -> String? {
        newest(of: names(.scheduled) + names(.extra), for: recipient, at: now)
    }

    private func newest(of names: [String], for recipient: BackupRecipient, at now: Timestamp) -> String? {
        names.sorted().last { backupTime($0)! <= now && isSealed($0, to: recipient) }
    }

    func isOwn(_ name: String) -> Bool { isFile(name, of: member) }

    private func isFile(_ name: String, of member: MemberID) -> Bool {
        name.hasSuffix("-\(member)\(Occasion(ofFile: name).ending)")
    }

    /// The paths of the automatic backups of other clusters, and of those from before a restore or a recovery.
    var otherBackups: [String] {
        let all = ((try? files.list(path)) ?? []).filter { Occasion(ofFile: $0) == .automatic && backupTime($0) == nil }
        return all.sorted().map { "\(path)/\($0)" }
    }

    /// Removes the automatic backup of a node that is no longer a manager.
    func removeBackups() throws(SystemError) {
        for name in automaticNames { try files.remove("\(path)/\(name)") }
    }

    /// The same for one that does not know which other managers share the folder.
    func removeOwnBackups() throws(SystemError) {
        for name in names(.automatic) where isFile(name, of: member) { try files.remove("\(path)/\(name)") }
    }

    /// Whether the folder is in the same file system as `other`, so that one dead disk would take both.
    func isBeside(_ other: String) -> Bool {
        files.diskUsage(at: path).map { $0.device == files.diskUsage(at: other)?.device } == true
    }

    /// The backup whose keys this manager last knew; `nil` also for a backup from before a restore.
    func recallKnown() -> BackupCoverage.Known? {
        let known = (try? files.read("\(memory)-keys", limit: 8192))?.text.flatMap(BackupCoverage.Known.init)
        return known.flatMap { backupTime($0.name) == nil ? nil : $0 }
    }

    /// A failure costs one more backup after the next start.
    func rememberKnown(_ known: BackupCoverage.Known) {
        try? files.replace("\(memory)-keys", with: Bytes(utf8: known.text), mode: 0o600)
    }

    private func isSealed(_ name: String, to recipient: BackupRecipient) -> Bool {
        // A write-protected backup can't be opened here, and is assumed to be sealed to this recipient.
        guard let file = try? files.open("\(path)/\(name)", create: false) else { return true }
        defer { file.close() }
        let head = (try? file.read(at: 0, count: BackupHeader.byteCount)) ?? Bytes()
        return (try? BackupHeader(head))?.recipient.key == recipient.key
    }

    struct Stored: Sendable {
        var name: String
        var path: String
        /// Why a surplus backup could not be removed.
        var surplus: String?
    }

    /// Writes a backup, reads it back, and tries to remove the oldest ones beyond `keep`.
    func storeBackup(
        _ writer: BackupWriter, taken: Timestamp, for recipient: BackupRecipient, _ occasion: Occasion = .scheduled
    ) throws(Failure) -> Stored {
        let finalName = fileName(taken, "\(member)", occasion)
        let final = "\(path)/\(finalName)"
        let temporary = final + ".tmp"
        do throws(SystemError) {
            try prepareFolder(occasion)
            // The schedule and the automatic backups may write at the same time.
            for name in try files.list(path) where name.hasPrefix(cluster) && name.hasSuffix(".tmp") {
                let stem = String(name.dropLast(4))
                guard isOwn(stem), (Occasion(ofFile: stem) == .automatic) == (occasion == .automatic) else { continue }
                try files.remove("\(path)/\(name)")
            }
            try writeAndVerify(writer, to: temporary, leaving: occasion == .automatic ? Self.reserveBytes : 0)
            try files.rename(temporary, to: final)
            try files.syncDirectory(path)
        } catch {
            writer.abandonBackup()
            _ = try? files.remove(temporary)
            throw Failure(.unspecified, "a backup can't be stored", why: "\(error)", try: "--backup-dir")
        }
        if occasion != .automatic { try? files.replace(memory, with: location, mode: 0o600) }
        var stored = Stored(name: finalName, path: final)
        for name in surplusBackups(at: taken, for: recipient, occasion) {
            do throws(SystemError) { try files.remove("\(path)/\(name)") } catch { stored.surplus = "\(error)" }
        }
        return stored
    }

    private var location: Bytes { Bytes(utf8: "\(cluster) \(path)") }

    /// Creates the folder the first time. Later, a missing or empty folder means that its disk is not mounted: backups
    /// would be stored next to the data that they must outlive.
    private func prepareFolder(_ occasion: Occasion) throws(SystemError) {
        let isThere = try files.status(path) != nil
        let isEmpty = isThere ? try files.list(path).allSatisfy { $0.contains(Occasion.automatic.ending) } : true
        if isEmpty, occasion != .automatic, (try? files.read(memory, limit: 8192)) == location {
            throw SystemError(
                "use", path,
                detail: "it held backups but is now empty: mount its disk, or put any file in it if it is new")
        }
        guard !isThere else { return }
        // Not every distribution has `/var/backups`.
        if occasion == .automatic { return try files.makeFolderWithParents(path, mode: 0o700) }
        try files.makeDirectory(path, mode: 0o700)
    }

    private func writeAndVerify(_ writer: BackupWriter, to path: String, leaving reserve: UInt64) throws(SystemError) {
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
            guard reserve == 0 || files.space(of: path)?.free ?? .max >= reserve + UInt64(portion.count) else {
                throw SystemError("write", path, detail: "less than \(reserve >> 20) MiB would be left on its disk")
            }
            try file.write(portion, at: count)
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

extension BackupFolder {
    init(_ manager: Manager, path: String, keep: Int) {
        self.init(manager.identity, in: manager.stateDirectory, manager.environment.files, path: path, keep: keep)
        peers = manager.store.automaticBackups.map(\.member).filter { $0 != member }
    }

    init(_ identity: NodeIdentity, in stateDirectory: String, _ files: any Files, path: String, keep: Int) {
        self.init(
            files: files, path: path, keep: keep, cluster: "conclave-\(identity.clusterID.short)",
            member: identity.member, memory: "\(stateDirectory)/backups")
    }

    /// Seals a manager's state, and stores it.
    func storeBackup(
        of source: BackupSource, for recipient: BackupRecipient, _ occasion: Occasion, _ generator: SecureGenerator
    ) -> Result<Stored, Failure> {
        do throws(Failure) {
            let writer: BackupWriter
            do throws(BackupError) { writer = try source.makeWriter(for: recipient, generator) } catch {
                throw Failure(error, "the key for backups")
            }
            return .success(try storeBackup(writer, taken: source.head.taken, for: recipient, occasion))
        } catch {
            return .failure(error)
        }
    }
}
