import Bytes
import Client
import CommandLine
import Cryptography
import Identity
import Meanings
import Model
import Queries
import Store
import Wire

/// The options that choose how a user logs in, and the text that is handed to the user.
enum LoginFlags {
    static let address = Flag.list(
        "address", nil, "host",
        "Address at which the user reaches a manager, as HOST or HOST:PORT (default the managers' own addresses)")
    static let handover: [Flag] = [.boolean("key", nil, "Print a credential for CI instead of an invitation"), address]
    static let identities: [Flag] =
        [
            .text("github", nil, "id", "Accept the OIDC tokens of the GitHub repository with this numeric ID"),
            .text("gitlab", nil, "id", "Accept the OIDC tokens of the GitLab project with this numeric ID"),
            .list(
                "ref", nil, "ref", "Branch or tag whose jobs are accepted, such as refs/heads/main or 'refs/tags/v*'"),
            .text("environment", nil, "name", "Accept only jobs that run in the deployment environment with this name"),
            .text(
                "issuer", nil, "url",
                "URL of the token issuer: the provider for --sso, or a self-hosted GitHub or GitLab"),
            .text("service", nil, "service", "Name of a service whose tasks act as this user").offering([.services]),
        ] + SignOnFlags.demand

    static func addIdentity(to change: inout ChangeUser, _ session: Session) throws(Failure) {
        let parsed = session.parsed
        let ways = ["key", "github", "gitlab", "service", "sso", "no-sso"].filter(parsed.isGiven)
        guard ways.count < 2 else { throw Failure(.invalid, "--\(ways[0]) and --\(ways[1]) can't be used together") }
        change.service = parsed.text("service") ?? ""
        change.signOn = try SignOnFlags.signOn(for: change, session)
        guard let project = parsed.text("github") ?? parsed.text("gitlab") else {
            if parsed.isGiven("issuer"), change.signOn == nil {
                throw Failure(.invalid, "--issuer needs --github or --gitlab, or --sso")
            }
            guard let stray = ["ref", "environment"].first(where: parsed.isGiven) else { return }
            throw Failure(.invalid, "--\(stray) needs --github or --gitlab")
        }
        change.trust = TokenTrust {
            $0.kind = parsed.isGiven("github") ? .github : .gitlab
            $0.project = project
            $0.refs = parsed.list("ref")
            $0.issuer = parsed.text("issuer") ?? $0.kind.usualIssuer
            $0.environment = parsed.text("environment") ?? ""
        }
    }

    /// Makes the change, with an invitation or a key unless the user has another way in, and prints what the user
    /// needs.
    ///
    /// The secret is generated here. The cluster gets only its hash or its public half.
    static func handOver(_ wanted: ChangeUser, _ session: Session) throws(Failure) -> Int32 {
        var change = wanted
        var generator = SecureGenerator()
        let form: UserContext.Form =
            change.trust != nil ? .cluster : session.parsed.has("key") ? .credential : .invitation
        var context: UserContext?
        if change.service.isEmpty {
            context = try self.context(for: change, session)
            let secret = SecretBox(Random.secret(32, from: &generator))
            // With a new user, the permits expire and the key stays.
            let expires = change.creates ? .zero : try session.expiryOption() ?? .zero
            context?.secret = secret
            if form == .invitation {
                context?.provider = try provider(after: change, session)
                change.invitation = OpenInvitation {
                    $0.hash = OpenInvitation.hash(of: secret)
                    $0.keyExpires = expires
                }
            }
            if form == .credential {
                change.key = UserKey {
                    $0.key = AgreementKey(secret: secret).publicKey.bytes
                    $0.expires = expires
                    $0.note = "credential"
                }
            }
        }
        let reply = try session.askDaemon(.changeUser(change))
        session.print(context?.text(as: form) ?? change.name)
        if context != nil { session.printNote(instruction(form, change, context?.clusterID ?? .none)) }
        ReaderCommands.showAdded(in: reply, session)
        return 0
    }

    /// Where the user will have to sign in; `nil`: nowhere.
    private static func provider(after change: ChangeUser, _ session: Session) throws(Failure) -> SignOnProvider? {
        if let signOn = change.signOn { return signOn.provider }
        guard !change.creates, !change.endsSignOn else { return nil }
        return try UserCommands.findUser(change.name, session).user?.signOn?.provider
    }

    private static func instruction(_ form: UserContext.Form, _ change: ChangeUser, _ cluster: ClusterID) -> String {
        switch form {
        case .invitation:
            "Send this invitation to \(change.name) privately. It works once, within a day: run \"conclave login\" and paste it."
        case .credential: "Store this as the CI's secret variable \(ContextSource.variable). It is not shown again."
        case .cluster:
            "Set the CI's variable \(LoginCommand.clusterVariable) to this value, which is not secret, and let the job run "
                + "\"conclave login --oidc \(change.name)\". Its tokens need the audience \(cluster.audience)."
        }
    }

    private static func context(for change: ChangeUser, _ session: Session) throws(Failure) -> UserContext {
        let status = try session.leaderStatus()
        // The manager's refusal names the permit that is missing.
        if status.limitingPermits != nil { _ = try session.askDaemon(.changeUser(ChangeUser())) }
        let endsKeys = change.signOn != nil || change.endsSignOn
        if endsKeys, !change.creates, status.asker?.name.lowercased() == change.name.lowercased() {
            throw Failure(
                .conflict, "you can't end your own keys with this command",
                why: "your connection would end before the new invitation is printed",
                try: "the same command as root on a manager, or ask another administrator")
        }
        guard var context = UserContext(of: status, for: change.name) else { throw .unexpected }
        try context.setAddresses(session.parsed.list("address"), session)
        return context
    }
}

extension UserContext {
    /// Replaces the managers' own addresses, unless none is given. A host without a port gets theirs.
    mutating func setAddresses(_ given: [String], _ session: Session) throws(Failure) {
        guard !given.isEmpty else { return }
        let port: UInt16 =
            if case .tcp(_, let port)? = addresses.first.flatMap({ SocketAddress($0) }) { port } else { 7377 }
        addresses = []
        hasFixedAddresses = true
        for text in given.flatMap({ $0.split(separator: ",") }).map(String.init) {
            guard let address = SocketAddress(text, defaultPort: port).map({ "\($0)" }), Self.isAddress(address) else {
                throw session.invalid(text, "address", "give a host, or HOST:PORT")
            }
            addresses.append(address)
        }
        guard (1...StoreLimits.managers).contains(addresses.count) else {
            throw Failure(.invalid, "give from 1 to \(StoreLimits.managers) addresses")
        }
    }
}
