import CommandLine
import Model
import Registries
import Text

/// `--with-registry-auth`: the user's login to an image's registry becomes a secret, which is sent only to nodes that
/// fetch the image.
enum RegistryAuth {
    static let flag = Flag.boolean(
        "with-registry-auth", nil, "Send your registry login to the nodes; the login is stored as a secret")

    /// Stores the login for a task's image as a secret, and refers to it in the task's spec.
    ///
    /// - Parameter spec: the service's, before the change.
    static func attachLogin(_ task: inout TaskSpec, of spec: ServiceSpec, _ session: Session) throws(Failure) {
        guard session.parsed.has("with-registry-auth") else { return }
        guard let container = task.container else {
            throw Failure(.invalid, "--with-registry-auth is for images; the service runs a host program")
        }
        let registry = ImageName(container.image).registry
        guard let login = try credentials(for: registry, session) else { return }
        let name = RegistrySecret.secretName(registry, stack: spec.stackOfLogin(for: try session.limitingPermits()))
        let images = [container.image, spec.task?.container?.image].compactMap(\.self)
        try storeLogin(login, to: registry, as: RegistrySecret.spec(registry, name), for: images, session)
        task.container?.registry = RegistrySecret.reference(name)
    }

    /// Stores a login, unless the registry refuses it and another is stored already.
    static func storeLogin(
        _ login: RegistryLogin, to registry: String, as secret: SecretSpec, for images: [String], _ session: Session
    ) throws(Failure) {
        let held = try findLoginSecret(secret.name, session)
        guard held == nil ? true : try mayReplaceStoredLogin(login, to: registry, for: images, session) else { return }
        _ = try session.askDaemon(RegistrySecret.storing(login.engineHeader, as: secret, held: held))
    }

    /// Tries a login at its registry, and warns if it is refused.
    static func mayReplaceStoredLogin(
        _ login: RegistryLogin, to registry: String, for images: [String], _ session: Session
    )
        throws(Failure) -> Bool
    {
        var seen: Set<ImageName> = []
        let own = images.map { ImageName($0) }.filter {
            $0.isValid && $0.registry == registry && seen.insert($0).inserted
        }
        let objection = try RegistrySecret.objection(toLoginFor: own) { TagLookup.resolve($0, with: login) }
        if let objection { session.printWarning("\(objection), so the stored login stays") }
        return objection == nil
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
