import Bytes
import Model
import SharedRules
import Store
import Wire

/// Remembers the users who have chosen a driver's settings, its *authors*.
///
/// Whoever chooses a driver's server receives the secrets that it logs in with (its *seeds*) and its values, for as
/// long as it runs. So a driver runs only while each author could still choose those settings. Otherwise it is *held*
/// (`DriverConfinement`) until an administrator accepts it.
enum DriverAuthorRules {
    /// Adds the entry's user to the authors, if the entry changes the settings.
    static func noteAuthor(of secret: inout Secret, after old: Secret?, _ tx: Transaction) {
        if tx.earlier.lacksDriverAuthors { return }
        guard secret.hasChosenSettings else { return secret.authors = [] }
        guard let user = tx.actor.flatMap({ tx.store.users[$0.userID] }), secret.hasOtherSettings(than: old) else {
            return
        }
        secret.addAuthor(user)
        guard !tx.earlier.allowsDriversOnLoopback,
            let offset = secret.authors.firstIndex(where: { $0.userID == user.id })
        else { return }
        secret.authors[offset].avoidsLoopback = true
    }

    /// Makes the administrator who accepts a held driver its only author. They have seen only the present settings. So
    /// if an earlier version still has to be retired at another server, that server gets no seeds any more.
    static func acceptDriver(of object: ProblemObject, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var secret = SecretID(object.id).flatMap(tx.store.secret) else {
            throw Failure(.notFound, "secret \(object.name) not found").because(.noSuchObject)
        }
        secret.authors = []
        if let user = tx.actor.flatMap({ tx.store.users[$0.userID] }), secret.hasChosenSettings {
            secret.addAuthor(user)
        }
        for offset in secret.versions.indices
        where secret.versions[offset].obtained?.driver?.options.hostValues != secret.programOptions.hostValues {
            secret.versions[offset].obtained?.seedNames = StringMap()
        }
        secret.rotation?.retry = .zero
        secret.meta?.reviewed = RemovalRules.reviewTime(tx)
        tx.put(secret)
        return tx.success(secret.id)
    }
}

extension Secret {
    /// Whether a change could send the secret's seeds to another program or server, so that its author matters.
    ///
    /// Replay needs this to differ from `hasOtherInputs`, which decides whether to obtain a new value: another hook
    /// counts only here, and other members of the set count only there.
    func hasOtherSettings(than old: Secret?) -> Bool {
        guard hasChosenSettings else { return false }
        return spec?.driver != old?.spec?.driver || hook != old?.hook || programOptions != old?.programOptions
            || rotationSpec.seeds != old?.rotationSpec.seeds
    }

    mutating func addAuthor(_ user: User) {
        guard !authors.contains(where: { $0.userID == user.id }) else { return }
        authors.append(
            DriverAuthor {
                $0.userID = user.id
                $0.name = user.name
            })
    }
}
