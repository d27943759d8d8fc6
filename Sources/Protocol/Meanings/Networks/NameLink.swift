/// A further name by which only one service's tasks know another service or container.
package struct NameLink {
    package let name: String
    package let alias: String

    /// Reads `NAME:ALIAS`; `nil`: there is no alias.
    package init?(_ text: String) {
        let parts = text.split(separator: ":", maxSplits: 1)
        guard parts.count == 2 else { return nil }
        name = String(parts[0])
        alias = String(parts[1])
    }
}
