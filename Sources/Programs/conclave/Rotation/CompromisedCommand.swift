import CommandLine
import Meanings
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

            A data key gets no new value, which could not read its data. Neither does an unmarked secret without a \
            schedule or driver whose name, target or variable suggests one, such as ENCRYPTION_KEY or SECRET_KEY.

            An identity token can't be replaced, so the command says until when the node's copy works.

            A database login that the node held ends once it is replaced, even if a program has saved it. The command \
            lists such programs first, and later the server's logins that no driver has made, since a thief may have added one.

            The command lists the secrets that you must replace yourself and the services that are pinned to a \
            version, and exits with code 10 if there are any. From then on, rolling back to a version that the node \
            held requires --force. A manager could decrypt every secret, and must be demoted first.
            """,
        examples: [Example("conclave node compromised w3", "Stage new values for the secrets that w3 held")],
        flags: ValueReplacement.flags,
        arguments: [Argument("NODE", offering: [.nodes])]
    ) { session throws(Failure) in
        let reference = session.parsed.arguments[0]
        let isDry = session.parsed.has("dry-run")
        var replacement = try ValueReplacement(because: "node \(reference) was compromised", node: reference, session)
        let node = try drainNode(reference, isDry: isDry, session)
        let list = ListObjects {
            $0.filters = [
                Filter {
                    $0.key = "node"
                    $0.values = [reference]
                }
            ]
        }
        guard case .secrets(let held)? = try session.askDaemon(.listSecrets(list)).result else { throw .unexpected }
        try replacement.warnOfLockouts(from: held.secrets)
        if !isDry { _ = try session.askDaemon(.changeCluster(ChangeCluster { $0.compromised = reference })) }
        guard case .secrets(let exposed)? = try session.askDaemon(.listSecrets(list)).result else { throw .unexpected }
        let code = replacement.stageValues(of: exposed.secrets)
        if exposed.secrets.isEmpty {
            session.printNote("Node \(reference) never held a secret")
        } else {
            replacement.showActions()
        }
        if !isDry { CredentialCommands.listOtherLogins(atServersOf: exposed.secrets, session) }
        let left = replacement.left + replacement.warnOfPins(to: exposed.secrets)
        adviseNextCommands(for: node, then: replacement.nextCommand, session)
        return code != 0 ? code : left > 0 || isDry && !exposed.secrets.isEmpty ? Session.changesPending : 0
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

    private static func adviseNextCommands(for node: Node?, then last: String?, _ session: Session) {
        var commands = node.map { ["conclave node rm --force \($0.id.short)"] } ?? []
        if let node, node.role == .manager { commands = [demotionAdvice(for: node)] }
        for command in commands + [last].compactMap(\.self) { session.printNote("next: \(command)") }
    }
}
