import Model

// Managers of level 1 judge commands differently from all later ones, so the two never share a log.

extension LinkParameters {
    package var isOfFirstLevel: Bool { level == 1 }
}

extension Failure {
    /// The refusal to work beside managers that run level 1.
    package static func firstLevel(at managers: [String]) -> Failure {
        Failure(
            .conflict,
            "managers of feature level 1 can't be replaced one by one, and level 1 still runs on "
                + managers.joined(separator: ", "),
            why: "the two versions would disagree about the cluster's state",
            try: "stop conclaved on every manager, then start the new version on each; tasks keep running")
    }
}
