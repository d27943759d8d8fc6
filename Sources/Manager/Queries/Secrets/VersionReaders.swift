import Meanings
import Model
import SharedRules
import Store

/// How far the tasks that follow a secret have come with opening one of its versions.
package enum LastOpen: Equatable, Sendable {
    case noTask
    /// A task is known not to have opened it.
    case pending
    /// A task's node has not reported, or can't tell.
    case unknown
    /// When the last task opened it, by the clock of its node; and when the youngest task was created.
    case done(at: Timestamp, youngestTask: Timestamp)
}

/// Says which version of a secret the running programs have read. A new file in a task's folder does not mean that its
/// program uses it, and retiring the old password would lock out a program that has not looked.
///
/// Nodes watch which version each task opens, and the leader collects that in its *ledger*, which has one line for each
/// task and secret.
package struct VersionReaders {
    let store: ReplicatedStore

    /// Whether all active tasks that follow `source` have opened `version`, and when the last did. A server that learns
    /// the values from their driver is left out: it has no reason to open a later one.
    package func lastOpen(of source: Source, version: UInt64, ledger: [TaskID: [HeldVersion]]) -> LastOpen {
        var count = 0
        var isUnknown = false
        var last = Timestamp.zero
        var youngest = Timestamp.zero
        let sources: Set = [source]
        for shared in store.assignedTasks(using: source) where shared.value.spec.follows(sources) {
            guard shared.value.isActive, !store.rotationState.isServed(source, by: shared.value.serviceName) else {
                continue
            }
            count += 1
            let line = ledger[shared.value.id]?[source] ?? HeldVersion()
            if line.opened == version, line.openedAt != .zero {
                last = max(last, line.openedAt)
                youngest = max(youngest, shared.value.meta?.created ?? .zero)
            } else if line.isWatched {
                return .pending
            } else {
                isUnknown = true
            }
        }
        return count == 0 ? .noTask : isUnknown ? .unknown : .done(at: last, youngestTask: youngest)
    }
}

// MARK: - Programs that have not opened the new version

// Opening a file does not prove that its value is in use, but a program that has not opened it can't have the value. So
// opens can only keep a credential valid for longer, and for at most one version per task.

/// A running task, and the earlier version that it opened last.
package struct OldReader {
    package let task: StoredTask
    package let version: UInt64
}

extension VersionReaders {
    /// The tasks whose programs may still have another value than the completed one.
    package func oldReaders(of object: some Versioned, ledger: [TaskID: [HeldVersion]]) -> [OldReader] {
        guard let present = object[version: object.completed] else { return [] }
        return store.taskIDs(using: object.source).compactMap { id in
            guard let line = ledger[id]?[object.source], line.hasOpenedOther, line.opened != present.number,
                let task = store.tasks[id],
                !store.rotationState.isServed(object.source, by: task.serviceName),
                // A user's name that stays the same need not be read again.
                object[version: line.opened]?.hasSameContent(as: present) != true
            else { return nil }
            return OldReader(task: task, version: line.opened)
        }
    }

    /// The last version from before the secret got its driver, if a task from that time still runs and may log in with
    /// it. A version that a compromised node has held is never returned.
    package func inheritedVersion(of secret: Secret) -> UInt64? {
        guard let last = secret.versions.last(where: { $0.obtained == nil }), !last.exposed,
            let next = secret.versions.first(where: { $0.number > last.number })
        else { return nil }
        let isInUse = store.taskIDs(using: secret.source).compactMap { store.tasks[$0] }.contains { task in
            task.isAlive && task.meta?.created ?? .zero < next.created
                && !store.rotationState.isServed(secret.source, by: task.serviceName)
        }
        return isInUse ? last.number : nil
    }

    /// The old versions whose credentials stay valid because a running task opened them last. A version that a
    /// compromised node has held is never kept.
    package func openedCredentials(of object: some Versioned, ledger: [TaskID: [HeldVersion]]) -> [UInt64] {
        let old = object.oldCredentials.filter { !$0.exposed }.map(\.number)
        guard !old.isEmpty else { return [] }
        return Set(oldReaders(of: object, ledger: ledger).map(\.version)).intersection(old).sorted()
    }
}

extension ReplicatedStore {
    package var versionReaders: VersionReaders { VersionReaders(store: self) }
}
