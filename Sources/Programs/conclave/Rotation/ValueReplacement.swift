import CommandLine
import DriverContract
import Meanings
import Model
import Queries
import SharedRules
import Store
import Text
import Wire

/// Stages new values for the secrets that a node or a user may know, and says what to do about those that it can't make.
struct ValueReplacement {
    static let flags: [Flag] = [RolloutFlags.generate, Flags.dryRun, Flags.noOutput] + RolloutFlags.pace

    private let session: Session
    private let node: String?
    /// All services and grants.
    private let users: [Service]
    private var change: VersionChange
    private var staged: [String] = []
    /// Whether `--generate` replaces a value that a user gave, of which nothing says what it is for.
    private var hasStagedGivenValue = false
    private var table = Table(["SECRET", "ACTION"])
    /// The number of secrets that the user must replace.
    private(set) var left = 0

    /// - Parameter node: the one that is compromised, as the user has named it.
    init(because note: String, node: String? = nil, _ session: Session) throws(Failure) {
        self.node = node
        self.session = session
        change = try RolloutFlags.versionChange(session)
        users = try Self.listUsers(session)
        change.rollout?.stage = true
        change.note = note.prefix(bytes: StoreLimits.noteBytes)
    }

    /// Prints what was done with each secret.
    func showActions() { session.printTable(table, [.name, .below]) }

    /// The command that rolls the staged values out.
    var nextCommand: String? {
        guard !staged.isEmpty else { return nil }
        return "conclave secret rollout resume --wait " + staged.prefix(20).joined(separator: " ")
            + (staged.count > 20 ? " …" : "")
    }

    /// - Returns: the exit code of the first failure, or 0.
    mutating func stageValues(of secrets: [ShownSecret]) -> Int32 {
        let session = session
        let code = session.tryEach(secrets) { shown throws(Failure) in try stageValue(of: shown) }
        if hasStagedGivenValue {
            session.printWarning(
                "names are only a hint; if a staged secret encrypts stored data, don't resume its rollout, but abort it"
            )
        }
        return code
    }

    /// Whether the new version that a secret already has will do. A signing key's may be on its way in two rounds, after
    /// which the leaked key would stay accepted.
    static func acceptsNewVersion(of shown: ShownSecret) -> Bool {
        let secret = shown.secret ?? Secret()
        guard secret.traits.remedy != .withdrawal else { return false }
        let acceptsOldKey = secret.newest?.number != secret.completed || secret.standing?.overlapEnd != .zero
        return !secret.traits.hasTwoRounds || !acceptsOldKey
    }

    /// For a secret that has its new version already.
    mutating func noteStaged(_ secret: Secret) {
        guard !leaveIfDataKey(secret) else { return }
        guard secret.newest?.number != secret.completed else {
            if retiresOldLogins(of: secret) { return }
            left += 1
            return table.append([
                secret.name, "an old version is pinned, or not retired yet: conclave secret usage \(secret.name)",
            ])
        }
        table.append([secret.name, "has a new value that is not rolled out yet"])
        staged.append(secret.name)
    }

    /// Ends the old logins that were kept for a file or a session: whoever has lost access may know them.
    ///
    /// - Returns: whether none is left.
    private mutating func retiresOldLogins(of secret: Secret) -> Bool {
        let name = secret.head.isEmpty ? secret.name : secret.head
        guard !session.parsed.has("dry-run"), let head = try? SecretCommands.findSecret(name, session).secret,
            head.versions.contains(where: \.isValidLogin)
        else { return false }
        let code = session.tryEach([name]) { [session] (name) throws(Failure) in
            _ = try CredentialCommands.retireOld(of: name, session)
        }
        guard code == 0, (try? SecretCommands.findSecret(name, session).secret?.oldCredentials.isEmpty) == true else {
            return false
        }
        table.append([secret.name, "its old logins are retired"])
        return true
    }

    /// Says until when an exposed identity token works. A new token would not end it: only withdrawing the key does.
    mutating func noteToken(_ token: Secret, validUntil end: Timestamp) {
        let working = token.versions.workingAudiences(at: Self.now)
        let audience = (working.isEmpty ? token.spec?.driver?.tokenAudience ?? "" : working.joined(separator: " or "))
            .printable
        guard end > Self.now else {
            return table.append([token.name, "none: its exposed tokens for \(audience) no longer work"])
        }
        left += 1
        table.append([
            token.name,
            "a token for \(audience) works until \(end.wholeSecondsText); to end it now: \(IdentityContract.withdrawal)",
        ])
    }

    /// A token whose key is withdrawn still works for as long as the issuer's URL lists that key.
    private mutating func noteExposedVersions(ofToken token: Secret) throws(Failure) {
        let exposed = try exposedVersions(of: token)
        let isUnexpired = exposed.contains { $0.expires > Self.now }
        guard isUnexpired, exposed.endOfTokens <= Self.now,
            try !IssuerCommands.readKeys(session).dangerousKeyIDs.isEmpty
        else { return noteToken(token, validUntil: exposed.endOfTokens) }
        left += 1
        table.append([token.name, "its exposed tokens work until you publish again: conclave issuer documents"])
    }

    /// A dry run has marked nothing, so it asks what the node has held. Without a record, that may be any version.
    private func exposedVersions(of token: Secret) throws(Failure) -> [StoredVersion] {
        guard session.parsed.has("dry-run") else { return token.versions.filter(\.exposed) }
        let records = try SecretCommands.findSecret(token.name, session).exposures
        let held = records.filter { $0.nodeName == node || $0.nodeID.description == node }.flatMap(\.versions)
        return token.versions.filter { version in
            held.isEmpty || held.contains { $0.first <= version.number && version.number <= $0.last }
        }
    }

    private static var now: Timestamp { Timestamp(rawValue: UInt64(clamping: Session.wallClock)) }

    private mutating func stageValue(of shown: ShownSecret) throws(Failure) {
        let secret = shown.secret ?? Secret()
        guard secret.traits.remedy != .expiry else { return try noteExposedVersions(ofToken: secret) }
        guard !leaveIfDataKey(secret) else { return }
        var change = change
        change.rollout?.leaked = secret.traits.remedy == .newKey
        change.recipe =
            [secret[version: shown.current]?.recipe ?? "", change.recipe, secret.hook.isEmpty ? "" : "password"]
            .first { !$0.isEmpty } ?? ""
        if let action = Self.manualAction(for: shown, hasRecipe: !change.recipe.isEmpty) {
            left += 1
            return table.append([secret.name, action])
        }
        guard !session.parsed.has("dry-run") else {
            return table.append([secret.name, "would stage a new \(change.recipe)"])
        }
        let request = ReplaceSecret {
            $0.reference = secret.id.description
            $0.change = change
        }
        let reply = try session.askDaemon(.replaceSecret(request))
        table.append([secret.name, "staged v\(reply.version), a new \(change.recipe)"])
        staged.append(secret.name)
        let isUnexplained = secret.role == .ordinary && secret.hook.isEmpty && secret.rotationRecipe.isEmpty
        if isUnexplained { hasStagedGivenValue = true }
    }

    /// A new value would make a data key's data unreadable, so the secret is left to the user even if it only seems to be one.
    ///
    /// - Returns: whether it was left.
    private mutating func leaveIfDataKey(_ secret: Secret) -> Bool {
        let doubt = secret.nameSuggestingDataKey(in: users).map {
            "may be a data key, since it is called \($0.printable)"
        }
        guard let verdict = secret.traits.keepsValue ? "is a data key" : doubt else { return false }
        left += 1
        table.append([secret.name, "\(verdict): replace it yourself, and re-encrypt with the application's own tool"])
        return true
    }

    private static func manualAction(for shown: ShownSecret, hasRecipe: Bool) -> String? {
        let secret = shown.secret ?? Secret()
        if let own = secret.ownReplacement { return own }
        let flag = secret.leakOption
        if secret.isObtained {
            let action =
                secret.hasCredential(shown.current)
                ? "get a new one from its driver" : "make sure that its source has a new one, then"
            let login = secret.spec?.driver?.loginAudience.map {
                "; its driver's tokens for \($0.printable) work for \(IdentityContract.driverLifetimeSeconds / 60) minutes"
            }
            return "\(action): conclave secret rotate \(flag)\(secret.head.isEmpty ? secret.name : secret.head)"
                + (login ?? "")
        }
        if shown.isPlainSeed { return "change it on its server, then: conclave secret update \(secret.name) FILE" }
        return hasRecipe ? nil : "replace it yourself: conclave secret update \(flag)\(secret.name) FILE"
    }

    /// Lists who may be locked out when these secrets' logins end without the usual questions. Nobody has searched the files
    /// of a running task for its current login.
    func warnOfLockouts(from secrets: [ShownSecret]) throws(Failure) {
        for secret in secrets.compactMap(\.secret) where secret.versions.contains(where: \.isValidLogin) {
            let shown = try SecretCommands.findSecret(secret.id.description, session)
            OldLogins(session: session).warnOfLockouts(from: shown) { _ in true }
            let writers = users.filter { service in
                service.writesData && (service.spec?.task).secretIDs.contains(secret.id)
                    && !secret.boundServices.contains { $0.service == service.name }
            }
            guard !writers.isEmpty, !shown.loginHolders.contains(where: \.isEvidence) else { continue }
            session.printWarning(
                "the data of \(Names.list(writers.map(\.name))) may have a saved copy of \(secret.name); "
                    + "conclave secret rotate --wait names such files"
            )
        }
    }

    /// Warns of references that are pinned to a version, which no rollout changes, and returns their number.
    func warnOfPins(to exposed: [ShownSecret]) -> Int {
        let secrets = Set(exposed.compactMap { $0.secret?.id })
        var count = 0
        for service in users {
            for pinned in service.spec?.task?.secrets ?? []
            where pinned.version != 0 && secrets.contains(pinned.secretID) {
                session.printWarning(
                    "\(service.workload) is pinned to \(pinned.secretName)@\(pinned.version), and keeps that value until you update it"
                )
                count += 1
            }
        }
        return count
    }

    private static func listUsers(_ session: Session) throws(Failure) -> [Service] {
        guard case .services(let list)? = try session.askDaemon(.listServices(ListObjects())).result else {
            throw .unexpected
        }
        let grants = try GrantCommands.listGrants(ListObjects(), session)
        return (list.services + grants).compactMap(\.service)
    }
}
