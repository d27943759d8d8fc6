import Meanings
import Model
import Store

/// Tells which of a node's pulled images must not be removed.
///
/// Old images fill a node's disk, but a registry may no longer have them. So an image is needed while a service, a
/// schedule, a held deploy or a rollback could still run it, as of the entry `index`. A doubtful match counts as
/// needed, since an image that stays costs only room.
package struct NeededImages {
    package let index: Index
    private var keys: Set<String> = []

    package init(_ store: ReplicatedStore) {
        index = store.index
        for change in store.deployedChanges.values { _ = add(change.spec?.task, change.imageDigest) }
        for service in store.allServiceIDs.lazy.compactMap(store.service) {
            let specs = [
                (service.spec, service.imageDigest), (service.previousSpec, service.previousImageDigest),
                (service.hold?.spec, service.hold?.imageDigest ?? ""),
            ]
            let tags = specs.compactMap { add($0.0?.task, $0.1) }
            for row in store.sharedTasks(of: service.id) {
                // Without a digest, only a task says which build its spec means.
                guard row.value.isAlive || row.value.spec?.container.map({ tags.contains($0.image) }) == true else {
                    continue
                }
                _ = add(row.value.spec, row.value.imageDigest)
                for image in [row.value.status?.imageDigest, row.value.earlierImage?.image] {
                    if let image, !image.isEmpty { keys.insert(Self.key(image)) }
                }
            }
        }
    }

    /// Marks a spec's image as needed.
    ///
    /// - Returns: the image, if it has no digest.
    private mutating func add(_ spec: TaskSpec?, _ digest: String) -> String? {
        guard let image = spec?.container?.image else { return nil }
        let pinned = ImageName.pinned(image, digest)
        keys.insert(Self.key(pinned))
        return ImageName(pinned).digest == nil ? image : nil
    }

    package func contains(_ image: PulledImage) -> Bool {
        ([image.id] + image.names).contains { keys.contains(Self.key($0)) }
    }

    /// Engines spell the same image differently, so images are compared by a short key: the digits of a digest or an
    /// ID, or else the repository's last part with the tag.
    private static func key(_ text: String) -> String {
        let name = ImageName(text)
        var isBareID: Bool { text.utf8.count == 64 && text.allSatisfy(\.isHexDigit) }
        if let digest = name.digest ?? (ImageName.isDigest(text) || isBareID ? text : nil) {
            return String(digest.split(separator: ":").last ?? "")
        }
        return "\(name.repository.split(separator: "/").last ?? ""):\(name.tag ?? "")"
    }
}
