import Model

// Only the previous release's programs work beside ours. Everything outside apply assumes at least their level, so an older
// peer is refused where it connects, and is told what to do.

extension LinkParameters {
    /// Whether the sender is a node that is older than the previous release.
    package var isOfOutdatedNode: Bool { level < FeatureLevel.previous }

    /// The refusal of the sender, if it is a client that is older than the previous release.
    ///
    /// A client need not name a level, and none did up to 0.11.0. Those are served, since the protocol only grows.
    package var refusalOfClient: Failure? {
        guard level != 0, level < FeatureLevel.previous else { return nil }
        return Failure(
            .conflict, "this client is too old for the cluster", why: Failure.lack(of: level),
            try: "install the cluster's release of conclave")
    }
}

extension Node {
    /// Whether it last ran a release that the managers refuse. It counts as down, although its tasks may run on.
    package var isOutdated: Bool { description.map { $0.level < FeatureLevel.previous } == true }
}

extension Failure {
    /// The refusal to work beside managers that are older than the previous release.
    package static func outdatedManagers(_ names: [String]) -> Failure {
        Failure(
            .conflict,
            "the release on \(names.joined(separator: ", ")) is below feature level \(FeatureLevel.previous), so all "
                + "managers must be stopped and upgraded together",
            why: "this version works only beside the release before it",
            try:
                "conclave cluster up --upgrade HOSTS_FILE; or by hand: stop conclaved on every manager, copy its state "
                + "directory, and then start the new version on each; tasks keep running")
    }

    /// The refusal of a worker that is older than the previous release, or of such a host that wants to join.
    package static func outdatedNode(_ name: String, level: UInt32) -> Failure {
        Failure(
            .conflict, "node \(name) is refused until its conclaved is upgraded", why: lack(of: level),
            try: "install the managers' release on \(name); its tasks keep running")
    }

    fileprivate static func lack(of level: UInt32) -> String {
        "it has feature level \(level), and at least \(FeatureLevel.previous) is needed"
    }
}
