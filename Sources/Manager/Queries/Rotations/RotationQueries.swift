import DriverContract
import Meanings
import Model
import SharedRules
import Store
import Wire

/// Tells the leader which programs of drivers and hooks to run, and with what. A new leader inherits no queue, so all
/// of this is derived from the store.
///
/// A *seed* is a secret with which such a program logs in. A driver may fill several secrets at once: the one with the
/// driver is the *head* of that set, and the others are its *members*.
package struct RotationQueries {
    let store: ReplicatedStore

    /// The rotations that are due, the most urgent first. One that no user has asked for waits for the secret's active
    /// rollout. The cost does not grow with the secrets that are not due.
    package func dueRotations(at time: Timestamp) -> [HookCall] {
        store.indexes.secrets.byRotationRun.prefix { $0.key.first <= time }.compactMap { pair in
            guard let secret = store.secrets[pair.key.second], let status = secret.rotation,
                status.asked != .zero || blockingRollout(of: secret, at: time) == nil
            else { return nil }
            return HookCall(
                secret: secret.id, version: store.rotationState.nextNumber(of: secret), program: .obtain,
                since: status.turn)
        }
    }

    /// The rollout for which a secret's scheduled rotation waits. A paused rollout that can't be rolled back blocks
    /// nothing, since a new value is its only way out.
    package func blockingRollout(of secret: Secret, at time: Timestamp) -> Rollout? {
        store.activeRollout(of: secret).flatMap {
            $0.state == .paused && store.rotationState.rollbackObstacle($0, at: time) != nil ? nil : $0
        }
    }

    /// The versions of the seeds that a secret's programs get now, in the order of their files; `nil`: a seed has no
    /// valid value.
    package func seedVersions(of user: Secret, named names: StringMap? = nil) -> [SourceVersion]? {
        var versions: [SourceVersion] = []
        for (_, name) in (names ?? user.rotationSpec.seeds).pairs {
            guard let seed = store.secret(named: name), seed.id == user.id || store.rotationState.hasValidValue(seed)
            else {
                return nil
            }
            versions.append(SourceVersion(seed.source, seed.completed))
        }
        return versions
    }

    /// The seeds for the programs of one version. If the driver's options have changed since, they are the seeds from
    /// that time: the old options may mean another server, which must not get the present login.
    package func seedNames(of user: Secret, version: UInt64) -> StringMap {
        guard let obtained = user[version: version]?.obtained, obtained.driver != user.spec?.driver else {
            return user.rotationSpec.seeds
        }
        var names = StringMap()
        for (file, name) in obtained.seedNames.pairs where store.secret(named: name) != nil { names[file] = name }
        return names
    }

    /// The secrets whose schedule is likely a mistake: it generates values that no server learns, although a server
    /// must know them. They are seeds, or values that a stack was to generate only once.
    package var scheduledPlainSeeds: [Secret] {
        store.indexes.secrets.scheduledWithoutDriver.compactMap { store.secrets[$0.key] }.filter {
            $0.spec?.isGeneratedForServer == true || !store.seededSecrets(of: $0).isEmpty
        }
    }

    /// Whether a `retire` must wait because its version is still needed as a seed: by a program that is running, or by
    /// a credential that was leased with it.
    package func isSeedInUse(_ call: HookCall, running: [SourceVersion]) -> Bool {
        guard call.program == .retire, let head = store.secrets[call.secret] else { return false }
        return ([head] + store.members(of: head)).contains { secret in
            running.contains(SourceVersion(secret.source, call.version))
                || store.credentialNeeds.leaseSeedVersions(of: secret).contains(call.version)
        }
    }

    /// Whether a change of `source` may have made an old version unneeded: its own, its set's or a seed's. This is a
    /// cheap test that spares the planner the exact one.
    package func mayRelease(after source: Source) -> Bool {
        if store.indexes.sources.releasable[source] != nil { return true }
        guard case .secret(let id) = source, !store.indexes.sources.releasable.isEmpty else { return false }
        return store.secrets[id].map { $0.isObtained || $0.spec?.rotation != nil } ?? true
    }

    /// The members that keep their last value if the driver no longer gives their field. They are those that the
    /// stack's files no longer name, and that nothing uses.
    package func optionalMembers(of head: Secret) -> [(field: String, member: Secret)] {
        guard let status = head.rotation else { return [] }
        // A deploy tries new settings before it updates the stack's services, which will then not use the member.
        let isTrial = status.asked != .zero && status.request == nil
        return status.leftFields.compactMap { field in
            guard let member = head.rotationSpec.members[field].flatMap(store.secret(named:)), !member.versions.isEmpty
            else { return nil }
            // A spec that is just being replaced does not count: its tasks keep the value that they have.
            let isUsed = store.services.values(of: store.serviceIDs(using: member.source)).contains { service in
                let isBeingReplaced = isTrial && service.stack == head.stack
                return !isBeingReplaced && (service.spec?.task).secretIDs.contains(member.id)
            }
            return isUsed || !store.seededSecrets(of: member).isEmpty ? nil : (field, member)
        }
    }

    /// The services that drivers and hooks connect to, which the managers must therefore be able to reach.
    package var reachedServices: Set<ServiceID> {
        Set(store.boundServices.keys.compactMap { store.indexes.services.byName[$0] })
    }

    /// The present driver, if it is to retire a credential whose service is gone, and differs only by naming another one.
    /// That is how a renamed database looks. If the new server has other data, the retirement finds nothing to remove.
    package func driverAtRenamedServer(for call: HookCall) -> Driver? {
        guard call.program == .retire, let secret = store.secrets[call.secret], let present = secret.spec?.driver,
            let obtained = secret[version: call.version]?.obtained, var earlier = obtained.driver
        else { return nil }
        let servers = secret.boundServices(in: earlier.options)
        let isGone = !servers.isEmpty && servers.allSatisfy { store.service(boundAs: $0) == nil }
        earlier.options["host"] = present.options["host"]
        let isSameButForHost = earlier == present && obtained.seedNames == secret.rotationSpec.seeds
        return isGone && isSameButForHost && !secret.boundServices(in: present.options).isEmpty ? present : nil
    }

    /// Whether a driver's server itself has the head or one of its members as a file, and so starts with that value.
    package func startsWithValue(_ service: Service, of head: Secret) -> Bool {
        let ids = Set(([head] + store.members(of: head)).map(\.id))
        return (service.spec?.task).secretIDs.contains(where: ids.contains)
    }

    /// The *handles* of all credentials that may be valid: the names by which drivers know them on their servers.
    /// Secrets may share a server, so the handles of all secrets are taken together.
    package var knownHandles: Set<String> {
        Set(
            store.secretsWithPrograms.flatMap(\.versions).filter {
                $0.credential != .retired
            }.compactMap(\.obtained?.handle))
    }

    /// Whether a check's result must go into the log. Checks repeat, so one is recorded only if it brings news, answers
    /// a request, or counts a refused login.
    package func differsFromStored(_ result: CredentialCheck, of secret: Secret) -> Bool {
        let old = secret.lastCheck ?? CredentialCheck()
        let hasNewsOfPasswords = result.outcome == .unspecified && old.asksNoPassword != result.asksNoPassword
        let hasNewsOfLosses = ![.away, .failed].contains(result.outcome) && old.lostVersions != result.lostVersions
        if old.asked != .zero || result.renews || hasNewsOfPasswords || hasNewsOfLosses
            || secret.rotation?.hasRestoredRemark == true
        {
            return true
        }
        if (old.outcome, old.strangers, old.warning.isEmpty) != (
            result.outcome, result.strangers, result.warning.isEmpty
        ) {
            return true
        }
        if secret.traits.isPublished, result.outcome == .unspecified {
            return old.version != result.version || old.listedKeys != result.listedKeys
        }
        guard result.outcome != .unspecified else { return false }
        return result.outcome.mayLock || old.version != result.version
    }

    /// The clocks of two leaders may differ by this much without a correction.
    package static let clockSlackMilliseconds: UInt64 = 30_000

    /// The secrets whose times were computed after `time`.
    package func secretsAhead(of time: Timestamp) -> [Secret] {
        let limit = time.adding(milliseconds: Self.clockSlackMilliseconds)
        return store.indexes.secrets.byRotationRun.compactMap { pair in
            store.secrets.shared(pair.key.second).flatMap { $0.value.lastComputed > limit ? $0.value : nil }
        }
    }
}

extension Secret {
    /// Whether a user's request has met a store's rate limit. The leader has recorded that failure without answering the
    /// request, and runs the driver again after the store's pause.
    package var isDelayedByStore: Bool {
        guard let status = rotation, status.asked != .zero, status.asked < status.turn else { return false }
        return status.restsUntil != .zero && !status.error.isEmpty && driverTraits.readsStore
    }
}

extension HookCall {
    /// The call that tries a secret's completed version.
    package init(checking secret: Secret) {
        self.init(
            secret: secret.id, version: secret.completed, program: .check, since: secret.lastCheck?.asked ?? .zero)
    }
}

extension ReplicatedStore {
    package var rotationQueries: RotationQueries { RotationQueries(store: self) }
}
