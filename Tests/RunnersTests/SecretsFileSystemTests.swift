import Bytes
import Glibc
import Model
import Platform
import Testing

@testable import HostAccess
@testable import SecretFiles

/// These tests mount real file systems, which only user 0 may do.
@Suite(.enabled(if: geteuid() == 0, "mounting needs user 0"))
struct SecretsFileSystemTests {
    let scratch = Scratch()
    let start = Moment(milliseconds: 1_000)

    private func make(capacity: Int = 4 << 20) throws -> SecretsFileSystem {
        try SecretsFileSystem.mount(at: "\(scratch.path)/task", capacity: capacity, demand: .required)
    }

    private func file(_ path: String, _ value: String, uid: UInt32 = 0, mode: UInt32 = 0o400) -> TaskFile {
        TaskFile(path: path, content: secret(value), uid: uid, gid: uid, mode: mode)
    }

    @Test func `a file has its owner, its mode and its value in memory that cannot be swapped`() throws {
        let files = try make()
        try files.replace([file("db", "hello", uid: 103)], in: .secrets, now: start)
        var facts = stat()
        #expect(unsafe stat("\(files.path(of: .secrets))/db", &facts) == 0)
        #expect(facts.st_uid == 103 && facts.st_gid == 103 && facts.st_mode & 0o7777 == 0o400)
        #expect(text("\(files.path(of: .secrets))/db") == "hello")
        #expect(files.protection == .secure)
        let mount = try #require(MountTable.current()?.last(at: files.folder))
        #expect(mount.type == "ramfs" || mount.superOptions.contains("noswap"))
        #expect(MemoryMount.isMounted(at: files.folder) && !MemoryMount.isMounted(at: "\(files.folder)/secrets"))
        files.wipe()
        #expect(MountTable.current()?.last(at: files.folder) == nil)
        #expect(!exists(files.folder) && !MemoryMount.isMounted(at: files.folder))
    }

    @Test func `a set changes as a whole, and names that are gone disappear`() throws {
        let files = try make()
        let folder = files.path(of: .secrets)
        try files.replace([file("a", "a1"), file("sub/dir/b", "b1")], in: .secrets, now: start)
        #expect(text("\(folder)/sub/dir/b") == "b1")
        let old = try Folder("\(folder)/..g1")
        try files.replace([file("a", "a2"), file("c", "c2")], in: .secrets, now: start)
        #expect(text("\(folder)/a") == "a2" && text("\(folder)/c") == "c2")
        #expect(!exists("\(folder)/sub"))
        // A reader that holds the old folder still sees the whole old set.
        #expect(old.entries().map { $0.name } == ["a", "sub"])
        files.wipe()
    }

    @Test func `an old generation is kept for the retention period and then removed`() throws {
        let files = try make()
        let folder = files.path(of: .secrets)
        try files.replace([file("a", "1")], in: .secrets, now: start)
        try files.replace([file("a", "2")], in: .secrets, now: start)
        let due = start + SecretsFileSystem.retention
        #expect(files.collect(now: start) == due)
        #expect(text("\(folder)/..g1/a") == "1")
        #expect(files.collect(now: due) == nil)
        #expect(!exists("\(folder)/..g1"))
        files.wipe()
    }

    @Test func `a reader that has an old file open reads the old value, never zeros`() throws {
        let files = try make()
        let folder = files.path(of: .secrets)
        try files.replace([file("a", "first"), file("b", "other")], in: .secrets, now: start)
        let reader = opened("\(folder)/a", O_RDONLY)
        try files.replace([file("a", "later")], in: .secrets, now: start)
        files.collect(now: start + .seconds(60))
        var buffer = [UInt8](repeating: 0, count: 5)
        #expect(unsafe read(reader, &buffer, 5) == 5)
        #expect(buffer == Array("first".utf8))
        close(reader)
        files.wipe()
    }

    /// A wipe that waited for the lease's end would have overwritten the file.
    @Test func `a wipe does not wait for a reader that holds a lease`() throws {
        let files = try make()
        try files.replace([file("a", "first")], in: .secrets, now: start)
        let reader = opened("\(files.path(of: .secrets))/a", O_RDONLY | O_CLOEXEC)
        defer { close(reader) }
        let (setSignal, setLease): (Int32, Int32) = (10, 1024)
        try #require(fcntl(reader, setSignal, SIGURG) == 0 && fcntl(reader, setLease, F_RDLCK) == 0)
        files.wipe()
        var buffer = [UInt8](repeating: 0, count: 5)
        #expect(unsafe read(reader, &buffer, 5) == 5 && buffer == Array("first".utf8))
    }

    @Test func `a staged generation is not current until it is flipped`() throws {
        let files = try make()
        let folder = files.path(of: .secrets)
        try files.replace([file("a", "1")], in: .secrets, now: start)
        let second = try files.stage([file("a", "2")], in: .secrets, now: start)
        #expect(text("\(folder)/a") == "1" && text("\(folder)/..g\(second)/a") == "2")
        files.discard(second, in: .secrets, now: start)
        #expect(!exists("\(folder)/..g\(second)"))
        let third = try files.stage([file("a", "3")], in: .secrets, now: start)
        try files.flip(to: third, in: .secrets, now: start)
        #expect(text("\(folder)/a") == "3" && files.generation(of: .secrets) == third)
        files.wipe()
    }

    @Test func `a generation whose flip failed takes up no space`() throws {
        let files = try make(capacity: 16 * Generations.pageBytes)
        let folder = files.path(of: .secrets)
        let big = String(repeating: "x", count: 15 * Generations.pageBytes / 2)
        // No link can take the place of a folder.
        #expect(unsafe mkdir("\(folder)/..data", 0o755) == 0)
        for _ in 0..<3 {
            #expect(throws: RunnerError.self) { try files.replace([file("a", big)], in: .secrets, now: start) }
        }
        #expect(unsafe rmdir("\(folder)/..data") == 0)
        try files.replace([file("a", big)], in: .secrets, now: start)
        #expect(text("\(folder)/a") == big && !exists("\(folder)/..g1"))
        files.wipe()
    }

    @Test func `three generations of many small files fit, whatever the size of a page`() throws {
        let small = (0..<600).map { file("f\($0)", "x") }
        let files = try make(capacity: SecretsFileSystem.capacity(for: small))
        for _ in 0..<3 { try files.replace(small, in: .secrets, now: start) }
        #expect(files.usedBytes == 3 * 600 * 2 * Int(getpagesize()) && files.generation(of: .secrets) == 3)
        files.wipe()
    }

    @Test func `a set that does not fit is refused, and the current set stays`() throws {
        let files = try make(capacity: 16 * Generations.pageBytes)
        let big = String(repeating: "x", count: 15 * Generations.pageBytes / 2)
        try files.replace([file("a", big)], in: .secrets, now: start)
        #expect(throws: RunnerError.self) { try files.replace([file("a", big)], in: .secrets, now: start) }
        #expect(text("\(files.path(of: .secrets))/a") == big)
        files.wipe()
    }

    @Test(arguments: ["", "/etc/x", "../x", "a/../b", "a//b", ".", "..data", "..data/x", "a/", "a/..b"])
    func `a path that is not plain is refused`(path: String) throws {
        let files = try make()
        #expect(throws: RunnerError.self) { try files.replace([file(path, "v")], in: .secrets, now: start) }
        #expect(files.usedBytes == 0)
        files.wipe()
    }

    @Test func `another process of the daemon takes over a mounted file system`() throws {
        let first = try make()
        try first.replace([file("a", "1")], in: .secrets, now: start)
        try first.replace([file("a", "2")], in: .secrets, now: start)
        var mounts = MemoryMountTable()
        let adopted = SecretsFileSystem.adopt(at: first.folder, capacity: first.capacity, now: start, in: &mounts)
        let second = try #require(adopted)
        #expect(second.generation(of: .secrets) == 2 && second.usedBytes == first.usedBytes)
        try second.replace([file("a", "3")], in: .secrets, now: start)
        #expect(text("\(second.path(of: .secrets))/a") == "3")
        second.wipe()
        let gone = SecretsFileSystem.adopt(at: first.folder, capacity: first.capacity, now: start, in: &mounts)
        #expect(gone == nil)
    }

    @Test func `a restarted daemon reads the mount table once for all its tasks, and again for a later mount`() throws {
        let folder = "\(scratch.path)/tasks"
        let host = TestHost(cgroups: NoCgroups())
        let tasks = (1...20).map { TaskID(high: 1, low: $0) }
        let earlier = try MemoryTaskFiles(time: host.time, folder: folder)
        defer {
            tasks.forEach(earlier.wipeFiles)
            TasksFolder.close(folder)
        }
        for task in tasks.dropLast() { _ = try earlier.prepareFiles(task, [file("a", "1")], required: true) }
        var reads = 0
        let mounts = MemoryMountTable {
            reads += 1
            return MountTable.current()
        }
        let restarted = try MemoryTaskFiles(time: host.time, folder: folder, mounts: mounts)
        #expect(tasks.compactMap(restarted.adoptFiles).count == 19 && reads == 1)
        _ = try earlier.prepareFiles(tasks[19], [file("a", "1")], required: true)
        #expect(tasks.compactMap(restarted.adoptFiles).count == 20 && reads == 2)
        #expect(tasks.allSatisfy { restarted.protection(of: $0) == .secure })
    }

    @Test func `a sweep wipes only the file systems that belong to no task`() throws {
        let tasks = scratch.folder("tasks")
        try TasksFolder.open(tasks)
        try TasksFolder.open(tasks)
        for name in ["gone", "kept"] {
            let files = try SecretsFileSystem.mount(at: "\(tasks)/\(name)", capacity: 1 << 20, demand: .required)
            try files.replace([file("a", name)], in: .secrets, now: start)
        }
        #expect(SecretsFileSystem.sweep(tasks, keeping: ["kept"]) == ["gone"])
        #expect(text("\(tasks)/kept/secrets/a") == "kept")
        SecretsFileSystem.sweep(tasks, keeping: [])
        TasksFolder.close(tasks)
        #expect(MountTable.current()?.mounts.contains { $0.point.hasPrefix(scratch.path) } == false)
    }
}
