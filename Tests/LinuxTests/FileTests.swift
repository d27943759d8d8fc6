import Bytes
import Foundation
import Glibc
import Platform
import TestSupport
import TestTraits
import Testing

@testable import Linux

@Suite struct FileTests {
    private let files = LinuxFiles()
    private func secret(_ text: String) -> SecretBox { SecretBox(SecretBytes(copying: Bytes(utf8: text))) }

    private func count(of secret: consuming SecretBytes?) -> Int? {
        switch consume secret {
        case .some(let secret): secret.count
        case nil: nil
        }
    }

    @Test func `a file is replaced as a whole, with its mode, and nothing is left beside it`() throws {
        let scratch = TemporaryFolder()
        try files.replace(scratch["f"], with: Bytes(utf8: "one, which is longer"), mode: 0o600)
        try files.replace(scratch["f"], with: Bytes(utf8: "two"), mode: 0o640)
        #expect(try files.read(scratch["f"], limit: 3).text == "two")
        #expect(try files.status(scratch["f"])?.mode == 0o640)
        #expect(try files.list(scratch.path) == ["f"])
        #expect {
            _ = try files.read(scratch["f"], limit: 2)
        } throws: {
            ($0 as? SystemError)?.code == EFBIG
        }
        // The last step fails: a directory can't be replaced by a file.
        try files.makeDirectory(scratch["d"], mode: 0o700)
        #expect(throws: SystemError.self) { try files.replace(scratch["d"], with: Bytes(utf8: "x"), mode: 0o600) }
        #expect(try files.list(scratch.path) == ["d", "f"])
    }

    @Test func `reserved bytes take their space, read as zeros, and leave the earlier ones`() throws {
        let scratch = TemporaryFolder()
        try files.replace(scratch["f"], with: [1, 2, 3], mode: 0o600)
        let file = try files.open(scratch["f"], create: false)
        #expect(try file.reserve(3..<1 << 20) && file.size() == 1 << 20)
        #expect(try file.read(at: 0, count: 5) == [1, 2, 3, 0, 0])
        #expect(files.space(of: scratch["f"])?.taken ?? 0 >= 1 << 20)
    }

    @Test func `a mode is never set through a link`() throws {
        let scratch = TemporaryFolder()
        try files.replace(scratch["f"], with: Bytes(utf8: "x"), mode: 0o600)
        #expect(unsafe symlink(scratch["f"], scratch["l"]) == 0)
        #expect(throws: SystemError.self) { try files.setMode(scratch["l"], 0o644) }
        #expect(try files.status(scratch["f"])?.mode == 0o600)
        try files.setMode(scratch["f"], 0o400)
        #expect(try files.status(scratch["f"])?.mode == 0o400)
    }

    @Test func `a lock has one owner, and a refusal names its process ID`() throws {
        let scratch = TemporaryFolder()
        let lock = try files.lock(scratch["lock"])
        let refusal = #expect(throws: SystemError.self) { _ = try files.lock(scratch["lock"]) }
        #expect(refusal?.code == EWOULDBLOCK && "\(refusal!)".contains("process \(getpid())"))
        withExtendedLifetime(lock) {}
    }

    @Test func `a lock ends with its owner`() throws {
        let scratch = TemporaryFolder()
        _ = try files.lock(scratch["lock"])
        #expect(throws: Never.self) { _ = try files.lock(scratch["lock"]) }
    }

    @Test(.needs("mkfs.ext4"), .enabled(if: isRoot, needsRoot))
    func `a lock can be taken on a full disk, and a read-only disk is not reported as another owner`() throws {
        let disk = try ScratchDisk(megabytes: 4)
        let filler = try LinuxFile(disk["filler"], O_RDWR | O_CREAT)
        let block = Bytes([UInt8](repeating: 1, count: 1024))
        var size: UInt64 = 0
        while (try? filler.write(block, at: size)) != nil { size += 1024 }
        filler.close()
        for _ in 0..<2 { _ = try files.lock(disk["lock"]) }
        try disk.unmount()
        try disk.mount(readOnly: true)
        let refusal = #expect(throws: SystemError.self) { _ = try files.lock(disk["lock"]) }
        #expect(refusal?.code == EROFS && refusal?.detail == "Read-only file system")
    }

    @Test(.needs("mkfs.ext4"), .enabled(if: isRoot, needsRoot))
    func `a read-only disk recovers although another namespace had it mounted`() throws {
        let disk = try ScratchDisk(megabytes: 4)
        try disk.unmount()
        try disk.mount(readOnly: true)
        let holder = try Process.run(
            URL(filePath: "/usr/bin/unshare"), arguments: ["--mount", "setsid", "--fork", "sleep", "1"])
        holder.waitUntilExit()
        try disk.unmount()
        try disk.mount()
        #expect(throws: Never.self) { _ = try files.lock(disk["lock"]) }
    }

    @Test(.enabled(if: isRoot, needsRoot))
    func `a secret's file has its owner and mode, and is never replaced`() throws {
        let scratch = TemporaryFolder()
        try files.createSecret(scratch["s"], secret("hunter2"), mode: 0o440, uid: 1234, gid: 2345)
        let status = try files.status(scratch["s"])
        #expect(status?.uid == 1234 && status?.gid == 2345 && status?.mode == 0o440 && status?.size == 7)
        #expect {
            try files.createSecret(scratch["s"], secret("other"), mode: 0o440, uid: 0, gid: 0)
        } throws: {
            ($0 as? SystemError)?.code == EEXIST
        }
    }

    @Test(.enabled(if: isRoot, needsRoot))
    func `the removal of a tree stops at another file system`() throws {
        let scratch = TemporaryFolder()
        try files.makeDirectory(scratch["m"], mode: 0o700)
        try #require(unsafe mount("tmpfs", scratch["m"], "tmpfs", 0, nil) == 0)
        defer { unsafe umount(scratch["m"]) }
        try files.replace(scratch["m/f"], with: Bytes(utf8: "x"), mode: 0o600)
        #expect(throws: SystemError.self) { try files.removeTree(scratch.path) }
        #expect(try files.read(scratch["m/f"], limit: 1).text == "x")
    }

    @Test func `a secret is read whole up to its limit, from a file or a pipe`() throws {
        let scratch = TemporaryFolder()
        try files.replace(scratch["s"], with: Bytes(utf8: "hunter2"), mode: 0o600)
        #expect(count(of: try SecretInput.read(path: scratch["s"], limit: 7)) == 7)
        #expect {
            _ = try SecretInput.read(path: scratch["s"], limit: 6)
        } throws: {
            ($0 as? SystemError)?.code == EFBIG
        }
        #expect(count(of: try SecretInput.read(path: "/dev/null", limit: 6)) == nil)
        let pipe = try Loop().openPipe()
        try StandardOutput.write(Bytes(utf8: "abc"), to: pipe.write.number)
        pipe.write.close()
        #expect(count(of: try SecretInput.read(pipe.read.number, limit: 3)) == 3)
        pipe.read.close()
    }
}
