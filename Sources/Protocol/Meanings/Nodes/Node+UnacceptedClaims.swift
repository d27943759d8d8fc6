import Model

extension Node {
    /// The claims in the node's latest description that contradict its row, as `KEY=VALUE` with constraint keys.
    package var unacceptedClaims: [String] {
        var known = facts
        known.hostname = name
        return description?.claims(against: known) ?? []
    }
}
