/// The levels of what managers store. A cluster works at one level, which rises once every manager has a higher one.
///
/// Level 2 renews certificates and turns keys, level 3 has rollouts, level 4 has the audit trail, and level 5 keeps the
/// user IDs of the first release's services. `proto/README.md`, "Levels".
package enum FeatureLevel {
    /// The level of this version: an entry with a higher `min_level` is not applied.
    package static let own: UInt32 = 5
    /// The lowest level at which this version works together with earlier ones during an upgrade.
    package static let lowest: UInt32 = 3
    package static let audit: UInt32 = 4
}
