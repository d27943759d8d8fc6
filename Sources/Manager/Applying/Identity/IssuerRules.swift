import DriverContract
import Model
import SharedRules
import Store
import Text
import Wire

/// Replaces the key that signs identity tokens, without a login that fails.
///
/// Outside servers learn the keys from documents that an administrator publishes at the issuer's URL. So a new key
/// *waits* until the leader has seen it there, or an administrator has confirmed it. The old key is then erased, and its
/// public part stays in the documents until any token of it must have expired.
///
///     waiting ──seen, or confirmed──▶ signing ──▶ former ──its tokens expire──▶ retired
///
/// After a leak, the new key signs at once, and all earlier keys are *withdrawn*.
enum IssuerRules {
    /// A key that is forgotten counts as withdrawn if it is still published.
    private static let formerKeysKept = 16
    /// A token outlives its secret, so the store can't know a key's last one, and allows for the longest life.
    private static let longestLifeMilliseconds = IdentityContract.lifetimeSeconds.upperBound * 1000

    /// Allows the secret with the issuer's keys only the settings that `conclave issuer` gives it, and marks a new one.
    static func admit(_ secret: inout Secret, after old: Secret?, _ change: VersionChange?) throws(Failure) {
        let rotation = secret.rotationSpec
        let keepsDriver = secret.role == .issuerKey && (old ?? secret).role == .issuerKey
        guard keepsDriver, secret.name == IdentityContract.issuer, secret.keep == 0, secret.spec?.templating == nil,
            secret.spec?.applicationKey == nil, secret.spec?.driver?.loginAudience == nil,
            secret.spec?.labels[StackLabel.namespace] == nil, rotation.members.isEmpty,
            rotation.schedule == RotationSpec.never, change?.rollback != true, change?.rollout?.stage != true
        else {
            throw Failure(
                .invalid, "secret \(secret.name) can't be changed in this way",
                why: "only the token issuer's own commands set up its keys", try: "conclave issuer --help")
        }
        try checkURL(secret.programOptions["url"] ?? "")
        if old == nil { secret.authority = AuthorityState() }
    }

    /// Servers compare the URL with a token's `iss` byte by byte, and fetch the keys from it.
    private static func checkURL(_ url: String) throws(Failure) {
        guard url.isIssuerURL, !url.hasPrefix("https:///"), !url.hasSuffix("/"), url.utf8.count <= 255 else {
            // The URL is not repeated, since it may hold a password.
            throw Failure(
                .invalid, "invalid URL for the token issuer",
                why: "it must begin with https://, and have at most 255 bytes, no login, no query and no final slash",
                try: "a URL such as https://id.example.com/prod")
        }
    }

    /// Refuses to remove the issuer while tokens depend on it.
    static func checkRemoval(of secret: Secret, _ store: ReplicatedStore) throws(Failure) {
        guard secret.role == .issuerKey else { return }
        let names = (store.identityTokens + store.secretsWithTokenLogin).map(\.name).sorted()
        guard !names.isEmpty else { return }
        throw Failure(
            .conflict, "the token issuer is in use by: \(Names.list(names))",
            try: "to replace its key: conclave issuer rotate")
    }

    /// Takes the version that a run has just stored as the waiting key. The first key has no logins to break, so it signs
    /// at once.
    static func noticeNewKey(in id: SecretID, afterLeak: Bool, _ tx: inout Transaction) {
        guard var issuer = tx.store.secrets[id], let state = issuer.authority else { return }
        issuer.eraseKey(state.other, neededUntil: tx.time)
        let newest = issuer.completed
        issuer.authority?.other = newest
        issuer.authority?.since = tx.time
        guard afterLeak || state.issuer == 0 else { return putIssuer(issuer, &tx) }
        signWithWaitingKey(of: issuer, withdrawsOthers: afterLeak, &tx)
    }

    /// Lets the waiting key sign if the check that was just stored has found it at the URL.
    static func noticeCheck(of issuer: Secret, _ tx: inout Transaction) {
        guard let waiting = issuer.waitingKey, let check = issuer.lastCheck, check.outcome == .unspecified,
            check.version == waiting.number, check.listedKeys.contains(waiting.obtained?.keyID ?? "")
        else { return }
        signWithWaitingKey(of: issuer, withdrawsOthers: false, &tx)
    }

    /// Lets the waiting key sign on an administrator's word. The command names the key, since another may have taken its
    /// turn meanwhile.
    static func confirmKey(_ keyID: String, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard let issuer = tx.store.tokenIssuer else { throw .noTokenIssuer }
        guard issuer.waitingKey?.obtained?.keyID == keyID else {
            throw Failure(.conflict, "that key is not waiting to sign", try: "conclave issuer status")
        }
        signWithWaitingKey(of: issuer, withdrawsOthers: false, &tx)
        return tx.success(issuer.id)
    }

    private static func signWithWaitingKey(of stored: Secret, withdrawsOthers: Bool, _ tx: inout Transaction) {
        var issuer = stored
        issuer.eraseKey(
            stored.authority?.issuer ?? 0, neededUntil: tx.time.adding(milliseconds: longestLifeMilliseconds))
        var state = issuer.authority ?? AuthorityState()
        state.issuer = state.other
        state.other = 0
        state.since = tx.time
        if withdrawsOthers {
            for index in state.formerKeys.indices { state.formerKeys[index].isWithdrawn = true }
            BackupRules.noteRevocation(of: issuer.source, &tx)
        }
        issuer.authority = state
        putIssuer(issuer, &tx)
        for var token in tx.store.identityTokens {
            for index in token.versions.indices where withdrawsOthers { token.versions[index].obtained?.revoked = true }
            token.rotation?.runAgain(tx.context)
            tx.putSilently(token)
        }
    }

    private static func putIssuer(_ changed: Secret, _ tx: inout Transaction) {
        var issuer = changed
        issuer.authority?.formerKeys = changed.authority?.formerKeys.suffix(formerKeysKept) ?? []
        issuer.standing?.previous = 0
        tx.put(issuer)
    }
}

extension Secret {
    fileprivate var waitingKey: StoredVersion? { self[version: authority?.other ?? 0] }

    /// Removes a version of the issuer, if there is one of that number, and keeps its public part.
    fileprivate mutating func eraseKey(_ number: UInt64, neededUntil end: Timestamp) {
        guard let obtained = self[version: number]?.obtained else { return }
        let former = FormerKey {
            $0.id = obtained.keyID
            $0.publicKey = obtained.roots
            $0.neededUntil = end
        }
        authority?.formerKeys.append(former)
        versions.removeAll { $0.number == number }
    }
}
