import Model

/// The groups of stacks that have a volume or a path in common. A task may write a value there, or run what another has
/// written, so whoever deploys one of them is taken to reach them all.
package struct SharedData {
    private struct Place {
        var words: String
        /// Whether it includes the places whose keys begin with its own.
        var isWide: Bool
        var isWritten = false
        var owners: Set<String> = []
    }

    private var leaders: [String: String] = [:]
    private var groups: [String: [String]] = [:]
    /// One thing that each owner shares, in words.
    package private(set) var words: [String: String] = [:]

    /// - Parameter isCounted: selects the allowances.
    package init(_ store: ReplicatedStore, counting isCounted: (Allowance) -> Bool) {
        var places: [String: Place] = [:]
        func add(_ key: String, _ words: String, isWide: Bool, isWritten: Bool, _ owner: String) {
            places[key, default: Place(words: words, isWide: isWide)].owners.insert(owner)
            if isWritten { places[key]?.isWritten = true }
            if isWide { places[key]?.isWide = true }
        }
        func add(_ volume: Wildcard, _ owner: String) {
            guard !volume.start.isEmpty else { return }
            add("v" + volume.start, "volume \(volume.text)", isWide: !volume.isExact, isWritten: true, owner)
        }
        func add(_ path: BindPath?, _ owner: String) {
            // Such mounts need --root, which reaches everything anyway.
            guard let path, !path.isOfSystem else { return }
            let key = "p" + (path.path + "/").prefix { $0 != "{" }
            add(key, path.path, isWide: true, isWritten: !path.isReadOnly, owner)
        }
        for (_, service) in store.services where service.hasMounts {
            let owner = Self.owner(of: service)
            for volume in service.volumePatterns { add(volume, owner) }
            for mount in service.spec?.task?.program?.mounts ?? [] where mount.type == .bind {
                add(BindPath(mount.source, isReadOnly: mount.readOnly), owner)
            }
        }
        for (stack, row) in store.allowances {
            for allowance in row.allowances where isCounted(allowance) {
                if allowance.kind == .volume { add(Wildcard(allowance.value), stack) }
                if allowance.kind == .bind { add(BindPath(allowance.value), stack) }
            }
        }
        joinOwners(of: places.sorted { $0.key < $1.key })
    }

    /// A stack, or a name that no stack has for a service outside stacks.
    package static func owner(of service: Service) -> String {
        service.stack.isEmpty ? service.workload.description : service.stack
    }

    /// All owners that share something with this one, directly or not, sorted; none if it shares nothing.
    package func group(of owner: String) -> [String] { leaders[owner].flatMap { groups[$0] } ?? [] }

    private mutating func joinOwners(of places: [(key: String, value: Place)]) {
        for (index, (key, place)) in places.enumerated() {
            if place.isWritten { join(place.owners, by: place.words) }
            for (_, inner) in places[(index + 1)...].prefix(while: { place.isWide && $0.key.begins(with: key) })
            where place.isWritten || inner.isWritten {
                join(place.owners.union(inner.owners), by: inner.words)
            }
        }
        groups = groups.mapValues { $0.sorted() }
    }

    private mutating func join(_ owners: Set<String>, by shared: String) {
        guard owners.count > 1 else { return }
        for owner in owners where leaders[owner] == nil {
            (leaders[owner], groups[owner], words[owner]) = (owner, [owner], shared)
        }
        var joined = Set(owners.compactMap { leaders[$0] })
        guard let largest = joined.max(by: { groups[$0]?.count ?? 0 < groups[$1]?.count ?? 0 }) else { return }
        joined.remove(largest)
        for member in joined.flatMap({ groups.removeValue(forKey: $0) ?? [] }) {
            leaders[member] = largest
            groups[largest]?.append(member)
        }
    }
}
