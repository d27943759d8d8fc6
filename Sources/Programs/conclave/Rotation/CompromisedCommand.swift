import CommandLine
import Model
import Text
import Wire

/// `conclave node compromised`.
enum CompromisedCommand {
    static let command: Verb = Verb(
        "compromised", "Stage new values for every secret that a node ever held",
        discussion: """
            Stage new values for every secret that a node ever held, even if the node has been removed.

            The node is first drained and removed from all grants, so that it receives no new value. If a secret's \
            current value was generated, the new value is generated in the same way. Any other secret gets a value \
            from the --generate recipe or, if it has hooks, a password. No task gets a new value until you run \
            "conclave secret rollout resume".

            The command lists the secrets that you must replace yourself and the services that are pinned to a \
            version, and exits with code 10 if there are any. From then on, rolling back to a version that the node \
            held requires --force. A manager could decrypt every secret, and must be demoted first.
            """,
        examples: [Example("conclave node compromised w3", "Stage new values for the secrets that w3 held")],
        flags: [RolloutFlags.generate, Flags.dryRun] + RolloutFlags.pace,
        arguments: [Argument("NODE", offering: [.nodes])]
    ) { session throws(Failure) in
        let (reference, isDry) = (session.parsed.arguments[0], session.parsed.has("dry-run"))
        var change = try RolloutFlags.versionChange(session)
        change.rollout?.stage = true
        change.note = "node \(reference) was compromised".prefix(bytes: StoreLimits.noteBytes)
        let node = try drainNode(reference, isDry: isDry, session)
        if !isDry { try markVersions(heldBy: reference, session) }
        let list = ListObjects {
            $0.filters = [
                Filter {
                    $0.key = "node"
                    $0.values = [reference]
                }
            ]
        }
        guard case .secrets(let exposed)? = try session.askDaemon(.listSecrets(list)).result else { throw .unexpected }
        var table = Table(["SECRET", "ACTION"])
        var (staged, left) = ([String](), 0)
        let code = session.tryEach(exposed.secrets) { (shown) throws(Failure) in
            let secret = shown.secret ?? Secret()
            guard !secret.isObtained else {
                left += 1
                let isMade = secret.hasCredential(shown.current)
                let step = isMade ? "get a new one from its driver" : "make sure that its source has a new one, then"
                return table.append([secret.name, "\(step): conclave secret rotate \(secret.name)"])
            }
            guard !shown.isPlainSeed else {
                left += 1
                return table.append([
                    secret.name, "change it on its server, then: conclave secret update \(secret.name) FILE",
                ])
            }
            var change = change
            change.recipe =
                [secret[version: shown.current]?.recipe ?? "", change.recipe, secret.hook.isEmpty ? "" : "password"]
                .first { !$0.isEmpty } ?? ""
            guard !change.recipe.isEmpty else {
                left += 1
                return table.append([secret.name, "replace it yourself: conclave secret update \(secret.name) FILE"])
            }
            guard !isDry else { return table.append([secret.name, "would stage a new \(change.recipe)"]) }
            let reply = try session.askDaemon(
                .replaceSecret(
                    ReplaceSecret {
                        $0.reference = secret.id.description
                        $0.change = change
                    }))
            table.append([secret.name, "staged v\(reply.version), a new \(change.recipe)"])
            staged.append(secret.name)
        }
        if exposed.secrets.isEmpty {
            session.printNote("Node \(reference) never held a secret")
        } else {
            session.printText(table.text)
        }
        left += try warnOfPins(to: Set(exposed.secrets.compactMap { $0.secret?.id }), session)
        adviseNextSteps(for: node, staged: staged, session)
        return code != 0 ? code : left > 0 || isDry && !exposed.secrets.isEmpty ? Session.changesPending : 0
    }

    private static func markVersions(heldBy node: String, _ session: Session) throws(Failure) {
        do throws(Failure) {
            _ = try session.askDaemon(.changeCluster(ChangeCluster { $0.compromised = node }))
        } catch  where error.code == .unimplemented {
            session.printWarning("the versions are not marked as exposed until every manager is upgraded")
        }
    }

    /// Warns of references that are pinned to a version, which no rollout changes, and returns their number.
    private static func warnOfPins(to secrets: Set<SecretID>, _ session: Session) throws(Failure) -> Int {
        guard case .services(let list)? = try session.askDaemon(.listServices(ListObjects())).result else {
            throw .unexpected
        }
        var users = list.services
        do throws(Failure) {
            users += try GrantCommands.listGrants(ListObjects(), session)
        } catch {
            // A cluster that is not upgraded yet has no grants.
            guard error.code == .unimplemented else { throw error }
        }
        var count = 0
        for service in users.compactMap(\.service) {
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

    /// Returns the node's record; `nil`: it has been removed.
    private static func drainNode(_ reference: String, isDry: Bool, _ session: Session) throws(Failure) -> Node? {
        do throws(Failure) {
            let node = try NodeCommands.findNode(reference, session).node ?? Node()
            guard node.role != .manager || isDry else {
                throw Failure(
                    .conflict, "node \(node.name) is a manager", why: "it could read the new values too",
                    try: demotionAdvice(for: node))
            }
            if !isDry {
                _ = try session.askDaemon(
                    .changeNode(
                        ChangeNode {
                            $0.reference = node.id.description
                            $0.availability = .drain
                        }))
            }
            return node
        } catch  where error.code == .notFound {
            return nil
        }
    }

    private static func demotionAdvice(for node: Node) -> String {
        "conclave node demote \(node.name), then conclave swarm rotate-keys, then this command again"
    }

    private static func adviseNextSteps(for node: Node?, staged: [String], _ session: Session) {
        var steps = node.map { ["conclave node rm --force \($0.id.short)"] } ?? []
        if let node, node.role == .manager { steps = [demotionAdvice(for: node)] }
        if !staged.isEmpty {
            steps.append(
                "conclave secret rollout resume --wait " + staged.prefix(20).joined(separator: " ")
                    + (staged.count > 20 ? " …" : ""))
        }
        for step in steps { session.printNote("next: \(step)") }
    }
}
