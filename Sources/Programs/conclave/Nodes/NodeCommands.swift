import CommandLine
import DockerJSON
import Meanings
import Model
import Text
import Wire

/// `conclave node`.
enum NodeCommands {
    static let group: Verb = Verb(
        "node", "Manage the nodes of the cluster",
        commands: [
            RoleCommands.approve, CompromisedCommand.command, RoleCommands.demote, inspect, lost, list,
            RoleCommands.promote,
            tasks, remove, update,
        ],
        refusedCommands: DockerHabits.node)

    /// The problems that a connected node reports for its engine, disk and networks.
    private static func reportedProblems(of shown: ShownNode) -> [Problem] {
        guard let node = shown.node, node.status?.state == .ready else { return [] }
        return node.description?.problems(of: .node(node.name, node.id), try: "").filter { $0.severity == .critical }
            ?? []
    }

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List nodes",
        discussion: """
            List nodes. A * marks the node that you are talking to. A node that is Pending waits for "conclave node \
            approve". A problem with a node's certificate or clock is printed as a warning. If a node reports a fault \
            of its engine, disk or network, the PROBLEMS column shows the codes, and "conclave status" shows the \
            details.

            MEMORY shows how well a node protects secrets from being swapped to disk: secure (they are never swapped \
            out), weak (they could be, but the node has no swap) or insecure.
            """,
        flags: [
            Flags.filter([
                "id": [], "label": [], "membership": [.words(["accepted", "pending"])], "name": [.nodes],
                "node.label": [], "role": [.roles],
            ]), Flags.listFormat, Flags.quiet, Flags.full,
        ]
    ) { session throws(Failure) in
        guard case .nodes(let answer)? = try session.askDaemon(.listNodes(try session.filteredListRequest())).result
        else {
            throw .unexpected
        }
        let hasFaults = answer.nodes.contains { !reportedProblems(of: $0).isEmpty }
        var listing = Listing(
            [
                .id, .name("Hostname", "HOSTNAME"), .init("Status", "STATUS"),
                .init("Availability", "AVAILABILITY"), .init("ManagerStatus", "MANAGER STATUS"),
                .init("EngineVersion", "ENGINE VERSION"), .init("Protection", "MEMORY"),
            ] + (hasFaults ? [.init("Problems", "PROBLEMS", .below)] : []))
        for shown in answer.nodes {
            let node = shown.node ?? Node()
            let isAsked = node.id == answer.asked
            let id = session.parsed.has("no-trunc") ? node.id.description : node.id.short
            listing.append(
                id: node.id.description,
                [
                    "ID": .string(node.id.description), "Self": .bool(isAsked), "Hostname": .string(node.name),
                    "Status": .string(node.stateWord), "Availability": .string(node.availabilityWord),
                    "ManagerStatus": .string(managerStatus(shown)), "EngineVersion": .string(node.shownEngineVersion),
                    "Role": .string(node.role.dockerWord), "Address": .string(node.address),
                    "Member": JSON(node.member.rawValue),
                    "Claims": .string(node.unacceptedClaims.joined(separator: ",")),
                    "Labels": .string(Showing.line(node.spec?.labels.pairs ?? [])),
                    "Protection": .string(node.description?.protection.dockerWord ?? ""),
                    "CertificateEnd": node.certificateEnd.dockerJSON, "TLSStatus": .string(shown.certificateWord),
                    "Problem": .string(shown.problem),
                    "Problems": .string(Set(reportedProblems(of: shown).map(\.code)).sorted().joined(separator: ",")),
                ], meta: node.meta, cells: ["ID": id + (isAsked ? " *" : "  ")])
        }
        try listing.showListing(session)
        for warning in problemWarnings(answer.nodes) { session.printWarning(warning) }
        return 0
    }

    private static let inspect: Verb = Verb(
        "inspect", "Show nodes in detail; \"self\" means this node",
        flags: [Flags.inspectFormat, Flags.pretty],
        arguments: [Argument("NODE|self", .several, offering: [.nodes, .words(["self"])])]
    ) { session throws(Failure) in
        try session.inspect(session.parsed.arguments, pretty: pretty) { (reference) throws(Failure) in
            try findNode(reference, session).dockerJSON
        }
    }

    private static let tasks: Verb = Verb(
        "ps", "List the tasks on nodes; by default on this node",
        flags: [TaskListing.filter, Flags.listFormat, Flags.full, Flags.quiet],
        arguments: [Argument("NODE|self", .any, offering: [.nodes, .words(["self"])])]
    ) { session throws(Failure) in
        let nodes = session.parsed.arguments.isEmpty ? ["self"] : session.parsed.arguments
        return try TaskListing.showTasks(each: nodes, session) { (reference) throws(Failure) in
            var request = ListTasks()
            request.nodes = [
                reference == "self" ? try findNode(reference, session).node?.id.description ?? "" : reference
            ]
            return request
        }
    }

    private static let remove: Verb = Verb(
        "rm", aliases: ["remove"], "Remove nodes that are down",
        flags: [.boolean("force", "f", "Remove a node even if it is not down")],
        arguments: [Argument("NODE", .several, offering: [.nodes])]
    ) { session throws(Failure) in
        session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            let delete = DeleteNode {
                $0.reference = reference
                $0.force = session.parsed.has("force")
            }
            let warnings = OldLogins(session: session).warningsBeforeGivingUp([reference])
            _ = try session.askDaemon(.deleteNode(delete))
            warnings.forEach(session.printWarning)
            session.print(reference)
        }
    }

    private static let lost: Verb = Verb(
        "lost", "Declare nodes lost, so that nothing waits for them",
        discussion: """
            Declare nodes lost, so that nothing waits for them.

            After a restore or a recovery, a task with data waits until every node that could have run it has reported. A \
            migration waits for a silent node on which it may still run. An old credential or signing key stays valid \
            for a task that may still run on such a node. This command ends those waits, also for nodes that were \
            removed. Make sure first that the hosts are off, or will never reach your data again.

            A task whose own data is on such a node goes on waiting, so that you can restore that data first; the \
            command names it. With --empty, it starts without the data.
            """,
        examples: [Example("conclave node lost m2 m3", "Go on without two managers of a backup")],
        flags: [.boolean("empty", nil, "Let the tasks whose data is on these nodes start without it")],
        arguments: [Argument("NODE", .several, offering: [.nodes])]
    ) { session throws(Failure) in
        var lost = DeclareLost()
        lost.nodes = session.parsed.arguments
        lost.acceptsEmpty = session.parsed.has("empty")
        let warnings = OldLogins(session: session).warningsBeforeGivingUp(lost.nodes)
        _ = try session.askDaemon(.declareLost(lost))
        warnings.forEach(session.printWarning)
        for name in lost.nodes { session.print(name) }
        return 0
    }

    private static let update: Verb = Verb(
        "update", "Change a node's availability, role or labels",
        discussion: """
            Change a node's availability, role or labels. --role does what "conclave node promote" and "conclave node \
            demote" do.
            """,
        examples: [Example("conclave node update --availability drain host1", "Move the node's tasks to other nodes")],
        flags: [
            .text(
                "availability", nil, "string", "Whether the node accepts tasks: \"active\", \"pause\" or \"drain\""
            ).offering([.availabilities]),
            .text("role", nil, "string", "The node's role, \"worker\" or \"manager\"").offering([.roles]),
            .list("label-add", nil, "list", "Add or change a label, as key=value"),
            .list("label-rm", nil, "list", "Remove a label by its key"),
            .boolean("accept-claims", nil, "Accept the platform and engine labels that the node now reports"),
            Flags.revision, RoleCommands.detach,
        ],
        arguments: [Argument("NODE", offering: [.nodes])]
    ) { session throws(Failure) in
        var change = ChangeNode()
        let reference = session.parsed.arguments[0]
        change.reference = reference == "self" ? try findNode(reference, session).node?.id.description ?? "" : reference
        change.expected = Index(session.parsed.number("revision") ?? 0)
        change.availability = try availability(session.parsed.text("availability"))
        switch session.parsed.text("role") {
        case nil: break
        case "worker": change.role = .worker
        case "manager": change.role = .manager
        case let other?: throw Failure(.invalid, "invalid role \"\(other.printable)\"", try: "worker or manager")
        }
        change.labelsAdded = session.labels(session.parsed.list("label-add"))
        change.labelsRemoved = session.parsed.list("label-rm")
        change.acceptClaims = session.parsed.has("accept-claims")
        if change.availability == .unspecified, change.role == .unspecified, change.labelsAdded.isEmpty,
            change.labelsRemoved.isEmpty, !change.acceptClaims
        {
            throw Failure(.invalid, "there is nothing to change", try: "conclave node update --help")
        }
        let promoted = change.role == .manager ? try findNode(reference, session).node : nil
        _ = try session.askDaemon(.changeNode(change))
        if let promoted, promoted.role != .manager { _ = try RoleCommands.awaitPromotion(of: promoted, session) }
        session.print(reference)
        return 0
    }

    // MARK: - Helpers

    /// - Throws: Docker's error for an unknown word.
    static func availability(_ text: String?) throws(Failure) -> Availability {
        switch text?.lowercased() {
        case nil: .unspecified
        case "active": .active
        case "pause": .pause
        case "drain": .drain
        case let other?:
            throw Failure(.invalid, "invalid Availability: \"\(other.printable)\"", try: "active, pause or drain")
        }
    }

    static func allNodes(_ session: Session) throws(Failure) -> [Node] {
        guard case .nodes(let list)? = try session.askDaemon(.listNodes(ListObjects())).result else {
            throw .unexpected
        }
        return list.nodes.compactMap(\.node)
    }

    static func findNode(_ reference: String, _ session: Session) throws(Failure) -> ShownNode {
        let isSelf = reference == "self"
        let list = isSelf ? ListObjects() : session.objectRequest(reference)
        guard case .nodes(let answer)? = try session.askDaemon(.listNodes(list)).result,
            let shown = isSelf ? answer.nodes.first(where: { $0.node?.id == answer.asked }) : answer.nodes.first
        else { throw .unexpected }
        return shown
    }

    private static func managerStatus(_ shown: ShownNode) -> String {
        guard shown.node?.role == .manager else { return "" }
        if shown.leader { return "Leader" }
        return shown.reachable ? "Reachable" : "Unreachable"
    }

    // MARK: - Showing

    /// One warning for each of the first ten nodes with a problem, and one that counts the others.
    static func problemWarnings(_ nodes: [ShownNode]) -> [String] {
        let all = nodes.filter { !$0.problem.isEmpty }.map { "\($0.node?.name ?? ""): \($0.problem)" }
        let more = all.count - 10
        guard more > 0 else { return all }
        return all.prefix(10) + [more == 1 ? "1 more node has a problem" : "\(more) more nodes have problems"]
    }

    private static func networkLines(_ network: JSON) -> [(String, String)] {
        guard let unavailable = network["Unavailable"]?.string, let tunnel = network["TunnelUnavailable"]?.string
        else { return [] }
        let state =
            !unavailable.isEmpty
            ? "none: \(unavailable)"
            : !tunnel.isEmpty
                ? "on this node only: \(tunnel)" : "between nodes, over UDP port \(network["Port"]?.integer ?? 0)"
        return [("Networks", state)] + (network["Problems"]?.array ?? []).map { ("Network problem", $0.string ?? "") }
    }

    private static func pretty(_ object: JSON) -> String {
        let description = object["Description"] ?? .null
        var lines = Showing.lines(of: [
            "ID": object["ID"], "Hostname": description["Hostname"], "Joined at": object["CreatedAt"],
            "Role": object["Role"], "State": object["Status"]?["State"],
            "Availability": object["Spec"]?["Availability"],
            "Host address": object["Status"]?["Addr"],
        ])
        if let manager = object["ManagerStatus"] {
            lines += Showing.lines(of: ["Address": manager["Addr"], "Raft status": manager["Reachability"]])
            lines.append(("Leader", manager["Leader"]?.bool == true ? "yes" : "no"))
        }
        let platform = description["Platform"] ?? .null
        let resources = description["Resources"] ?? .null
        lines.append(("Platform", "\(platform["OS"]?.string ?? "")/\(platform["Architecture"]?.string ?? "")"))
        lines += Showing.lines(of: ["Distribution": description["Attributes"]?["distribution"]])
        lines.append(("CPUs", "\((resources["NanoCPUs"]?.integer ?? 0) / 1_000_000_000)"))
        lines.append(("Memory", Quantities.bytes(resources["MemoryBytes"]?.integer ?? 0)))
        lines += Showing.lines(of: [
            "Secrets' memory": description["Protection"], "Engine version": description["Engine"]?["EngineVersion"],
            "Certificate expires": object["CertificateEnd"],
        ])
        for (heading, field) in [
            ("Membership", "Membership"), ("Problem", "Problem"), ("Unlocked by peers", "UnlockedAt"),
            ("Promotion refused", "RefusedPromotion"),
        ] {
            if let text = object[field]?.string { lines.append((heading, text)) }
        }
        lines += networkLines(description["Network"] ?? .null)
        lines += (object["Claims"]?.array ?? []).map { ("Claims", $0.string ?? "") }
        return Showing.block(lines) + Showing.pretty(labels: object["Spec"]?["Labels"])
    }
}
