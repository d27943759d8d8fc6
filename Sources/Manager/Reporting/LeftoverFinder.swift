import Model
import SharedRules
import Store
import Wire

/// Finds what must still be dealt with after a user has lost a permit.
///
/// Removing a permit does not make the user (the *leaver*) forget a password, and does not undo their changes. A
/// *leftover* is a secret that they could read and that is still in use, or a spec, driver, config or task that they
/// changed. It remains one until somebody replaces or accepts it. `user offboard` and the problem `access-remains` list
/// the leftovers.
package struct LeftoverFinder {
    private let store: ReplicatedStore
    private let readers: Readers
    /// The secrets that each stack may reach. Only those of a leaver's stacks are examined, not all of the cluster's.
    private var candidates: [String: Set<SecretID>] = [:]

    package init(_ store: ReplicatedStore, at time: Timestamp) {
        self.store = store
        readers = Readers(store, at: time)
        for (id, secret) in store.secrets { candidates[secret.stack, default: []].insert(id) }
        for (_, use) in store.pastUses { candidates[use.owner, default: []].insert(use.secretID) }
        for (_, service) in store.services {
            candidates[service.owner, default: []].formUnion((service.spec?.task).secretIDs)
        }
        for (stack, row) in store.allowances {
            for allowance in row.allowances + row.ended where allowance.kind == .secret {
                if let secret = store.secret(named: allowance.value) {
                    candidates[stack, default: []].insert(secret.id)
                }
            }
        }
        for head in store.secretsWithPrograms {
            let sent = head.secretsSentByDriver(in: store)
            for stack in head.boundServices.map(\.stack) { candidates[stack, default: []].formUnion(sent.map(\.id)) }
        }
    }

    /// The leaver's leftovers, in the order in which they must be dealt with: specs, drivers and configs, then tasks,
    /// then the recovery key and secrets. Each list ends at about `limit`.
    package func leftovers(of leaver: Leaver, atMost limit: Int) -> [Leftover] {
        let parts = [
            leaver.removals.flatMap { $0.changes(atMost: limit) }, leaver.removals.flatMap { $0.tasks(atMost: limit) },
            recoveryKey(knownBy: leaver.removals), secrets(knownBy: leaver.removals, atMost: limit),
        ]
        var seen: Set<[String]> = []
        return parts.flatMap { $0.sorted { ($1.kind, $0.name) < ($0.kind, $1.name) } }.filter {
            seen.insert([$0.kind, $0.name]).inserted
        }
    }

    /// An administrator may have been shown the recovery key, or may have set one of their own.
    private func recoveryKey(knownBy removals: [Removal]) -> [Leftover] {
        guard let key = store.recoveryKey, let user = removals.last?.user,
            !user.permits(at: store.time).contains(where: { $0.role == .admin }),
            removals.contains(where: { $0.permit.role == .admin && key.since <= $0.permit.expires })
        else { return [] }
        return [
            Leftover {
                $0.kind = "key"
                $0.name = "the recovery key"
            }
        ]
    }

    /// Asks `Readers` about a copy of the user that has only the removed permits.
    private func secrets(knownBy removals: [Removal], atMost limit: Int) -> [Leftover] {
        guard let present = removals.last?.user else { return [] }
        var former = present
        var found = [Leftover]()
        former.permits = []
        former.endedPermits = removals.map(\.permit)
        let owners = Set(former.endedPermits.flatMap { readers.owners(reachedBy: $0) ?? Array(candidates.keys) })
        for id in Set(owners.flatMap { candidates[$0] ?? [] }).sorted() where found.count < limit {
            guard let secret = store.secret(id), let oldest = secret.versions.first?.created,
                former.endedPermits.contains(where: { $0.isOpen || oldest <= max($0.expires, $0.closed) }),
                let known = readers.leftover(of: secret, knownBy: former, who: present)
            else { continue }
            found.append(
                Leftover {
                    $0.kind = "secret"
                    $0.name = secret.name
                    $0.detail = known.versions
                    $0.isStaged = known.hasNewerVersion
                    $0.validUntil = known.tokensEnd
                })
        }
        return found
    }
}
