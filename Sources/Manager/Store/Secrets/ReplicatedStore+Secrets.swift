import Bytes
import Model

// Lookups for secrets and configs, which are both called *sources*: who uses one, which versions it has, and who may
// know them.
//
// A source's *completed* version is the one that tasks get while no rollout is active. Its `Standing` records that
// number, the previous one, and its latest rollout. A service either *pins* a version by its number, or *follows* the
// source, which is stored as pin 0.

extension ReplicatedStore {
    /// The sorted names of the services that use the secret or config in their spec or in a task that has not ended.
    package func users(of source: Source) -> [String] {
        let names =
            serviceIDs(using: source).compactMap { services[$0]?.name }
            + taskIDs(using: source).compactMap { tasks[$0]?.serviceName }
        return Set(names).sorted()
    }

    package func versioned(_ source: Source) -> (any Versioned)? {
        switch source {
        case .secret(let id): secrets[id]
        case .config(let id): configs[id]
        }
    }

    /// The version that tasks get while no rollout is active; `nil`: the secret or config is gone.
    package func completedVersion(of source: Source) -> UInt64? { standing(of: source)?.completed }

    /// A source's completed version and its `Standing`, read without a copy of the row; `nil`: the source is gone.
    package func standing(of source: Source) -> (completed: UInt64, standing: Standing?)? {
        switch source {
        case .secret(let id): secrets.read(id) { ($0.completed, $0.standing) }
        case .config(let id): configs.read(id) { ($0.completed, $0.standing) }
        }
    }

    /// The size of the content that a task needs of one source: its version, and the previous and next ones if it gets
    /// those.
    package func contentBytes(of given: SourceVersion) -> Int {
        let needed = given.needed
        let versions = keptVersions(of: given.source)
        return versions.indices.reduce(0) { sum, index in
            let number = versions[index].number
            guard needed.contains(number) else { return sum }
            return sum + versions[index].sealed.count + versions[index].data.count
        }
    }

    /// A version's encrypted value, an encoded `ValueEnvelope`; `nil`: the version is not kept.
    package func envelope(of secret: SecretID, version: UInt64) -> Bytes? {
        let versions = keptVersions(of: .secret(secret))
        return versions.index(ofVersion: version).map { versions[$0].sealed }
    }

    package func keptVersions(of source: Source) -> [StoredVersion] {
        switch source {
        case .secret(let id): secrets.read(id) { $0.versions } ?? []
        case .config(let id): configs.read(id) { $0.versions } ?? []
        }
    }

    /// The version that every task will have if all goes well: the completed one, unless a rollout is on its way.
    package func currentVersion(of object: some Versioned) -> UInt64 {
        guard let rollout = activeRollout(object.standing), rollout.state.isForward,
            rollout.state != .staged
        else {
            return object.completed
        }
        return rollout.steps[object.source]?.to ?? object.completed
    }

    /// Whether a live task pins a version, or keeps one for life.
    package func hasFixedVersions(_ source: Source) -> Bool {
        indexes.tasks.heldVersions[source]?.keys.contains { $0 != 0 } ?? false
    }

    /// The versions that a service pins, or that a live task pins or keeps for life; 0 if one of them follows.
    package func pinnedVersions(of source: Source) -> Set<UInt64> {
        var pinned: Set<UInt64> = []
        func collect(_ spec: TaskSpec?) {
            spec.forEachReference { named, pin, _ in if named == source { pinned.insert(pin) } }
        }
        for service in serviceIDs(using: source).compactMap(services.shared) {
            collect(service.value.spec?.task)
            collect(service.value.hold?.spec?.task)
            if service.value.updateStatus?.state == .updating { collect(service.value.previousSpec?.task) }
        }
        pinned.formUnion(indexes.tasks.heldVersions[source, default: [:]].keys)
        return pinned
    }

    /// The secrets and configs whose completed versions have expired or will soon, earliest warning first. A secret
    /// that a rotation will renew in time is left out. So is one whose role reports no expiry.
    package func expiringSources(at time: Timestamp) -> [Source] {
        indexes.sources.expiring.prefix { $0.key.first <= time }.map(\.key.second).filter { source in
            guard case .secret(let id) = source, let secret = secrets[id] else { return true }
            return secret.traits.reportsExpiry && !head(of: secret).isRenewedInTime(at: time)
        }
    }
}

// MARK: - Credentials

extension ReplicatedStore {
    /// The hooks that are due, by secret and version.
    package var dueHooks: [HookCall] {
        indexes.secrets.withDueHooks.compactMap { secrets[$0.key] }.flatMap { secret in
            secret.versions.filter(\.hasDueHook).map { version in
                HookCall(
                    secret: secret.id, version: version.number,
                    program: version.credential == .preparing ? .prepare : .retire,
                    since: version.hook?.since ?? .zero)
            } + secret.dueTries
        }
    }

    /// The secrets and configs that have an overlap to end or a credential to retire.
    package var releasableSources: [Source] { indexes.sources.releasable.map(\.key) }
}

// MARK: - Who may know a value

extension ReplicatedStore {
    /// The secrets of which a kept version was found in a log.
    package var loggedSecrets: [Secret] { secrets.values(of: indexes.secrets.withLoggedVersion.map(\.key)) }

    /// The secrets of which a kept version was on a compromised node, or was replaced as leaked.
    package var secretsWithExposedVersion: [Secret] {
        secrets.values(of: indexes.secrets.withExposedVersion.map(\.key))
    }

    /// One record for each node that was ever allowed to receive a version of the secret, in the order of the nodes'
    /// IDs.
    package func exposures(of secret: SecretID) -> [Exposure] {
        var found: [Exposure] = []
        exposures.scan(from: CompositeKey(secret, .none)) { key, exposure in
            if key.first == secret { found.append(exposure) }
            return key.first == secret
        }
        return found
    }

    /// Returns a test that says whether one of these nodes may ever have held a value of a given secret. A present or
    /// former manager has had the keys to all secrets.
    package func exposedSecrets(to ids: Set<NodeID>) -> (SecretID) -> Bool {
        if ids.contains(where: wasManager) { return { _ in true } }
        // A task from before exposures were recorded has none.
        let named = Set(ids.flatMap(tasks(on:)).flatMap(\.spec.secretIDs))
        return { [exposures] secret in
            named.contains(secret) || ids.contains { exposures[CompositeKey(secret, $0)] != nil }
        }
    }

    /// Whether a node is or ever was a manager, even if it has been removed since.
    package func wasManager(_ id: NodeID) -> Bool {
        nodes[id]?.wasManager ?? (exposures[CompositeKey(.none, id)] != nil)
    }
}

extension Node {
    /// Whether the node is or ever was a manager. A worker whose role has ever changed must have been one.
    package var wasManager: Bool { role == .manager || roleSince != .zero }
}
