import Model
import SharedRules
import Store
import Text
import Wire

// A user of whom single sign-on is demanded has no way in but the firm's provider. So the demand ends every earlier key
// and invitation, and no other kind of login can be added beside it. The first sign-in ties the user to one account at
// the provider, and only an administrator's new demand undoes that.

extension User {
    /// Demands single sign-on or withdraws the demand, if the change asks for either.
    mutating func changeSignOn(_ change: ChangeUser, _ at: ApplyContext) throws(Failure) {
        if at.earlier.lacksSignOn { return }
        if let wanted = change.signOn {
            try wanted.checkSettings()
            let earlier = signOn
            signOn = SignOn {
                $0.provider = wanted.provider
                $0.group = wanted.group
                $0.revision = at.index
                $0.since = earlier?.since ?? at.time
                $0.lastLogin = earlier?.lastLogin ?? .zero
            }
        } else if change.endsSignOn {
            guard signOn != nil else { throw Failure(.conflict, "user \(name) does not use single sign-on") }
            signOn = nil
        } else {
            return
        }
        keys = []
        invitations = []
    }

    /// Refuses a change after which the user would have a way around the provider.
    func checkSignOnIsOnlyWay(after change: ChangeUser) throws(Failure) {
        guard signOn != nil else { return }
        guard trust == nil, serviceID == .none, change.key == nil else {
            throw Failure(
                .conflict, "user \(name) can't have single sign-on beside a credential, a CI job's tokens or a service",
                why: "those would let somebody in without the provider", try: "a user of its own for each")
        }
        guard change.invitation?.keyExpires ?? .zero == .zero else {
            throw Failure(
                .invalid, "the keys of user \(name) always expire after \(SignOn.keyHours) hours",
                try: "leave out --expires; to limit the user's access: conclave permit add --expires")
        }
    }

    /// Records a sign-in whose token the leader has checked, and uses up its invitation if it has one.
    mutating func recordSignIn(_ command: AdmitKey, at time: Timestamp) throws(Failure) {
        guard var demand = signOn, demand.revision == command.signOnRevision else { throw changedDuringLogin }
        guard command.token != nil, !command.subject.isEmpty else { throw signOnIsDemanded }
        if !command.invitation.isEmpty {
            _ = try useInvitation(command.invitation)
        } else if demand.subject.isEmpty {
            throw Failure(
                .denied, "user \(name) needs an invitation to sign in",
                why: "no account has signed in since an administrator last demanded single sign-on",
                try: "conclave login with the invitation from that administrator")
        }
        guard demand.subject.isEmpty || demand.subject.utf8.elementsEqual(command.subject.utf8) else {
            throw Failure(
                .denied, "the token is not accepted for user \(name)",
                why: "its claim sub is \(command.subject.quoted), and the user is tied to another account",
                try: "confirm the code with the account of your first sign-in, or ask an administrator to run: "
                    + "conclave user update --sso \(name)")
        }
        demand.subject = command.subject
        demand.lastLogin = time
        signOn = demand
    }

    var signOnIsDemanded: Failure {
        Failure(
            .denied, "user \(name) must sign in at the firm's provider",
            why: "an administrator has demanded single sign-on",
            try: "release 0.11.0 or later of conclave, with an invitation that such a release has printed")
    }
}

extension SignOn {
    fileprivate func checkSettings() throws(Failure) {
        try (provider ?? SignOnProvider()).checkSettings()
        guard group.utf8.count <= StoreLimits.noteBytes, group == group.printable else {
            throw Failure(
                .invalid, "the group's name is not valid",
                why: "it has control characters, or more than \(StoreLimits.noteBytes) bytes",
                try: "the name or ID as the claim groups lists it")
        }
    }
}
