import Glibc
import HostAccess
import Meanings
import Model

/// The limit on swap space of a process's control groups. Only version 2 has one that holds when the host is short of
/// memory, and engines set it only together with a limit on memory.
package struct SwapLimit {
    /// The group's path, and the folder at which the hierarchy is mounted.
    var path: [String]
    var root = "/sys/fs/cgroup"

    /// Whether the group or one above it has nothing in swap space, and can put nothing there.
    var isSwapless: Bool { path.indices.contains { isZero("max", depth: $0) && isZero("current", depth: $0) } }

    /// Sets the limit of the group that is named after `container` to zero.
    ///
    /// - Returns: the command that tells systemd, which would lift the limit of its scope at the next reload.
    package func forbidSwap(container: String) -> HostCommand? {
        guard let depth = path.firstIndex(where: { $0.contains(container) }) else { return nil }
        let file = unsafe Glibc.open(control("max", depth: depth), O_WRONLY | O_TRUNC | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        guard unsafe write(file, "0\n", 2) == 2, path[depth].hasSuffix(".scope") else { return nil }
        return HostCommand(["systemctl", "set-property", "--runtime", "--", path[depth], "MemorySwapMax=0"])
    }

    private func control(_ name: String, depth: Int) -> String {
        "\(root)/\(path[...depth].joined(separator: "/"))/memory.swap.\(name)"
    }

    private func isZero(_ name: String, depth: Int) -> Bool { SmallFile.text(control(name, depth: depth)) == "0\n" }
}

extension SwapLimit {
    /// `nil`: the process has ended.
    package init?(process pid: Int32) {
        guard let text = SmallFile.text("/proc/\(pid)/cgroup") else { return nil }
        self.init(path: CgroupMembership(parsing: text).unifiedPath)
    }
}
