import Glibc

/// An open folder, through which its entries are reached without following a link.
///
/// Every access below a task's files goes through a `Folder`: a path that is resolved a second time could have been
/// redirected in between.
package struct Folder: ~Copyable {
    /// The folder's descriptor; closed on exec and when this value is destroyed.
    package let descriptor: Int32

    /// Opens `path`, whose last component must be a folder, not a link.
    package init(_ path: String) throws(RunnerError) {
        let opened = unsafe Glibc.open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard opened >= 0 else { throw .system("open \(path)", errno) }
        descriptor = opened
    }

    private init(descriptor: Int32) {
        self.descriptor = descriptor
    }

    deinit {
        close(descriptor)
    }

    /// Opens the subfolder `name`.
    package func folder(_ name: String) throws(RunnerError) -> Folder {
        let opened = unsafe openat(descriptor, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard opened >= 0 else { throw .system("open \(name)", errno) }
        return Folder(descriptor: opened)
    }

    /// Creates the folder `name` unless it exists, and sets its mode regardless of the umask.
    package func makeFolder(_ name: String, mode: mode_t) throws(RunnerError) {
        guard unsafe mkdirat(descriptor, name, 0o700) == 0 || errno == EEXIST else {
            throw .system("make \(name)", errno)
        }
        let made = try folder(name)
        guard fchmod(made.descriptor, mode) == 0 else { throw .system("chmod \(name)", errno) }
    }

    /// Atomically points the link `name` at `target`, replacing any existing entry.
    package func link(_ name: String, to target: String) throws(RunnerError) {
        let temporary = "..new"
        _ = unsafe unlinkat(descriptor, temporary, 0)
        guard unsafe symlinkat(target, descriptor, temporary) == 0 else { throw .system("link \(name)", errno) }
        guard unsafe renameat(descriptor, temporary, descriptor, name) == 0 else {
            throw .system("rename to \(name)", errno)
        }
    }

    /// The target of the link `name`; `nil`: `name` is not a link.
    package func target(of name: String) -> String? {
        let bytes = unsafe withUnsafeTemporaryAllocation(of: CChar.self, capacity: Int(PATH_MAX)) { buffer in
            let count = unsafe readlinkat(descriptor, name, buffer.baseAddress!, buffer.count)
            return unsafe count < 0 ? nil : buffer.prefix(count).map { UInt8(truncatingIfNeeded: $0) }
        }
        return bytes.map { String(decoding: $0, as: UTF8.self) }
    }

    /// Removes the entry `name`, which must not be a folder.
    package func unlink(_ name: String) {
        _ = unsafe unlinkat(descriptor, name, 0)
    }

    /// Removes the empty folder `name`.
    package func removeFolder(_ name: String) {
        _ = unsafe unlinkat(descriptor, name, AT_REMOVEDIR)
    }

    /// The kind of an entry.
    package enum Kind {
        case file, folder, link, other
    }

    /// The entries by name, in ascending order; none if the folder can't be read.
    package func entries() -> [(name: String, kind: Kind)] { listedEntries() ?? [] }

    /// `nil`: the folder can't be read.
    package func listedEntries() -> [(name: String, kind: Kind)]? {
        // A stream owns its descriptor, so it gets a fresh one, positioned at the first entry.
        let copy = unsafe openat(descriptor, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard copy >= 0 else { return nil }
        guard let stream = unsafe fdopendir(copy) else {
            close(copy)
            return nil
        }
        defer { unsafe closedir(stream) }
        var found: [(name: String, kind: Kind)] = []
        while true {
            errno = 0
            guard let entry = unsafe readdir(stream) else { break }
            let name = unsafe withUnsafePointer(to: &entry.pointee.d_name) { pointer in
                unsafe pointer.withMemoryRebound(to: CChar.self, capacity: 256) { unsafe String(cString: $0) }
            }
            guard name != ".", name != ".." else { continue }
            found.append((name, kind(of: name)))
        }
        guard errno == 0 else { return nil }
        return found.sorted { $0.name < $1.name }
    }

    private func kind(of name: String) -> Kind {
        var facts = stat()
        guard unsafe fstatat(descriptor, name, &facts, AT_SYMLINK_NOFOLLOW) == 0 else { return .other }
        return switch facts.st_mode & S_IFMT {
        case S_IFREG: .file
        case S_IFDIR: .folder
        case S_IFLNK: .link
        default: .other
        }
    }
}
