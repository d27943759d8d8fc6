import Wire

/// What a task does while the node with its volume can't take it.
package enum VolumePolicy: String, CaseIterable, Sendable {
    case wait
    /// It starts on another node, with whatever the volume of that name holds there.
    case move

    /// The policy is a label of the service, so choosing one replaces no task, and every client can set it.
    package static let label = "conclave.volume-policy"
}

extension Service {
    /// Also true while it is scaled to zero.
    package var hasOneReplica: Bool { spec?.replicated.map { $0.replicas <= 1 } ?? false }

    /// The policy as apply sees it. `nil`: the service is older than the policy for this kind of place, and its owner has
    /// not chosen one; that ends at level 14.
    package func volumePolicy(for place: String) -> VolumePolicy? {
        if let chosen = spec?.labels[VolumePolicy.label].flatMap(VolumePolicy.init) { return chosen }
        let isOlderThanPolicy = PlaceName(place).isPath ? earlier.lacksPathHomes : earlier.lacksHomes
        return isOlderThanPolicy ? nil : .wait
    }
}
