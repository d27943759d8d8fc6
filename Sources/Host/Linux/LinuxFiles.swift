import Bytes
import CLinux
import Glibc
import Meanings
import Model
import Platform
import Wire

/// Files by path on the host.
package final class LinuxFiles: Files {
    package init() {}

    private func checkResult(_ result: Int32, _ operation: String, _ path: String) throws(SystemError) {
        guard result == 0 else { throw SystemError(operation, path, code: errno) }
    }

    package func read(_ path: String, limit: Int) throws(SystemError) -> Bytes {
        // Reads one byte more than allowed, to detect a longer file; kernel files don't report a size.
        let content = try readStart(of: path, count: limit + 1)
        guard content.count <= limit else { throw SystemError("read", path, code: EFBIG) }
        return content
    }

    package func readStart(of path: String, count: Int) throws(SystemError) -> Bytes {
        // Opened non-blocking: the path may be a pipe without a writer, which must fail to read instead of hanging.
        try LinuxFile(path, O_RDONLY | O_NONBLOCK).read(at: 0, count: count)
    }

    package func replace(_ path: String, with content: Bytes, mode: UInt32) throws(SystemError) {
        // Two writers of one path, threads or processes, must not write into one file.
        let temporary = path + ".new-" + String(UInt64.random(in: 0 ... .max), radix: 36)
        let file = try LinuxFile(temporary, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW)
        do throws(SystemError) {
            try file.write(content, at: 0)
            try checkResult(fchmod(file.descriptor, mode), "set the mode of", temporary)
            try checkResult(fsync(file.descriptor), "synchronise", temporary)
            try rename(temporary, to: path)
        } catch {
            _ = try? remove(temporary)
            throw error
        }
        try syncDirectory(parent(path))
    }

    package func createSecret(_ path: String, _ content: SecretBox, mode: UInt32, uid: UInt32, gid: UInt32)
        throws(SystemError)
    {
        let file = try LinuxFile(path, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW)
        do throws(SystemError) {
            try unsafe content.borrow { (bytes) throws(SystemError) in try unsafe file.write(bytes, at: 0) }
            try checkResult(fchown(file.descriptor, uid, gid), "set the owner of", path)
            try checkResult(fchmod(file.descriptor, mode), "set the mode of", path)
        } catch {
            // A partly written secret must not be left behind.
            _ = try? remove(path)
            throw error
        }
    }

    package func makeDirectory(_ path: String, mode: UInt32) throws(SystemError) {
        try checkResult(unsafe mkdir(path, 0o700), "make the directory", path)
        try setMode(path, mode)
    }

    package func list(_ path: String) throws(SystemError) -> [String] {
        guard let directory = unsafe opendir(path) else { throw SystemError("list", path, code: errno) }
        defer { unsafe closedir(directory) }
        var names: [String] = []
        while let entry = unsafe readdir(directory) {
            let name = unsafe String(cString: cl_entry_name(entry))
            if name != ".", name != ".." { names.append(name) }
        }
        return names.sorted()
    }

    package func space(of path: String) -> (taken: UInt64, free: UInt64)? {
        var file = stat()
        var disk = statvfs()
        guard unsafe lstat(path, &file) == 0, unsafe statvfs(path, &disk) == 0 else { return nil }
        let free = UInt64(disk.f_bavail).multipliedReportingOverflow(by: UInt64(disk.f_frsize))
        // A file system without a size limit reports zero blocks.
        return (UInt64(file.st_blocks) * 512, disk.f_blocks == 0 || free.overflow ? .max : free.partialValue)
    }

    package func diskUsage(at path: String) -> DiskUsage? {
        var file = stat()
        var disk = statvfs()
        guard unsafe stat(path, &file) == 0, unsafe statvfs(path, &disk) == 0, disk.f_blocks > 0,
            disk.f_flag & UInt(ST_RDONLY) == 0
        else { return nil }
        func bytes(_ blocks: UInt) -> UInt64 {
            let product = UInt64(blocks).multipliedReportingOverflow(by: UInt64(disk.f_frsize))
            return product.overflow ? .max : product.partialValue
        }
        return DiskUsage(
            device: UInt64(file.st_dev),
            bytes: (bytes(disk.f_blocks - min(disk.f_bfree, disk.f_blocks)), bytes(disk.f_bavail)),
            inodes: (UInt64(disk.f_files - min(disk.f_ffree, disk.f_files)), UInt64(disk.f_favail)))
    }

    package func status(_ path: String) throws(SystemError) -> FileStatus? {
        var status = stat()
        guard unsafe lstat(path, &status) == 0 else {
            if errno == ENOENT || errno == ENOTDIR { return nil }
            throw SystemError("inspect", path, code: errno)
        }
        let kind: FileStatus.Kind =
            switch status.st_mode & S_IFMT {
            case S_IFREG: .file
            case S_IFDIR: .directory
            case S_IFLNK: .link
            case S_IFSOCK: .socket
            default: .other
            }
        return FileStatus(
            kind: kind, mode: status.st_mode & 0o7777, uid: status.st_uid, gid: status.st_gid,
            size: UInt64(status.st_size))
    }

    package func examinePlace(_ path: String) -> PlaceFacts {
        var facts = PlaceFacts { $0.name = path }
        var found = cl_place()
        let error = unsafe cl_examine_place(path, &found)
        facts.exists = error != -ENOENT && error != -ENOTDIR
        guard error == 0 else { return facts }
        facts.isFile = found.is_file != 0
        facts.hasContent = found.has_content != 0
        facts.isElsewhere = found.is_elsewhere != 0 || facts.isFile && path.hasPrefix("/etc/")
        facts.isShare = found.is_share != 0
        // Editors replace a file, and it stays the same data.
        facts.identity = facts.isFile ? 1 : found.birth
        return facts
    }

    package func isOtherFile(_ source: String, than target: String, of pid: UInt32) -> Bool {
        unsafe cl_is_other_file(source, "/proc/\(pid)/root", target) == 1
    }

    package func takeRights(uid: UInt32, gid: UInt32, groups: [UInt32]) -> Bool {
        unsafe cl_read_files_as(uid, gid, groups, groups.count) == 0
    }

    @discardableResult
    package func remove(_ path: String) throws(SystemError) -> Bool {
        guard let found = try status(path) else { return false }
        try checkResult(found.kind == .directory ? unsafe rmdir(path) : unsafe unlink(path), "remove", path)
        return true
    }

    package func removeTree(_ path: String) throws(SystemError) {
        var top = stat()
        guard unsafe lstat(path, &top) == 0 else { return }
        try removeTree(path, device: UInt64(top.st_dev))
    }

    private func removeTree(_ path: String, device: UInt64) throws(SystemError) {
        var found = stat()
        try checkResult(unsafe lstat(path, &found), "inspect", path)
        // Only folders are compared: on overlayfs a file has the device of its layer. A mounted file can't be removed.
        if found.st_mode & S_IFMT == S_IFDIR {
            guard UInt64(found.st_dev) == device else { throw SystemError("remove", path, code: EXDEV) }
            for name in try list(path) { try removeTree(path + "/" + name, device: device) }
        }
        try remove(path)
    }

    package func rename(_ from: String, to: String) throws(SystemError) {
        try checkResult(unsafe Glibc.rename(from, to), "rename", from)
    }

    func setMode(_ path: String, _ mode: UInt32) throws(SystemError) {
        try checkResult(unsafe fchmodat(AT_FDCWD, path, mode, AT_SYMLINK_NOFOLLOW), "set the mode of", path)
    }

    package func syncDirectory(_ path: String) throws(SystemError) {
        let directory = try LinuxFile(path, O_RDONLY | O_DIRECTORY)
        try checkResult(fsync(directory.descriptor), "synchronise", path)
    }

    package func open(_ path: String, create: Bool) throws(SystemError) -> any OpenFile {
        try LinuxFile(path, O_RDWR | O_NOFOLLOW | (create ? O_CREAT : 0))
    }

    package func lock(_ path: String) throws(SystemError) -> any FileLock {
        // The folder's lock holds even if the file is removed.
        let folder = try LinuxFile(parent(path), O_RDONLY | O_DIRECTORY)
        let file = try LinuxFile(path, O_RDWR | O_CREAT | O_NOFOLLOW)
        for descriptor in [folder.descriptor, file.descriptor] where !takeLock(descriptor) {
            guard errno == EWOULDBLOCK else { throw SystemError("lock", path, code: errno) }
            let owner = (try? file.read(at: 0, count: 32).text) ?? ""
            throw SystemError(
                "lock", path, code: EWOULDBLOCK, detail: "held by \(owner.isEmpty ? "a process" : "process \(owner)")")
        }
        // The process ID is only informative: the lock works on a full disk too.
        let owner = Bytes(utf8: "\(getpid())")
        if (try? file.write(owner, at: 0)) != nil { try? file.truncate(UInt64(owner.count)) }
        return LinuxLock(folder, file)
    }

    /// Takes a lock, retrying briefly: a child that the last owner was spawning holds its locks until the exec.
    private func takeLock(_ descriptor: Int32) -> Bool {
        for _ in 0..<20 {
            if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return true }
            guard errno == EWOULDBLOCK else { return false }
            usleep(10_000)
        }
        errno = EWOULDBLOCK
        return false
    }

    private func parent(_ path: String) -> String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }
}

/// A file by its descriptor. The owner must use it from one thread at a time.
final class LinuxFile: OpenFile, @unchecked Sendable {
    var descriptor: Descriptor { owned.number }
    private let owned: OwnedDescriptor
    private let path: String

    init(_ path: String, _ flags: Int32) throws(SystemError) {
        self.path = path
        let result = unsafe Glibc.open(path, flags | O_CLOEXEC, 0o600)
        guard result >= 0 else { throw SystemError("open", path, code: errno) }
        owned = OwnedDescriptor(result)
    }

    func close() { owned.close() }

    func size() throws(SystemError) -> UInt64 {
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else { throw SystemError("inspect", path, code: errno) }
        return UInt64(status.st_size)
    }

    func read(at offset: UInt64, count: Int) throws(SystemError) -> Bytes {
        var all: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: min(count, 1 << 20))
        // The data may be a key. The caller wipes the result, but knows nothing of this buffer.
        defer { Bytes(buffer).wipe() }
        while all.count < count {
            let wanted = min(buffer.count, count - all.count)
            let got = unsafe pread(descriptor, &buffer, wanted, off_t(offset) + off_t(all.count))
            if got < 0 && errno == EINTR { continue }
            guard got >= 0 else { throw SystemError("read", path, code: errno) }
            if got == 0 { break }
            if got == count { swap(&all, &buffer) } else { all += buffer[..<got] }
        }
        return Bytes(all)
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: UInt64) throws(SystemError) {
        var done = 0
        while done < bytes.count {
            let base = unsafe bytes.baseAddress!.advanced(by: done)
            let count = unsafe pwrite(descriptor, base, bytes.count - done, off_t(offset) + off_t(done))
            if count < 0 && errno == EINTR { continue }
            guard count > 0 else { throw SystemError("write", path, code: count < 0 ? errno : ENOSPC) }
            done += count
        }
    }

    func reserve(_ range: Range<Int>) throws(SystemError) -> Bool {
        let code = posix_fallocate(descriptor, off_t(range.lowerBound), off_t(range.count))
        if [EOPNOTSUPP, EINVAL, EINTR].contains(code) { return false }
        guard code == 0 else { throw SystemError("extend", path, code: code) }
        return true
    }

    func sync() throws(SystemError) {
        guard fdatasync(descriptor) == 0 else { throw SystemError("synchronise", path, code: errno) }
    }

    func truncate(_ bytes: UInt64) throws(SystemError) {
        guard ftruncate(descriptor, off_t(bytes)) == 0 else { throw SystemError("cut", path, code: errno) }
    }
}

/// A lock that ends with its descriptor.
final class LinuxLock: FileLock, @unchecked Sendable {
    private let files: [LinuxFile]
    init(_ files: LinuxFile...) { self.files = files }
}
