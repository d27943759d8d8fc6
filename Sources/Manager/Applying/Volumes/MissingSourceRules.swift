import Model
import SharedRules
import Store

/// Decides which missing sources of bind mounts a node may create.
///
/// Compose creates a missing source at every start. In a cluster that would hide a node which lacks the data, so only a
/// service's first start does, and only if no node has the source. A deploy's *origin* names the stack's folder and the
/// sources that may be created.
enum MissingSourceRules {
    /// The sources that the task's node creates; none unless that node has the stack's folder.
    static func createdSources(of task: StoredTask, _ store: ReplicatedStore) -> [String] {
        guard task.spec?.program?.mounts.isEmpty == false, let service = store.services[task.serviceID],
            let folder = service.origin?.folder, store.nodes[task.nodeID]?.hasPlace(folder) == true
        else { return [] }
        return store.dataPlaces.missingSources(of: service)
    }

    /// Stores a deploy's origin with each service of its stack, which stays as it is in every other way.
    static func recordOrigin(
        _ origin: StackOrigin, of stack: String, deploying named: Set<ServiceID>, _ tx: inout Transaction
    ) {
        if tx.earlier.lacksStackOrigins { return }
        let creatable = Set(origin.creatableSources)
        for var service in tx.store.services(in: stack) {
            let before = service.origin
            let paths = tx.store.dataPlaces.creationPaths(of: service)
            let binds = (service.spec?.task?.program?.mounts ?? []).filter {
                $0.type == .bind && $0.bindPath?.isPublic != true
            }.map(\.source)
            var own = origin
            own.creatableSources =
                named.contains(service.id) ? binds.filter(creatable.contains) : before?.creatableSources ?? []
            service.origin = own
            // The nodes are asked about new paths once the dispatcher sees a change.
            if tx.store.dataPlaces.creationPaths(of: service) != paths, service.meta?.revision != tx.index {
                tx.put(service)
            } else if service.origin != before {
                tx.putSilently(service)
            }
        }
    }
}
