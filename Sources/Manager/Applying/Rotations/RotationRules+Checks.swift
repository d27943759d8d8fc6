import Model
import SharedRules
import Store

// A credential can stop working without the cluster knowing, for example if somebody drops the user on the server. So
// the leader runs the `check` program of a secret's driver or hook, which tries the present value. These rules store a
// user's request for a check, and its result. `lastCheck` is kept only while there is something to do or to report.

extension RotationRules {
    static func askForCheck(of id: SecretID, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var secret = tx.store.secrets[id].map(tx.store.head) else { throw SecretRules.notFound("secret", id) }
        guard tx.store.rotationState.hasValueToCheck(secret) else {
            throw Failure(
                .invalid, "secret \(secret.name) can't be checked",
                why: secret.hasPrograms ? "it has no valid value" : "it has no driver or hook that could check it",
                try: secret.hasPrograms ? "conclave secret rotate \(secret.name)" : "")
        }
        var check = secret.lastCheck ?? CredentialCheck()
        check.asked = tx.index
        secret.lastCheck = check
        tx.put(secret)
        return tx.success(secret.id)
    }

    /// Stores a check's result. It counts the refused logins in a row, makes a rotation due if the driver asks for one,
    /// and removes a restore's remark once the check shows whether the credential works.
    static func recordCheck(_ result: HookResult, _ tx: inout Transaction) {
        guard var secret = tx.store.secrets[result.secretID], secret.hasPrograms, var check = result.credentialCheck
        else {
            return
        }
        let old = secret.lastCheck ?? CredentialCheck()
        let isSame = old.outcome == check.outcome && old.version == check.version
        check.since = isSame ? old.since : tx.time
        check.refusals = check.outcome.mayLock ? min(old.refusals, .max - 1) + 1 : 0
        // An unreachable server has not forgotten earlier failed logins, so the count is kept.
        if [.away, .failed].contains(check.outcome) {
            check.refusals = old.refusals
            check.strangers = old.strangers
            check.listedKeys = old.listedKeys
            if !tx.earlier.endsLoginsUnasked {
                check.asksNoPassword = old.asksNoPassword
                check.lostVersions = old.lostVersions
            }
        }
        check.asked = old.asked == result.since ? .zero : old.asked
        check.fault = check.fault?.bounded
        if exchange(&check.renews, with: false), secret.rotation?.owed == .zero { secret.rotation?.owed = tx.time }
        if secret.rotation?.hasRestoredRemark == true,
            [.unspecified, .refused, .gone].contains(check.outcome)
        {
            secret.rotation?.storeRemark(nil, earlier: tx.earlier)
        }
        let tellsOfLogins = !check.otherLogins.isEmpty || !check.lostVersions.isEmpty || check.asksNoPassword
        let tellsOfServer = !tx.earlier.endsLoginsUnasked && tellsOfLogins
        let hasRemark = !check.strangers.isEmpty || !check.warning.isEmpty || tellsOfServer
        let isQuiet = check.outcome == .unspecified && !hasRemark && check.asked == .zero
        secret.lastCheck = isQuiet && !secret.traits.isPublished ? nil : check
        tx.put(secret)
        if secret.traits.isPublished { IssuerRules.noticeCheck(of: secret, &tx) }
    }
}
