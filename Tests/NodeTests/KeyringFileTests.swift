import Bytes
import Cryptography
import Meanings
import Membership
import Model
import Platform
import Sealing
import SimulatedDisks
import Simulator
import TestSupport
import Testing
import Wire

@testable import Node

/// A host with a simulated disk, whose jobs run at once.
private final class DiskHost: Environment, Work {
    let simulated = SimulatedFiles()
    var files: any Files { simulated }
    var work: any Work { self }
    var time: any Time { preconditionFailure("a state directory needs no clock") }
    var sockets: any Sockets { preconditionFailure("a state directory needs no network") }
    var quarantine: CrashQuarantine { preconditionFailure("a state directory has no work items") }
    func makeGenerator() -> SecureGenerator { SecureGenerator() }
    func job<R: Sendable>(_ work: @escaping @Sendable () -> R, done: @escaping (R) -> Void) { done(work()) }
    func releaseFreePages() {}
    func makeSerial(_ name: String, bound: Int) -> any SerialWorker { preconditionFailure("no thread is needed") }
}

/// A manager's state directory, with one file in its log.
private final class KeyringBench {
    let host = DiskHost()
    private(set) var state: StateDirectory
    let identity: NodeIdentity
    let keyring: Keyring
    /// The private keys of the slots of the unlock keys 1 and 2.
    let slotKeys: [AgreementKey]

    init(isLocked: Bool) throws {
        var generator = SecureGenerator()
        var (identity, keyring) = ClusterBootstrap.createCluster(
            name: "m1", address: "192.0.2.1:7377", lock: LockPolicy { $0.autolock = true },
            at: Timestamp(seconds: 1_800_000_000), from: &generator)
        keyring.cluster?.addKeys(of: ClusterKeyring([.unlock], epoch: 2, random: &generator))
        slotKeys = keyring.cluster?.unlockKeys.compactMap(\.key).map { UnlockKey($0).slotKey } ?? []
        if !isLocked { keyring.lock = nil }
        identity.hasLog = true
        (self.identity, self.keyring) = (identity, keyring)
        state = StateDirectory(host, "/state")
        try state.openAndLock()
        try state.createNode(identity, keyring)
        try host.files.replace("/state/log/seg-1", with: [1], mode: 0o600)
    }

    var disk: SimulatedDisk { host.simulated.disk }
    var hasLog: Bool { disk.content("/state/log/seg-1") != nil }
    var unlockFiles: [[UInt8]] { ["/state/unlock", "/state/unlock.copy"].compactMap(disk.content) }

    func write(_ new: Keyring) -> Bool {
        (try? state.keyringFile.write(new, replacing: keyring, SecureGenerator())) != nil
    }

    func crash(seed: UInt64) {
        var chance = SplitMix(seed: seed)
        host.simulated.crash(&chance)
    }

    /// Loads the node as a start does: without a key first, and then with each unlock key.
    func load() throws -> (identity: NodeIdentity, keyring: Keyring, wasLocked: Bool) {
        state = StateDirectory(host, "/state")
        for key in [nil] + slotKeys {
            if let (identity, keyring) = try? state.loadNode(slotKey: key) { return (identity, keyring, key != nil) }
        }
        throw Failure(.integrity, "the node can't be loaded")
    }
}

@Suite struct KeyringFileTests {
    enum Change: CaseIterable {
        case lock, unlock, rotateUnlockKey, renew, renewLocked, demote, demoteLocked

        var beginsLocked: Bool { [.unlock, .rotateUnlockKey, .renewLocked, .demoteLocked].contains(self) }
        var isDemotion: Bool { self == .demote || self == .demoteLocked }
    }

    private func keyring(after change: Change, _ bench: KeyringBench) -> Keyring {
        var (new, generator) = (bench.keyring, SecureGenerator())
        new.generation += 1
        switch change {
        case .lock, .rotateUnlockKey: new.lock = LockPolicy { ($0.autolock, $0.epoch) = (true, 2) }
        case .unlock: new.lock = LockPolicy()
        case .renew, .renewLocked, .demote, .demoteLocked:
            (new.nodeKey, new.identity) = (AgreementKey(random: &generator).secret, bench.identity)
            new.identity?.certificate = [9]
        }
        if change.isDemotion {
            new.identity?.member = MemberID.none
            new.cluster = nil
            new.lock = nil
            new.logKeys = []
        }
        return new
    }

    /// Checks that the folder holds one whole node: the old one, or the one with the keyring `new`.
    private func checkNode(_ bench: KeyringBench, _ new: Keyring, isWritten: Bool, _ place: String) throws {
        let (identity, keyring, wasLocked) = try bench.load()
        #expect(keyring == new || keyring == bench.keyring && !isWritten, "K1: \(place)")
        let meant = keyring.identity ?? bench.identity
        #expect(identity.certificate == meant.certificate && identity.member == meant.member, "K2: \(place)")
        #expect(bench.hasLog == (identity.member != .none) && identity.hasLog == bench.hasLog, "\(place)")
        #expect(wasLocked == !keyring.wantedSlots.isEmpty && bench.unlockFiles.isEmpty == wasLocked, "\(place)")
        #expect(try bench.host.files.list("/state").count { $0.hasPrefix("keyring.") } == 1, "\(place)")
    }

    @Test(arguments: Change.allCases)
    func `a crash at any operation of a write or of the next start leaves the old node or the new one`(change: Change)
        throws
    {
        var isFinished = false
        for operation in 0... {
            for seed in 0..<4 as Range<UInt64> {
                let bench = try KeyringBench(isLocked: change.beginsLocked)
                let new = keyring(after: change, bench)
                bench.disk.failsAt = bench.disk.operations + operation
                let isWritten = bench.write(new)
                // The next start has repairs to make, and the rest of a change of role.
                if !bench.disk.hasFailed {
                    if seed % 2 == 0 { bench.crash(seed: seed) }
                    bench.disk.failsAt = bench.disk.failsAt ?? bench.disk.operations + operation % 20
                    _ = try? bench.load()
                    if seed % 2 == 1 { isFinished = !bench.disk.hasFailed }
                }
                bench.crash(seed: seed)
                try checkNode(bench, new, isWritten: isWritten, "operation \(operation), seed \(seed)")
            }
            if isFinished { break }
        }
    }

    @Test(arguments: Change.allCases)
    func `a write that failed can be repeated, or given up, without a restart`(change: Change) throws {
        for operation in Effort.cases(0..<40) {
            for isGivenUp in [false, true] {
                let bench = try KeyringBench(isLocked: change.beginsLocked)
                var new = keyring(after: change, bench)
                bench.disk.failsAt = bench.disk.operations + operation
                guard !bench.write(new) else { continue }
                bench.disk.clearFailures()
                if isGivenUp { new = bench.keyring }
                #expect(bench.write(new))
                bench.crash(seed: UInt64(operation))
                try checkNode(bench, new, isWritten: true, "operation \(operation)")
            }
        }
    }

    @Test(arguments: Effort.seeds(0..<20 as Range<UInt64>))
    func `once a keyring is locked, no file holds its former key, and a start asks for a slot's`(seed: UInt64) throws {
        let bench = try KeyringBench(isLocked: false)
        let former = try bench.host.files.open("/state/keyring", create: false)
        #expect(bench.write(keyring(after: .lock, bench)) && bench.unlockFiles.isEmpty)
        #expect(try former.read(at: 0, count: Int(former.size())).allSatisfy { $0 == 0 })
        bench.crash(seed: seed)
        #expect(bench.unlockFiles.joined().allSatisfy { $0 == 0 })
        let state = StateDirectory(bench.host, "/state")
        #expect(throws: Failure.locked) { try state.loadNode() }
        #expect(throws: Failure.self) { try state.loadNode(slotKey: bench.slotKeys[0]) }
        #expect(try state.readLock().slots.map(\.kind) == [.key, .peers, .key, .peers] && bench.load().wasLocked)
    }

    @Test func `a cluster that is founded with autolock never has a file with its key`() throws {
        let bench = try KeyringBench(isLocked: true)
        #expect(try bench.unlockFiles.isEmpty && bench.load().wasLocked)
    }
}
