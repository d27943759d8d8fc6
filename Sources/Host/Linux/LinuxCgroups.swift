import Glibc
import Platform

/// Control groups named `conclave/NAME` below the top of every hierarchy that limits or kills.
///
/// They are outside the daemon's own group, so that tasks outlive the daemon however it was started. `conclave` itself
/// is made with the first group and removed with the last; several daemons of a host share it.
package final class LinuxCgroups: Cgroups {
    private let host: CgroupLayout
    static let parent = "conclave"
    /// How often creation is tried: another daemon may remove the common parent between its creation and its use.
    private static let attempts = 16

    package convenience init() { self.init(CgroupLayout()) }

    init(_ host: CgroupLayout) { self.host = host }

    package var layout: String { host.name }

    package func makeCgroup(_ name: String, _ limits: TaskLimits) throws(SystemError) -> any Cgroup {
        Self.checkGroupName(name)
        var directories: [(top: String, path: String)] = []
        for top in host.tops {
            switch makeDirectory(name, below: top) {
            case .success(let path): directories.append((top, path))
            case .failure(let error):
                // A hierarchy that can't be written is an error only if a limit needs it.
                if error.code == EROFS || error.code == EACCES || error.code == EPERM { continue }
                LinuxCgroup(name, host, directories).abandon()
                throw error
            }
        }
        let group = LinuxCgroup(name, host, directories)
        guard !group.isPopulated() else { throw SystemError("make the control group", name, code: EEXIST) }
        do throws(SystemError) { try group.applyLimits(limits) } catch {
            group.abandon()
            throw error
        }
        return group
    }

    package func findCgroup(_ name: String) -> (any Cgroup)? {
        Self.checkGroupName(name)
        var directories: [(top: String, path: String)] = []
        for top in host.tops {
            let path = "\(top)/\(Self.parent)/\(name)"
            if unsafe access(path, F_OK) == 0 { directories.append((top, path)) }
        }
        return directories.isEmpty ? nil : LinuxCgroup(name, host, directories)
    }

    private static func checkGroupName(_ name: String) {
        let parts = name.split(separator: "/", omittingEmptySubsequences: false)
        precondition(
            parts.count <= 2 && parts.allSatisfy { !$0.isEmpty && $0 != "." && $0 != ".." },
            "a control group's name has one or two parts, not \(parts.count), and none is empty or dots")
    }

    private func makeDirectory(_ name: String, below top: String) -> Result<String, SystemError> {
        let parts = [Self.parent] + name.split(separator: "/").map(String.init)
        var code: Int32 = 0
        for _ in 0..<Self.attempts {
            var path = top
            code = 0
            for part in parts {
                // Each group enables the controllers for the level below it.
                if top == host.unified { delegate(path) }
                path += "/" + part
                if unsafe mkdir(path, 0o755) != 0, errno != EEXIST {
                    code = errno
                    break
                }
            }
            if code == 0 { return .success(path) }
            if code != ENOENT { break }
        }
        return .failure(SystemError("make the control group", name, code: code))
    }

    /// Enables each controller separately, so that one refusal does not affect the others. A missing one shows up when
    /// a limit is set.
    private func delegate(_ path: String) {
        for each in ["cpu", "memory", "pids"] where host.unifiedControllers.contains(each) {
            _ = writeControl(path + "/cgroup.subtree_control", "+" + each)
        }
    }
}
