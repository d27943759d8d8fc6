import Model

/// What `stack secure` changes in a stack's files, by the keys of the services.
struct StackEdits {
    /// What each variable must have in place of its credentials, in order.
    private(set) var actions: [String: [String: [(range: Range<Int>, text: String)]]] = [:]
    /// The keys of the secrets that each service gets.
    var needs: [String: [String]] = [:]
    /// The new entries of the top-level `secrets`.
    private(set) var declarations: [String] = []
    private(set) var startingFirst: Set<String> = []
    /// The variables of each service that get a rotating login.
    private(set) var rotating: [String: Set<String>] = [:]
    /// The variables that each service gets in addition, as `NAME=value`.
    private(set) var added: [String: [String]] = [:]

    init(moving credentials: [StackCredentials.Credential], _ logins: [RotatingLogin], in stack: String) {
        let rotated = logins.flatMap(\.uses)
        for credential in credentials {
            for use in credential.uses
            where !rotated.contains(where: { $0.service == use.service && $0.span == use.span }) {
                addSecret(credential.key, at: use.span, of: use.service, isEncoded: use.isEncoded)
            }
            // A server's password is generated on an empty cluster, so that the file also works there.
            let isServers = logins.contains { $0.serverKeys.contains(credential.key) }
            let name = SecuredStack.secretName(credential.key, in: stack)
            declarations.append(
                "\(credential.key): {\(isServers ? "x-generate: password" : "external: true, name: \(name)")}")
        }
        for login in logins {
            for use in login.uses {
                if let span = use.user?.span { addSecret(login.nameKey, at: span, of: use.service, isEncoded: false) }
                let isInURL = use.scheme?.contains("://") == true
                addSecret(login.key, at: use.span, of: use.service, isEncoded: isInURL)
            }
            for client in login.clients { addVariables(of: client, login) }
            declarations += login.declarations
            startingFirst.formUnion(login.clients.filter { $0.whyStopFirst == nil && !$0.runsOnce }.map(\.service))
        }
    }

    private mutating func addVariables(of client: RotatingLogin.Client, _ login: RotatingLogin) {
        rotating[client.service, default: []].formUnion(client.variables)
        guard let names = client.added else { return }
        added[client.service, default: []] += [
            "\(names.user)={{secret \"\(login.nameKey)\"}}", "\(names.password)={{secret \"\(login.key)\"}}",
        ]
    }

    private mutating func addSecret(_ key: String, at span: CredentialUse.Span, of service: String, isEncoded: Bool) {
        var parts = (actions[service]?[span.variable] ?? []).filter { $0.range != span.range }
        parts.append((span.range, "{{secret \"\(key)\"\(isEncoded ? " | url" : "")}}"))
        actions[service, default: [:]][span.variable] = parts.sorted { $0.range.lowerBound < $1.range.lowerBound }
        if needs[service]?.contains(key) != true { needs[service, default: []].append(key) }
    }

    /// Whether no two actions of a variable overlap, and no service has more templates than it may.
    var isValid: Bool {
        actions.values.allSatisfy { variables in
            variables.count <= Self.maxTemplates
                && variables.values.allSatisfy {
                    zip($0, $0.dropFirst()).allSatisfy { $0.range.upperBound <= $1.range.lowerBound }
                }
        }
    }

    private static let maxTemplates = 64
}
