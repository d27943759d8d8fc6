import Meanings
import Model
import SharedRules
import Store
import Wire

/// Keeps a restore from destroying a value that only a running task still has.
///
/// The cluster can't know what it has lost. So each data key and login goes to its node with a `ValueGuard`, and a node that
/// meets a restored cluster shows these first. A task whose value the store lacks is *held back*: its node neither changes nor
/// stops it until the cluster has a newer value, or an administrator gives the task's up.
package struct ValueGuards {
    let store: ReplicatedStore

    /// `nil`: the version is neither a data key nor a login.
    package func valueGuard(of given: SourceVersion) -> ValueGuard? {
        guard let row = store.sharedSecret(given.secretID) else { return nil }
        var secret: Secret { row.value }
        let isDataKey = store.traits(of: secret).keepsValue
        let isRenewable = !isDataKey && !secret.updatesNoServer && hasLogin(store.head(of: secret))
        guard isDataKey || isRenewable || store.isSeed(secret), let version = secret[version: given.version] else {
            return nil
        }
        return ValueGuard {
            $0.created = version.created
            $0.era = era
            $0.isRenewable = isRenewable
            $0.isDataKey = isDataKey
        }
    }

    private func hasLogin(_ head: Secret) -> Bool {
        head.traits.renewal == .onRequest && head.hasCredential(head.versions.lastNumber ?? 0)
    }

    package var era: Timestamp { store.cluster?.recreated ?? .zero }

    /// Whether the task would lose its value if it got what the store has for it.
    package func isUnknown(_ file: GuardedFile, on node: NodeID) -> Bool {
        guard let guarded = file.guarded, guarded.era != era, store.node(node) != nil,
            !store.acceptances.contains(where: { $0.covers(ProblemCode.valueUnknown.rawValue, file.object) })
        else { return false }
        // A key that a later deploy has made under the same name would not read the data.
        guard let secret = store.secret(file.secretID) ?? (guarded.isRenewable ? store.secret(named: file.name) : nil)
        else { return true }
        guard secret[version: file.version]?.created != guarded.created else { return false }
        // The store may know only the task's predecessor, which has the same position.
        var task = StoredTask()
        task.serviceID = file.serviceID
        task.slot = file.slot
        task.nodeID = node
        let head = store.head(of: secret)
        let due = store.versionChoice.dueVersion(of: head.source, for: store.task(file.taskID) ?? task)
        return due.flatMap { head[version: $0.version]?.created } ?? .zero < min(guarded.created, era)
    }
}

extension GuardedFile {
    /// The secret may be unknown too, so its problem has only a name.
    package var object: ProblemObject { ProblemObject("value", name, id: "") }
}

extension ReplicatedStore {
    package var valueGuards: ValueGuards { ValueGuards(store: self) }
}
