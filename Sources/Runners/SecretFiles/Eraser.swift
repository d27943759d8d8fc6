import Glibc
import HostAccess
import Meanings
import Model

/// Overwrites files in an in-memory file system.
package enum Eraser {
    /// Deeper than any path that a task's file may have.
    private static let maxDepth = FileLocation.maxParts + 8

    /// Overwrites every file below `folder` with zeros, in place, and follows no link.
    static func overwrite(_ folder: borrowing Folder, depth: Int) {
        for (name, kind) in folder.entries() {
            switch kind {
            case .file: overwrite(name, in: folder)
            case .folder where depth < maxDepth:
                if let inner = try? folder.folder(name) { overwrite(inner, depth: depth + 1) }
            case .folder, .link, .other: break
            }
        }
    }

    /// Removes every entry below `folder`.
    package static func remove(_ folder: borrowing Folder, depth: Int = 0) {
        for (name, kind) in folder.entries() {
            switch kind {
            case .file: removeFile(name, in: folder)
            case .folder where depth < maxDepth:
                if let inner = try? folder.folder(name) { remove(inner, depth: depth + 1) }
                folder.removeFolder(name)
            case .folder, .link, .other: folder.unlink(name)
            }
        }
    }

    /// Removes one name of a file, and overwrites the file if that was its last name.
    ///
    /// A file that a reader still has open keeps its bytes until it is closed: zeros in place of a password would be
    /// worse than an old password.
    package static func removeFile(_ name: String, in folder: borrowing Folder) {
        var facts = stat()
        _ = unsafe fstatat(folder.descriptor, name, &facts, AT_SYMLINK_NOFOLLOW)
        guard facts.st_nlink <= 1 else { return folder.unlink(name) }
        // A task that holds a lease on its own file would block the open, and the daemon's loop with it.
        let file = unsafe openat(folder.descriptor, name, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        folder.unlink(name)
        guard file >= 0 else { return }
        // A task that opens the file during our lease causes a signal. SIGIO would end the daemon; SIGURG is ignored.
        _ = fcntl(file, setSignal, SIGURG)
        // A write lease is granted only if no other descriptor has the file open.
        if fcntl(file, setLease, F_WRLCK) == 0 { zero(file) }
        close(file)
    }

    private static let setSignal: Int32 = 10
    private static let setLease: Int32 = 1024

    private static func overwrite(_ name: String, in folder: borrowing Folder) {
        // A task may have passed a descriptor with a lease on to another task.
        let file = unsafe openat(folder.descriptor, name, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        guard file >= 0 else { return }
        zero(file)
        close(file)
    }

    private static func zero(_ file: Int32) {
        let zeros = [UInt8](repeating: 0, count: 65_536)
        let end = Int(lseek(file, 0, SEEK_END))
        var done = 0
        while done < end {
            let put = unsafe pwrite(file, zeros, min(zeros.count, end - done), off_t(done))
            guard put > 0 else { return }
            done += put
        }
    }
}
