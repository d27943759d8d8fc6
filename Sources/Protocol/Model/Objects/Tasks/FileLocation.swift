/// One of the two sets of files in a task's in-memory file system.
package enum FileTree: String, Sendable, CaseIterable {
    case secrets, configs

    /// Where the task sees the set.
    package var folder: String { "/run/\(rawValue)" }
}

/// The location of a target's file in its task's in-memory file system.
package struct FileLocation: Equatable, Sendable {
    package var tree: FileTree
    /// Relative to the tree's folder.
    package var path: String
    /// The absolute path at which the file is mounted into a container; `nil`: the tree's folder shows it.
    package var mountPoint: String?

    /// The folder of each tree that holds the files with a mount point.
    package static let mountedFolder = ".root"

    /// The locations of the normalised `target` of a secret or a config, whose usual tree is `own`.
    ///
    /// A target below `/var/run/secrets` or `/var/run/configs` has two locations. In most images `/var/run` links to
    /// `/run`, so the mount point is in a read-only folder of ours, where the engine can't create it.
    package static func all(of target: String, in own: FileTree) -> [FileLocation] {
        guard target.utf8.starts(with: "/".utf8) else { return [FileLocation(tree: own, path: target)] }
        func locations(below root: String) -> [FileLocation] {
            FileTree.allCases.compactMap { tree in
                let prefix = "\(root)\(tree.folder)/".utf8
                guard target.utf8.starts(with: prefix) else { return nil }
                return FileLocation(
                    tree: tree, path: String(decoding: target.utf8.dropFirst(prefix.count), as: UTF8.self))
            }
        }
        if let shown = locations(below: "").first { return [shown] }
        return [FileLocation(tree: own, path: mountedFolder + target, mountPoint: target)] + locations(below: "/var")
    }
}
