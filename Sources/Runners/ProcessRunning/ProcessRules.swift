import HostAccess
import Meanings
import Model
import Platform
import Text

/// The features that a host program can't have, and the paths that it must not see.
struct ProcessRules {
    /// All paths that lead to directories of daemons, or to a procfs.
    let masks: [String]
    /// The one path below the masks that the task may mount.
    var gatewaySocket: String?
    var bindGuard: BindGuard?

    /// - Throws: an error that names the unsupported feature and the reason.
    func checkSpec(_ spec: TaskSpec) throws(SystemError) {
        let program = spec.program ?? ProgramSpec()
        let asked: [(what: String, isAsked: Bool)] = [
            ("a terminal of its own", program.terminal),
            ("an open standard input", program.openInput && !spec.isAttached),
            ("its own process 1", program.usesInit == false),
            ("a capability", !program.capabilitiesAdded.isEmpty),
            ("a ulimit of this type", ResourceLimits.options(program.ulimits) == nil),
        ]
        for (what, isAsked) in asked where isAsked { throw Self.error("a host program can't have \(what)") }
        _ = try checkedMounts(program.mounts)
    }

    private static func error(_ detail: String) -> SystemError { SystemError("start a task", detail: detail) }

    private static let taken = LaunchLimits.reservedPaths

    /// The mounts, with sources and targets as `HostPath` resolves them; outer ones first, as an engine orders them.
    ///
    /// - Throws: an error that names the refused mount and the reason.
    func checkedMounts(_ mounts: [Mount]) throws(SystemError) -> [Mount] {
        var all: [Mount] = []
        for var mount in mounts.sorted(by: { $0.target.pathParts.count < $1.target.pathParts.count }) {
            mount.target = try Self.target(mount.target, after: all)
            all.append(try withCheckedSource(mount))
        }
        return all
    }

    private static func target(_ path: String, after earlier: [Mount]) throws(SystemError) -> String {
        let refusal = "nothing can be mounted at \(path)"
        let target: String
        do { target = try HostPath.resolve(path, covered: taken + ["/tmp", "/run"] + earlier.map(\.target)) } catch {
            throw Self.error("\(refusal): \(error)")
        }
        guard target != "/", !taken.contains(where: { MountTable.relativePath(of: target, below: $0) != nil }) else {
            throw error("\(refusal): the sandbox reserves that path")
        }
        if let hidden = (taken + earlier.map(\.target)).first(where: {
            MountTable.relativePath(of: $0, below: target) != nil
        }) {
            throw error("\(refusal): it would hide \(hidden)")
        }
        return target
    }

    func withCheckedSource(_ mount: Mount) throws(SystemError) -> Mount {
        switch mount.type {
        case .tmpfs: return mount
        case .bind:
            guard mount.propagation.isEmpty || mount.propagation == "rprivate" else {
                throw Self.error("a host program supports only rprivate mount propagation, not \(mount.propagation)")
            }
            let source: String
            do { source = try HostPath.resolve(mount.source, covered: masks, writable: bindGuard?.writable) } catch {
                throw Self.error("\(mount.source) can't be mounted: \(error)")
            }
            guard HostPath.facts(of: source) != nil else {
                throw Self.error("\(mount.source) does not exist on this node")
            }
            let isShown = (masks + [DaemonRegistry.standard]).contains {
                MountTable.relativePath(of: $0, below: source) != nil
                    || MountTable.relativePath(of: source, below: $0) != nil
            }
            guard !isShown || source == gatewaySocket else {
                throw Self.error(
                    "\(mount.source) would expose a daemon's own directory or the host's processes to the task")
            }
            var checked = mount
            checked.source = source
            return checked
        default: throw Self.error("a host program can't have a volume: only containers can")
        }
    }
}
