import Model
import SharedRules
import Store
import Wire

/// Keeps a deployer's bind mount from being led out of its allowed path by a symbolic link.
///
/// A task that may write `/srv/data` can replace `/srv/data/sub` with a link to `/etc`, and a later mount of that path
/// would follow it. Only the node sees links. So the leader sends it the folders that tasks could have written, and the
/// node follows no link in them.
package struct BindGuards {
    let store: ReplicatedStore

    /// What a node must know to mount a task's host paths safely; `nil`: it mounts them as they are written.
    ///
    /// - Parameter task: with its placeholders filled in.
    package func bindGuard(of task: StoredTask) -> BindGuard? {
        let mounts = (task.spec?.program?.mounts ?? []).filter { $0.bindPath?.isOfSystem == false }
        guard !mounts.isEmpty, StackBounds(of: store.stack(of: task.serviceID), in: store).guardsBinds else {
            return nil
        }
        var written = writableAllowances
        store.pastUses.scan(from: CompositeKey("/", "")) { key, _ in
            if let path = BindPath(key.first), !path.isReadOnly { written.append(path) }
            return key.first.begins(with: "/")
        }
        let folders = written.map { "/" + $0.parts.prefix { !Placeholders.isTemplate($0) }.joined(separator: "/") }
            .distinct.sorted()
        // One of root's links may lead to any of the folders, so none can be left out. If they are too many for an
        // assignment, the whole host counts as writable, and the node follows no link at all.
        let writable = folders.count <= Self.maxGuardedFolders ? folders : ["/"]
        return BindGuard {
            $0.sources = mounts.map(\.source)
            $0.writable = writable
        }
    }

    private static let maxGuardedFolders = 256

    private var writableAllowances: [BindPath] {
        store.allowances.flatMap { $0.value.allowances.filter { $0.kind == .bind }.compactMap { BindPath($0.value) } }
            .filter { !$0.isReadOnly }
    }
}

extension ReplicatedStore {
    package var bindGuards: BindGuards { BindGuards(store: self) }
}
