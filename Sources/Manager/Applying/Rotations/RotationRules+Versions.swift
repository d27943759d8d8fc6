import Bytes
import Model
import SharedRules
import Store
import Wire

// Turns the values that a rotation has made into versions. One run brings a value for the secret with the driver, the
// *head*, and one for each other member of its set. A driver that reads an outside store mostly brings the same values
// again, and those must neither add versions nor disturb tasks.

extension RotationRules {
    /// Makes a version for the head and for each member, from the envelopes that lie end to end in `tx.sealed`. Stores
    /// nothing.
    ///
    /// - Throws: why the run counts as failed.
    static func makeVersions(_ result: RotationResult, of head: Secret, _ tx: Transaction) throws(Failure)
        -> [StoredVersion]
    {
        guard result.error.isEmpty else { throw Failure(.unavailable, result.error) }
        if let obstacle = rotationObstacle(of: head, tx.store) { throw Failure(.conflict, obstacle) }
        try SecretRules.checkRoom(tx.sealed.count, tx.store)
        let set = [head] + tx.store.members(of: head)
        let request = head.rotation?.request
        let number = tx.store.rotationState.nextNumber(of: head)
        guard result.sizes.count == set.count, (result.obtained == nil) == (head.spec?.driver == nil) else {
            throw Failure(.invalid, "the values do not match the secret's set")
        }
        var rest = tx.sealed.array[...]
        var made = [StoredVersion]()
        for (secret, size) in zip(set, result.sizes) {
            let envelope = Bytes(Array(rest.prefix(Int(clamping: size))))
            rest = rest.dropFirst(envelope.count)
            try SecretRules.checkEnvelope(envelope: envelope)
            var version = VersionRules.makeVersion(number, .envelope(envelope), nil, tx.context)
            version.actor?.name = "rotation"
            version.note = request?.note ?? ""
            if let obtained = result.obtained {
                version.record(obtained, isHead: secret.id == head.id)
            } else {
                version.recipe = head.rotationRecipe
                version.inheritLife(of: secret[version: secret.completed])
            }
            // An expired value is refused if its driver states that end. If only its certificate does, it is refused
            // while the present value is still valid, unless the user forces it.
            let protectsValidValue =
                request?.force != true && secret[version: secret.completed]?.expires ?? .zero > tx.time
            if let end = version.expires.unlessZero, end <= tx.time,
                version.obtained?.expires == end || protectsValidValue
            {
                throw Failure(.invalid, "the new value of \(secret.name) ended on \(end.wholeSecondsText)")
            }
            made.append(version)
        }
        try DataKeyRules.checkRun(making: made, for: set, tx.store)
        if made[0].obtained?.renews == .zero, let end = made.compactMap(\.expires.unlessZero).min() {
            made[0].obtained?.renews = tx.time.twoThirds(to: end)
        }
        return made
    }

    /// Stores the head with the new versions. If the set already has that content, only the known version's metadata is
    /// updated. Content that was rolled back is tried again only by force, or if just its `prepare` had failed.
    ///
    /// - Returns: the version to roll out; `nil`: none.
    static func storeVersions(
        _ made: [StoredVersion], of head: Secret, _ result: RotationResult, _ tx: inout Transaction
    )
        -> UInt64?
    {
        var set = [head] + tx.store.members(of: head)
        // The time to ask again belongs to the source, whichever of its values is in use.
        if let obtained = result.obtained, obtained.renews != .zero, obtained.expires == .zero {
            set[0][version: head.completed]?.obtained?.renews = obtained.renews
        }
        let current = tx.store.currentVersion(of: head)
        guard let same = [current, head.newest?.number ?? 0].first(where: { repeats(made, $0, of: set) }) else {
            for (secret, version) in zip(set, made) { addRotatedVersion(version, to: secret, &tx) }
            return made[0].number
        }
        for index in set.indices { set[index][version: same]?.refresh(from: made[index], result) }
        let isUnprepared = head.rotation?.error.isEmpty == false && head[version: same]?.obtained?.prepares == true
        let isWanted =
            same == current
            ? !tx.store.rotationState.hasValidValue(head) : head.rotation?.request?.force == true || isUnprepared
        if same != current, !isWanted, tx.store.activeRollout(of: head)?.state != .staged {
            let advice = "conclave secret rotate --force \(head.name)"
            set[0].rotation?.storeRemark(
                "its source still gives version \(same), which was rolled back; to try that again: \(advice)",
                earlier: tx.earlier)
        }
        for secret in set { tx.putSilently(secret) }
        return isWanted ? same : nil
    }

    /// Whether the source still gives the content whose rollout was rolled back.
    static func repeatsRefused(_ made: [StoredVersion], of head: Secret, _ store: ReplicatedStore) -> Bool {
        guard let newest = head.newest, newest.rolledBack, newest.number != store.currentVersion(of: head) else {
            return false
        }
        return repeats(made, newest.number, of: [head] + store.members(of: head))
    }

    /// Whether every secret of the set has the new content, for the same credential, as its version `number`, and that
    /// version can still be used.
    private static func repeats(_ made: [StoredVersion], _ number: UInt64, of set: [Secret]) -> Bool {
        zip(set, made).allSatisfy { secret, new in
            guard let old = secret[version: number], !old.isGivenUp || old.obtained?.prepares == true else {
                return false
            }
            return old.hasSameContent(as: new) && old.obtained?.handle ?? "" == new.obtained?.handle ?? ""
        }
    }

    private static func addRotatedVersion(_ version: StoredVersion, to secret: Secret, _ tx: inout Transaction) {
        var secret = secret
        var standing = secret.standing ?? Standing()
        standing.completed = secret.versions.isEmpty ? version.number : secret.completed
        secret.standing = standing
        if version.obtained?.sole == true {
            for index in secret.versions.indices { secret.versions[index].obtained?.revoked = true }
        }
        secret.versions.append(version)
        VersionRules.pruneVersions(&secret, sparing: version.number, tx.store)
        tx.put(secret, spec: true)
    }
}

extension StoredVersion {
    /// Stores what the driver said about the value. Only the head keeps the driver's settings, which `retire` needs
    /// later.
    fileprivate mutating func record(_ given: Obtained, isHead: Bool) {
        var given = given
        if !isHead {
            given.driver = nil
            given.seeds = []
            given.seedNames = [:]
            given.roots = ""
        }
        overrideEnd(given.expires.unlessZero ?? expires)
        if given.isLease { hook = HookStatus { $0.state = .prepared } }
        obtained = given
    }

    /// A generated value lives as long as the one before it.
    fileprivate mutating func inheritLife(of old: StoredVersion?) {
        guard let old, old.expires > old.created else { return }
        expires = created.adding(milliseconds: max(1000, (old.expires.rawValue - old.created.rawValue) / 1_000_000))
    }

    /// Adopts a driver's new metadata for an unchanged value, such as the later expiry of a renewed lease.
    fileprivate mutating func refresh(from new: StoredVersion, _ result: RotationResult) {
        let kept = new.expires == expires && result.obtained?.renews == .zero ? obtained?.renews : nil
        obtained = new.obtained
        if let kept, expires != .zero { obtained?.renews = kept }
        overrideEnd(new.expires.unlessZero ?? expires)
    }
}
