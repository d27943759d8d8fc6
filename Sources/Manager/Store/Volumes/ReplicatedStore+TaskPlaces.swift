import Model
import Wire

// MARK: - What a node is told about a task's data

extension ReplicatedStore {
    /// A task's own places. Its node compares their identities just before the start, since a report may be seconds old.
    package func expectedPlaces(of task: StoredTask) -> [PlaceFacts] {
        guard level >= FeatureLevel.places, let service = serviceWithMounts(of: task) else { return [] }
        return data(of: task, service).ownPlaces.map { place in
            let home = isRemote(place) ? nil : volumeHomes[CompositeKey(place, service.name)]
            return PlaceFacts { ($0.name, $0.identity) = (place, home?.identity ?? 0) }
        }
    }

    /// Whether a task was placed before the cluster was recreated, by a home that may have changed in between.
    package func predatesDoubt(_ task: StoredTask) -> Bool {
        guard wasRecreated, level >= FeatureLevel.places, let service = serviceWithMounts(of: task) else {
            return false
        }
        return data(of: task, service).ownPlaces.contains { place in
            service.volumePolicy(for: place) == .wait
                && task.meta?.revision ?? .zero < volumeHomes[CompositeKey(place, service.name)]?.doubtedAt ?? .zero
        }
    }

    /// Whether a container is one of several replicas, whose unnamed volumes end with them.
    package func hasPeers(_ task: StoredTask) -> Bool {
        task.slot > 0 && task.spec?.container != nil && services.read(task.serviceID) { $0.hasOneReplica } == false
    }

    private func serviceWithMounts(of task: StoredTask) -> Service? {
        task.spec?.program?.mounts.isEmpty == false ? services[task.serviceID] : nil
    }
}
