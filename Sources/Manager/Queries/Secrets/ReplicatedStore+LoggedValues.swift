import DriverContract
import Model
import SharedRules
import Store
import Text
import Wire

// Programs sometimes print their secrets. Managers mask such values in the logs that they relay, and nodes report the
// values that they find. These queries say which values to look for, and which reports are worth a log entry.

extension ReplicatedStore {
    /// Whether a secret's whole value must stay out of logs. A user's name need not, and neither need the host or the
    /// region that a store keeps beside a password.
    package func isConfidential(_ secret: Secret) -> Bool {
        let head = head(of: secret)
        let member = head.rotationSpec.members.pairs.first { $0.value.folded == secret.name.folded }?.key
        let field = head.id == secret.id ? head.spec?.driver?.options["field"] : member
        guard !CredentialSigns.isUserName(field ?? secret.name) else { return false }
        guard head.driverTraits.readsStore, let field else { return true }
        return [field, secret.name].contains { CredentialSigns.isCredential(name: $0) }
    }

    /// The secrets whose values may appear in a task's log: its own, its service's, and those that drivers send to it
    /// as their server.
    package func secretsWithinReach(of task: StoredTask) -> [SecretID] {
        let sent = (boundServices[task.serviceName.folded] ?? []).compactMap(secret).flatMap { head in
            [head] + members(of: head) + head.rotationSpec.seedNames.compactMap(secret(named:))
        }
        return task.spec.secretIDs + (service(task.serviceID)?.spec?.task).secretIDs + sent.map(\.id)
    }

    /// Whether a node's report of a value in a log should be recorded. The task must be on that node and have that
    /// secret, so a node can't blame others, and the finding must be new.
    package func isNews(_ found: LoggedValue, from node: NodeID) -> Bool {
        guard let task = task(found.taskID), task.nodeID == node,
            task.spec.secretIDs.contains(found.secretID), let secret = secret(found.secretID),
            let version = secret[version: found.version]
        else { return false }
        guard version.canRecordLeak(by: task) else { return false }
        // A part of a value is reported only if it looks like a password, so it always counts.
        return !found.isWhole || isConfidential(secret)
    }
}
