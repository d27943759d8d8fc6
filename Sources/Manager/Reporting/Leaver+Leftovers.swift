import Model
import Store

extension Leaver {
    /// What is neither replaced nor accepted, in the order in which it must be dealt with; at most `limit` of each kind.
    package func leftovers(atMost limit: Int, _ readers: Readers) -> [Leftover] {
        let parts = [
            removals.flatMap { $0.changes(atMost: limit) }, removals.flatMap { $0.tasks(atMost: limit) },
            readers.leftovers(of: removals, atMost: limit),
        ]
        var seen: Set<[String]> = []
        return parts.flatMap { $0.sorted { ($1.kind, $0.name) < ($0.kind, $1.name) } }.filter {
            seen.insert([$0.kind, $0.name]).inserted
        }
    }
}
