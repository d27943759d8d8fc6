import DriverContract
import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

// Problems with identity tokens, and with the public keys by which outside servers check them.

extension ProblemFinder {
    private static let publishing = "conclave issuer documents --output DIR, copy them to the web server"

    /// Reports the tokens whose renewal has failed or is late. Each still has most of its second half to live.
    var tokenProblems: [Problem] {
        store.identityTokens.compactMap { token in
            guard let status = token.rotation, !status.awaitsService, store.rotationState.hasValidValue(token),
                let version = token[version: token.completed]
            else { return nil }
            let due = token.nextRotation ?? version.expires
            // An election must raise no alert, but a short life leaves little time to wait.
            let eighthOfLife = (token.spec?.driver?.tokenLifetimeSeconds ?? 0) * 125
            let late = due.adding(milliseconds: min(RotationStatus.graceMilliseconds, max(2000, eighthOfLife)))
            guard status.fault != nil || late <= time else { return nil }
            var fault = status.fault ?? "no leader has renewed it"
            fault.output = fault.output.asOneSentence
            let end = "expire\(version.expires <= time ? "d" : "s") on \(version.expires.wholeSecondsText)"
            return Problem(
                .tokenNotRenewed, ProblemObject(token), since: min(due, time),
                fault.prefixed("the token of service \(token.tokenService) was not renewed, and \(end): "),
                try: "fix that; to try again at once: conclave secret rotate \(token.name)")
        }
    }

    /// A server accepts a stolen token until it expires, however often it was renewed since.
    func exposedToken(_ token: Secret) -> Problem? {
        let end = token.versions.filter(\.exposed).endOfTokens
        guard end > time else { return nil }
        return Problem(
            .valueExposed, ProblemObject(token),
            "a token of service \(token.tokenService) may have leaked, and works until \(end.wholeSecondsText)",
            try: "wait, or to end it now: \(IdentityContract.withdrawal)")
    }

    /// Reports where the documents at the issuer's URL differ from what servers should trust.
    var issuerProblems: [Problem] {
        guard let issuer = store.tokenIssuer else { return [] }
        let keys = IssuerKeys(of: issuer, at: time)
        let advice = "\(Self.publishing), then conclave secret check \(issuer.name)"
        guard keys.dangerousKeyIDs.isEmpty else {
            let ids = Names.list(keys.dangerousKeyIDs)
            // The unknown key may have replaced a leaked one, which publishing would bring back.
            let first =
                hasRestoredIssuerKey ? "the cluster's key is from a backup, so conclave issuer rotate --leaked; " : ""
            return [
                Problem(
                    .issuerKeyWithdrawn, ProblemObject(issuer), since: issuer.authority?.since ?? .zero,
                    "\(keys.url) lists a withdrawn or unknown key, whose holder can log in as any service: \(ids)",
                    try: first + advice)
            ]
        }
        guard let fault = publicationFault(keys) else { return [] }
        let confirming = keys.key(in: .waiting) == nil ? "" : "; if the leader can't reach it: conclave issuer confirm"
        return [
            Problem(
                .issuerUnpublished, ProblemObject(issuer),
                since: max(issuer.authority?.since ?? .zero, keys.check?.since ?? .zero), fault,
                try: advice + confirming)
        ]
    }

    /// Whether the issuer still has a key from the backup that the cluster was restored from.
    var hasRestoredIssuerKey: Bool {
        guard let taken = store.cluster?.restore?.taken else { return false }
        return store.tokenIssuer?.versions.contains { $0.created <= taken } == true
    }

    private func publicationFault(_ keys: IssuerKeys) -> Fault? {
        guard let check = keys.check else { return nil }
        guard check.outcome == .unspecified else {
            var fault = check.fault ?? Fault()
            fault.output = fault.output.asOneSentence
            return fault.prefixed("the token issuer's documents can't be read at \(keys.url): ")
        }
        // A missing key that signs matters more than one that waits.
        let missing = keys.keys.filter { $0.isWanted && !keys.listed.contains($0.id) }
        if let key = missing.first(where: { $0.state != .waiting }) {
            return "\(keys.url) does not list the key \(key.id), so servers refuse its tokens"
        }
        if let key = missing.first { return "the new key \(key.id) does not sign until \(keys.url) lists it" }
        guard let key = keys.keys.first(where: { !$0.isWanted && keys.listed.contains($0.id) }) else { return nil }
        return "\(keys.url) still lists the key \(key.id), whose tokens have all expired"
    }
}
