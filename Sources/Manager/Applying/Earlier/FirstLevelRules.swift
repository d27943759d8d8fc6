import Model
import Store
import Wire

/// Makes entries of level 1, the oldest feature level, give the result that they gave then.
///
/// One manager may replay entries that another has in a snapshot, and both must reach the same store (S1). So today's
/// rules run first, and these undo what level 1 did differently. See "Levels" in `proto/README.md`.
enum FirstLevelRules {
    /// Takes back the records that level 1 did not keep, and gives new services that level's users.
    static func finishFirstLevelEntry(_ tx: inout Transaction) {
        tx.removeAllExposures()
        tx.cluster?.managersRevision = .zero
        for change in tx.store.changes where change.action != .removed {
            switch change.object {
            case .cluster: tx.cluster?.tokens.sort { $0.role.rawValue < $1.role.rawValue }
            case .node(let id):
                guard var node = tx.store.nodes[id] else { continue }
                node.moved = false
                node.roleSince = .zero
                tx.putSilently(node)
            case .service(let id):
                guard var service = tx.store.services[id] else { continue }
                service.userBase = ReplicatedStore.firstUserBase
                tx.putSilently(service)
            case .config(let id):
                guard var config = tx.store.configs[id], let data = config.newest?.data else { continue }
                config.versions = [
                    StoredVersion {
                        $0.number = 1
                        $0.created = config.meta?.updated ?? .zero
                        $0.data = data
                    }
                ]
                tx.putSilently(config)
            default: break
            }
        }
    }

    /// The services whose previous specs name `source` while they are updated; level 1 counted those as users even if
    /// no rollback was possible.
    static func firstLevelUsers(of source: Source, _ tx: Transaction) -> [Service] {
        guard tx.earlier.countsPreviousSpecsAsUsers else { return [] }
        return tx.store.services.values.filter { service in
            service.updateStatus?.state == .updating
                && (service.previousSpec?.task).references.contains { $0.source == source }
        }
    }
}
