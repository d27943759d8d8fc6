import Glibc
import HostAccess

/// Two daemons in one network namespace would fight over the same table and subnets, so one of them has this lock.
///
/// It is a file that only root can open. The file names its last holder, which keeps its claim while it restarts.
enum NetworkLock {
    /// Takes the lock until this process ends.
    ///
    /// - Parameter folder: the daemon's own for its networks.
    static func take(for folder: String) -> Bool {
        let path = "/run/conclave-networks-\(namespace(of: "self") ?? 0).lock"
        let file = unsafe open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600)
        guard file >= 0 else { return false }
        func hasLinks(_ other: String) -> Bool { other != folder && HostPath.facts(of: "\(other)/shared") != nil }
        let holder = SmallFile.text(path) ?? ""
        guard flock(file, LOCK_EX | LOCK_NB) == 0, holder.isEmpty || !hasLinks(holder) else {
            close(file)
            return false
        }
        if holder != folder, ftruncate(file, 0) == 0 { _ = unsafe write(file, folder, folder.utf8.count) }
        return true
    }

    /// The number of a process's network namespace; `nil`: the process is gone.
    static func namespace(of process: String) -> UInt? {
        var facts = stat()
        return unsafe stat("/proc/\(process)/ns/net", &facts) == 0 ? facts.st_ino : nil
    }
}
