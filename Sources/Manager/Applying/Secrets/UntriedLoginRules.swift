import Model
import SharedRules
import Store

/// Keeps a mistyped registry login from breaking the image pulls of every service that shares it.
///
/// A login that its user could not try is stored as an *untried* version beside the completed one, and nodes get both.
/// A later command accepts it or gives it up, by what the nodes' pulls have shown.
enum UntriedLoginRules {
    /// Stores an untried login, accepts it or gives it up, as `VersionChange.trial` says; `nil`: the command is an
    /// ordinary update.
    static func advanceTrial(_ command: UpdateSecret, _ tx: inout Transaction) throws(Failure) -> Outcome? {
        guard !tx.earlier.lacksUntriedLogins, let change = command.change, change.trial != .unspecified,
            let secret = tx.store.secrets[command.id]
        else { return nil }
        var outcome = tx.success(secret.id)
        if change.trial == .untried {
            guard !tx.sealed.isEmpty, RolloutRules.isPlainLogin(secret, tx) else { return nil }
            let number = try SecretRules.changeSecret(command, &tx).target.version
            outcome.version = number
            outcome.unchanged = number == secret.completed
            guard !outcome.unchanged else { return outcome }
            tx.edit(secret.source, revising: .object) { object, _ in object.standing?.untried = number }
            ExposureRules.recordExposures(to: secret.source, &tx)
            return outcome
        }
        // Another login may have been given since the verdict.
        guard secret.untriedVersion == change.version else {
            throw Failure(.conflict, "version \(change.version) of secret \(secret.name) is not an untried login")
        }
        tx.edit(secret.source, revising: .object) { object, _ in object.standing?.untried = 0 }
        if change.trial == .accepted {
            _ = RolloutRules.rollOut([SourceVersion(secret.source, change.version)], RolloutSpec(), &tx)
        }
        return outcome
    }
}

extension Secret {
    /// Gives up the untried login, because a user has given or chosen another. The last choice counts, even if it is
    /// the login that is already stored.
    mutating func dropUntriedLogin() {
        if untriedVersion != nil { standing?.untried = 0 }
    }
}
