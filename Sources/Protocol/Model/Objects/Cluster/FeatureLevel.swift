/// The levels of what managers store. A cluster works at one level, which rises once every manager has a higher one.
///
/// Each release adds one level. `EarlierRules` says how the earlier ones differ, and so does `proto/README.md`, "Levels".
package enum FeatureLevel {
    /// The level of this version: an entry with a higher `min_level` is not applied.
    package static let own: UInt32 = 14
    /// The level of the previous release, whose programs work beside ours during an upgrade. Older peers are refused.
    package static let previous: UInt32 = 13
    /// The level of a store that records none. It is part of what is stored, so it never rises.
    package static let lowest: UInt32 = 3
}
