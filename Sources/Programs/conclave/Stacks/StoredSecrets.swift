import Bytes
import CommandLine
import Compose
import Meanings
import Model
import Store
import Wire

/// Reads and stores a stack's secrets for `stack secure`.
///
/// The command can be run again, and must then reuse the secrets of its earlier run instead of storing copies. This
/// type tells it which secrets and services the cluster has already, and stores the credentials that are new.
struct StoredSecrets {
    /// The secrets whose names begin with the stack's name. They include those of other owners, whose names are taken
    /// too.
    private(set) var secrets: [Secret] = []
    private(set) var services: [ServiceSpec] = []
    private let stack: String
    private let session: Session

    init(of stack: String, _ session: Session) throws(Failure) {
        self.stack = stack
        self.session = session
        // A dry run is also useful before there is a cluster.
        let isDry = session.parsed.has("dry-run")
        if isDry { session.awaitsRestart = false }
        do throws(Failure) {
            let filter = Filter {
                $0.key = "name"
                $0.values = [SecuredStack.secretName("", in: stack)]
            }
            let reply = try session.askDaemon(.listSecrets(ListObjects { $0.filters = [filter] }))
            guard case .secrets(let answer)? = reply.result else { throw .unexpected }
            services = try StackCommands.stackServices(stack, session).compactMap(\.spec)
            secrets = answer.secrets.compactMap(\.secret)
        } catch {
            guard isDry else { throw error }
            session.printNote("The stack's stored secrets are not considered: \(error.message)")
        }
    }

    func hasValue(_ value: String, key: String) throws(Failure) -> Bool {
        let name = SecuredStack.secretName(key, in: stack)
        guard let secret = secrets.first(where: { $0.name == name }) else { return false }
        return try session.isValue(value, of: secret)
    }

    func store(_ credential: StackCredentials.Credential) throws(Failure) {
        let spec = EarlierSecrets.spec(for: credential, in: stack)
        let change = VersionChange { $0.note = Secret.plainTextNote }
        _ = try session.askDaemon(
            .putSecret(
                PutSecret {
                    $0.spec = spec
                    $0.value = SecretBox(text: credential.value)
                    $0.change = change
                })
        )
    }
}
