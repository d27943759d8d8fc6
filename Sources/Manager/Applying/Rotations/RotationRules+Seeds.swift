import Model
import SharedRules
import Store
import Wire

// A driver or a hook must itself log in, for example as a database's administrator. The secret that it uses for that is
// its *seed*, and the secret that it belongs to is called the seed's `user` here. These rules keep seeds available, and
// react when one gets a new value.

extension RotationRules {
    /// Refuses seeds that a program could never get: missing ones, the cluster's own secrets, templates, and seeds
    /// whose own values depend on `user`.
    static func checkSeeds(of user: Secret, _ store: ReplicatedStore) throws(Failure) {
        var ahead: [Secret] = []
        for name in user.rotationSpec.seedNames {
            guard let seed = store.secret(named: name) else {
                // The name is not repeated: it may be a password that was given here by mistake.
                let key = user.rotationSpec.seeds.pairs.first { $0.value == name }?.key ?? ""
                throw Failure(
                    .notFound, "the secret for seed \(key) was not found",
                    why: "a seed is given by the name of a secret, never by its value", try: "conclave secret ls"
                ).because(.noSuchObject)
            }
            let isOwnIntermediate = user.role == .authorityKey && seed.role == .importedKey
            if !isOwnIntermediate { try seed.checkCanBeGiven() }
            guard seed.spec?.templating == nil else {
                throw Failure(.invalid, "secret \(name) can't be a seed", why: "only a task's node renders a template")
            }
            // An administrator's password may change itself.
            if seed.id != user.id || user.versions.isEmpty { ahead.append(seed) }
        }
        var seen: Set<SecretID> = []
        while let seed = ahead.popLast().map(store.head) {
            guard seed.id != user.id else {
                throw Failure(.invalid, "the seeds of secret \(user.name) depend on it", try: "another seed")
            }
            if seen.insert(seed.id).inserted {
                ahead += seed.rotationSpec.seedNames.compactMap { store.secret(named: $0) }
            }
        }
    }

    /// Refuses to remove a secret with which other secrets' programs log in.
    static func checkIsNoSeed(_ secret: Secret, _ store: ReplicatedStore) throws(Failure) {
        let names = store.seededSecrets(of: secret).map(\.name).sorted()
        guard !names.isEmpty else { return }
        throw Failure(
            .conflict, "secret '\(secret.name)' is in use as a seed of: \(Names.list(names))",
            try: "remove those secrets first, or give them another --seed"
        ).because(.inUse)
    }

    /// Reacts to a new completed version of `source`, if it is a seed. Failed runs are retried. Credentials that were
    /// leased with the old login are obtained again, since they may expire with it.
    static func noticeNewSeed(_ source: Source, _ tx: inout Transaction) {
        guard !tx.store.indexes.secrets.bySeed.isEmpty, case .secret(let id) = source, let seed = tx.store.secrets[id]
        else {
            return
        }
        for var user in tx.store.seededSecrets(of: seed) {
            if user.lastCheck?.outcome == .seedRefused {
                user.lastCheck?.asked = tx.index
                user.lastCheck?.refusals = 0
                tx.put(user)
                user.meta = tx.store.secrets[user.id]?.meta
            }
            guard var status = user.rotation else { continue }
            status.retry = .zero
            if hasOutdatedLease(user, tx.store) { status.owed = status.owed.unlessZero ?? tx.time }
            user.rotation = status
            tx.putSilently(user)
        }
    }

    /// Records the seeds' versions with which the programs of `user` have just succeeded. Those versions are never
    /// pruned: if wrong values are stored later, they may be the only copies of the real logins.
    static func noteWorkingSeeds(of user: Secret, begun: Index, _ tx: inout Transaction) {
        if tx.earlier.lacksWorkingSeeds { return }
        for name in user.rotationSpec.seedNames {
            // A seed that has changed since the run began was not tried by it.
            guard var seed = tx.store.secret(named: name), seed.id != user.id,
                seed.workingSeedVersion != seed.completed,
                seed.meta?.specRevision ?? .zero <= begun
            else { continue }
            seed.workingSeedVersion = seed.completed
            tx.putSilently(seed)
        }
    }

    /// Whether the credential in use was obtained with a seed that has been replaced since or, for a certificate, in an
    /// earlier stage of the authority's replacement.
    static func hasOutdatedLease(_ user: Secret, _ store: ReplicatedStore) -> Bool {
        if user.role == .certificate, let issued = user[version: user.completed], !issued.isGivenUp {
            return issued.obtained?.generation != store.authority?.authority?.generation
        }
        guard user.rotationSpec.schedule != RotationSpec.never, let version = user[version: user.completed],
            !version.isGivenUp
        else { return false }
        return version.obtained?.seeds.contains { store.secrets[$0.secretID]?.completed != $0.version } == true
    }
}
