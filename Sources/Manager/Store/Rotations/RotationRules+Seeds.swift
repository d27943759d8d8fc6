import Model
import Wire

// MARK: - The secrets that hooks and drivers get

extension RotationRules {
    /// The other secrets whose programs get this one, by ID.
    package func seededSecrets(of seed: Secret) -> [Secret] {
        index.bySeed.secondKeys(of: seed.name.folded, from: SecretID.none).filter { $0 != seed.id }
            .compactMap { secrets[$0] }
    }

    /// The versions that a secret's programs get now, in the order of their files; `nil`: a seed has no valid value.
    package func seedVersions(of user: Secret, named names: StringMap? = nil) -> [SourceVersion]? {
        var versions: [SourceVersion] = []
        for (_, name) in (names ?? user.rotationSpec.seeds).pairs {
            guard let seed = secret(named: name), seed.id == user.id || hasValidValue(seed) else {
                return nil
            }
            versions.append(SourceVersion(seed.source, seed.completed))
        }
        return versions
    }

    /// The seeds for a version's programs. Other options may mean another server, which must not get the present login.
    package func seedNames(of user: Secret, version: UInt64) -> StringMap {
        guard let obtained = user[version: version]?.obtained, obtained.driver != user.spec?.driver else {
            return user.rotationSpec.seeds
        }
        var names = StringMap()
        for (file, name) in obtained.seedNames.pairs where secret(named: name) != nil { names[file] = name }
        return names
    }

    func checkSeeds(of user: Secret) throws(Failure) {
        var ahead: [Secret] = []
        for name in user.rotationSpec.seedNames {
            guard let seed = secret(named: name) else {
                // The name is not repeated: it may be a password that was given here by mistake.
                let key = user.rotationSpec.seeds.pairs.first { $0.value == name }?.key ?? ""
                throw Failure(
                    .notFound, "the secret for seed \(key) was not found",
                    why: "a seed is given by the name of a secret, never by its value", try: "conclave secret ls")
            }
            if user.authority == nil || seed.isOfNotifications { try seed.checkCanBeGiven() }
            guard seed.spec?.templating == nil else {
                throw Failure(.invalid, "secret \(name) can't be a seed", why: "only a task's node renders a template")
            }
            // An administrator's password may change itself.
            if seed.id != user.id || user.versions.isEmpty { ahead.append(seed) }
        }
        var seen: Set<SecretID> = []
        while let seed = ahead.popLast().map(self.head) {
            guard seed.id != user.id else {
                throw Failure(.invalid, "the seeds of secret \(user.name) depend on it", try: "another seed")
            }
            if seen.insert(seed.id).inserted {
                ahead += seed.rotationSpec.seedNames.compactMap { secret(named: $0) }
            }
        }
    }

    func checkIsNoSeed(_ secret: Secret) throws(Failure) {
        let names = seededSecrets(of: secret).map(\.name).sorted()
        guard !names.isEmpty else { return }
        throw Failure(
            .conflict, "secret '\(secret.name)' is in use as a seed of: \(Names.list(names))",
            try: "remove those secrets first, or give them another --seed")
    }

    /// A seed has a new completed version. Failed runs are retried, and new leases are obtained, since the old ones may
    /// expire with the old login.
    mutating func noticeNewSeed(_ source: Source, _ at: ApplyContext) {
        guard !index.bySeed.isEmpty, case .secret(let id) = source, let seed = secrets[id] else {
            return
        }
        for var user in seededSecrets(of: seed) {
            if user.lastCheck?.outcome == .seedRefused {
                user.lastCheck?.asked = at.index
                user.lastCheck?.refusals = 0
                put(user, at)
                user.meta = secrets[user.id]?.meta
            }
            guard var status = user.rotation else { continue }
            status.retry = .zero
            if hasOutdatedLease(user) { status.owed = status.owed.unlessZero ?? at.time }
            user.rotation = status
            putSilently(user)
        }
    }

    /// Notes that the programs of `user` have succeeded with their seeds, whose versions may be the only copies.
    mutating func noteWorkingSeeds(of user: Secret, begun: Index, _ at: ApplyContext) {
        guard at.level >= FeatureLevel.provenSpecs else { return }
        for name in user.rotationSpec.seedNames {
            // A seed that has changed since the run began was not tried by it.
            guard var seed = secret(named: name), seed.id != user.id, seed.workingSeedVersion != seed.completed,
                seed.meta?.specRevision ?? .zero <= begun
            else { continue }
            seed.workingSeedVersion = seed.completed
            putSilently(seed)
        }
    }

    /// The seeds, and the values that stacks have generated once, whose schedules generate values that no server learns.
    package var scheduledPlainSeeds: [Secret] {
        index.scheduledWithoutDriver.compactMap { secrets[$0.key] }.filter {
            $0.spec?.isGeneratedOnce == true || !seededSecrets(of: $0).isEmpty
        }
    }

    /// Whether the lease in use was taken with a seed that has been replaced since, or in an earlier stage of the authority.
    func hasOutdatedLease(_ user: Secret) -> Bool {
        if user.isCertificate, let issued = user[version: user.completed], !issued.isGivenUp {
            return issued.obtained?.generation != authority?.authority?.generation
        }
        guard user.rotationSpec.schedule != RotationSpec.never, let version = user[version: user.completed],
            !version.isGivenUp
        else { return false }
        return version.obtained?.seeds.contains { secrets[$0.secretID]?.completed != $0.version } == true
    }

    /// The versions of a secret whose credentials other secrets depend on: its members' and its leases'.
    func versionsInOthersUse(_ source: Source) -> [UInt64] {
        guard case .secret(let id) = source, let secret = self.secrets[id] else { return [] }
        return members(of: secret).flatMap(\.versions).filter(\.isUnretired).map(\.number)
            + leaseSeedVersions(of: secret)
    }

    /// Whether a `retire` must wait, since a program that still runs, or a lease that it took, has that version as a seed.
    package func isSeedInUse(_ call: HookCall, running: [SourceVersion]) -> Bool {
        guard call.program == .retire, let head = self.secrets[call.secret] else { return false }
        return ([head] + members(of: head)).contains { secret in
            running.contains(SourceVersion(secret.source, call.version))
                || leaseSeedVersions(of: secret).contains(call.version)
        }
    }

    private func leaseSeedVersions(of seed: Secret) -> [UInt64] {
        seededSecrets(of: seed).flatMap(\.versions).filter(\.isUnretired).compactMap {
            $0.obtained?.seeds[seed.source]?.version
        }
    }

    /// Whether a change of `source` may have freed an old version: its own, its set's or a seed's.
    package func mayRelease(after source: Source) -> Bool {
        if releasable[source] != nil { return true }
        guard case .secret(let id) = source, !releasable.isEmpty else { return false }
        return secrets[id].map { $0.isObtained || $0.spec?.rotation != nil } ?? true
    }
}
