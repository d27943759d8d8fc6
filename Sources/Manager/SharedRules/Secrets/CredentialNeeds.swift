import Model
import Store

/// Decides which old credentials must stay valid. A *credential* is the login on a server that belongs to one version
/// of a secret, and retiring it too early locks a running program out.
///
/// An old credential is needed while a service or task pins its version, while a program may have read it and not heard
/// of the change, or while another secret's credential depends on it. The planner asks this to propose a release, and
/// apply asks again before it carries the release out.
package struct CredentialNeeds {
    let store: ReplicatedStore

    /// The earliest time at which the overlap can end or an old credential can be retired, provided that every task has
    /// the completed version; `nil`: nothing can be released, or a rollout is moving.
    ///
    /// - Parameter opened: the versions that stay, since running tasks have opened them last.
    package func nextRelease(of object: some Versioned, sparing opened: [UInt64] = []) -> Timestamp? {
        guard isAtRest(object) else { return nil }
        let times = unneededCredentials(of: object, sparing: opened).map { $0.hook?.retireAfter ?? .zero }
        return (times + [object.overlapEnd].compactMap(\.self)).min()
    }

    /// Whether no rollout is taking tasks to other versions, or has left them half-way.
    package func isAtRest(_ object: some Versioned) -> Bool {
        store.activeRollout(of: object).map { $0.state == .staged } != false
    }

    /// The old versions whose credentials may still exist although nothing needs them.
    package func unneededCredentials(of object: some Versioned, sparing opened: [UInt64]) -> [StoredVersion] {
        let old = object.oldCredentials
        guard !old.isEmpty else { return [] }
        let needed = store.pinnedVersions(of: object.source).union(keptCredentials(of: object).map(\.version))
            .union(versionsInOthersUse(object.source)).union(opened)
        return old.filter { !needed.contains($0.number) }
    }

    /// The versions of a secret whose credentials other secrets depend on: those that a member of its set has not given
    /// up, and those in `leaseSeedVersions`.
    func versionsInOthersUse(_ source: Source) -> [UInt64] {
        guard case .secret(let id) = source, let secret = store.secrets[id] else { return [] }
        return store.members(of: secret).flatMap(\.versions).filter(\.isUnretired).map(\.number)
            + leaseSeedVersions(of: secret)
    }

    /// The versions of `seed` with which other secrets' drivers logged in to obtain credentials that may still be
    /// valid. Such a *lease* may end when the login that took it is removed.
    package func leaseSeedVersions(of seed: Secret) -> [UInt64] {
        store.seededSecrets(of: seed).flatMap(\.versions).filter(\.isUnretired).compactMap {
            $0.obtained?.seeds[seed.source]?.version
        }
    }
}

// MARK: - Programs that are not notified

// A program without an on-change action may have read its file only once, and then uses that credential until it exits.

extension CredentialNeeds {
    /// How many replaced credentials are kept for a task besides the one that it started with. Without a bound, a
    /// daily rotation would use up a secret's versions under a task that runs for years.
    static let keptForUnnotified = 8
    /// The store knows only when a live task was assigned. After an image pull its program may start this much later,
    /// with a version that was created meanwhile and then rolled back.
    private static let startMilliseconds: UInt64 = 600_000

    /// The live tasks that follow a secret, and are neither notified of a change nor restarted for it.
    package func unnotifiedTasks(of source: Source) -> [StoredTask] {
        store.tasks(using: source).filter {
            $0.nodeID != .none && $0.frozen[source] == nil && isUnnotified($0.spec, of: source)
                && !store.rotationState.isServed(source, by: $0.serviceName)
        }
    }

    /// Whether a task that the store had counted as ended may still use a credential that was not kept valid for it.
    func mayUseRetiredCredential(_ task: StoredTask) -> Bool {
        task.spec.secretIDs.contains { id in
            isUnnotified(task.spec, of: .secret(id))
                && store.secrets[id]?.versions.contains { $0.hook != nil && $0.created > task.meta?.created ?? .zero }
                    == true
        }
    }

    /// The old versions whose credentials stay valid for programs that were not notified, each with a task that may
    /// still use it. Such a task was created before the version was replaced. It may have read the version at its start
    /// or, if the version is among the latest, at any time since. A version that a compromised node held is not kept.
    package func keptCredentials(of object: some Versioned) -> [(version: UInt64, task: StoredTask)] {
        let kept = object.oldCredentials.filter {
            $0.hook?.keptUntil ?? .zero != .zero && !($0.exposed && !store.earlier.keepsExposedCredentials)
        }
        guard !kept.isEmpty else { return [] }
        let unnotified = unnotifiedTasks(of: object.source)
        let recent = kept.filter { !$0.rolledBack }.suffix(Self.keptForUnnotified).map(\.number)
        return kept.compactMap { version in
            let user = unnotified.first { task in
                if task.kind == .grant { return task.mayHaveConsumer(of: version) }
                let start = (task.status?.since ?? .zero).adding(
                    milliseconds: version.rolledBack ? Self.startMilliseconds : 0)
                let mayHaveStartedWithIt = version.created <= start
                let predatesReplacement = task.meta?.specRevision ?? .zero < version.hook?.keptUntil ?? .zero
                let mayHaveReadIt = mayHaveStartedWithIt || recent.contains(version.number)
                return predatesReplacement && mayHaveReadIt
            }
            return user.map { (version.number, $0) }
        }
    }

    /// Whether a task with this spec follows `source`, but is neither notified of a change nor restarted for it.
    package func isUnnotified(_ spec: TaskSpec?, of source: Source) -> Bool {
        let references = store.templateUse.reactingFiles(of: spec, following: [source])
        return !references.isEmpty && !references.contains { $0.reaction.map { $0.notifies || $0.restart } == true }
    }
}

extension RolloutSpec {
    /// Whether old credentials stay valid for programs that are not notified. An overlap turns this off: it states how
    /// soon the programs read their files again.
    package var keepsForUnnotified: Bool { overlapMilliseconds == 0 && !retiresUntold }
}

extension ReplicatedStore {
    package var credentialNeeds: CredentialNeeds { CredentialNeeds(store: self) }
}
