/// The levels of what managers store. A cluster works at one level, which rises once every manager has a higher one.
///
/// Level 2 renews certificates and turns keys, level 3 has rollouts, and level 4 has the audit trail.
/// `proto/README.md`, "Levels".
package enum FeatureLevel {
    /// The level of this version: an entry with a higher `min_level` is not applied.
    package static let own: UInt32 = 4
    /// The level of the version before, with which this one works together during an upgrade.
    package static let previous: UInt32 = 3
    package static let audit: UInt32 = 4
}
