import Meanings
import Model
import Text

/// The nodes' reports on their paths, as `network check` shows them.
struct PathMatrix {
    struct Member {
        var id: NodeID
        /// Empty: it is the node that was asked, and its name is not known.
        var name: String

        var label: String { name.isEmpty ? "this node" : "node \(name)" }
    }

    /// The reports of one node, over all turns.
    private struct Row {
        /// The check that has failed on the path to each node; empty: none.
        var failedChecks: [NodeID: String] = [:]
        var causes: [(text: String, advice: String)] = []
        var isSound = true
    }

    private let members: [Member]
    private var rows: [NodeID: Row] = [:]

    init(_ members: [Member]) { self.members = members }

    /// Groups of nodes that are small enough to be checked together. Any two nodes meet in one of them.
    ///
    /// All nodes of a group set up their tunnels and probe at once, and virtual hosts may share a few processors. So groups
    /// are small, unless that would make too many turns.
    static func turns(of nodes: [NodeID]) -> [[NodeID]] {
        let size = min(max(8, nodes.count / 8), CheckPaths.mostPeers / 2)
        guard nodes.count > 2 * size else { return [nodes] }
        let halves = stride(from: 0, to: nodes.count, by: size).map { Array(nodes[$0...].prefix(size)) }
        return halves.indices.flatMap { first in halves[(first + 1)...].map { halves[first] + $0 } }
    }

    mutating func addReport(_ report: PathReport, of node: NodeID) {
        var row = rows[node] ?? Row()
        for path in report.paths where row.failedChecks[path.nodeID, default: ""].isEmpty {
            row.failedChecks[path.nodeID] = path.brokenStep.prefix(bytes: 16).printable
            if !path.brokenStep.isEmpty { row.isSound = false }
        }
        let object = ProblemObject.node(members.first { $0.id == node }?.name ?? "", node)
        // The output of `network check` must not advise running it.
        let problems = report.faults.map { $0.problem(of: object, try: "", pathAdvice: "") }
        var causes = problems.map { ($0.sentence, $0.advice) }
        if problems.contains(where: { $0.severity == .critical }) { row.isSound = false }
        if let failure = report.failure {
            causes.append(("its paths were not tested: \(failure.message)", failure.advice))
            if failure.code != .unimplemented { row.isSound = false }
        }
        for (text, advice) in causes where !row.causes.contains(where: { $0.text == text.printable }) {
            row.causes.append((text.printable, advice.printable))
        }
        rows[node] = row
    }

    var isSound: Bool { rows.values.allSatisfy(\.isSound) }

    private var senders: [(member: Member, row: Row)] {
        members.compactMap { each in rows[each.id].map { (each, $0) } }
    }

    private static func cell(_ check: String?) -> String { check.map { $0.isEmpty ? "ok" : $0 } ?? "-" }

    var text: String {
        guard members.first?.id != NodeID.none else {
            return "This node uses no network of the cluster now.\n" + causeLines
        }
        // Names would make a large cluster's lines too long, so its columns have the numbers of its rows.
        let isNumbered = members.count > 8 && senders.count == members.count
        var table = Table(["FROM \\ TO"] + members.enumerated().map { isNumbered ? "\($0 + 1)" : $1.name })
        for (index, sender) in senders.enumerated() {
            let name = (isNumbered ? "\(index + 1) " : "") + sender.member.name
            table.append([name] + members.map { Self.cell(sender.row.failedChecks[$0.id]) })
        }
        let causes = senders.flatMap { member, row in
            row.causes.map {
                "\(member.label): \($0.text)\n" + ($0.advice.isEmpty ? "" : "    try: \($0.advice)\n")
            }
        }
        return table.text + (causes.isEmpty ? "" : "\n" + causes.joined())
    }

    /// One line for each cause.
    var causeLines: String {
        senders.flatMap { member, row in
            row.causes.map { "\(member.label): \($0.text)\($0.advice.isEmpty ? "" : ": ")\($0.advice)\n" }
        }.joined()
    }

    /// One object for each node that was asked.
    var objects: [JSON] {
        senders.map { member, row in
            let paths = members.map { other -> JSON in
                [
                    "ID": JSON("\(other.id)"), "Name": JSON(other.name),
                    "Result": JSON(row.failedChecks[other.id].map(Self.cell) ?? "untried"),
                ]
            }
            let causes = row.causes.map { cause -> JSON in ["Message": JSON(cause.text), "Advice": JSON(cause.advice)] }
            return [
                "ID": JSON("\(member.id)"), "Name": JSON(member.name), "Paths": .array(paths), "Causes": .array(causes),
            ]
        }
    }
}
