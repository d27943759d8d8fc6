import Text

/// A network as the engine reports it.
package struct EngineNetwork: Equatable {
    package var id = ""
    package var name = ""
    /// The creation time in nanoseconds since 1970; 0: not reported.
    package var created: Int64 = 0
    /// Whether a daemon on this host created the network for tasks.
    package var isOurs = false
    /// The ID of the cluster's network that it is a part of; empty: it is local.
    package var clusterID = ""
    /// The name that we have given a local network's bridge; `nil`: the engine has chosen one.
    package var bridge: String?
    package var isInternal = false
    package var isOfSwarm = false
    package var isAttachable = false
    /// Whether Docker 28 or later lets other links reach its containers.
    package var isUnprotected = false

    /// Reads the known fields of a response and ignores the rest.
    package init(dockerJSON answer: JSON) {
        id = answer["Id"]?.string ?? ""
        name = answer["Name"]?.string ?? ""
        created = (try? Moments.read(timestamp: answer["Created"]?.string ?? "")) ?? 0
        isOurs = answer["Labels"]?[EngineLabel.network] != nil
        clusterID = answer["Labels"]?[EngineLabel.clusterNetwork]?.string ?? ""
        bridge = answer["Labels"]?[EngineLabel.bridge]?.string
        isInternal = answer["Internal"]?.bool == true
        isOfSwarm = answer["Scope"]?.string == "swarm"
        isAttachable = answer["Attachable"]?.bool == true
        isUnprotected = answer["Options"]?["com.docker.network.bridge.gateway_mode_ipv4"]?.string == "nat-unprotected"
    }
}

/// Older networks sort first; all daemons on a host agree on this order.
extension EngineNetwork: Comparable {
    package static func < (left: EngineNetwork, right: EngineNetwork) -> Bool {
        (left.created, left.id) < (right.created, right.id)
    }
}
