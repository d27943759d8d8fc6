import Meanings
import Model
import SharedRules
import Store

// The sources that a service mounts matter even where they tie no task to a node: a path may be missing or be a network
// share, and an unnamed volume that a spec mounts by its name is still needed. This file lists those sources.

extension TaskSpec {
    /// The hosts' paths that all its tasks mount, writable or not.
    package var plainPaths: [String] {
        (program?.mounts ?? []).filter { !Placeholders.isTemplate($0.source) }.compactMap(\.lastingPath)
    }
}

extension Service {
    /// The unnamed volumes that the service mounts by their generated names, or would after a rollback.
    package var namedVolumes: [String] {
        let mounts = [spec, previousSpec, hold?.spec].flatMap { $0?.task?.program?.mounts ?? [] }
        return mounts.filter { $0.type == .volume && KeptVolume.isPossibleName($0.source) }.map(\.source)
    }
}

extension ReplicatedStore {
    /// The places on which the nodes report only if there is room, to show shares, other writers and missing sources.
    package func sharedWatchedPlaces(of service: Service) -> [String] {
        guard service.kind != .grant, let spec = service.spec?.task else { return [] }
        return spec.plainPlaces + spec.plainPaths
    }
}
