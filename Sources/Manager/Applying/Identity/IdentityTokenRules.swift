import DriverContract
import Model
import SharedRules
import Store
import Text
import Wire

/// Keeps an identity token with the one service that it names.
///
/// A token is stored as a secret, so any spec could refer to it, and it outlives its service. These rules give it to no
/// other service, and not to a later one of the same name. The token holds the service's ID, so it can be signed only
/// once the service exists; the service is held back until then.
enum IdentityTokenRules {
    /// Checks a secret that a command creates or changes, if it has to do with tokens.
    static func admit(_ secret: inout Secret, after old: Secret?, _ change: VersionChange?, _ tx: Transaction)
        throws(Failure)
    {
        guard !tx.earlier.lacksIdentityTokens, secret.spec?.driver != nil || old?.spec?.driver != nil else {
            return
        }
        let roles = [secret.role, old?.role]
        guard !roles.contains(.issuerKey) else { return try IssuerRules.admit(&secret, after: old, change) }
        if roles.contains(.identityToken) { try checkToken(secret, after: old, change) }
        guard let audience = secret.spec?.driver?.tokenAudience else { return }
        guard tx.store.tokenIssuer != nil else { throw .noTokenIssuer }
        try checkAudience(audience)
        if secret.role == .identityToken {
            if old == nil { secret.rotation = RotationStatus { $0.awaitsService = true } }
            // A deploy brings the service with it.
            if change?.rotate == true, !tx.context.awaitsValues { try checkRenewable(secret) }
        } else if secret.driverTraits.holdsKey || secret.rotationSpec.seeds[IdentityContract.tokenSeed] != nil {
            throw Failure(
                .invalid, "secret \(secret.name) can't have the option \(IdentityContract.audienceOption)",
                why: "its driver logs in nowhere, or has a seed \(IdentityContract.tokenSeed) already")
        }
    }

    private static func checkToken(_ token: Secret, after old: Secret?, _ change: VersionChange?) throws(Failure) {
        let keepsService = old.map { $0.role == .identityToken && $0.tokenService == token.tokenService } ?? true
        let hasKnownOptions = token.programOptions.pairs.allSatisfy {
            ["service", "audience", "lifetime"].contains($0.key)
        }
        guard token.role == .identityToken, keepsService, hasKnownOptions, token.rotationSpec == RotationSpec(),
            token.keep == 0, token.spec?.templating == nil, token.spec?.applicationKey == nil,
            change?.rollback != true, change?.rollout?.stage != true
        else {
            throw Failure(
                .invalid, "secret \(token.name) can't be changed in this way",
                why: "an identity token has only a service, which is fixed, an audience and a lifetime",
                try: "x-identity in a stack file, or conclave service create --identity")
        }
        guard Names.isHost(token.tokenService) else {
            throw Failure(.invalid, "secret \(token.name) names no service", try: "--driver-opt service=NAME")
        }
        guard token.spec?.driver?.tokenLifetimeSeconds != nil else {
            throw Failure(.invalid, "invalid lifetime of the token \(token.name)", try: "a duration from 10s to 168h")
        }
    }

    private static func checkRenewable(_ token: Secret) throws(Failure) {
        guard token.rotation?.awaitsService == true else { return }
        throw Failure(
            .conflict, "the token \(token.name) can't be renewed",
            why: "service \(token.tokenService) does not have it",
            try: "deploy that service, or conclave secret rm \(token.name)")
    }

    static func checkAudience(_ audience: String) throws(Failure) {
        let isVisibleASCII = audience.utf8.allSatisfy { (0x21...0x7e).contains($0) }
        guard !isVisibleASCII || !(1...255).contains(audience.utf8.count) else { return }
        throw Failure(
            .invalid, "invalid audience \(audience.prefix(bytes: 100).quoted)",
            try: "the name that the server expects, such as vault or sts.amazonaws.com: up to 255 bytes, without spaces"
        )
    }

    // MARK: - Services

    /// Refuses a spec with another service's token, or with a token that it would keep beyond a renewal. A token's file
    /// changes in silence, whatever the service asks for its other files.
    ///
    /// A one-off job is a copy of a service, so it may have the tokens of its stack.
    static func admitTokens(of spec: inout ServiceSpec, _ store: ReplicatedStore) throws(Failure) {
        let tokens = tokens(in: spec, store)
        guard !tokens.isEmpty, var program = spec.task?.program else { return }
        for index in program.secrets.indices where tokens.contains(where: { $0.id == program.secrets[index].secretID })
        {
            program.secrets[index].reaction = program.reaction == nil ? nil : Reaction { $0.silent = true }
        }
        spec.task?.program = program
        let files = store.templateUse.reactingFiles(of: spec.task)
        for token in tokens {
            let isNamed = spec.name.folded == token.tokenService.folded || spec.job?.isOneOff == true
            guard isNamed, spec.kind != .grant, spec.labels[StackLabel.namespace] ?? "" == token.stack else {
                throw token.refusalToShare
            }
            let isKept = files.contains { $0.source == token.source && ($0.pin != 0 || $0.reaction?.restart == true) }
            guard !isKept, !spec.task.variableSources.contains(token.source),
                spec.task?.container?.registry?.secretID != token.id
            else {
                throw Failure(
                    .invalid, "the token \(token.name) can only be a file that is renewed in place",
                    why: "a variable, a pinned version or a template that restarts its task would keep an expired token"
                )
            }
        }
    }

    /// Has tokens signed for a service that is about to be stored, and holds the service back until they are.
    static func awaitTokens(of service: inout Service, _ tx: inout Transaction) {
        for var token in tokens(in: service.spec, tx.store) where !tx.store.rotationState.hasValidValue(token) {
            // A rollback of a held service would let its tasks begin with the spec that has the token.
            if service.hold == nil || (service.hold?.spec?.task).secretIDs.contains(token.id) {
                let stored = tx.store.services[service.id]
                service.hold = stored?.hold ?? Hold(keeping: stored, tx.context)
            }
            guard token.rotation?.awaitsService == true, token.tokenService.folded == service.name.folded else {
                continue
            }
            token.rotation?.awaitsService = false
            token.rotation?.asked = tx.index
            token.rotation?.runAgain(tx.context)
            tx.putSilently(token)
        }
    }

    /// Stops renewing the tokens of a service that is being removed. Their secrets stay, as the record of who may have them.
    static func releaseTokens(of service: Service, _ tx: inout Transaction) {
        for var token in tx.store.identityTokens where tx.store.subject(of: token)?.id == service.id {
            token.rotation?.cancelRun(tx.context)
            token.rotation?.awaitsService = true
            tx.putSilently(token)
        }
    }

    private static func tokens(in spec: ServiceSpec?, _ store: ReplicatedStore) -> [Secret] {
        guard let all = store.secretIDs(with: .tokenSigner) else { return [] }
        return Set((spec?.task).secretIDs).sorted().filter { all[$0] != nil }.compactMap(store.secret)
    }
}

extension Secret {
    /// For a service's token: the answer to whoever wants it for anything else.
    var refusalToShare: Failure {
        Failure(
            .denied, "secret \(name) can't be used in this way",
            why: "it is the identity token of service \(tokenService)",
            try: "x-identity for a service, or the option \(IdentityContract.audienceOption) for a driver")
    }
}
