import Client
import CommandLine
import Model
import Text
import Wire

/// `conclave network move`.
enum NetworkMove {
    static let verb: Verb = Verb(
        "move", "Convert a bridge network into one that spans the nodes, and replace its tasks",
        discussion: """
            Convert a network that is a separate bridge on each node into one that spans all nodes.

            The tasks of all services in the network are replaced, each service at the pace of its own update \
            settings. Until that is done, old and new tasks can't reach each other. The command waits for the \
            replacement unless you pass --detach.

            If the bridge is a container engine's own network, as one that Docker Compose has made, the tasks leave \
            it. That needs --force while other containers use it, or if no stack declares the network.
            """,
        examples: [
            Example("conclave network move shop_default", "Let the stack's services find each other on any node")
        ],
        flags: [
            Flags.detach, .boolean("force", "f", "Leave an engine's network, and the other containers in it"),
            Flags.noOutput, .boolean("quiet", "q", "Show no progress"),
        ],
        arguments: [Argument("NETWORK", offering: [.networks])]
    ) { session throws(Failure) in
        let reference = session.parsed.arguments[0]
        let network = try NetworkCommands.findNetwork(reference, session).network ?? Network()
        let name = network.name
        let owners = try findOwnersToLeave(network, session)
        var convert = ConvertNetwork { $0.reference = reference }
        convert.leavesEngineNetwork = !owners.isEmpty
        _ = try session.askDaemon(.convertNetwork(convert))
        session.print(reference)
        if !owners.isEmpty {
            session.printNote(
                "The engine's own network stays on \(owners.map(\.name).joined(separator: ", ")); once nothing uses it, "
                    + "remove it there, for example with: docker network rm \(name)")
        }
        guard !session.parsed.has("detach") else { return 0 }
        // A network's record lists only its first thousand services.
        let moved = try ServiceCommands.listServices(ListObjects(), session).compactMap(\.service).filter {
            $0.spec?.task?.networkNames.contains(name) == true
        }
        // As with scaling, a deploy that is held back is no failure of this command.
        return try Convergence.awaitConvergence(for: moved.map(\.id.description), ignoresHold: true, session)
    }

    /// The nodes whose engines have a network of this name, if the tasks may leave it. Otherwise the leader refuses the
    /// move, and says why.
    private static func findOwnersToLeave(_ network: Network, _ session: Session) throws(Failure) -> [Node] {
        guard network.isLocal, network.spec?.driver != "bridge" else { return [] }
        let owners = try NodeCommands.allNodes(session).filter {
            $0.description?.network?.engineNetworks.contains(network.name) == true
        }
        guard !owners.isEmpty, !session.parsed.has("force") else { return owners }
        // A network that is only named, such as an external macvlan, is the engine's on purpose.
        guard network.id != .none, !network.isImplicit else { return [] }
        try checkNoOtherContainer(in: network.name, on: owners, session)
        return owners
    }

    /// The tasks would no longer reach such a container, which may be their proxy or their database.
    private static func checkNoOtherContainer(in name: String, on owners: [Node], _ session: Session) throws(Failure) {
        let surveys = try session.client().surveyEngines(owners.map { node in SurveyEngine { $0.nodeID = node.id } })
        let reasons = zip(owners, surveys).compactMap { node, survey -> String? in
            if let failure = survey.failure { return "node \(node.name) can't be asked: \(failure.message)" }
            let others = survey.containers.filter { !$0.isOurs && $0.networks.contains(name) }.map(\.name)
            return others.isEmpty ? nil : "on \(node.name): \(others.joined(separator: ", "))"
        }
        guard !reasons.isEmpty else { return }
        throw Failure(
            .conflict, "network \(name) was not moved, since its tasks may need the other containers in it",
            why: reasons.joined(separator: "; ").printable,
            try: "stop those, for example with docker compose down, and move again; or --force, to leave them behind")
    }
}
