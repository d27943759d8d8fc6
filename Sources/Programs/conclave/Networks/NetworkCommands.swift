import CommandLine
import DockerJSON
import Meanings
import Model
import Text
import Wire

/// `conclave network`.
enum NetworkCommands {
    static let group: Verb = Verb(
        "network", "Manage networks",
        discussion: """
            Manage networks.

            Services in the same network find each other by name, on whichever nodes their tasks run. Traffic between \
            nodes is always encrypted. A network with the driver bridge is separate on each node.
            """,
        commands: [NetworkCheck.verb, NetworkCreate.verb, inspect, list, NetworkMove.verb, NetworkPrune.verb, remove],
        refusedCommands: DockerHabits.network)

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List networks",
        discussion: """
            List networks. A network without an ID is a separate bridge on each node, created by an older version of \
            Conclave; "conclave network move" makes it span the nodes.
            """,
        flags: [
            Flags.filter([
                "dangling": [.words(["true", "false"])], "driver": [.words(["overlay", "bridge"])], "id": [],
                "label": [], "name": [.networks], "scope": [.words(["swarm", "local"])],
                "type": [.words(["builtin", "custom"])],
            ]), Flags.listFormat, Flags.full, Flags.quiet,
        ]
    ) { session throws(Failure) in
        let selection = try NetworkSelection(listing: try session.filters())
        var listing = Listing([
            .init("ID", "NETWORK ID"), .name(), .init("Driver", "DRIVER"), .init("Scope", "SCOPE"),
        ])
        for shown in try listNetworks(selection.request, session) where selection.includes(shown) {
            let network = shown.network ?? Network()
            listing.append(
                id: network.reference, row(shown), meta: network.meta,
                cells: network.id == .none ? [:] : session.shortened(network.id))
        }
        try listing.showListing(session)
        return 0
    }

    private static let inspect: Verb = Verb(
        "inspect", "Show networks in detail", flags: [Flags.inspectFormat],
        refused: RefusedFlags.networkInspect,
        arguments: [Argument("NETWORK", .several, offering: [.networks])]
    ) { session throws(Failure) in
        try session.inspect(session.parsed.arguments) { (reference) throws(Failure) in
            try findNetwork(reference, session).dockerJSON
        }
    }

    private static let remove: Verb = Verb(
        "rm", aliases: ["remove"], "Remove networks that no service uses",
        flags: [.boolean("force", "f", "Do not fail if a network does not exist")],
        arguments: [Argument("NETWORK", .several, offering: [.networks])]
    ) { session throws(Failure) in
        let limit = try session.removalLimit()
        return session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            do throws(Failure) {
                try session.removeWhenUnused(.deleteNetwork(.named(reference)), until: limit)
                session.print(reference)
            } catch {
                guard error.code == .notFound, session.parsed.has("force") else { throw error }
            }
        }
    }

    // MARK: - Helpers

    static func listNetworks(_ request: ListObjects, _ session: Session) throws(Failure) -> [ShownNetwork] {
        guard case .networks(let list)? = try session.askDaemon(.listNetworks(request)).result else {
            throw .unexpected
        }
        return list.networks
    }

    static func findNetwork(_ reference: String, _ session: Session) throws(Failure) -> ShownNetwork {
        guard let shown = try listNetworks(session.objectRequest(reference), session).first else { throw .unexpected }
        return shown
    }

    /// The fields of `ls`.
    static func row(_ shown: ShownNetwork) -> JSONObject {
        let network = shown.network ?? Network()
        return [
            "ID": .string(network.shownID), "Name": .string(network.name), "Driver": .string(network.driverWord),
            "Scope": .string(network.scopeWord), "IPv4": "true", "IPv6": "false",
            "Internal": "\(network.spec?.isInternal ?? false)",
            "Labels": .string(Showing.line(network.spec?.labels.pairs ?? [])),
            "CreatedAt": (network.meta?.created ?? .zero).dockerJSON,
            "Subnet": .string(network.subnet?.description ?? ""),
            "Services": .string(shown.services.joined(separator: ",")),
        ]
    }
}

extension Network {
    /// The ID, or the name of a network that has none.
    var reference: String { id == .none ? name : id.description }
}
