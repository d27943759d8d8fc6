import CommandLine
import Model

/// `conclave network prune`.
enum NetworkPrune {
    static let verb: Verb = Verb(
        "prune", "Remove all networks that no service or task uses",
        examples: [
            Example(
                "conclave network prune --force --filter until=24h", "Remove unused networks that are older than a day")
        ],
        flags: [
            .list(
                "filter", nil, "filter",
                "Remove only networks that match label=KEY[=VALUE], label!=KEY[=VALUE] or until=TIME"
            )
            .offering([.fields(["label": [], "label!": [], "until": []])]),
            .boolean("force", "f", "Do not ask for confirmation"),
        ]
    ) { session throws(Failure) in
        let selection = try NetworkSelection(pruning: try session.filters()) { (text) throws(Failure) in
            try session.moment(text, of: "filter")
        }
        let unused = try NetworkCommands.listNetworks(selection.request, session).filter(selection.includes)
            .compactMap(\.network)
        guard !unused.isEmpty else { return 0 }
        try confirm(unused, session)
        var isFirst = true
        return session.tryEach(unused) { (network) throws(Failure) in
            do throws(Failure) {
                _ = try session.askDaemon(.deleteNetwork(.named(network.reference)))
            } catch {
                // Since it was listed, the network has come into use or was removed.
                guard [.conflict, .notFound].contains(error.code) else { throw error }
                return
            }
            if isFirst { session.print("Deleted Networks:") }
            isFirst = false
            session.print(network.name)
        }
    }

    private static func confirm(_ networks: [Network], _ session: Session) throws(Failure) {
        guard !session.parsed.has("force") else { return }
        session.printNote(
            "WARNING! This will remove these unused networks: \(networks.map(\.name).joined(separator: ", "))")
        guard session.askWithoutTerminal("Are you sure you want to continue?") else {
            throw Failure(.unspecified, "network prune has been cancelled", try: "answer y, or add --force")
        }
    }
}
