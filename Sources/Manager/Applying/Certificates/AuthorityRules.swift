import DriverContract
import Model
import SharedRules
import Store

/// Replaces the root of the cluster's certificate authority without a moment in which two services distrust each other.
///
/// The authority is a secret whose versions are signing keys with their chains. A new version is taken into use in
/// three stages, and each stage issues every certificate again:
///
///     steady ──a new version──▶ trusting both ──▶ issuing anew ──▶ dropping the old ──▶ steady
///
/// A certificate's version is given up only when no task has it, or has opened it last. So a stage ends when every
/// certificate from before it is given up, and no task with one is out of reach (`AuthorityProgress`). In the code, the
/// steady stage is `.unspecified`.
enum AuthorityRules {
    /// Begins the next stage if it is due. Called after every command, since many kinds of them can release a version.
    static func advanceAuthority(_ tx: inout Transaction) {
        guard !tx.earlier.lacksAuthority, tx.store.secretIDs(with: .root) != nil else { return }
        while var secret = tx.store.secret(named: CertificateContract.authority), let old = secret.authority,
            var state = nextState(after: old, of: secret, tx)
        {
            state.since = tx.time
            if state.stage == .unspecified {
                state.wishes = old.issuer == 0 ? old.wishes : nil
                secret.versions.removeAll { $0.number < state.issuer }
                secret.standing?.previous = 0
            } else {
                state.generation += 1
            }
            secret.authority = state
            tx.put(secret)
            guard state.stage != .unspecified else { continue }
            // A later backup has the new root, and its restore completes the replacement.
            if old.stage == .unspecified, !tx.earlier.lacksRevocationIndex {
                BackupRules.noteRevocation(of: secret.source, &tx)
            }
            for var certificate in tx.store.certificates {
                certificate.rotation?.runAgain(tx.context)
                tx.putSilently(certificate)
            }
        }
    }

    /// The authority's state after its next transition; `nil`: none is due. `issuer` is the version that signs, and
    /// `other` is a second version whose root is trusted too.
    private static func nextState(after old: AuthorityState, of secret: Secret, _ tx: Transaction) -> AuthorityState? {
        var state = old
        // Nothing can be issued under a chain that has expired, and nobody accepts it any more.
        let hasEnded = secret[version: old.issuer]?.expires.hasPassed(at: tx.time) == true
        switch old.stage {
        case .unspecified:
            guard secret[version: secret.completed] != nil, secret.completed != old.issuer else { return nil }
            if old.issuer == 0 {
                state.issuer = secret.completed
            } else {
                state.stage = .trusting
                state.other = secret.completed
            }
        case .trusting where hasEnded:
            state.stage = .dropping
            state.issuer = old.other
            state.other = 0
        case .trusting where old.wishes?.pauses == true: return nil
        case _ where !tx.store.authorityProgress.certificatesBehind(old).isEmpty: return nil
        case .trusting:
            state.stage = .issuing
            state.issuer = old.other
            state.other = old.issuer
        case .issuing:
            state.stage = .dropping
            state.other = 0
        default: state.stage = .unspecified
        }
        return state
    }

    /// Stores an administrator's wishes for a replacement: whether to pause before the new root signs, and which
    /// services not to wait for.
    static func steerAuthority(_ wishes: AuthorityStep, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var secret = tx.store.authority else { throw .noAuthority }
        let services = Set(tx.store.certificates.map(\.certifiedService))
        if let unknown = wishes.skipped.first(where: { !services.contains($0) }) {
            throw Failure(.notFound, "service \(unknown) has no certificate", try: "conclave authority status")
        }
        var steering = wishes
        steering.skipped = services.intersection(wishes.skipped + (secret.authority?.wishes?.skipped ?? [])).sorted()
        if secret.authority?.stage == .unspecified { steering.skipped = [] }
        secret.authority?.wishes = steering
        tx.put(secret)
        return tx.success(secret.id)
    }
}
