import Meanings
import Model
import Wire

/// The unnamed volumes that outlive their containers on one node: which task gets them, and when they are removed.
///
/// A *kept* volume may have the only copy of some data. It goes to the slot's next task unless that would hide an
/// image's files, and it is removed only while nothing is written in it. A *disposable* one goes only to a task of the
/// same image, and a few earlier ones stay for a while. A volume of either kind that lies below a place is part of that
/// place's data, and always goes to the slot's next task.
package struct VolumeLedger: Equatable {
    /// The volume that was used last comes last.
    package private(set) var rows: [KeptVolume]
    /// The volumes that the engine lacks while it has another disk. They may come back with theirs.
    private var absent: Set<String> = []

    /// How many of a path's earlier disposable volumes stay, and for how long. The one that was used longest stays in any
    /// case.
    private static let earlier = (count: 2, milliseconds: UInt64(7 * 86_400_000))
    /// An unwritten volume stays this long, so that the next task can tell that it is not the first.
    private static let unwrittenMilliseconds: UInt64 = 60_000

    package init(_ rows: [KeptVolume] = []) { self.rows = rows }

    /// The rows of the volumes that the engine has.
    package var present: [KeptVolume] { rows.filter { !absent.contains($0.name) } }

    package subscript(name: String) -> KeptVolume? { rows.first { $0.name == name } }

    // MARK: - Facts

    /// Notes that a new container gets a volume.
    package mutating func noteUse(_ used: KeptVolume) {
        var row = used
        if let known = self[used.name] { row.since = known.since }
        rows = rows.filter { $0.name != used.name } + [row]
    }

    /// Enters a volume that has been in use without a row. A later task may have its own by now, which stays the latest.
    package mutating func noteFound(_ found: KeptVolume) {
        guard self[found.name] == nil else { return }
        rows.insert(found, at: rows.lastIndex { $0.lastUse <= found.lastUse }.map { $0 + 1 } ?? 0)
    }

    package mutating func change(_ name: String, _ change: (inout KeptVolume) -> Void) {
        if let index = rows.firstIndex(where: { $0.name == name }) { change(&rows[index]) }
    }

    package mutating func forget(_ name: String) {
        rows.removeAll { $0.name == name }
        absent.remove(name)
    }

    /// Compares the rows with an engine's list. A volume that is missing from the disk that had it was deleted by a
    /// person. On another disk its absence says nothing.
    ///
    /// - Parameter known: the volumes that had rows when the list was asked for.
    package mutating func noteList(_ listed: Set<String>, disk: UInt64, of known: [String]) {
        absent.subtract(listed)
        for index in rows.indices where listed.contains(rows[index].name) { rows[index].disk = disk }
        for name in known where !listed.contains(name) {
            if self[name]?.disk == disk { forget(name) } else { absent.insert(name) }
        }
    }

    /// Follows the rules of a task's service. More replicas never make a volume disposable; its owner's choice does.
    package mutating func noteRules(_ rules: VolumeRules, of service: ServiceID, task: String, hasPeers: Bool) {
        for (index, row) in rows.enumerated() where row.serviceID == service {
            if rules.disposes(of: row.target) {
                rows[index].kind = .disposable
            } else if !hasPeers, row.name == latest(of: task, at: row.target)?.name {
                rows[index].kind = .kept
            }
        }
    }

    /// Notes which volumes the latest container of a slot has. It has passed over the slot's other volumes.
    package mutating func noteLatest(_ volumes: [String], of service: ServiceID, task: String) {
        for (index, row) in rows.enumerated() where row.serviceID == service && row.task == task {
            rows[index].isPassedOver = !volumes.contains(row.name)
        }
    }

    // MARK: - Decisions

    /// The volume that a task last had at a path.
    package func latest(of task: String, at target: String) -> KeptVolume? {
        present.last { $0.task == task && $0.target == target }
    }

    /// The volume that a new container gets at a disposable path, if it would otherwise get `fresh`.
    package func disposableVolume(for fresh: KeptVolume, handsOnAll: Bool) -> KeptVolume? {
        let own = present.filter { $0.task == fresh.task && $0.target == fresh.target }
        guard fresh.parent.isEmpty else { return own.last { $0.parent == fresh.parent } }
        return own.last.flatMap { handsOnAll && $0.serviceID == fresh.serviceID && $0.image == fresh.image ? $0 : nil }
    }

    /// The kept volumes among which a new container's volume is chosen.
    ///
    /// - Parameter isAfresh: the place above it was deleted, so its owner wants to start anew.
    package func candidates(for fresh: KeptVolume, isAfresh: Bool) -> [KeptVolume] {
        present.filter { row in
            guard row.task == fresh.task, row.target == fresh.target else { return false }
            // A volume below a place belongs to that place, also under a new service of the same name.
            guard row.parent.isEmpty || fresh.parent.isEmpty else { return row.parent == fresh.parent && !isAfresh }
            return row.isKept && row.serviceID == fresh.serviceID
        }
    }

    /// The kept volume that a new container gets; `nil`: it gets a new one, which `fresh` describes.
    package static func choice(for fresh: KeptVolume, among candidates: [KeptVolume]) -> KeptVolume? {
        guard let latest = candidates.last, fresh.parent.isEmpty else { return candidates.last }
        func hasSameFiles(_ row: KeptVolume) -> Bool {
            row.imageFiles == nil || fresh.imageFiles == nil
                ? row.image == fresh.image : row.imageFiles == fresh.imageFiles
        }
        // A volume hides an image's files, so it is handed on only if it has the same ones, and there is data to keep.
        if fresh.imageFiles?.hasFiles == true { return candidates.last { $0.isWritten && hasSameFiles($0) } }
        guard !hasSameFiles(latest) else { return latest }
        // A rollback gets its image's volume back.
        return candidates.last { $0.image == fresh.image && hasSameFiles($0) } ?? candidates.last(where: \.isWritten)
            ?? latest
    }

    /// The volumes to remove now.
    package func surplus(at time: Timestamp) -> [String] {
        let groups = Dictionary(grouping: present) { [$0.task, $0.target] }
        return groups.values.flatMap { group -> [String] in
            let unused = group.filter { !$0.isInUse }
            let unwritten = unused.filter {
                !$0.isWritten && $0.until.adding(milliseconds: Self.unwrittenMilliseconds) <= time
            }
            let older = unused.filter { $0.isWritten && !$0.isKept && $0.name != group.last?.name }
            let longest = older.max { $0.usedNanoseconds < $1.usedNanoseconds }
            let recent = older.suffix(Self.earlier.count).filter {
                time < $0.until.adding(milliseconds: Self.earlier.milliseconds)
            }
            return (unwritten + older.filter { $0 != longest && !recent.contains($0) }).map(\.name)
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

    /// The first place that is mounted writable below `target`.
    package func place(below target: String) -> String? {
        let below = filter { !$0.readOnly && PlaceName.normalised(path: $0.target).hasPrefix(target + "/") }
        return below.lazy.compactMap(\.place).first
    }
}
