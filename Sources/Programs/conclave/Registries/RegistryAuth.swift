import CommandLine
import Meanings
import Model
import Registries
import SharedRules
import Store
import Text
import Wire

/// `--with-registry-auth`: the user's login to an image's registry becomes a secret, which is sent only to nodes that
/// fetch the image. `--registry-login` names such a secret that exists, such as one that a driver renews.
enum RegistryAuth {
    static let flag = Flag.boolean(
        "with-registry-auth", nil, "Send your registry login to the nodes; the login is stored as a secret")
    static let secretFlag = Flag.text(
        "registry-login", nil, "secret",
        "Pull the image with the login in this secret, such as one that a driver renews; \"\" removes the login"
    ).offering([.secrets])

    /// Stores the login for a task's image as a secret, and refers to it in the task's spec.
    ///
    /// - Parameter spec: the service's, before the change.
    static func attachLogin(_ task: inout TaskSpec, of spec: ServiceSpec, _ session: Session) throws(Failure) {
        let sendsOwn = session.parsed.has("with-registry-auth")
        let named = session.parsed.text("registry-login")
        guard sendsOwn || named != nil else { return }
        guard let container = task.container else {
            let flag = sendsOwn ? "--with-registry-auth" : "--registry-login"
            throw Failure(.invalid, "\(flag) is for images; the service runs a host program")
        }
        if let named {
            guard !sendsOwn else {
                throw Failure(.invalid, "--registry-login and --with-registry-auth can't be used together")
            }
            task.container?.registry = nil
            guard !named.isEmpty else { return }
            let secret = try findLogin(named, for: container.image, session)
            task.container?.registry = RegistrySecret.reference(secret.name)
            return
        }
        if let held = container.registry, (try? findLoginSecret(held.secretName, session))?.isObtained == true {
            return session.printNote("the service keeps its registry login \(held.secretName), which a driver renews")
        }
        let registry = ImageName(container.image).registry
        guard let login = try credentials(for: registry, session) else { return }
        let name = RegistrySecret.secretName(registry, stack: spec.stackOfLogin(for: try session.limitingPermits()))
        let images = [container.image, spec.task?.container?.image].compactMap(\.self)
        try storeLogin(login, to: registry, as: RegistrySecret.spec(registry, name), for: images, session)
        task.container?.registry = RegistrySecret.reference(name)
    }

    /// Finds a secret that a user has named as the login for an image. No other registry is ever sent a login.
    static func findLogin(_ name: String, for image: String, _ session: Session) throws(Failure) -> Secret {
        guard let secret = try findLoginSecret(name, session) else {
            throw Failure(.notFound, "secret not found: \(name.printable)", try: "conclave secret ls")
        }
        let registry = ImageName(image).registry
        let labelled = secret.spec?.labels[SecretSpec.registryLabel]
        guard labelled.map(RegistryLogin.host) == RegistryLogin.host(registry) else {
            throw Failure(
                .invalid, "secret \(secret.name) is not a login for \(registry.printable)",
                why: labelled.map { "it is one for \($0.printable)" } ?? "no label names its registry",
                try:
                    "if it is: conclave secret update --label-add \(SecretSpec.registryLabel)=\(registry.printable) \(secret.name)"
            )
        }
        return secret
    }

    /// Tries a login at its registry, stores it as its `LoginVerdict` says, and warns unless it works.
    ///
    /// - Parameter stage: makes it a part of a deploy instead, if it is to become the stored login.
    static func storeLogin(
        _ login: RegistryLogin, to registry: String, as secret: SecretSpec, for images: [String], _ session: Session,
        stage: ((PutSecret) -> Void)? = nil
    ) throws(Failure) {
        let held = try findLoginSecret(secret.name, session)
        var seen: Set<ImageName> = []
        let own = images.map { ImageName($0) }.filter {
            $0.isValid && $0.registry == registry && seen.insert($0).inserted
        }
        let verdict = LoginVerdict(trying: own) { TagLookup.resolve($0, with: login, session) }
        var fate = verdict.fate(hasStored: held != nil)
        // A deploy leaves an unchanged secret alone, and a login that works must end the trial of an earlier one.
        if fate == .stored, held?.untriedVersion == nil, let stage {
            stage(
                PutSecret {
                    $0.spec = secret
                    $0.value = login.engineHeader
                })
        } else if fate != .dropped, !session.parsed.has("dry-run") {
            let request = try RegistrySecret.storing(
                login.engineHeader, as: secret, held: held, isUntried: fate == .waiting)
            if try session.askDaemon(request).unchanged { fate = .unchanged }
        }
        session.printWarning(verdict.warning(about: secret.name, fate) ?? "")
    }

    static func findLoginSecret(_ name: String, _ session: Session) throws(Failure) -> Secret? {
        do throws(Failure) {
            guard case .secrets(let list)? = try session.askDaemon(.listSecrets(session.objectRequest(name))).result
            else {
                throw .unexpected
            }
            return list.secrets.first?.secret
        } catch {
            guard error.code == .notFound else { throw error }
            return nil
        }
    }

    /// The user's login to `registry`; prints a note if there is none.
    static func credentials(for registry: String, _ session: Session) throws(Failure) -> RegistryLogin? {
        let logins = try RegistryLogins.ofUser()
        let login = try logins.login(for: registry, warn: session.printWarning)
        if login == nil {
            session.printNote(
                "\(logins.path.printable) has no login to \(registry.printable); images are pulled from it without one")
        }
        return login
    }
}
