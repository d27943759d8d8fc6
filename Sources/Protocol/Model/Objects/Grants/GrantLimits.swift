/// The bounds of grants. A node chooses its folders and names its consumers, and may be hostile.
package enum GrantLimits {
    /// Every folder's task holds the list; more nodes are chosen by a label.
    package static let namedNodes = 64
}
