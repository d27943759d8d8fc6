import Bytes
import Linux
import Membership
import Model
import Platform
import Sealing
import TestSupport
import Testing

@testable import Node

/// A restored log replaces the old log once the new identity is saved, wherever a crash interrupts.
@Suite struct ForcedClusterTests {
    private let folder = TemporaryFolder()
    private let linux = LinuxEnvironment()
    private let old: NodeIdentity
    private let new: NodeIdentity

    init() throws {
        var generator = linux.makeGenerator()
        let (identity, keyring) = ClusterBootstrap.createCluster(
            name: "m1", address: "192.0.2.1:7377", at: linux.time.wallClock, from: &generator)
        old = identity
        var next = identity
        next.incarnation = Incarnation(random: &generator)
        new = next
        let state = StateDirectory(linux, folder["state"])
        try state.openAndLock()
        try state.createNode(identity, keyring)
        for name in ["log", "snapshots"] { try put("old", "state/\(name)") }
        let waiting = try StateDirectory.prepareLogFolders(linux.files, folder["state"], next.incarnation)
        try linux.files.replace("\(waiting.log)/new", with: [1], mode: 0o600)
        try linux.files.replace("\(waiting.snapshots)/new", with: [1], mode: 0o600)
    }

    private func put(_ name: String, _ path: String) throws {
        try linux.files.replace(folder["\(path)/\(name)"], with: [1], mode: 0o600)
    }

    private func names() throws -> [[String]] {
        try ["log", "snapshots"].map { try linux.files.list(folder["state/\($0)"]) }
    }

    private func start() throws -> NodeIdentity? { try StateDirectory(linux, folder["state"]).loadNode()?.0 }

    @Test func `without the new identity the old log stays`() throws {
        #expect(try start() == old)
        #expect(try names() == [["old"], ["old"]])
        #expect(try linux.files.list(folder["state"]).allSatisfy { !$0.hasPrefix("begin-") })
    }

    @Test func `an identity too large to load does not replace the old one`() throws {
        var large = new
        large.name = String(repeating: "x", count: 1 << 20)
        #expect(throws: SystemError.self) { try StateDirectory(linux, folder["state"]).save(large) }
        #expect(try start() == old)
    }

    @Test(arguments: 0..<4)
    func `with the new identity the new log is in place, even after a crash at any step`(step: Int) throws {
        let state = folder["state"]
        try StateDirectory(linux, state).save(new)
        let waiting = "\(state)/begin-\(new.incarnation)"
        if step > 0 { try linux.files.removeTree("\(state)/log") }
        if step > 1 { try linux.files.rename("\(waiting)/log", to: "\(state)/log") }
        if step > 2 { try linux.files.removeTree("\(state)/snapshots") }
        for _ in 0..<2 {
            #expect(try start() == new)
            #expect(try names() == [["new"], ["new"]])
        }
        #expect(try linux.files.list(state).allSatisfy { !$0.hasPrefix("begin-") })
    }
}
