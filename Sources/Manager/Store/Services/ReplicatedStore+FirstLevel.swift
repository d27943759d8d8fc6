import Model

// Level 1 is the oldest feature level, and its snapshots lack some of today's fields. A manager that loads such a
// snapshot must reach the same store as one that replays the entries, so the missing fields are filled in here.

extension ReplicatedStore {
    /// The first ID of the range from which level 1 gave services their users.
    package static let firstUserBase: UInt32 = 200_000

    /// Whether the cluster was created at level 1, and no later leader has listed its keys or recreated it.
    ///
    /// Level 1 hashed the texts of failures, so such a store has no state hash: all managers begin theirs together.
    package var isOfFirstLevel: Bool {
        guard let statedLevel, EarlierRules(level: statedLevel).hashesFailureTexts else { return false }
        return cluster?.keyState == nil && !wasRecreated
    }

    /// Brings a store that level 1 saved to the state that its entries give today.
    mutating func finishFirstLevelSnapshot() {
        stateHash = 0
        // Only level 1 saved no time.
        guard time == .zero else { return }
        for (id, _) in services { services[id]?.userBase = Self.firstUserBase }
        for (id, _) in tasks { tasks[id]?.userBase = Self.firstUserBase }
        if configuration.voters.isEmpty {
            configuration = Configuration(voters: allNodes.filter { $0.memberState == .voter }.map(\.member))
        }
    }
}
