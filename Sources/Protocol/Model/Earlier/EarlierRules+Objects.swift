// The objects that carry a level of their own, and the old rules that follow from it.

extension NodeDescription {
    /// What the release that wrote this description did differently. The store keeps a description until its node returns.
    package var earlier: EarlierRules { EarlierRules(level: level) }
}

extension Node {
    /// What the node's release did differently. A node without a description counts as older than every level.
    package var earlier: EarlierRules { EarlierRules(level: description?.level ?? 0) }
}

extension Service {
    /// The old rules that the service keeps because of its `firstLevel`.
    package var earlier: EarlierRules { EarlierRules(level: firstLevel) }
}

extension StoredTask {
    /// The old rules that the task keeps because of its `firstLevel`.
    package var earlier: EarlierRules { EarlierRules(level: firstLevel) }
}

extension Entry {
    /// The level by whose rules the entry is applied; `nil`: it names none, and the cluster's level holds.
    package var statedLevel: UInt32? { minLevel == 0 ? nil : minLevel }
}
