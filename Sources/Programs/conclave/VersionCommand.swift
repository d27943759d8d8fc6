import Client
import CommandLine
import Model
import Text

/// `conclave version`.
enum VersionCommand {
    static let command: Verb = Verb(
        "version", "Show the versions of this program and of the daemon",
        discussion: """
            Show the versions of this program and of the daemon, and whether they differ. On a manager, the command \
            also lists the nodes that run a different version from the daemon. Each version is compatible with the \
            previous one.
            """,
        flags: [
            .text("format", "f", "string", "Output format: \"json\", or a Go template, such as '{{.Client.Version}}'")
                .offering([
                    .words(["json"])
                ])
        ]
    ) { session throws(Failure) in
        session.awaitsRestart = false
        var object: JSONObject = ["Client": ["Version": .string(programVersion)]]
        var lines = [("Client version", programVersion)]
        var failure: Failure?
        do throws(Failure) {
            let status = try session.client().localStatus()
            let skew = skew(client: programVersion, daemon: status.version, nodes: nodes(session))
            object["Server"] = ["Version": .string(status.version), "Level": JSON(status.level)]
            object["Skew"] = .array(skew.map(JSON.string))
            lines.append(("Daemon version", status.version))
            if status.level > 0 { lines.append(("Feature level", "\(status.level)")) }
            lines += (skew.isEmpty ? ["none"] : skew).map { ("Skew", $0) }
        } catch {
            failure = error
        }
        switch session.parsed.text("format") {
        case nil:
            for (name, value) in lines {
                session.print("\(name):\(String(repeating: " ", count: 16 - name.count))\(value.printable)")
            }
        case "json": session.print(JSON.object(object).text)
        case let format: try session.showObjects([.object(object)], format)
        }
        if let failure { session.reportFailure(failure) }
        return failure?.code.exitCode ?? 0
    }

    /// The nodes that the daemon knows of, also without a leader; none at a worker.
    private static func nodes(_ session: Session) -> [Node] {
        guard case .nodes(let list)? = try? session.client().sendRequest(.listNodes(ListObjects()), stale: true).result
        else { return [] }
        return list.nodes.compactMap(\.node)
    }

    /// One sentence for each version that differs from the daemon's.
    static func skew(client: String, daemon: String, nodes: [Node]) -> [String] {
        let own =
            client == daemon
            ? [] : ["the client is \(client.precedesNaturally(daemon) ? "older" : "newer") than the daemon"]
        let others = Dictionary(grouping: nodes) { $0.description?.version ?? "" }.filter {
            $0.key != daemon && $0.key != ""
        }
        return own
            + others.sorted { $0.key < $1.key }.map { version, nodes in
                let names = nodes.prefix(5).map(\.name).joined(separator: ", ")
                return "\(version) runs on \(names)" + (nodes.count > 5 ? " and \(nodes.count - 5) more" : "")
            }
    }
}
