import Glibc
import HostAccess

/// The parts of `/run` that a program needs to resolve names.
package enum NameResolution {
    /// The sockets and files of resolvers and the name service cache; whole folders, since their files get replaced.
    private static let known = ["/run/nscd", "/run/resolvconf", "/run/systemd/resolve"]

    /// The folders to show, sorted: the known ones that exist, and the one that `/etc/resolv.conf` leads to.
    package static func paths() -> [String] {
        var all = Set(known.filter { isFolder($0) })
        if let target = resolved("/etc/resolv.conf"), let slash = target.lastIndex(of: "/") {
            let folder = String(target[..<slash])
            if folder.hasPrefix("/run/"), isFolder(folder) { all.insert(folder) }
        }
        return all.sorted()
    }

    package static func isFolder(_ path: String) -> Bool {
        HostPath.facts(of: path).map { $0.st_mode & S_IFMT } == S_IFDIR
    }

    /// `path` with every link followed; `nil`: the path does not exist.
    package static func resolved(_ path: String) -> String? {
        guard let full = unsafe realpath(path, nil) else { return nil }
        defer { unsafe free(full) }
        return unsafe String(cString: full)
    }
}
