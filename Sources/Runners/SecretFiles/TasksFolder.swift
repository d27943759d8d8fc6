import Glibc
import HostAccess

/// The folder below which each task has its in-memory file system: `<run>/tasks`.
///
/// The folder is mounted on itself and marked unbindable, which implies private: mounts below it appear in no other
/// existing namespace, and no plain bind mount of the host's root includes them. A sandbox's own namespace is a copy
/// that has all of them; the helper's `start` unmounts the other tasks' files there.
package enum TasksFolder {
    private static let bind = UInt(4096)
    private static let unbindable = UInt(1 << 17)

    /// Creates `folder` and marks it unbindable; a second call changes nothing.
    package static func open(_ folder: String) throws(RunnerError) {
        let code = ContainerLabel.ofHost.labelling { unsafe mkdir(folder, 0o700) == 0 ? 0 : errno }
        guard code == 0 || code == EEXIST else { throw .system("make \(folder)", code) }
        guard unsafe chmod(folder, 0o700) == 0 else { throw .system("chmod \(folder)", errno) }
        if MountTable.current()?.last(at: folder) == nil {
            guard unsafe mount(folder, folder, nil, bind, nil) == 0 else { throw .system("bind \(folder)", errno) }
        }
        guard unsafe mount(nil, folder, nil, unbindable, nil) == 0 else {
            throw .system("make \(folder) unbindable", errno)
        }
    }

    /// Unmounts `folder` if no task is left below it.
    package static func close(_ folder: String) {
        guard let opened = try? Folder(folder), opened.entries().isEmpty else { return }
        _ = unsafe umount2(folder, MemoryMount.detach)
    }
}
