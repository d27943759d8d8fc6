import CommandLine
import Model
import Wire

/// `conclave network create`.
enum NetworkCreate {
    static let verb: Verb = Verb(
        "create", "Create a network",
        discussion: """
            Create a network.

            Without --driver, the network spans the nodes if all of them support that. Otherwise it is a separate \
            bridge on each node, and the command prints a warning.
            """,
        examples: [
            Example("conclave network create back", "Create a network that spans all nodes"),
            Example(
                "conclave network create --internal --subnet 10.9.0.0/24 db",
                "Create a network whose tasks can't reach anything outside it"),
        ],
        flags: [
            .text(
                "driver", "d", "string",
                "Network driver: overlay (one network across all nodes) or bridge (a separate network on each node)"
            )
            .offering([.words(["overlay", "bridge"])]),
            .text(
                "scope", nil, "string",
                "Accepted for compatibility with Docker; has no effect, since every network belongs to the cluster"
            )
            .offering([.words(["swarm", "local"])]),
            .boolean("internal", nil, "Restrict external access to the network"),
            .boolean("attachable", nil, "Let containers that Conclave did not start join the network"),
            .list(
                "subnet", nil, "string",
                "Subnet in CIDR format, such as 10.9.0.0/24; by default the cluster chooses one"),
            .list("label", nil, "list", "Label, as key or key=value"),
            .list(
                "opt", "o", "map",
                "Driver option, as key=value; stored for compatibility with Docker, but has no effect"),
        ], refused: RefusedFlags.networkCreate, arguments: [Argument("NETWORK")]
    ) { session throws(Failure) in
        let spec = try spec(session)
        session.print(NetworkID(bytes: try session.askDaemon(.putNetwork(PutNetwork { $0.spec = spec })).id))
        // Traffic between nodes is encrypted with or without that option.
        for option in spec.options.pairs.map(\.key) where option != "encrypted" {
            session.printWarning("the option \(option) is stored, but has no effect")
        }
        return 0
    }

    static func spec(_ session: Session) throws(Failure) -> NetworkSpec {
        let parsed = session.parsed
        let subnets = parsed.list("subnet")
        guard subnets.count <= 1 else { throw session.invalid(subnets[1], "subnet", "a network has one subnet") }
        return NetworkSpec {
            $0.name = parsed.arguments[0]
            $0.driver = parsed.text("driver") ?? ""
            $0.isInternal = parsed.has("internal")
            $0.isAttachable = parsed.has("attachable")
            $0.subnet = subnets.first ?? ""
            $0.labels = session.labels(parsed.list("label"))
            $0.options = session.labels(parsed.list("opt"))
        }
    }
}
