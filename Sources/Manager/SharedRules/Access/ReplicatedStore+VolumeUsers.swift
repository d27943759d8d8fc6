import Model
import Store

// Finds the stacks that have data in a volume. A volume is only a name on the nodes, with no owner in the store, and
// its data outlives the services that wrote it. So a stack may treat a volume as its own only if no other stack names
// it, or has left data in it.

extension ReplicatedStore {
    /// The stacks whose services name, or have last used, one of these volumes; the empty name for services in no stack.
    package func stacks(using volume: Wildcard) -> Set<String> {
        let named = indexes.services.stacks.byVolume
        var stacks: Set<String> = []
        named.scan(from: CompositeKey(volume.start, .none)) { key, stack in
            guard volume.includes(key.first) else { return false }
            stacks.insert(stack)
            return true
        }
        for wider in volume.widerPatterns {
            named.scan(from: CompositeKey(wider, .none)) { key, stack in
                if key.first == wider { stacks.insert(stack) }
                return key.first == wider
            }
        }
        return stacks.union(earlierStacks(using: volume))
    }

    /// The stacks whose data may still be in one of these volumes. A stack that has only borrowed a volume, after its
    /// first user and without its prefix, is forgotten.
    private func earlierStacks(using volume: Wildcard) -> [String] {
        var uses: [String: [(stack: String, since: Timestamp)]] = [:]
        volumeHomes.scan(from: CompositeKey(volume.start, "")) { key, home in
            guard volume.includes(key.first) else { return false }
            if !home.service.isEmpty { uses[key.first, default: []].append((home.stack, home.since)) }
            return true
        }
        if earlier.lacksPastUses { return uses.values.flatMap { $0.map(\.stack) } }
        var rows = volume.widerPatterns.flatMap(pastUses.rows(under:))
        pastUses.scan(from: CompositeKey(volume.start, "")) { key, row in
            if volume.includes(key.first) { rows.append(row) }
            return volume.includes(key.first)
        }
        for row in rows where mayStillExist(row) {
            uses[row.place, default: []].append((Names.isHost(row.owner) ? row.owner : "", row.since))
        }
        return uses.flatMap { name, users in
            let first = users.map(\.since).min()
            return users.filter { $0.since == first || name.begins(with: $0.stack + "_") }.map(\.stack)
        }
    }

    /// Whether a volume that was used may still be on a node. Nodes report a new volume only after some seconds, so a
    /// use in the last five minutes counts without a report.
    private func mayStillExist(_ use: PastUse) -> Bool {
        let volume = Wildcard(use.place)
        return time < use.until.adding(milliseconds: 300_000)
            || nodes.contains { $0.value.volumes.map { $0.isCut || $0.local.contains(where: volume.includes) } == true }
    }

    /// Whether a node has one of these volumes with a driver or options: it may be a bind mount, or a grant.
    package func leadsElsewhere(_ volume: Wildcard) -> Bool {
        let remote = indexes.nodes.remoteVolumes
        return volume.isExact ? remote[volume.start] != nil : remote.keys.contains(where: volume.includes)
    }
}
