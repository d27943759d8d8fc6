import Bytes
import Cryptography
import Linux
import Logging
import Model
import Platform
import Raft
import RaftLog
import Sealing
import Storage
import Store
import Synchronization
import TestSupport
import Testing

@testable import Managing

/// A manager on a real disk, with no other managers that could resend data missing from its snapshots.
@Suite struct LoneMemberTests {
    private final class Errors: Sendable {
        let lines = Mutex<[String]>([])
    }

    private let linux = LinuxEnvironment()
    private let folder = TemporaryFolder("lone")
    private let keys = LogKeys([LogKey(id: 1, secret: MaskedCanary().secret)])
    private let errors = Errors()
    private let swollen = NodeID(high: 2, low: 2)

    @Test func `a manager that can't save its state keeps its log, and saves again once the object is gone`() throws {
        var member = try startSwollen()
        try #require(
            wait(until: { errors.lines.withLock { $0.contains { $0.contains("node \(swollen)") } } }))
        #expect(try linux.files.list(folder["snapshots"]).isEmpty)
        let row = member.store.node(swollen)
        member.stop(on: linux.loop)

        member = try start()
        let isKept = row != nil && member.store.node(swollen) == row
        #expect(isKept)
        var removal = RemoveNode()
        removal.id = swollen
        try member.commit(.removeNode(removal), on: linux.loop)
        #expect(hurry(member) { member.persistence.named != nil })
        member.stop(on: linux.loop)
    }

    @Test func `a backup that could not be restored does not replace one that can`() throws {
        let member = try startSwollen()
        member.stop(on: linux.loop)
        var generator = SecureGenerator()
        let recipient = BackupRecipient(AgreementKey(random: &generator).publicKey)
        let backups = BackupFolder(
            files: linux.files, path: folder["backups"], keep: 1, cluster: "c", member: MemberID(1),
            memory: folder["memory"])
        func backUp(_ store: ReplicatedStore, at seconds: UInt64) throws {
            let writer = try BackupWriter(
                store.snapshot(), head: BackupHead(), keys: ClusterKeyring(random: &generator), for: recipient,
                random: &generator)
            _ = try backups.storeBackup(writer, taken: Timestamp(seconds: seconds), for: recipient)
        }
        try backUp(ReplicatedStore(), at: 1000)
        let good = try linux.files.list(backups.path)
        let failure = #expect(throws: Failure.self) { try backUp(member.store, at: 2000) }
        #expect(failure?.why.contains("node \(swollen)") == true)
        #expect(try linux.files.list(backups.path) == good)
    }

    @Test(arguments: [false, true])
    func `a running manager replaces a damaged or removed snapshot`(isRemoved: Bool) throws {
        var member = try found(snapshotAfter: 0)
        try #require(wait(until: { member.persistence.named != nil }))
        let first = member.persistence.named
        for name in try linux.files.list(folder["snapshots"]) where !isRemoved {
            try linux.files.open(folder["snapshots/\(name)"], create: false).write([255, 255, 255, 255], at: 4200)
        }
        if isRemoved { try linux.files.removeTree(folder["snapshots"]) }
        #expect(hurry(member) { member.persistence.named != first })
        member.stop(on: linux.loop)
        member = try start()
        #expect(member.store.cluster != nil)
        member.stop(on: linux.loop)
    }

    @Test func `an idle manager rotates its log key again and again, and then starts with the last key alone`() throws {
        var member = try found(snapshotAfter: 100)
        var keys = keys
        for id in 2...4 as ClosedRange<UInt32> {
            keys = LogKeys([keys.current, LogKey(id: id, secret: MaskedCanary().secret)])
            var isDone = false
            member.rotateLogKey(to: keys) { isDone = true }
            try #require(wait(until: { isDone }))
            #expect(member.keys.keys.map(\.id) == [id])
            let named = try #require(member.persistence.named)
            #expect(named.index == member.store.index)
            let name = SnapshotFile.name(named)
            #expect(try linux.files.list(folder["snapshots"]) == [name, SnapshotCopy.name(of: name)])
        }
        member.stop(on: linux.loop)
        member = try start(keys.withoutOlder)
        #expect(member.store.cluster != nil && member.damage == nil)
        member.stop(on: linux.loop)
    }

    /// Founds a cluster whose first snapshot is due after `entries` more entries.
    private func found(snapshotAfter entries: UInt64) throws -> Member {
        for name in ["log", "snapshots"] { try linux.files.makeDirectory(folder[name], mode: 0o700) }
        let member = try start()
        var bootstrap = Bootstrap.founder
        bootstrap.cluster?.spec = ClusterSpec()
        bootstrap.cluster?.spec?.snapshotEntries = member.store.index.rawValue + 1 + entries
        try member.commit(.bootstrap(bootstrap), on: linux.loop)
        return member
    }

    /// Three entries make one row larger than a snapshot's record may be (S10); then a snapshot is due.
    private func startSwollen() throws -> Member {
        let member = try found(snapshotAfter: 3)
        let third = String(repeating: "x", count: StoreLimits.recordBytes / 3)
        var (node, add, update) = (Node(), AddNode(), UpdateNode())
        (node.id, node.role, node.name) = (swollen, .worker, third)
        node.key = Bytes([UInt8](repeating: 1, count: 32))
        add.node = node
        (update.id, update.address) = (swollen, third)
        var (observation, observe) = (NodeObservation(), ObserveNodes())
        (observation.id, observation.description) = (swollen, NodeDescription())
        observation.description?.runners = [third]
        observe.nodes = [observation]
        for command in [Command.addNode(add), .updateNode(update), .observeNodes(observe)] {
            try member.commit(command, on: linux.loop)
        }
        return member
    }

    private func start(_ rotated: LogKeys? = nil) throws -> Member {
        let keys = rotated ?? keys
        let identity = LogIdentity(
            cluster: ClusterID(high: 1, low: 1), member: MemberID(1), incarnation: Incarnation(high: 1, low: 1))
        let logger = Logger(level: .error) { [errors] line in errors.lines.withLock { $0.append(line) } }
        let member = try Member.open(
            environment: linux, logger: logger, identity: identity, keys: keys, stateDirectory: folder.path,
            initialConfiguration: Configuration(voters: [MemberID(1)]))
        member.startTicking()
        member.campaign()
        try #require(
            wait(until: {
                member.consensus.hasCommittedOwnTerm && member.store.index == member.consensus.last
            }))
        return member
    }

    private func wait(until condition: () -> Bool) -> Bool {
        linux.loop.run(until: condition, limit: scaled(.seconds(60)))
    }

    /// Waits for `condition` while storage's timers run a hundred times as fast.
    private func hurry(_ member: Member, until condition: () -> Bool) -> Bool {
        wait {
            for _ in 0..<100 { member.stepStorage(.tick) }
            return condition()
        }
    }
}
