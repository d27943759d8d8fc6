import Model
import Store

// The store remembers permits and allowances that have ended, so that `who-can` can tell who may still know a value.
// That record must never understate anybody's access, although clocks differ and its lists are bounded.

extension AccountRules {
    /// When the oldest version of any secret was made. Access that ended before then showed no value that is still
    /// kept, and can be forgotten.
    static func oldestVersionTime(in store: ReplicatedStore) -> Timestamp? {
        store.secrets.lazy.compactMap { $0.value.versions.first?.created }.min()
    }

    /// The time to record for access that an entry ends: later than every version, permit, allowance and task that exists.
    ///
    /// An earlier leader's clock may have run ahead. By the entry's own time, a user would then seem to have lost
    /// access before a value was made, and `Readers` would leave the user out (U1).
    static func endOfAccess(_ tx: Transaction) -> Timestamp {
        var latest = Timestamp.zero
        for (_, secret) in tx.store.secrets { for version in secret.versions { latest = max(latest, version.created) } }
        for (_, user) in tx.store.users { for permit in user.permits { latest = max(latest, permit.since) } }
        for (_, row) in tx.store.allowances {
            for allowance in row.allowances { latest = max(latest, allowance.since) }
        }
        if !tx.earlier.lacksRemovals {
            for (_, config) in tx.store.configs { latest = max(latest, config.newest?.created ?? .zero) }
            for (_, service) in tx.store.services { latest = max(latest, service.meta?.created ?? .zero) }
            for (_, task) in tx.store.tasks { latest = max(latest, task.meta?.created ?? .zero) }
        }
        return latest < tx.time ? tx.time : latest.adding(milliseconds: 1)
    }
}

extension Array {
    /// Shortens a list of past access without forgetting any: the oldest entries become one that covers them.
    mutating func mergeOldest(toFit limit: Int, _ merged: (Element, Element) -> Element) {
        while count > limit { replaceSubrange(0..<2, with: [merged(self[0], self[1])]) }
    }

    /// Shortens a list of periods, which has the oldest first, without forgetting one: a later period of the same kind
    /// is extended back to cover it.
    mutating func joinPeriods(
        toFit limit: Int, since: WritableKeyPath<Element, Timestamp>, where areAlike: (Element, Element) -> Bool
    ) {
        var offset = 0
        while count > limit, offset < count {
            guard let later = self[(offset + 1)...].firstIndex(where: { areAlike(self[offset], $0) }) else {
                offset += 1
                continue
            }
            self[later][keyPath: since] = Swift.min(self[offset][keyPath: since], self[later][keyPath: since])
            remove(at: offset)
        }
    }
}
