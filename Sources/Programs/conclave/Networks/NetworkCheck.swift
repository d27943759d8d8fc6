import Client
import CommandLine
import Model
import Text
import Wire

/// `conclave network check`.
enum NetworkCheck {
    static let verb: Verb = Verb(
        "check", "Try the network paths between the nodes",
        discussion: """
            Try the network paths between all nodes, or between those that are named, and print a matrix.

            Each node sends packets the way a task's would go: to its name responder, and to each other node, small \
            and of full size. A row is the node that sends. A cell says ok, or the first step that has failed: names, \
            forwarding, route, tunnel, tasks, ports or size; a dash is a path that could not be tried. The causes \
            follow, each with what mends it. A node without networks has the cluster's links for half a minute.

            The exit code is 1 if a path is broken, or if a node could not try its paths for another reason than its \
            version.
            """,
        examples: [Example("conclave network check w1 w2", "Try the paths between two nodes")],
        flags: [
            .truth("local", nil, "Try only the paths that this node uses now; this works on a worker too"),
            .truth("quiet", "q", "Print only the causes"), Flags.inspectFormat,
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
        var nodes: [ShownNode] = []
        for reference in session.parsed.arguments { nodes.append(try NodeCommands.findNode(reference, session)) }
        if nodes.isEmpty {
            guard case .nodes(let list)? = try session.askDaemon(.listNodes(ListObjects())).result else {
                throw .unexpected
            }
            nodes = list.nodes
        }
        var seen: Set<NodeID> = []
        let members = nodes.compactMap(\.node).filter { !$0.pending && seen.insert($0.id).inserted }.map {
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
