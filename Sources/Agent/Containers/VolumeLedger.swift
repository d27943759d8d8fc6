import Model
import Wire

/// The unnamed volumes that outlive their containers on one node: which task gets them, and when they are removed.
///
/// A volume below a place is part of that place's data, and goes to the slot's next task. Any other goes only to a task of
/// the same image, since images rely on a new volume to bring new content.
package struct VolumeLedger: Equatable {
    /// Oldest first.
    package private(set) var rows: [KeptVolume]

    /// How many of a path's earlier volumes stay, and for how long. The one that was used longest stays in any case.
    private static let earlier = (count: 2, milliseconds: UInt64(7 * 86_400_000))
    /// An empty volume stays this long, so that the next task can tell that it is not the first.
    private static let emptyMilliseconds: UInt64 = 60_000

    package init(_ rows: [KeptVolume] = []) { self.rows = rows }

    /// Notes that a container has a volume.
    package mutating func noteUse(_ used: KeptVolume) {
        var row = used
        if let known = rows.first(where: { $0.name == used.name }) { row.since = known.since }
        rows = rows.filter { $0.name != used.name } + [row]
    }

    package mutating func noteEnd(of names: [String], at time: Timestamp) {
        for index in rows.indices where names.contains(rows[index].name) { rows[index].until = time }
    }

    package mutating func forget(_ name: String) { rows.removeAll { $0.name == name } }

    /// The volume that a task last had at a path.
    package func latest(of task: String, at target: String) -> KeptVolume? {
        rows.last { $0.task == task && $0.target == target }
    }

    /// The volume that a new container gets, if it would otherwise get `fresh`.
    package func inheritance(for fresh: KeptVolume, handsOnAll: Bool) -> KeptVolume? {
        let own = rows.filter { $0.task == fresh.task && $0.target == fresh.target }
        guard fresh.parent.isEmpty else { return own.last { $0.parent == fresh.parent } }
        return own.last.flatMap { handsOnAll && $0.serviceID == fresh.serviceID && $0.image == fresh.image ? $0 : nil }
    }

    /// The volumes to remove now.
    ///
    /// - Parameter empty: the volumes without a file.
    package func surplus(empty: Set<String>, at time: Timestamp) -> [String] {
        let groups = Dictionary(grouping: rows) { [$0.task, $0.target] }
        return groups.values.flatMap { group -> [String] in
            let unused = group.filter { $0.until != .zero }
            let blank = unused.filter {
                empty.contains($0.name) && $0.until.adding(milliseconds: Self.emptyMilliseconds) <= time
            }
            let older = unused.filter { $0.name != group.last?.name && !empty.contains($0.name) }
            let longest = older.max { $0.usedNanoseconds < $1.usedNanoseconds }
            let recent = older.suffix(Self.earlier.count).filter {
                time < $0.until.adding(milliseconds: Self.earlier.milliseconds)
            }
            return (blank + older.filter { $0 != longest && !recent.contains($0) }).map(\.name)
        }.sorted()
    }
}

extension KeptVolume {
    fileprivate var usedNanoseconds: UInt64 { until.rawValue - min(since, until).rawValue }
}

extension [Mount] {
    /// The place that is mounted at the nearest folder above `target`; `nil`: that mount is none, or there is none.
    package func place(above target: String) -> String? {
        let above = filter { target.hasPrefix(PlaceName.normalised(path: $0.target) + "/") }
        return above.max { $0.target.utf8.count < $1.target.utf8.count }.flatMap { $0.readOnly ? nil : $0.place }
    }
}
