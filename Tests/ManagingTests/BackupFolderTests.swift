import Bytes
import Cryptography
import Linux
import Model
import Platform
import Sealing
import Storage
import Store
import TestSupport
import Testing

@testable import Managing

@Suite struct BackupFolderTests {
    private let linux = LinuxEnvironment()
    private let temporary = TemporaryFolder("backups")
    private let recipient: BackupRecipient

    init() {
        var generator = SecureGenerator()
        recipient = BackupRecipient(AgreementKey(random: &generator).publicKey)
    }

    private func folder(of member: UInt64, keep: Int = 1) -> BackupFolder {
        BackupFolder(
            files: linux.files, path: "\(temporary.path)/disk", keep: keep, cluster: "conclave-abc",
            member: MemberID(member), memory: "\(temporary.path)/memory")
    }

    @discardableResult
    private func store(
        _ seconds: UInt64, in folder: BackupFolder, for other: BackupRecipient? = nil,
        _ occasion: BackupFolder.Occasion = .scheduled
    ) throws -> BackupFolder.Stored {
        let recipient = other ?? recipient
        var generator = SecureGenerator()
        let writer = try BackupWriter(
            ReplicatedStore().snapshot(), head: BackupHead(), keys: ClusterKeyring(random: &generator), for: recipient,
            random: &generator)
        return try folder.storeBackup(writer, taken: Timestamp(seconds: seconds), for: recipient, occasion)
    }

    @Test func `only the newest extra backup stays, and it neither replaces nor postpones a scheduled one`() throws {
        let folder = folder(of: 1)
        let scheduled = try store(1000, in: folder).name
        try store(1100, in: folder, .extra)
        let extra = try store(1200, in: folder, .extra).name
        #expect(try linux.files.list(folder.path).sorted() == [scheduled, extra])
        #expect(folder.timeUntilDue(of: .seconds(1000), for: recipient, at: Timestamp(seconds: 1300)) == .seconds(700))
        #expect(folder.newestBackup(for: recipient, at: Timestamp(seconds: 1300)) == extra && folder.isOwn(extra))
    }

    @Test func `an automatic backup replaces one for another key, but none from before a restore`() throws {
        var generator = SecureGenerator()
        let other = BackupRecipient(AgreementKey(random: &generator).publicKey)
        let before = try store(1000, in: folder(of: 2), .automatic)
        let restored = folder(of: 1001)
        try store(2000, in: restored, .automatic)
        let last = try store(3000, in: restored, for: other, .automatic)
        #expect(try linux.files.list(restored.path).sorted() == [before.name, last.name])
        try restored.removeBackups()
        #expect(try restored.otherBackups == [before.path] && linux.files.list(restored.path) == [before.name])
    }

    @Test func `in a shared folder, automatic backups leave the scheduled ones and each other alone`() throws {
        var first = folder(of: 1, keep: 2)
        var second = folder(of: 2)
        first.peers = [MemberID(2)]
        second.peers = [MemberID(1)]
        var kept = try [store(1000, in: first), store(1100, in: first), store(1200, in: first, .extra)]
        kept.append(try store(1300, in: second, .automatic))
        try store(1400, in: first, .automatic)
        let own = try store(1500, in: first, .automatic)
        #expect(try linux.files.list(first.path) == kept.map(\.name) + [own.name])
        #expect(first.newestBackup(for: recipient, at: Timestamp(seconds: 1600)) == kept[2].name)
        try first.removeBackups()
        #expect(try linux.files.list(first.path) == kept.map(\.name))
    }

    @Test func `an automatic backup does not hide that the schedule's disk is not mounted`() throws {
        let folder = folder(of: 1)
        try linux.files.remove(try store(1000, in: folder).path)
        try store(1100, in: folder, .automatic)
        #expect(throws: Failure.self) { try store(1200, in: folder) }
    }

    @Test func `a restored cluster keeps the lost cluster's backups`() throws {
        try store(1000, in: folder(of: 2))
        let restored = folder(of: 1001)
        #expect(restored.timeUntilDue(of: .seconds(3600), for: recipient, at: Timestamp(seconds: 1001)) == .zero)
        for time in [2000, 3000] as [UInt64] { try store(time, in: restored) }
        #expect(try linux.files.list("\(temporary.path)/disk").count == 2)
    }

    @Test func `the last backup for the old key is kept after the key changes`() throws {
        var generator = SecureGenerator()
        let other = BackupRecipient(AgreementKey(random: &generator).publicKey)
        let old = try store(1000, in: folder(of: 1)).path
        for time in [2000, 3000] as [UInt64] { try store(time, in: folder(of: 1), for: other) }
        #expect(try linux.files.status(old) != nil)
        #expect(try linux.files.list("\(temporary.path)/disk").count == 2)
    }

    @Test func `no backup is stored while the disk with the earlier backups is not mounted`() throws {
        let (folder, disk) = (folder(of: 1), "\(temporary.path)/disk")
        try store(1000, in: folder)
        try linux.files.rename(disk, to: "\(temporary.path)/elsewhere")
        for isMountPoint in [false, true] {
            if isMountPoint { try linux.files.makeDirectory(disk, mode: 0o700) }
            let failure = #expect(throws: Failure.self) { try store(2000, in: folder) }
            #expect(failure?.why.contains("mount its disk") == true)
        }
        // A new disk.
        try linux.files.makeDirectory("\(disk)/lost+found", mode: 0o700)
        try store(2000, in: folder)
    }

    @Test func `only one of several managers that share a folder stores backups`() throws {
        let (first, second) = (folder(of: 1), folder(of: 2))
        func left(_ folder: BackupFolder, _ seconds: UInt64, for recipient: BackupRecipient? = nil) -> Duration {
            folder.timeUntilDue(of: .seconds(1000), for: recipient ?? self.recipient, at: Timestamp(seconds: seconds))
        }
        try store(5000, in: first)
        #expect(left(first, 5400) == .seconds(600) && left(second, 5400) == .seconds(700))
        #expect(left(first, 6000) == .zero && left(second, 6000) == .seconds(100))
        #expect(left(second, 6100) == .zero)
        // Two backups do not count: one dated in the future by a wrong clock, and one sealed to another key.
        #expect(left(first, 4000) == .zero)
        var generator = SecureGenerator()
        #expect(left(first, 5400, for: BackupRecipient(AgreementKey(random: &generator).publicKey)) == .zero)
    }

    @Test func `a backup is stored even if an old backup can't be removed`() throws {
        let folder = folder(of: 1)
        func store(_ seconds: UInt64) throws -> BackupFolder.Stored { try self.store(seconds, in: folder) }
        let old = try store(1000).path
        // A folder that is not empty can't be removed as a file is.
        try linux.files.remove(old)
        try linux.files.makeDirectory(old, mode: 0o700)
        try linux.files.makeDirectory("\(old)/x", mode: 0o700)
        let stored = try store(2000)
        #expect(stored.surplus != nil)
        #expect(try linux.files.status(stored.path) != nil)
        try linux.files.removeTree(old)
        #expect(try store(3000).surplus == nil)
        #expect(try linux.files.list("\(temporary.path)/disk").count == 1)
    }
}
