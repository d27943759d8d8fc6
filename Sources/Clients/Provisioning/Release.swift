import Model

/// The feature level of a release, where only its version is known: that of a package, or of a row of the node table.
enum Release {
    /// The level of the previous release, whose programs work beside ours.
    static let previousLevel = Int64(FeatureLevel.previous)

    /// Each release 0.N has level N + 2, since a release adds one level.
    ///
    /// - Parameter version: such as `0.10.0` or `0.10.0-1`.
    /// - Returns: `nil` for a text that is not a version.
    static func level(of version: String) -> Int64? {
        let numbers = version.split(separator: ".").map { UInt16($0.prefix(while: \.isNumber)) }
        guard let major = numbers.first ?? nil else { return nil }
        if major > 0 { return .max }
        guard numbers.count > 1, let minor = numbers[1] else { return nil }
        return Int64(minor) + 2
    }

    /// Whether our daemons refuse a peer of this version.
    static func isRefused(_ version: String) -> Bool { level(of: version).map { $0 < previousLevel } == true }

    /// Whether a daemon of this version refuses the peers, and the `hold-level`, below `previousLevel`.
    static func refusesOlder(_ version: String) -> Bool { level(of: version).map { $0 > previousLevel } == true }
}
