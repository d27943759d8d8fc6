import Glibc

extension ContainerLayout {
    /// Checks which folders the container really has: an engine that resolves the secrets folder in a different mount
    /// namespace silently mounts another folder. A folder that can't be inspected, because the program has ended or
    /// changed its root, passes the check.
    func wrongFolderReason(in pid: Int32) -> String? {
        for (ours, theirs) in folders {
            guard let expected = FolderIdentity(ours),
                let found = FolderIdentity("/proc/\(pid)/root\(theirs)")
            else { continue }
            if found != expected {
                return
                    "the container engine mounted the wrong folder at \(theirs): it sees different mounts "
                    + "than this daemon"
            }
        }
        return nil
    }
}

/// Identifies a folder regardless of the paths that lead to it.
private struct FolderIdentity: Equatable {
    var device: UInt
    var inode: UInt

    init?(_ path: String) {
        var facts = stat()
        guard unsafe stat(path, &facts) == 0 else { return nil }
        device = UInt(facts.st_dev)
        inode = UInt(facts.st_ino)
    }
}
