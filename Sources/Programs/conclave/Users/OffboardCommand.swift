import CommandLine
import Meanings
import Model
import Text
import Wire

/// `conclave user offboard`.
enum OffboardCommand {
    static let command: Verb = Verb(
        "offboard", "Restart the tasks that a former user could enter, and stage new values",
        discussion: """
            Finish a "conclave user rm" or a "conclave permit rm": restart the tasks that the user could have entered, \
            and then stage new values for the secrets that the user could know.

            A spec, a config or a driver that the user has changed could pass the new values on, so those come first. \
            Deploy each stack again from files that you trust, or check what the command lists and pass \
            --accept-changes.

            The values are made as for "conclave node compromised", and no task gets one until you run "conclave secret \
            rollout resume". The command lists the secrets that you must replace yourself, such as data keys, and \
            exits with code 10 if there are any. It says until when each identity token that the user could know \
            works. You can repeat it at any time.

            After you have rotated a database login, repeat the command: it ends the old login even if a program has saved \
            it, and names that program first. It also lists the server's logins that no driver has made.
            """,
        examples: [
            Example("conclave user offboard --dry-run ann", "List all that is left to do"),
            Example("conclave user offboard --accept-changes ann", "Keep her specs and configs, and replace the rest"),
        ],
        flags: [.boolean("accept-changes", nil, "Keep the specs, configs and drivers that the user could have changed")]
            + ValueReplacement.flags,
        arguments: [Argument("NAME", offering: [.users])]
    ) { session throws(Failure) in
        let name = session.parsed.arguments[0]
        let isDry = session.parsed.has("dry-run")
        var replacement = try ValueReplacement(because: "user \(name) has lost access", session)
        var list = try listLeftovers(of: name, session.askDaemon)
        try warnOfDownNodes(session)
        guard !list.leftovers.isEmpty else {
            session.printNote("Nothing is left to do for \(name.printable)")
            return 0
        }
        if isDry {
            showTable(list.leftovers.filter { $0.kind != "secret" }, session)
        } else {
            try settleChanges(list.leftovers.filter(\.needsReview), of: name, session)
            try restartTasks(of: name, session)
            list = try listLeftovers(of: name, session.askDaemon)
        }
        let values = list.leftovers.filter { $0.kind == "secret" }
        let secrets = try values.map { value throws(Failure) in try SecretCommands.findSecret(value.name, session) }
        var unstaged: [ShownSecret] = []
        for (value, shown) in zip(values, secrets) {
            if value.validUntil != .zero {
                replacement.noteToken(shown.secret ?? Secret(), validUntil: value.validUntil)
            } else if value.isStaged, ValueReplacement.acceptsNewVersion(of: shown) {
                replacement.noteStaged(shown.secret ?? Secret())
            } else {
                unstaged.append(shown)
            }
        }
        let code = replacement.stageValues(of: unstaged)
        if !values.isEmpty { replacement.showActions() }
        if isDry {
            try replacement.warnOfLockouts(from: secrets)
        } else {
            CredentialCommands.listOtherLogins(atServersOf: secrets, session)
        }
        let keys = list.leftovers.count { $0.kind == "key" }
        if keys > 0, !isDry { session.printNote("next: conclave swarm recovery-key, since \(name) may know that key") }
        let left = keys + replacement.left + replacement.warnOfPins(to: secrets) + Int(clamping: list.omitted)
        if list.omitted > 0 {
            session.printWarning("\(list.omitted) more are not listed; repeat the command afterwards")
        }
        if let command = replacement.nextCommand { session.printNote("next: \(command)") }
        return code != 0 ? code : left > 0 || isDry ? Session.changesPending : 0
    }

    /// Says what is left after a removal.
    ///
    /// - Returns: whether the cluster keeps track of that.
    static func advise(afterRemovalOf name: String, _ session: Session) -> Bool {
        let all: [Leftover]
        do { all = try listLeftovers(of: name, session.askDaemon).leftovers } catch {
            session.printWarning(
                "the access has ended, but what \(name) may know or have left could not be listed: \(error.message)")
            session.printNote("next, as an administrator: conclave user offboard \(name)")
            return false
        }
        guard !all.isEmpty else { return true }
        session.printNote(all.sentence(about: name, bytes: 2000).printable)
        session.printNote("next: conclave user offboard \(name)")
        return true
    }

    private static func listLeftovers(of name: String, _ ask: Session.Asking) throws(Failure) -> ReaderList {
        guard case .readers(let list)? = try ask(.listReaders(ListReaders { $0.leaver = name })).result else {
            throw .unexpected
        }
        return list
    }

    private static func showTable(_ leftovers: [Leftover], _ session: Session) {
        guard !leftovers.isEmpty else { return }
        var table = Table(["KIND", "NAME", "ACTION"])
        for each in leftovers {
            let action =
                switch each.kind {
                case "task": each.service.isEmpty ? "let the job end, or remove it" : "would be restarted"
                case "key": "replace it: conclave swarm recovery-key"
                case _ where each.isHeld: "remove it, or: conclave problem accept driver-held \(each.name)"
                default: "deploy it again, or check it"
                }
            table.append([
                each.kind, each.name.printable, (each.detail.isEmpty ? action : "\(each.detail); \(action)").printable,
            ])
        }
        session.printTable(table, [.ordinary, .name, .below])
    }

    private static func settleChanges(_ changes: [Leftover], of name: String, _ session: Session) throws(Failure) {
        guard !changes.isEmpty else { return }
        guard session.parsed.has("accept-changes") else {
            showTable(changes, session)
            throw Failure(
                .conflict, "nothing was restarted or staged",
                why: "\(name) could have changed these to pass new values on",
                try: "deploy their stacks again from files that you trust; or check them, and add --accept-changes")
        }
        _ = try session.askDaemon(
            .changeUser(
                ChangeUser {
                    $0.name = name
                    $0.settles = true
                }))
    }

    private static func warnOfDownNodes(_ session: Session) throws(Failure) {
        for node in try NodeCommands.allNodes(session) where node.status?.state == .down {
            session.printWarning(
                "node \(node.name.printable) is down, so old tasks may still run there until it returns; they get no new values"
            )
        }
    }

    /// No value is made before the last of those tasks has been told to stop, after which it gets none.
    private static func restartTasks(of name: String, _ session: Session) throws(Failure) {
        func tasks(_ ask: Session.Asking) throws(Failure) -> [Leftover] {
            try listLeftovers(of: name, ask).leftovers.filter { $0.kind == "task" }
        }
        let all = try tasks(session.askDaemon)
        for service in Set(all.map(\.service)).subtracting([""]).sorted() {
            _ = try session.askDaemon(
                .replaceService(
                    ReplaceService {
                        $0.reference = service
                        $0.restart = true
                    }))
            session.printNote("Restarting \(service.printable)")
        }
        for job in all where job.service.isEmpty {
            session.printNote(
                "Waiting for the job's task \(job.name.printable) to end; conclave service rm ends it at once")
        }
        let limit: Duration? = session.parsed.isGiven("timeout") ? nil : .seconds(600)
        let missing = try session.poll(for: limit) { ask throws(Failure) in
            let left = try tasks(ask)
            return left.isEmpty ? nil : left.prefix(10).map(\.name).joined(separator: ", ")
        }
        guard let missing else { return }
        throw Failure(
            .timedOut, "no value was staged yet", why: "these tasks still run: \(missing)",
            try: "conclave service ps shows why; a job must end or be removed. Then repeat this command")
    }
}
