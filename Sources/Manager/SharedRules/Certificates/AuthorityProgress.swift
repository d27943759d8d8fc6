import DriverContract
import Model
import Store
import Wire

/// Says what the replacement of the certificate authority's root is waiting for.
///
/// Services must trust each other throughout, so the root is replaced in stages, and each stage issues all certificates
/// again under a new *generation* number. The next stage may begin only when no task can still have a certificate of an
/// earlier generation. Apply advances by this answer, and the reports show it.
package struct AuthorityProgress {
    let store: ReplicatedStore

    /// The certificates for which the present stage waits: a version of another generation is still in use, or a task
    /// that has the certificate is out of reach. Services that the administrator chose to skip do not count.
    package func certificatesBehind(_ state: AuthorityState) -> some Collection<Secret> {
        store.certificates.lazy.filter { secret in
            guard state.wishes?.skipped.contains(secret.certifiedService) != true else { return false }
            return secret.versions.contains {
                $0.isUnretired && !$0.isGivenUp && $0.obtained?.generation != state.generation
            } || store.absentTask(using: secret.source) != nil
        }
    }
}

extension Secret {
    package var certifiedService: String { spec?.driver?.options["service"] ?? "" }
}

extension Failure {
    package static let noAuthority = Failure(
        .notFound, "the cluster has no certificate authority", try: "as an administrator: conclave authority create")
}

extension ReplicatedStore {
    package var authorityProgress: AuthorityProgress { AuthorityProgress(store: self) }
}
