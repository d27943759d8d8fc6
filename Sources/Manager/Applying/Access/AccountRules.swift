import Bytes
import Model
import SharedRules
import Store
import Text
import Wire

/// Creates, changes and removes users, and gives them the keys with which they log in.
///
/// A user gets a key from an administrator, by an invitation, or with a token of a CI job or of single sign-on; an
/// invitation or token works once. A user who loses access may still know values, so the permits that showed values are
/// remembered after they end, and a removed user keeps a row while there are any.
enum AccountRules {
    private static let invitationMilliseconds: UInt64 = 86_400_000

    /// Applies all parts of a change to one user. Resuming without a name resumes every suspended user.
    static func changeUser(_ change: ChangeUser, _ tx: inout Transaction) throws(Failure) -> Outcome {
        if change.resumes, change.name.isEmpty {
            for user in tx.store.users.values where user.isSuspended { setSuspended(user, false, &tx) }
            return Outcome { $0.revision = tx.index }
        }
        if change.settles, !tx.earlier.lacksRemovals {
            return try RemovalRules.settleRemovals(of: change.name, &tx)
        }
        var user = change.creates ? try makeUser(change, tx) : try tx.store.findUser(change.name)
        user.forgetExpired(tx.context)
        let changesPermits = change.removes || !change.permitsRemoved.isEmpty || !change.permitsAdded.isEmpty
        let end = changesPermits && user.permits.contains(where: \.showsValues) ? endOfAccess(tx) : tx.time
        let removal = tx.earlier.lacksRemovals ? .zero : tx.index
        try user.changePermits(change, at: tx.time, endingAt: end, by: removal)
        try changeLogins(of: &user, change, tx)
        if change.resumes { user.isSuspended = false }
        if change.removes { user.markRemoved(at: tx.time, endingAt: end, by: removal) }
        try user.checkLimits()
        if !user.endedPermits.isEmpty { forgetEndedPermits(of: &user, tx.store) }
        if change.creates, tx.store.users.count >= StoreLimits.users { try makeRoomForUser(&tx) }
        if user.isForgotten { tx.removeSilently(user) } else { tx.putSilently(user) }
        return tx.success(user.id)
    }

    private static func makeUser(_ change: ChangeUser, _ tx: Transaction) throws(Failure) -> User {
        try Names.checkName(change.name)
        guard tx.store.user(named: change.name) == nil else {
            throw Failure(
                .conflict, "user \(change.name) already exists",
                try: "conclave permit add for another role, or conclave user invite for another machine"
            ).because(.nameTaken)
        }
        guard change.id != .none, tx.store.users[change.id] == nil else { throw SecretRules.idTaken(change.id) }
        return User {
            $0.id = change.id
            $0.name = change.name
            $0.created = tx.time
        }
    }

    private static func changeLogins(of user: inout User, _ change: ChangeUser, _ tx: Transaction) throws(Failure) {
        if !change.keyRemoved.isEmpty {
            guard user.keys.count(where: { $0.digits.hasPrefix(change.keyRemoved) }) == 1 else {
                throw Failure(
                    .notFound, "user \(user.name) has no single key \(change.keyRemoved.quoted)",
                    try: "conclave user inspect \(user.name)")
            }
            user.keys.removeAll { $0.digits.hasPrefix(change.keyRemoved) }
        }
        try user.changeSignOn(change, tx.context)
        if let key = change.key { user.keys.append(try checkedKey(key, tx)) }
        if var invitation = change.invitation {
            guard invitation.hash.count == 32, tx.store.indexes.users.byInvitation[invitation.hash] == nil else {
                throw Failure(.invalid, "an invitation needs a new hash of 32 bytes")
            }
            invitation.expires = tx.time.adding(milliseconds: Self.invitationMilliseconds)
            user.invitations = user.invitations.suffix(StoreLimits.invitations - 1) + [invitation]
        }
        if let trust = change.trust {
            try trust.checkSettings()
            user.trust = trust
        }
        if !change.service.isEmpty { user.serviceID = try serviceID(change.service, for: user, tx.store) }
        try user.checkSignOnIsOnlyWay(after: change)
    }

    private static func serviceID(_ reference: String, for user: User, _ store: ReplicatedStore) throws(Failure)
        -> ServiceID
    {
        let service = try store.findService(reference)
        if let other = store.user(of: service.id), other.id != user.id {
            throw Failure(.conflict, "service \(service.name) acts as user \(other.name) already")
        }
        guard service.spec?.task?.usesGateway == true else {
            throw Failure(
                .conflict, "service \(service.name) has no Docker socket of Conclave's",
                try: "conclave service update --docker-api discover \(service.name)")
        }
        return service.id
    }

    private static func checkedKey(_ given: UserKey, _ tx: Transaction) throws(Failure) -> UserKey {
        guard given.key.count == 32 else { throw Failure(.invalid, "a user's key has 32 bytes") }
        guard tx.store.indexes.users.byKey[given.key] == nil else {
            throw Failure(.conflict, "a user has this key already")
        }
        guard !given.expires.hasPassed(at: tx.time) else {
            throw Failure(.invalid, "the key would have expired already", try: "a later --expires")
        }
        return UserKey {
            $0.key = given.key
            $0.added = tx.time
            $0.expires = given.expires
            $0.note = given.note.printable.prefix(bytes: StoreLimits.noteBytes)
        }
    }

    /// Uses up an invitation or a token, and gives its user the key.
    static func admitKey(_ command: AdmitKey, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard var user = tx.store.users[command.userID], user.removed == .zero, var key = command.key else {
            throw .invitationUnknown
        }
        try user.checkNotSuspended()
        user.forgetExpired(tx.context)
        if command.signOnRevision != .zero {
            try user.recordSignIn(command, at: tx.time)
        } else if user.signOn != nil {
            throw user.signOnIsDemanded
        } else if command.token != nil {
            guard user.trust != nil, user.trust == command.trust else { throw user.changedDuringLogin }
        } else {
            key.expires = try user.useInvitation(command.invitation).keyExpires
        }
        if let token = command.token {
            guard !tx.store.users.contains(where: { $0.value.spentTokens.contains { $0.hash == token.hash } }) else {
                throw Failure(.denied, "the token was used before", try: "a new token for each login")
            }
            user.spentTokens.append(token)
        }
        user.keys.append(try checkedKey(key, tx))
        try user.checkLimits()
        tx.putSilently(user)
        return tx.success(user.id)
    }

    /// Suspends every user of a recreated cluster, since an earlier state may have users that were removed since.
    static func suspendUsers(_ tx: inout Transaction) {
        for user in tx.store.users.values where user.removed == .zero { setSuspended(user, true, &tx) }
    }

    private static func setSuspended(_ user: User, _ isSuspended: Bool, _ tx: inout Transaction) {
        var user = user
        user.isSuspended = isSuspended
        tx.putSilently(user)
    }

    /// Drops the ended permits that showed no value which is still kept, and merges the others until they fit the
    /// limit.
    private static func forgetEndedPermits(of user: inout User, _ store: ReplicatedStore) {
        let oldest = oldestVersionTime(in: store)
        user.endedPermits.removeAll { permit in
            !permit.isOpen && oldest.map { $0 <= max(permit.expires, permit.closed) } != true
        }
        if !store.earlier.remembersLessPastAccess {
            user.endedPermits.joinPeriods(toFit: StoreLimits.permits, since: \.since) { earlier, later in
                guard earlier.text == later.text else { return false }
                let endedNoLater = !earlier.isOpen && earlier.closed <= max(later.expires, later.closed)
                return later.isOpen || endedNoLater
            }
        }
        if !store.earlier.forgetsOldestAccess {
            user.endedPermits.mergeOldest(toFit: StoreLimits.permits) { $0.covering($1) }
        }
        user.endedPermits = user.endedPermits.suffix(StoreLimits.permits)
    }

    /// Forgets the user that was removed first, or refuses if none was removed.
    private static func makeRoomForUser(_ tx: inout Transaction) throws(Failure) {
        guard let oldest = tx.store.users.values.filter({ $0.removed != .zero }).min(by: { $0.removed < $1.removed })
        else {
            throw Failure(.unavailable, "there can be no more than \(StoreLimits.users) users", try: "conclave user rm")
        }
        tx.removeSilently(oldest)
    }
}
