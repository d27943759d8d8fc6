import Model

extension ImageQuestion {
    package static let mostCandidates = 256
}

extension ImageAnswer {
    package static let mostDoubted = 64
}

extension CheckPaths {
    /// The most nodes that are checked together, and that one node probes in one turn.
    package static let mostPeers = 64
}
