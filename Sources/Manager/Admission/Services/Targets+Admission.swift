import Applying
import Meanings
import Model
import Text

// A *target* is the path at which a task sees a secret or config. Apply checks only its form. A well-formed target can
// still be impossible, such as `/proc`, or leak a secret to the host through a shared mount. The leader refuses those
// here.

extension Targets {
    /// Folders that every container has, or that lead to the task's own files.
    private static let folders =
        ["/proc", "/sys", "/dev"] + FileTree.allCases.flatMap { [$0.folder, "/var" + $0.folder] }

    /// Refuses targets that no node could provide, or only with harm to its host.
    ///
    /// Called before a spec is proposed and never by apply: logs hold specs that older builds accepted.
    ///
    /// - Throws: `invalid`, naming the target.
    package static func admitTargets(_ spec: ServiceSpec?) throws(Failure) {
        guard let task = spec?.task, let program = task.program else { return }
        let references =
            program.secrets.map { (kind: Kind.secret, name: $0.secretName, target: $0.target) }
            + program.configs.map { (kind: Kind.config, name: $0.configName, target: $0.target) }
        let mounts = program.mounts.map { (parts: $0.target.pathParts, mount: $0) }
        var uses: [Use] = []
        for (kind, name, target) in references where target?.isVariable != true {
            // Apply refuses a malformed target, in Swarm's words.
            guard let path = try? normalised(target?.name ?? "", kind, elsewhere: task.container != nil) else { return }
            guard path.pathParts.count <= FileLocation.maxParts else {
                throw Failure(
                    .invalid, "invalid target '\(path)': it is too deep",
                    why: "a target can have at most \(FileLocation.maxParts) path components", try: "a shorter path")
            }
            let use = Use(kind: kind, name: name, path: path)
            try admitTarget(use, beside: mounts)
            uses.append(use)
            for second in FileLocation.all(of: path, in: kind.tree).dropFirst() {
                uses.append(Use(kind: kind, name: name, path: "\(second.tree.folder)/\(second.path)"))
            }
        }
        try checkConflicts(uses)
        for tree in FileTree.allCases where uses.contains(where: { $0.absolute.hasPrefix(tree.folder + "/") }) {
            guard let inside = mounts.first(where: { resolved($0.parts).starts(with: tree.folder.pathParts) }) else {
                continue
            }
            throw Failure(
                .invalid, "invalid mount target \(inside.mount.target): it is in \(tree.folder)",
                why: "that folder is read-only and holds only the service's \(tree.rawValue)",
                try: "mount it elsewhere, or make it a config with that target")
        }
    }

    private static func admitTarget(_ use: Use, beside mounts: [(parts: [String], mount: Mount)]) throws(Failure) {
        let own = use.absolute.pathParts
        func folderFailure(_ why: String) -> Failure {
            Failure(
                .invalid, "invalid target '\(use.path)': it is a folder or a mount point", why: why,
                try: "another path; if it is a folder, a file such as target=\(use.path)/\(use.name)")
        }
        if let folder = folders.first(where: { $0.pathParts.starts(with: own) }) {
            throw folderFailure("a task needs \(folder)")
        }
        for (parts, mount) in mounts {
            if parts.starts(with: own) { throw folderFailure("the service has a mount at \(mount.target)") }
            let isBelow = own.starts(with: parts) || resolved(own).starts(with: resolved(parts))
            guard isBelow, mount.propagation.hasSuffix("shared") else { continue }
            throw Failure(
                .invalid, "invalid target '\(use.path)': it is below the shared mount \(mount.target)",
                why: "the \(use.kind.rawValue) would appear on the host too, and stay there",
                try: "another target, or bind-propagation=rslave")
        }
    }

    /// A path as most images resolve it: `/var/run` is a link to `/run`.
    private static func resolved(_ parts: [String]) -> ArraySlice<String> {
        parts.dropFirst(parts.starts(with: ["var", "run"]) ? 1 : 0)
    }
}
