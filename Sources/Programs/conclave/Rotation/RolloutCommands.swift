import CommandLine
import DockerJSON
import Meanings
import Model
import Text
import Wire

/// `conclave secret rollout` and `conclave config rollout`.
enum RolloutCommands {
    static let group: Verb = Verb(
        "rollout", "Watch and control rollouts",
        discussion: """
            Watch and control rollouts.

            A rollout delivers a new version of a secret or config to the tasks that use it, in batches, and rolls it \
            back if too many of them fail. ROLLOUT is a rollout's ID, or the name of a secret or config, which selects \
            its latest rollout.
            """,
        commands: [
            steering("abort", "Stop a rollout and roll its tasks back to the old version", .abort), inspect, list,
            steering("pause", "Pause a rollout, so that it reaches no more tasks", .pause),
            steering(
                "resume", aliases: ["start"],
                "Start a staged rollout, or resume a paused one and retry its failed tasks", .resume
            ),
        ])

    private static func steering(_ name: String, aliases: [String] = [], _ summary: String, _ action: RolloutAction)
        -> Verb
    {
        Verb(
            name, aliases: aliases, summary, flags: action == .pause ? [] : [RolloutFlags.wait, Flags.noOutput],
            arguments: [Argument("ROLLOUT", .several, offering: [.secrets, .configs])]
        ) { session throws(Failure) in
            var steered: [RolloutID] = []
            var code = session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
                let change = ChangeRollout {
                    $0.reference = reference
                    $0.action = action
                }
                steered.append(try session.askDaemon(.changeRollout(change)).rolloutID)
                if !session.parsed.has("wait") { session.print(reference) }
            }
            for id in steered where session.parsed.has("wait") {
                let ended = try RolloutWatch.followRollout(id, isRollbackAsked: action == .abort, session)
                if code == 0 { code = ended }
            }
            return code
        }
    }

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List rollouts, newest first",
        discussion: """
            List rollouts, newest first: those in progress, and the last \(StoreLimits.endedRollouts) that have \
            finished.

            TASKS shows how many tasks have the version that the rollout is delivering.
            """,
        flags: [Flags.filter(["id": [], "name": [.secrets], "state": []]), Flags.listFormat, Flags.full, Flags.quiet]
    ) { session throws(Failure) in
        guard
            case .rollouts(let answer)? = try session.askDaemon(.listRollouts(try session.filteredListRequest())).result
        else { throw .unexpected }
        var listing = Listing([
            .id, .name(), .init("Versions", "VERSIONS"), .init("State", "STATE"), .init("Tasks", "TASKS"),
            .init("CreatedAt", "CREATED"), .init("Message", "MESSAGE", .below),
        ])
        for shown in answer.rollouts {
            let rollout = shown.rollout ?? Rollout()
            listing.append(
                id: rollout.id.description,
                [
                    "ID": .string(rollout.id.description), "Name": .string(rollout.name),
                    "Versions": .string(rollout.steps.prefix(3).map { "v\($0.from)→v\($0.to)" }.joined(separator: ",")),
                    "State": .string(rollout.state.word),
                    "Tasks": .string(shown.tasks == 0 ? "" : "\(shown.confirmed)/\(shown.tasks)"),
                    "CreatedAt": .string(session.ago(rollout.meta?.created ?? .zero)),
                    "Message": .string(rollout.message.printable),
                ], meta: rollout.meta, cells: session.shortened(rollout.id))
        }
        try listing.showListing(session)
        return 0
    }

    private static let inspect: Verb = Verb(
        "inspect", "Show rollouts in detail, or follow one",
        flags: [Flags.inspectFormat, Flags.pretty, RolloutFlags.wait, Flags.noOutput],
        arguments: [Argument("ROLLOUT", .several, offering: [.secrets, .configs])]
    ) { session throws(Failure) in
        func find(_ reference: String) throws(Failure) -> ShownRollout {
            try rollout(in: try session.askDaemon(.listRollouts(session.objectRequest(reference))))
        }
        guard session.parsed.has("wait") else {
            return try session.inspect(session.parsed.arguments, pretty: pretty) { (reference) throws(Failure) in
                try find(reference).dockerJSON
            }
        }
        var code: Int32 = 0
        for reference in session.parsed.arguments where code == 0 {
            code = try RolloutWatch.followRollout(try find(reference).rollout?.id ?? .none, session)
        }
        return code
    }

    static func rollout(in reply: Reply) throws(Failure) -> ShownRollout {
        guard case .rollouts(let list)? = reply.result, let shown = list.rollouts.first else { throw .unexpected }
        return shown
    }

    private static func pretty(_ object: JSON) -> String {
        func text(_ key: String, in object: JSON) -> String { object[key]?.string ?? object[key]?.text ?? "" }
        var lines = [("ID", text("ID", in: object)), ("State", text("State", in: object))]
        lines += [
            ("Why", text("Message", in: object)), ("Begun at", text("CreatedAt", in: object)),
            ("Begun by", text("Author", in: object)),
        ]
        for step in object["Steps"]?.array ?? [] {
            lines.append(
                (
                    "Changes",
                    "\(text("Kind", in: step)) \(text("Name", in: step)) v\(text("From", in: step)) → v\(text("To", in: step))"
                ))
        }
        if object["Tasks"]?.integer ?? 0 > 0 {
            lines.append(
                (
                    "Tasks",
                    ["Reached", "Confirmed", "Failed"].map { "\(text($0, in: object)) \($0.lowercased())" }.joined(
                        separator: ", ") + ", of \(text("Tasks", in: object))"
                ))
        }
        for (key, heading) in [("Waiting", "Waits for"), ("Failures", "Failed"), ("Unreachable", "Unreachable")] {
            for one in object[key]?.array ?? [] {
                let trouble = TaskTrouble {
                    $0.task = text("Task", in: one)
                    $0.node = text("Node", in: one)
                }
                lines.append((heading, "\(trouble.taskAndNode): \(text("Reason", in: one))"))
            }
        }
        return Showing.block(lines.filter { !$0.1.isEmpty }, width: Output.columns)
    }
}
