import Applying
import Bytes
import Cryptography
import Model
import RaftLog
import SimulatedDisks
import Store
import Testing

@testable import Storage

/// Salvaging a damaged manager yields a state that it once had, and the latest one possible.
@Suite struct SalvageTests {
    private let identity = LogIdentity(
        cluster: BackupBench.clusterID, member: MemberID(1), incarnation: Incarnation(high: 1, low: 1))
    private let keys: LogKeys
    private let log = SimulatedDisk()
    private let snapshots = SimulatedDisk()
    private let entries: [Entry]
    /// The store's hash after each entry, by index.
    private let hashes: [UInt64]
    /// The index of the snapshot.
    private let middle = 20

    init() throws {
        var random = SecureGenerator(insecureSeed: 5)
        keys = LogKeys([LogKey(id: 1, secret: SecretBox(Random.secret(32, from: &random)))])
        let values = (0..<40).map { Bytes([UInt8](repeating: UInt8($0), count: 3000)) }
        entries = try BackupBench(values: values).entries
        let (writer, _) = try LogWriter.open(
            log, snapshots: snapshots, identity: identity, keys: keys, segmentBytes: 65_536, random: random)
        var store = ReplicatedStore()
        var hashes = [store.stateHash]
        for entry in entries {
            try writer.append(LogBatch(hardState: HardState(term: Term(1)), entries: [entry]))
            _ = try store.apply(entry)
            hashes.append(store.stateHash)
            guard hashes.count == middle + 1 else { continue }
            let head = SnapshotMark(
                index: store.index, term: Term(1), configuration: Configuration(voters: [MemberID(1)]))
            let file = try SnapshotWriter(snapshots, identity: identity, keys: keys, head: head, random: random)
            var saved = store.snapshot()
            while try file.appendNext(of: &saved) {}
            try writer.append(LogBatch(snapshot: try file.finish()))
        }
        self.hashes = hashes
    }

    private func salvage(_ log: SimulatedDisk? = nil, _ snapshots: SimulatedDisk? = nil) throws -> Salvage {
        let (log, snapshots) = (log ?? self.log, snapshots ?? self.snapshots)
        let before = (log.operations, snapshots.operations)
        let found = try Salvage(log: log, snapshots: snapshots, identity: identity, keys: keys)
        #expect(before == (log.operations, snapshots.operations), "it changes nothing")
        #expect(found.store.stateHash == hashes[Int(found.store.index.rawValue)])
        return found
    }

    private var segments: [String] { get throws { try log.list().filter { $0.hasPrefix("seg-") } } }
    private var last: Index { entries[entries.count - 1].index }

    @Test func `an intact log is salvaged in full`() throws {
        let found = try salvage()
        #expect(found.damage == nil && found.store.index == last && found.reached == last)
    }

    @Test func `a damaged snapshot costs nothing while the log has every entry`() throws {
        let name = try #require(snapshots.list().first)
        snapshots.flip(name, at: 5000, mask: 1)
        let found = try salvage()
        #expect(found.damage?.file == name && found.store.index == last)
    }

    @Test func `segments that a start set aside after damage are still salvaged`() throws {
        let log = log.copy()
        // With another voter the member starts despite the damage, and waits for that voter.
        let writer = try LogWriter.open(
            log, snapshots: snapshots, identity: identity, keys: keys, segmentBytes: 65_536, random: SplitMix(seed: 1)
        ).writer
        try writer.syncTail([MemberID(2): LogPosition(term: Term(1), index: last)])
        log.flip(try segments[0], at: 5000, mask: 1)
        #expect(try salvage(log).store.index == last)
        _ = try RecoveredMember.open(
            log, snapshots: snapshots.copy(), identity: identity, keys: keys, segmentBytes: 65_536)
        #expect(try log.list().contains { $0.hasPrefix("void-") })
        #expect(try salvage(log).store.index == last)
    }

    @Test func `a start keeps a damaged snapshot as a leftover, and names the damaged chunk`() throws {
        let writer = try LogWriter.open(
            log, snapshots: snapshots, identity: identity, keys: keys, segmentBytes: 65_536, random: SplitMix(seed: 1)
        ).writer
        try writer.syncTail([MemberID(2): LogPosition(term: Term(1), index: last)])
        #expect(try open(snapshots.copy()).leftovers.isEmpty)
        let name = try #require(snapshots.list().first)
        snapshots.flip(name, at: LogLimits.pageBytes + 50, mask: 1)
        let found = try open(snapshots)
        #expect(found.log.damage?.file == name && found.log.damage?.offset == LogLimits.pageBytes)
        #expect(try found.leftovers == [name] && snapshots.list() == [name])
    }

    @Test func `entries from an earlier term than the snapshot's are not applied after it`() throws {
        var store = ReplicatedStore()
        for var entry in entries.prefix(30) {
            if entry.index.rawValue == 30 { entry.term = Term(2) }
            _ = try store.apply(entry)
        }
        let head = SnapshotMark(index: store.index, term: Term(2), configuration: Configuration(voters: [MemberID(1)]))
        let file = try SnapshotWriter(
            snapshots, identity: identity, keys: keys, head: head, random: SplitMix(seed: 1))
        var saved = store.snapshot()
        while try file.appendNext(of: &saved) {}
        _ = try file.finish()
        let found = try Salvage(log: log, snapshots: snapshots, identity: identity, keys: keys)
        #expect(found.store.index == Index(30) && found.store.term == Term(2))
    }

    @Test func `a missing snapshot that the log names counts as damage`() throws {
        let found = try salvage(nil, SimulatedDisk())
        #expect(found.damage?.file.hasSuffix(".csnap") == true && found.store.index == last)
    }

    @Test func `the whole log is salvaged even if the tail is unreadable`() throws {
        log.makeUnreadable("tail", 0..<(try log.size("tail")))
        #expect(try salvage().store.index == last)
    }

    private func open(_ snapshots: SimulatedDisk) throws(LogError) -> RecoveredMember {
        try RecoveredMember.open(
            log.copy(), snapshots: snapshots, identity: identity, keys: keys, segmentBytes: 65_536)
    }

    @Test func `a summary reports a damaged copy, and counts the snapshot once`() throws {
        let name = try #require(snapshots.list().first)
        let copy = SnapshotCopy(snapshots, of: name)
        while try !copy.copyNextPortion() {}
        let whole = try LogSummary(log: log, snapshots: snapshots, keys: keys)
        #expect(whole.damage.isEmpty && whole.snapshots.map(\.name) == [name])
        snapshots.flip(SnapshotCopy.name(of: name), at: LogLimits.pageBytes + 50, mask: 1)
        let damaged = try LogSummary(log: log, snapshots: snapshots, keys: keys)
        #expect(damaged.damage.map(\.file) == [SnapshotCopy.name(of: name)])
    }

    @Test func `a summary names the copy that can replace a damaged or missing snapshot`() throws {
        let name = try #require(snapshots.list().first)
        let copy = SnapshotCopy(snapshots, of: name)
        while try !copy.copyNextPortion() {}
        #expect(try LogSummary(log: log, snapshots: snapshots, keys: keys).replacements.isEmpty)
        snapshots.flip(name, at: LogLimits.pageBytes + 50, mask: 1)
        let damaged = try LogSummary(log: log, snapshots: snapshots, keys: keys)
        #expect(damaged.damage.map(\.file) == [name] && damaged.replacements == [SnapshotCopy.name(of: name)])
        try snapshots.remove(name)
        let missing = try LogSummary(log: log, snapshots: snapshots, keys: keys)
        #expect(missing.damage == [.missingSnapshot] && missing.replacements == [SnapshotCopy.name(of: name)])
    }

    @Test func `a lone member starts from its snapshot's copy, whichever byte of the original is damaged`() throws {
        let name = try #require(snapshots.list().first)
        let copy = SnapshotCopy(snapshots, of: name)
        while try !copy.copyNextPortion() {}
        let size = try snapshots.size(name)
        for offset in [0, 70, 4095, 4100] + Array(stride(from: 4096, to: size, by: 1001)) + [size - 1] {
            let disk = snapshots.copy()
            disk.flip(name, at: offset, mask: 1)
            let found = try open(disk)
            #expect(found.store.stateHash == hashes[middle] && found.log.damage == nil, "byte \(offset)")
            #expect(try disk.list() == [name] && found.restored == name)
            disk.flip(name, at: offset, mask: 1)
            #expect(throws: LogError.self, "byte \(offset)") { try open(disk) }
        }
        snapshots.replace(name, with: nil)
        #expect(try salvage().store.index == last)
        #expect(try open(snapshots).store.stateHash == hashes[middle])
    }

    @Test func `damage that the snapshot covers costs nothing`() throws {
        for offset in [9, 5000, 20_000] {
            let disk = log.copy()
            disk.flip(try segments[0], at: offset, mask: 1)
            let found = try salvage(disk)
            #expect(found.damage?.file == (try segments[0]) && found.store.index == last, "byte \(offset)")
        }
    }

    @Test func `without any log the snapshot is still salvaged`() throws {
        let found = try salvage(SimulatedDisk())
        #expect(found.damage?.file == "log" && found.store.index == Index(UInt64(middle)))
    }

    @Test func `whichever byte is damaged, the salvaged state is one that the store once had`() throws {
        let content = try segments.map { ($0, try #require(log.content($0)).count) }
        var losses = 0
        for (name, count) in content {
            for offset in stride(from: 0, to: count, by: 397) {
                let disk = log.copy()
                disk.flip(name, at: offset, mask: 1 << UInt8(offset % 8))
                let found = try salvage(disk)
                #expect(found.store.index >= Index(UInt64(middle)) && found.reached >= found.store.index)
                if found.store.index < last {
                    #expect(found.damage != nil, "byte \(offset) of \(name)")
                    losses += 1
                }
            }
        }
        #expect(losses > 10)
    }
}
