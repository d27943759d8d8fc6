import Applying
import Bytes
import ManagerState
import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

// MARK: - Refusing a user

extension RequestTracker {
    /// The rights of a request's user, once they have admitted the request; `nil`: an administrator asks.
    func admitUser(of asked: inout OpenRequest, _ view: some RequestView) throws(Failure) -> Rights? {
        guard let rights = try Rights.of(asked.request.actor, in: view.store, at: view.wallClock) else { return nil }
        asked.request = try rights.admit(asked.request)
        return rights
    }

    /// Fails a request whose refusal is certain. The audit trail gets a denial, which only the leader can put there.
    mutating func refuseRequest(_ asked: OpenRequest, _ failure: Failure, _ view: some RequestView) {
        guard let actor = asked.request.actor, actor.kind == .remote,
            failure.code == .denied || failure.code == .notFound && concernsHidden(asked.request, view)
        else {
            return failRequest(asked, failure)
        }
        guard view.isLeading else { return forwardRequest(asked, view) }
        effects.append(.recordAccess(RecordAccess(refusal: failure, of: actor), by: actor))
        failRequest(asked, failure)
    }

    /// Whether a request names an object that exists, and that its user may not see.
    private func concernsHidden(_ request: Request, _ view: some RequestView) -> Bool {
        guard let rights = try? Rights.of(request.actor, in: view.store, at: view.wallClock) else { return false }
        return (try? rights.admit(request)) == nil && rights.hasHidden
    }

    /// Decides the command that a user's request has become.
    ///
    /// - Returns: `false` for a deploy that is refused. It is proposed all the same, so that apply drops its pieces.
    func isPermitted(_ plan: RequestPlanner.Planned, of asked: OpenRequest, by rights: Rights) throws(Failure) -> Bool {
        do throws(Failure) { try rights.check(plan.command, hasValue: plan.needsSealing) } catch {
            guard case .deployStack? = asked.request.operation else { throw error }
            return false
        }
        return true
    }
}

// MARK: - Logins

extension RequestTracker {
    mutating func logIn(_ login: LogIn, _ asked: OpenRequest, _ view: some RequestView) {
        let store = view.store
        // An earlier attempt has succeeded, and its answer was lost.
        guard store.user(withKey: login.key, at: view.wallClock) == nil else {
            return confirmLeader(for: asked, then: .succeed)
        }
        guard login.user.isEmpty else { return verifyToken(of: login, asked, view) }
        guard let secret = login.proof, secret.count == 32, case let hash = OpenInvitation.hash(of: secret),
            let user = store.user(invitedWith: hash)
        else { return confirmLeader(for: asked, then: .refuse(.invitationUnknown)) }
        var command = AdmitKey {
            $0.userID = user.id
            $0.invitation = hash
        }
        command.key = UserKey {
            $0.key = login.key
            $0.note = login.note.prefix(bytes: StoreLimits.noteBytes)
        }
        proposeLogin(command, for: asked, view)
    }

    private mutating func verifyToken(of login: LogIn, _ asked: OpenRequest, _ view: some RequestView) {
        let user = view.store.user(named: login.user)
        guard let issuer = user?.signOn?.issuer ?? user?.trust?.issuer, let token = login.proof else {
            return confirmLeader(for: asked, then: .refuse(Self.acceptsNoTokens(login.user)))
        }
        keepRequest(asked, as: .verifyingToken)
        effects.append(.verifyToken(asked.number, token, issuer: issuer, from: asked.request.actor?.host ?? ""))
    }

    mutating func tokenVerified(_ number: Number, _ claims: Result<TokenClaims, Failure>, _ view: some RequestView) {
        guard let asked = takeRequest(number), case .logIn(let login)? = asked.request.operation else { return }
        guard view.isLeading else { return keepWaiting(asked) }
        do throws(Failure) {
            // The signature is the issuer's whose name the token has, and `admission` compares that with the user's.
            guard let user = view.store.user(named: login.user) else { throw Self.acceptsNoTokens(login.user) }
            let command = try claims.get().admission(
                of: login, as: user, in: view.identity.clusterID, at: view.wallClock)
            proposeLogin(command, for: asked, view)
        } catch {
            guard error.code == .denied else { return failRequest(asked, error) }
            // A leader that is cut off does not know whether its successor has changed the user since.
            confirmLeader(for: asked, then: .refuse(error))
        }
    }

    private static func acceptsNoTokens(_ user: String) -> Failure {
        Failure(
            .denied, "user \(user.prefix(bytes: StoreLimits.nameBytes)) accepts no tokens",
            why: "there is no such user, or it was added without --sso, --github or --gitlab",
            try: "ask an administrator to check: conclave user ls")
    }

    /// A stranger who repeats a used token must not fill the log.
    private mutating func proposeLogin(_ command: AdmitKey, for asked: OpenRequest, _ view: some RequestView) {
        do throws(Failure) {
            _ = try view.store.previewing(
                Proposal(.admitKey(command), for: asked.request, at: view.wallClock), sealed: Bytes())
            proposeCommand(.admitKey(command), for: asked, view)
        } catch {
            confirmLeader(for: asked, then: .refuse(error))
        }
    }
}
