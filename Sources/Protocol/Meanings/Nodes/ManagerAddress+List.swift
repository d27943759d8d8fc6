import Model
import Wire

extension ManagerAddress {
    /// Lists that an earlier version wrote have no names.
    package var shownName: String { name.isEmpty ? nodeID.short : name }
}

extension [ManagerAddress] {
    /// The entry as of which this list is complete.
    package var listedAt: Revision { map(\.listed).max() ?? .zero }
    /// No listed manager presents a root older than this.
    package var leastRootEpoch: UInt32 { map(\.rootEpoch).min() ?? 0 }
}
