import Model

extension NodeIdentity {
    /// The format that a node begins with, which the version before can read too.
    public static let currentVersion: UInt32 = 2
    /// The format of a manager whose cluster has reached this version's level. A greater one is refused.
    public static let newestVersion: UInt32 = version(atLevel: FeatureLevel.own)

    /// A manager's format rises with its cluster's level, so that older versions refuse its directory instead of taking
    /// its snapshots for damaged.
    package static func version(atLevel level: UInt32) -> UInt32 { currentVersion + level - FeatureLevel.lowest }

    /// The managers that this node knows of, apart from itself.
    package var otherManagers: [ManagerAddress] { managers.filter { $0.nodeID != nodeID } }
}
