import Bytes
import CommandLine
import Model
import Text
import Wire

/// `--with-registry-auth`: the user's login to an image's registry becomes a secret, which is sent only to nodes that
/// fetch the image.
enum RegistryAuth {
    static let flag = Flag.truth(
        "with-registry-auth", nil, "Send your registry login to the nodes; the login is stored as a secret")

    /// The label that names the registry on a secret that holds a login.
    private static let label = "conclave.registry"

    /// Stores the login for a task's image as a secret, and refers to it in the task's spec.
    static func attachLogin(_ task: inout TaskSpec, _ session: Session) throws(Failure) {
        guard session.parsed.has("with-registry-auth") else { return }
        guard let container = task.container else {
            throw Failure(.invalid, "--with-registry-auth is for images; the service runs a program of the host")
        }
        let registry = ImageName(container.image).registry
        guard let login = try credentials(for: registry, session) else { return }
        let name = secretName(registry)
        try storeLogin(login, to: registry, name, session)
        task.container?.registry = reference(name)
    }

    private static func storeLogin(
        _ login: SecretBox, to registry: String, _ name: String, _ session: Session
    ) throws(Failure) {
        guard let held = try findLoginSecret(name, session) else {
            let put = PutSecret {
                $0.spec = spec(registry, name)
                $0.value = login
            }
            _ = try session.askDaemon(.putSecret(put))
            return
        }
        guard held.spec?.labels[label] == registry else {
            throw Failure(
                .conflict, "secret \(name) exists and is not a login for \(registry.printable)",
                try: "conclave secret inspect \(name)")
        }
        let replace = ReplaceSecret {
            $0.reference = held.id.description
            $0.value = login
        }
        _ = try session.askDaemon(.replaceSecret(replace))
    }

    private static func findLoginSecret(_ name: String, _ session: Session) throws(Failure) -> Secret? {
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
    static func credentials(for registry: String, _ session: Session) throws(Failure) -> SecretBox? {
        let logins = try RegistryLogins.ofUser()
        let login = try logins.login(for: registry, warn: session.printWarning)
        if login == nil {
            session.printNote(
                "\(logins.path.printable) has no login to \(registry.printable); images are pulled from it without one")
        }
        return login?.engineHeader
    }

    /// The name of the secret that holds the login; the colon before a port becomes a dash.
    static func secretName(_ registry: String) -> String { "registry-" + registry.map { $0 == ":" ? "-" : $0 } }

    static func spec(_ registry: String, _ name: String) -> SecretSpec {
        var spec = SecretSpec()
        spec.name = name
        spec.labels[label] = registry
        return spec
    }

    static func reference(_ name: String) -> SecretReference {
        SecretReference { $0.secretName = name }
    }

    /// Keeps a service's login while its image stays at the same registry: no other registry is ever sent that login.
    static func carryOverLogin(_ held: ContainerSpec?, in container: inout ContainerSpec) {
        func host(_ spec: ContainerSpec) -> String { RegistryLogins.host(ImageName(spec.image).registry) }
        let isSame = held.map(host) == host(container)
        container.registry = isSame ? held?.registry : nil
    }
}
