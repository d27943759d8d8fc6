import DriverContract
import Model
import Text
import Wire

// MARK: - Values in logs

extension ReplicatedStore {
    /// One is enough for the problem; the others only tell where else to look.
    private static let mostLoggingServices = 8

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

    /// The secrets whose values a task's log may have: its own, its service's, and those that drivers send to it.
    package func secretsWithinReach(of task: StoredTask) -> [SecretID] {
        let sent = (boundServices[task.serviceName.folded] ?? []).compactMap(secret).flatMap { head in
            [head] + members(of: head) + head.rotationSpec.seedNames.compactMap(secret(named:))
        }
        return task.spec.secretIDs + (service(task.serviceID)?.spec?.task).secretIDs + sent.map(\.id)
    }

    /// Whether a node's finding is about a value of that task, and is not recorded yet.
    package func isNews(_ found: LoggedValue, from node: NodeID) -> Bool {
        guard level >= FeatureLevel.maskedOutput, let task = task(found.taskID), task.nodeID == node,
            task.spec.secretIDs.contains(found.secretID), let secret = secret(found.secretID),
            let version = secret[version: found.version]
        else { return false }
        return Self.hasRoom(in: version, for: task) && (!found.isWhole || isConfidential(secret))
    }

    mutating func recordLoggedValues(_ versions: [SourceVersion], of task: StoredTask) {
        for logged in versions {
            guard var secret = secrets[logged.secretID],
                let place = secret.versions.firstIndex(where: { $0.number == logged.version }),
                Self.hasRoom(in: secret.versions[place], for: task)
            else { continue }
            secret.versions[place].loggedBy.append(task.serviceName)
            putSilently(secret)
        }
    }

    private static func hasRoom(in version: StoredVersion, for task: StoredTask) -> Bool {
        version.loggedBy.count < mostLoggingServices && !version.loggedBy.contains(task.serviceName)
    }

    /// The secrets of which a kept version was found in a log.
    package var loggedSecrets: [Secret] { secrets.values(of: indexes.secrets.withLoggedVersion.map(\.key)) }
}

extension Secret {
    var hasLoggedVersion: Bool { versions.indices.contains { !versions[$0].loggedBy.isEmpty } }
}
