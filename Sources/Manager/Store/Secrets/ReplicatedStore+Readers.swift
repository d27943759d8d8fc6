import Model

// MARK: - Programs that have not opened the new version

// Opening a file does not prove that its value is in use, but a program that has not opened it can't have the value. So
// opens can only keep a credential valid for longer, and for at most one version per task.

/// A running task, and the earlier version that it opened last.
package struct OldReader {
    package let task: StoredTask
    package let version: UInt64
}

extension ReplicatedStore {
    /// The tasks whose programs may still have another value than the completed one.
    package func oldReaders(of object: some Versioned, ledger: [TaskID: [HeldVersion]]) -> [OldReader] {
        guard level >= FeatureLevel.logins, let present = object[version: object.completed] else { return [] }
        return taskIDs(using: object.source).compactMap { id in
            guard let line = ledger[id]?[object.source], line.hasOpenedOther, line.opened != present.number,
                let task = tasks[id],
                !isServed(object.source, by: task.serviceName),
                // A user's name that stays the same need not be read again.
                object[version: line.opened]?.hasSameContent(as: present) != true
            else { return nil }
            return OldReader(task: task, version: line.opened)
        }
    }

    /// The last value from before a secret's driver, while a client from that time still runs.
    package func inheritedVersion(of secret: Secret) -> UInt64? {
        guard let last = secret.versions.last(where: { $0.obtained == nil }), !last.exposed,
            let next = secret.versions.first(where: { $0.number > last.number })
        else { return nil }
        let isInUse = taskIDs(using: secret.source).compactMap { tasks[$0] }.contains { task in
            task.isAlive && task.meta?.created ?? .zero < next.created && !isServed(secret.source, by: task.serviceName)
        }
        return isInUse ? last.number : nil
    }

    /// The versions whose credentials stay for their readers. A version that a compromised node has held is never kept.
    package func openedCredentials(of object: some Versioned, ledger: [TaskID: [HeldVersion]]) -> [UInt64] {
        let old = object.oldCredentials.filter { !$0.exposed }.map(\.number)
        guard !old.isEmpty else { return [] }
        return Set(oldReaders(of: object, ledger: ledger).map(\.version)).intersection(old).sorted()
    }
}
