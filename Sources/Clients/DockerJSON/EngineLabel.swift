/// The labels by which a daemon finds its containers and networks among an engine's.
package enum EngineLabel {
    package static let task = "conclave.task"
    package static let node = "conclave.node"
    package static let name = "conclave.name"
    /// Marks a container that is never started, and only shows its image's files.
    package static let probe = "conclave.probe"
    package static let network = "conclave.network"
    /// The ID of the cluster's network that an engine's network is a part of.
    package static let clusterNetwork = "conclave.network.id"
    /// The name that a local network's bridge was given, if we have named it.
    package static let bridge = "conclave.network.bridge"
}
