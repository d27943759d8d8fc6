import Model
import Wire

// Lookups for secrets that have *programs*: a driver that makes their values, or hooks that set them on a server.
//
// - A driver may give several values at once, such as a password and a user name. The secret with the driver is the
//   *head* of that set, and the other secrets are its *members*.
// - A *seed* is a secret with which another secret's programs log in.
// - A *bound service* is a service of this cluster that a program's options name as its server.

extension ReplicatedStore {
    /// The other secrets of a head's set, in the order of the driver's fields that they take.
    package func members(of head: Secret) -> [Secret] { head.rotationSpec.memberNames.compactMap { secret(named: $0) } }

    /// The secret whose driver gives this one its values; the secret itself if it is not a member of a set.
    package func head(of member: Secret) -> Secret {
        member.head.isEmpty ? member : secret(named: member.head) ?? member
    }

    /// Whether a driver or a hook logs in with this secret.
    package func isSeed(_ secret: Secret) -> Bool {
        !indexes.secrets.bySeed.isEmpty && !seededSecrets(of: secret).isEmpty
    }

    /// The other secrets whose programs log in with this one, by ID.
    package func seededSecrets(of seed: Secret) -> [Secret] {
        indexes.secrets.bySeed.secondKeys(of: seed.name.folded, from: SecretID.none).filter { $0 != seed.id }
            .compactMap { secrets[$0] }
    }

    package func service(named name: String) -> Service? {
        indexes.services.byName[name.folded].flatMap { services[$0] }
    }

    package func taskIDs(ofServiceNamed name: String) -> [TaskID] {
        indexes.services.byName[name.folded].map { sharedTasks(of: $0).map(\.value.id) } ?? []
    }

    /// The service that a program connects to; `nil`: it was removed. A namesake in another stack does not count, since
    /// it would receive the program's seeds.
    package func service(boundAs bound: BoundService) -> Service? {
        service(named: bound.service).flatMap { $0.meta?.stack ?? "" == bound.stack ? $0 : nil }
    }

    /// The folded names of the services that drivers and hooks connect to, each with those programs' secrets.
    package var boundServices: [String: Set<SecretID>] { indexes.secrets.byBoundService }

    /// The secrets that have a driver or hooks, by ID.
    package var secretIDsWithPrograms: [SecretID] {
        indexes.secrets.byProgram.values.flatMap { $0.map(\.key) }.sorted()
    }

    package var secretsWithPrograms: [Secret] { secrets.values(of: secretIDsWithPrograms) }
}
