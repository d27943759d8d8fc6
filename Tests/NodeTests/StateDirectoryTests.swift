import Bytes
import Glibc
import Linux
import Managing
import Membership
import Model
import Platform
import RaftLog
import TestSupport
import TestTraits
import Testing

@testable import Node

/// Each obstacle to a start gets the right failure: an operator acts on its message, and systemd on its exit code.
@Suite struct StateDirectoryTests {
    private let linux = LinuxEnvironment()

    private func refusal(_ path: String) -> Failure? {
        do throws(Failure) {
            let state = StateDirectory(linux, path)
            try state.openAndLock()
            _ = try state.loadNode()
            return nil
        } catch {
            return error
        }
    }

    /// Creates a node's state directory at `path`.
    private func begin(_ path: String) throws {
        var generator = linux.makeGenerator()
        let (identity, keyring) = ClusterBootstrap.createCluster(
            name: "m1", address: "192.0.2.1:7377", at: linux.time.wallClock, from: &generator)
        let state = StateDirectory(linux, path)
        try state.openAndLock()
        try state.createNode(identity, keyring)
    }

    @Test func `another daemon's directory is a conflict`() throws {
        let folder = TemporaryFolder("state")
        let state = StateDirectory(linux, folder.path)
        try state.openAndLock()
        #expect(refusal(folder.path)?.code == .conflict)
        withExtendedLifetime(state) {}
    }

    @Test(.needs("mkfs.ext4"), .enabled(if: geteuid() == 0, "needs root: mounts a disk"))
    func `a failing or read-only disk is a temporary failure`() throws {
        let disk = try ScratchDisk()
        try begin(disk.path)
        try disk.fail()
        let failed = try #require(refusal(disk.path))
        #expect(failed.code.exitCode == 1 && failed.why.contains("LOCK: Input/output error"), "\(failed)")
        try disk.unmount()
        try disk.mount(readOnly: true)
        let refused = try #require(refusal(disk.path))
        #expect(refused.code.exitCode == 1 && refused.why.contains("LOCK: Read-only file system"), "\(refused)")
        try disk.unmount()
        try disk.mount()
        #expect(refusal(disk.path) == nil)
    }

    @Test(arguments: ["keyring", "unlock"])
    func `a damaged or missing key file is an integrity failure`(_ name: String) throws {
        let folder = TemporaryFolder("state")
        try begin(folder.path)
        for path in [folder[name], folder["\(name).copy"]] {
            try linux.files.replace(path, with: Bytes(utf8: "?"), mode: 0o600)
        }
        #expect(refusal(folder.path)?.code == .integrity)
        for path in [folder[name], folder["\(name).copy"]] { try linux.files.remove(path) }
        #expect(refusal(folder.path)?.code == .integrity)
    }

    @Test(arguments: ["keyring", "unlock", "identity"], ["", ".copy"])
    func `either copy of a file is enough, and repairs the other`(_ name: String, _ which: String) throws {
        let folder = TemporaryFolder("state")
        try begin(folder.path)
        let content = try linux.files.read(folder[name], limit: 1 << 20)
        for change in [Bytes(utf8: "?"), nil] {
            if let change {
                try linux.files.replace(folder[name + which], with: change, mode: 0o600)
            } else {
                try linux.files.remove(folder[name + which])
            }
            #expect(refusal(folder.path) == nil)
            for path in [folder[name], folder["\(name).copy"]] {
                #expect(try linux.files.read(path, limit: 1 << 20) == content, "\(path)")
            }
        }
    }

    @Test func `discarding a node's state leaves no key file behind`() throws {
        let folder = TemporaryFolder("state")
        try begin(folder.path)
        try linux.files.replace(folder["unlock.new-x"], with: [1], mode: 0o600)
        // A hard link to the same key.
        #expect(unsafe link(folder["unlock"], folder["unlock.copy.other"]) == 0)
        let state = StateDirectory(linux, folder.path)
        try state.openAndLock()
        try state.discardNode()
        #expect(try linux.files.list(folder.path) == ["LOCK"])
    }

    @Test func `a flipped bit in any byte of the identity is detected`() throws {
        let folder = TemporaryFolder("state")
        try begin(folder.path)
        let content = try linux.files.read(folder["identity"], limit: 1 << 20).array
        for place in content.indices {
            var spoiled = content
            spoiled[place] ^= 1 << UInt8(place % 8)
            for name in ["identity", "identity.copy"] {
                try linux.files.replace(folder[name], with: Bytes(spoiled), mode: 0o600)
            }
            #expect(refusal(folder.path)?.code == .integrity, "byte \(place)")
        }
        try linux.files.replace(folder["identity"], with: Bytes(content), mode: 0o600)
        #expect(refusal(folder.path) == nil)
    }

    @Test func `a missing identity causes no deletion, unless the node was leaving`() throws {
        let folder = TemporaryFolder("state")
        try begin(folder.path)
        try linux.files.replace(folder["log/seg-1"], with: [1], mode: 0o600)
        let content = try linux.files.read(folder["identity"], limit: 1 << 20)
        for name in ["identity", "identity.copy"] { try linux.files.remove(folder[name]) }
        #expect(refusal(folder.path)?.code == .integrity)
        try linux.files.replace(folder["identity"], with: content, mode: 0o600)
        #expect(refusal(folder.path) == nil)
        #expect(try linux.files.list(folder["log"]) == ["seg-1"])
        // A node that leaves is stopped half-way.
        try linux.files.rename(folder["identity"], to: folder["left"])
        #expect(refusal(folder.path) == nil)
        #expect(try linux.files.list(folder.path) == ["LOCK"])
    }

    @Test func `an interrupted leave is completed even if only the identity's copy existed`() throws {
        let folder = TemporaryFolder("state")
        try begin(folder.path)
        try linux.files.remove(folder["identity"])
        // This is the last key to be wiped, and it is a directory, so the leave fails there.
        try linux.files.makeDirectory(folder["unlock.x"], mode: 0o700)
        try linux.files.replace(folder["unlock.x/y"], with: [1], mode: 0o600)
        do {
            let state = StateDirectory(linux, folder.path)
            try state.openAndLock()
            #expect(throws: SystemError.self) { try state.discardNode() }
        }
        try linux.files.removeTree(folder["unlock.x"])
        #expect(refusal(folder.path) == nil)
        #expect(try linux.files.list(folder.path) == ["LOCK"])
    }

    @Test func `a directory whose lock file was removed still has one owner`() throws {
        let folder = TemporaryFolder("state")
        let state = StateDirectory(linux, folder.path)
        try state.openAndLock()
        try linux.files.remove(folder["LOCK"])
        #expect(refusal(folder.path)?.code == .conflict)
        withExtendedLifetime(state) {}
    }

    @Test func `a disk error in the log is a temporary failure, and a damaged log is not`() {
        let refused = Failure(logError: .failed(file: "seg", code: EROFS), stateDirectory: "/s")
        #expect(refused.code.exitCode == 1 && refused.why == "Read-only file system")
        #expect(Failure(logError: .corrupt(file: "seg", offset: 1), stateDirectory: "/s").code == .integrity)
    }
}
