import DockerJSON
import Meanings
import Model
import Text

/// A tag for which a service has a digest, and which an update names again without one.
///
/// The store drops a service's digest as soon as its tag is to be looked up, and only the registry can give another. So
/// a client asks the registry before it sends such an update, and sends the held image instead if there is no answer.
package struct PinnedTag {
    package let tag: ImageName
    private let service: Service
    private let held: ContainerSpec

    /// `nil`: the service has no digest or never pulls, or `image` is another tag or has a digest of its own.
    package init?(of service: Service, namedBy image: String) {
        let tag = ImageName(image)
        guard tag.isValid, tag.digest == nil else { return nil }
        guard let held = service.spec?.task?.container, !held.neverPulls else { return nil }
        let pinned = ImageName(ImageName.pinned(held.image, service.imageDigest))
        guard pinned.digest != nil, pinned.familiarTagged == tag.familiarTagged else { return nil }
        self.tag = tag
        self.service = service
        self.held = held
    }

    /// The image as the service's spec names it, perhaps with the digest.
    package var heldImage: String { held.image }

    /// A node whose lookup fails falls back to the earlier digest, but not to one that was a part of the image's name.
    private var hasFallback: Bool { ImageName(held.image).digest == nil }

    /// Has the nodes look the tag up, unless the registry's answer shows that the service could lose its digest.
    ///
    /// - Returns: a warning if the service keeps its digest instead.
    package func lookUpOrKeep(in container: inout ContainerSpec, after outcome: TagLookup.Outcome) -> String? {
        // The fallback needs the name to be spelled as before.
        if hasFallback { container.image = held.image }
        let nodesMayTry = hasFallback && !outcome.failsForNodes
        guard let complaint = outcome.complaint, !nodesMayTry else {
            container.lookup = service.nextLookup
            return nil
        }
        container.image = held.image
        container.lookup = held.lookup
        container.unpinned = held.unpinned
        return "\(tag.reference) was not resolved, so service \(service.name) keeps its digest: \(complaint.printable)"
    }
}

extension Service {
    /// The `lookup` that has the service's tag resolved again.
    ///
    /// A rollback brings an earlier number back, and a new task inherits the image of an old task with an equal spec. So
    /// counting on by one could start the release that was rolled back. The spec's revision never repeats.
    package var nextLookup: UInt64 {
        let following = (spec?.task?.container?.lookup ?? 0) &+ 1
        return max(following, meta?.specRevision.rawValue ?? 0)
    }
}
