import Model
import Store

/// Gives each new service its *ordinal*, the number from which every node derives the service's user ID.
///
/// Files that a service leaves in a mount stay with that ID, and a later service with the same ordinal could read them.
/// So ordinals are given out in turn: one comes again only after all the others.
enum OrdinalRules {
    /// How many narrow ranges of user IDs are considered. Nodes report them, and must not be able to make apply slow.
    private static let maxWidths = 4

    /// The ordinal of a new service. While `reusesOrdinals` holds, `nextOrdinal` stays 0.
    static func freeOrdinal(_ tx: Transaction) throws(Failure) -> UInt32 {
        let count = StoreLimits.userOrdinals
        let used = tx.store.indexes.ordinals
        let first = tx.store.nextOrdinal % StoreLimits.userOrdinals
        let free = (first..<first + count).lazy.map { $0 % count }.filter { used[$0] == nil }
        // A node with fewer IDs than ordinals takes the remainder, which must be free too if any is.
        let widths = tx.store.indexes.nodes.userWidths.keys.filter {
            !tx.earlier.reusesOrdinals && $0 > used.count
        }
        let taken = widths.sorted().prefix(Self.maxWidths).map { width in
            (width: width, remainders: Set(used.keys.map { $0 % width }))
        }
        let apart = free.first { ordinal in taken.allSatisfy { !$0.remainders.contains(ordinal % $0.width) } }
        guard let ordinal = apart ?? free.first else {
            throw Failure(.unavailable, "there can be no more than \(count) services")
        }
        return ordinal
    }
}
