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
        guard flock(file, LOCK_EX | LOCK_NB) == 0, holder.isEmpty || !hasLinks(holder),
            takeEarlierLock() || !DaemonRegistry().paths().contains(where: { hasLinks("\($0)/network") })
        else {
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

    /// The lock of 0.8.0, an abstract socket. Any user can bind that, so its holder counts only if it has made links.
    private static func takeEarlierLock() -> Bool {
        let socket = Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: "\0conclave-networks".utf8) }
        let isBound = unsafe withUnsafePointer(to: &address) {
            unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe bind(socket, $0, socklen_t(MemoryLayout<sockaddr_un>.size)) == 0
            }
        }
        if !isBound { close(socket) }
        return isBound
    }
}
