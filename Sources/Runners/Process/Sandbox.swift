import Model

/// The command line of `bwrap` for one task: which namespaces it has, and what of the host it sees.
///
/// The host's root is there, read-only. Private are `/tmp`, `/run`, `/dev`, `/proc` and the paths of `masks`.
/// bwrap runs as root and keeps all capabilities, so its program is always the helper's `init`, and it is told no path
/// of a spec: the helper makes those mounts (`Helper/mounts.h`).
struct Sandbox: Equatable {
    var hostname = ""
    /// Every path to a daemon's folder or to a procfs of the host; each is covered.
    var masks: [String] = []
    /// Folders and sockets of `/run` that looking up names needs; each is shown read-only.
    var runPaths: [String] = []
    var secrets: String?
    var configs: String?
    /// The paths of files that the task sees in place of the host's, by their name in `/etc`.
    var ownFiles: [String: String] = [:]
    /// Folders and files of the host, and memory; as `ProcessRules.checked` returns them.
    var mounts: [Mount] = []
    /// The child's descriptor that bwrap writes its status to.
    var statusDescriptor: Int32
    /// The helper's descriptor, which is inherited.
    var helperDescriptor: Int32
    /// The helper's options for `init`.
    var drop: [String] = []
    /// The program first.
    var command: [String] = []

    /// All words after `bwrap` itself.
    func arguments() -> [String] {
        var words = ["--unshare-pid", "--as-pid-1", "--unshare-ipc", "--unshare-uts"]
        if !hostname.isEmpty { words += ["--hostname", hostname] }
        words += ["--ro-bind", "/", "/"]
        // Before /tmp and /run, so that what these cover anyway does not show up in them.
        for mask in masks where mask != "/proc" { words += ["--perms", "0755", "--tmpfs", mask, "--remount-ro", mask] }
        words += ["--proc", "/proc"]
        // The kernel lets user 0 write there without any capability: `core_pattern` would run a program on the host.
        // bwrap covers other such folders, but asks of this one whether it, not what is in it, is writable.
        words += ["--ro-bind", "/proc/sys", "/proc/sys"]
        words += ["--dev", "/dev", "--perms", "1777", "--tmpfs", "/dev/shm"]
        words += ["--perms", "1777", "--tmpfs", "/tmp", "--perms", "0755", "--tmpfs", "/run"]
        for path in runPaths { words += ["--ro-bind", path, path] }
        if let secrets { words += ["--ro-bind", secrets, "/run/secrets"] }
        if let configs { words += ["--ro-bind", configs, "/run/configs"] }
        // The helper mounts these in /etc, again whenever the host replaces its file.
        var covers: [String] = []
        for (name, path) in ownFiles.sorted(by: { $0.key < $1.key }) {
            words += ["--ro-bind", path, "/dev/.\(name)"]
            covers += ["cover=/etc/\(name)", "with=/dev/.\(name)"]
        }
        words += ["--chdir", "/", "--json-status-fd", String(statusDescriptor), "--"]
        // By descriptor: it needs no place in the sandbox.
        words += ["/proc/self/fd/\(helperDescriptor)", "init"] + targetOptions + covers + drop + ["--"] + command
        return words
    }

    /// The options of the helper's `start` that say what is mounted.
    var sourceOptions: [String] {
        mounts.flatMap { mount -> [String] in
            var words = mount.readOnly ? ["read-only"] : []
            guard mount.type == .tmpfs else { return words + ["bind=\(mount.source)"] }
            if mount.sizeBytes > 0 { words.append("size=\(mount.sizeBytes)") }
            return words + ["memory=\(String(mount.mode == 0 ? 0o1777 : mount.mode, radix: 8))"]
        }
    }

    /// The options of the helper's `init` that say where.
    private var targetOptions: [String] {
        mounts.enumerated().map { place, mount in
            let isNested = mounts[..<place].contains {
                $0.type == .bind && MountTable.rest(of: mount.target, below: $0.target) != nil
            }
            return "\(isNested ? "nested" : "mount")=\(mount.target)"
        }
    }

    /// Whether the way to `path` leads into a mount of the spec, or a task can steer it otherwise.
    func isLeftToSpec(_ path: String) -> Bool {
        guard let place = try? HostPath.resolve(path, covered: mounts.map(\.target)) else { return true }
        return mounts.contains { MountTable.rest(of: place, below: $0.target) != nil }
    }

    /// The paths to mask for `folders`: as they are named, as links resolve, and wherever else their file systems are
    /// mounted; and every procfs. None below another, sorted. `exists` tells which are folders.
    static func masks(for folders: [String], in mounts: MountTable, exists: (String) -> Bool) -> [String] {
        var all = Set(mounts.processViews.filter(exists))
        // What a dead daemon told of, and is gone, is nowhere.
        for folder in folders where exists(folder) {
            for alias in mounts.aliases(of: folder) where alias != "/" && exists(alias) { all.insert(alias) }
        }
        var kept: [String] = []
        for path in all.sorted(by: { ($0.utf8.count, $0) < ($1.utf8.count, $1) })
        where !kept.contains(where: { MountTable.rest(of: path, below: $0) != nil }) {
            kept.append(path)
        }
        return kept.sorted()
    }
}
