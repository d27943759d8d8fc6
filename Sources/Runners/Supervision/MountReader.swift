import Bytes
import Glibc
import Masking
import Model

/// Reads the folders and small files below one of a task's mounts, while the task may change them.
///
/// No link is followed, no other file system is entered, and nothing but a folder or a regular file is ever opened for reading.
/// Paths are lists of names below the mount.
final class MountReader {
    enum Reading {
        case logins([SourceVersion])
        case missing
        case unreadable
    }

    /// The mount's path in the task.
    let target: String
    let isFolder: Bool
    private let root: Int32
    private let device: dev_t

    /// `nil`: the source can't be opened.
    init?(source: String, target: String) {
        let opened = unsafe open(source, Self.pathOnly | O_CLOEXEC)
        var facts = stat()
        guard opened >= 0 else { return nil }
        _ = unsafe fstat(opened, &facts)
        self.target = target.hasSuffix("/") ? String(target.dropLast()) : target
        isFolder = facts.st_mode & S_IFMT == S_IFDIR
        root = opened
        device = facts.st_dev
    }

    deinit { close(root) }

    /// `O_PATH`, which Swift's view of the C library lacks.
    private static let pathOnly: Int32 = 0o10_000_000

    func path(of names: [String]) -> String { ([target] + names).joined(separator: "/") }

    /// `nil`: the path is not below this mount.
    func names(of path: String) -> [String]? {
        guard path == target || path.hasPrefix(target + "/") else { return nil }
        let names = path.dropFirst(target.count).split(separator: "/").map(String.init)
        return names.contains("..") ? nil : names
    }

    /// Calls `body` with the open folder. Without that call, the result is the error's number.
    @discardableResult
    func inFolder(_ names: some Sequence<String>, _ body: (Int32) -> Void) -> Int32 {
        var folder = unsafe openat(root, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        for name in names where folder >= 0 {
            let inner = unsafe openat(folder, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
            let error = errno
            close(exchange(&folder, with: inner))
            errno = error
        }
        guard folder >= 0 else { return errno }
        defer { close(folder) }
        var facts = stat()
        guard unsafe fstat(folder, &facts) == 0, facts.st_dev == device else { return EXDEV }
        body(folder)
        return 0
    }

    /// The names of the regular files and of the folders in an open folder, of at most `limit` entries.
    static func entries(of folder: Int32, limit: Int) -> (files: [String], folders: [String]) {
        var found: (files: [String], folders: [String]) = ([], [])
        let copy = fcntl(folder, F_DUPFD_CLOEXEC, 0)
        guard let stream = unsafe fdopendir(copy) else {
            close(copy)
            return found
        }
        defer { unsafe closedir(stream) }
        for _ in 0..<limit {
            guard let entry = unsafe readdir(stream) else { break }
            let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) { pointer in
                unsafe pointer.withMemoryRebound(to: CChar.self, capacity: 256) { unsafe String(validatingCString: $0) }
            }
            guard let name, name != ".", name != ".." else { continue }
            // Some file systems don't say, and then the entry is tried as both.
            let kind = Int(unsafe entry.pointee.d_type)
            if kind == DT_REG || kind == DT_UNKNOWN { found.files.append(name) }
            if kind == DT_DIR || kind == DT_UNKNOWN { found.folders.append(name) }
        }
        return found
    }

    var isEmptyFolder: Bool {
        var isEmpty = false
        inFolder([]) { isEmpty = Self.entries(of: $0, limit: 3) == ([], []) }
        return isEmpty
    }

    /// Reads as much of a file as fits into `buffer`.
    func read(_ names: [String], for sought: SoughtLogins, _ buffer: UnsafeMutableRawBufferPointer) -> Reading {
        guard let name = names.last else { return unsafe Self.read(handle: root, skipsLarge: false, sought, buffer) }
        var reading = Reading.unreadable
        let error = inFolder(names.dropLast()) {
            reading = unsafe Self.read(name, in: $0, skipsLarge: false, sought, buffer)
        }
        return [ENOENT, ENOTDIR, ELOOP].contains(error) ? .missing : reading
    }

    static func read(
        _ name: String, in folder: Int32, skipsLarge: Bool, _ sought: SoughtLogins,
        _ buffer: UnsafeMutableRawBufferPointer
    ) -> Reading {
        let handle = unsafe openat(folder, name, pathOnly | O_NOFOLLOW | O_CLOEXEC)
        guard handle >= 0 else { return errno == ENOENT ? .missing : .unreadable }
        defer { close(handle) }
        return unsafe read(handle: handle, skipsLarge: skipsLarge, sought, buffer)
    }

    /// Opening a device can have effects of its own, so the kind is checked on a handle that opens nothing.
    private static func read(
        handle: Int32, skipsLarge: Bool, _ sought: SoughtLogins, _ buffer: UnsafeMutableRawBufferPointer
    )
        -> Reading
    {
        var facts = stat()
        guard unsafe fstat(handle, &facts) == 0 else { return .unreadable }
        guard facts.st_mode & S_IFMT == S_IFREG, facts.st_size > 0 else { return .missing }
        let isLarge = facts.st_size > buffer.count
        if isLarge, skipsLarge { return .unreadable }
        let file = unsafe open("/proc/self/fd/\(handle)", O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        guard file >= 0 else { return .unreadable }
        defer { close(file) }
        let count = unsafe pread(file, buffer.baseAddress, buffer.count, 0)
        guard count >= 0 else { return .unreadable }
        let logins = unsafe sought.logins(in: UnsafeRawBufferPointer(rebasing: buffer[..<count]))
        return logins.isEmpty && isLarge ? .unreadable : .logins(logins)
    }
}
