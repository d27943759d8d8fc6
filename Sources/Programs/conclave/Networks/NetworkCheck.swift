import Client
import CommandLine
import Model
import Text

/// `conclave network check`.
enum NetworkCheck {
    static let verb: Verb = Verb(
        "check", "Test the network paths between the nodes",
        discussion: """
            Test the network paths between all nodes, or between the given nodes, and print a matrix.

            Each node sends small and full-size packets along the route that a task's packets would take: to its own \
            DNS responder, and to every other node. Each row is a sending node. A cell shows "ok" or the first step \
            that failed: names, forwarding, route, tunnel, tasks, ports or size. A dash marks a path that could not be \
            tested. Below the matrix, each cause is listed with its fix. A node that uses no network sets up the \
            cluster's network interfaces for half a minute.

            The exit code is 1 if a path is broken, or if a node could not test its paths for any reason other than \
            its version.
            """,
        examples: [Example("conclave network check w1 w2", "Test the paths between two nodes")],
        flags: [
            .boolean("local", nil, "Test only the paths that this node uses now; this also works on a worker"),
            .boolean("quiet", "q", "Print only the causes of failures, without the matrix"), Flags.inspectFormat,
        ],
        arguments: [Argument("NODE", .any, offering: [.nodes])]
    ) { session throws(Failure) in
        let matrix: PathMatrix
        do throws(Failure) {
            matrix = session.parsed.has("local") ? try checkLocally(session) : try checkCluster(session)
        } catch {
            var failure = error
            if failure.reason == .workerAsked {
                failure.advice = "conclave network check --local, or the same command on a manager"
            }
            throw failure
        }
        if let format = session.parsed.text("format") {
            try session.showObjects(matrix.objects, format)
        } else {
            session.printText(session.parsed.has("quiet") ? matrix.causeLines : matrix.text)
        }
        return matrix.isSound ? 0 : 1
    }

    private static func checkLocally(_ session: Session) throws(Failure) -> PathMatrix {
        guard session.parsed.arguments.isEmpty else {
            throw Failure(.invalid, "--local takes no nodes", try: "conclave network check NODE…")
        }
        let report = try session.client().checkPaths(among: [.none])[0]
        if let failure = report.failure { throw failure }
        let members = report.paths.map { PathMatrix.Member(id: $0.nodeID, name: $0.name.printable) }
        var matrix = PathMatrix(members.isEmpty ? [PathMatrix.Member(id: .none, name: "")] : members)
        matrix.addReport(report, of: members.first?.id ?? .none)
        return matrix
    }

    private static func checkCluster(_ session: Session) throws(Failure) -> PathMatrix {
        var named: [ShownNode] = []
        for reference in session.parsed.arguments { named.append(try NodeCommands.findNode(reference, session)) }
        return try checkPaths(among: named.isEmpty ? NodeCommands.allNodes(session) : named.compactMap(\.node), session)
    }

    static func checkPaths(among nodes: [Node], _ session: Session) throws(Failure) -> PathMatrix {
        var seen: Set<NodeID> = []
        let members = nodes.filter { !$0.pending && seen.insert($0.id).inserted }.map {
            PathMatrix.Member(id: $0.id, name: $0.name.printable)
        }
        var matrix = PathMatrix(members)
        for turn in PathMatrix.turns(of: members.map(\.id)) {
            for (node, report) in zip(turn, try session.client().checkPaths(among: turn)) {
                matrix.addReport(report, of: node)
            }
        }
        return matrix
    }
}
