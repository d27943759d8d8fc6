import Text

/// A network as the engine reports it.
struct EngineNetwork: Equatable {
    var id = ""
    var name = ""
    /// The creation time in nanoseconds since 1970; 0: not reported.
    var created: Int64 = 0
    /// Whether a daemon on this host created the network for tasks.
    var isOurs = false

    /// Reads the known fields of a response and ignores the rest.
    init(_ answer: JSON) {
        id = answer["Id"]?.string ?? ""
        name = answer["Name"]?.string ?? ""
        created = (try? Moments.read(timestamp: answer["Created"]?.string ?? "")) ?? 0
        isOurs = answer["Labels"]?[ContainerPlan.Label.network] != nil
    }
}

/// Older networks sort first; all daemons on a host agree on this order.
extension EngineNetwork: Comparable {
    static func < (left: EngineNetwork, right: EngineNetwork) -> Bool {
        (left.created, left.id) < (right.created, right.id)
    }
}
