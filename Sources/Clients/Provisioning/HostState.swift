import HostChecks
import Model
import Text

/// What is installed and running on a host, as far as `HostState.script` has found.
package struct HostState: Equatable, Sendable {
    /// One row of the node table.
    package struct Row: Equatable, Sendable {
        package var id: String
        package var name: String
        package var isReady: Bool
        package var isDrained: Bool
        package var isManager: Bool
    }

    /// The version of the package, once its installation is complete; empty: there is none.
    package var package: String
    /// The output of `conclave status --local`; `nil`: no daemon answers.
    package var status: JSON?
    /// The leader's status and the node table; absent unless this host is a manager with a leader.
    package var leaderStatus: JSON?
    package var rows: [Row]
    /// How long the daemon has been running under systemd, in seconds.
    package var uptime: Int64
    var installation: Installation
    /// The IDs of the nodes whose release is older than the previous one.
    private var oldNodes: Set<String>

    package static let script =
        HostFacts.preamble + Installation.script + #"""
            say package "$(dpkg-query --show --showformat '${db:Status-Status} ${Version}' conclave 2>/dev/null)"
            since=$(systemctl show --property ActiveEnterTimestampMonotonic --value conclaved 2>/dev/null)
            say uptime "$(($(cut -d . -f 1 /proc/uptime) - ${since:-0} / 1000000))"
            ask() { conclave --timeout 3s "$@" 2>/dev/null; }
            say status "$(ask status --local --format json)"
            if leader=$(ask status --format json); then
                say leader "$leader"
                say rows "$(ask node ls --format '{{.ID}} {{.Status}} {{.Availability}} {{.Hostname}} {{.ManagerStatus}},')"
                say versions "$(ask node ls --format '{{.ID}} {{.EngineVersion}},')"
            fi

            """#

    package init(_ facts: HostFacts) {
        let words = facts["package"].split(separator: " ")
        package = words.count == 2 && words[0] == "installed" ? String(words[1]) : ""
        status = try? JSON.read(facts["status"])
        leaderStatus = try? JSON.read(facts["leader"])
        uptime = facts.number("uptime") ?? 0
        installation = Installation(facts)
        // Apart from the rows, since a node can give any text as its version.
        let versions = facts["versions"].split(separator: ",").map { $0.split(separator: " ").map(String.init) }
        oldNodes = Set(versions.filter { $0.count > 1 && Release.isRefused($0[1]) }.map { $0[0] })
        rows = facts["rows"].split(separator: ",").compactMap { line in
            let words = line.split(separator: " ").map(String.init)
            guard words.count >= 4 else { return nil }
            // Nodes that share a name are listed as NAME#ID.
            let name = String(words[3].prefix { $0 != "#" })
            return Row(
                id: words[0], name: name, isReady: words[1] == "Ready", isDrained: words[2] == "Drain",
                isManager: words.count > 4)
        }
    }

    package func text(_ field: String) -> String { status?[field]?.string?.printable ?? "" }

    /// Empty outside of a cluster.
    var cluster: String { text("Cluster") }
    var isManager: Bool { text("Role") == "manager" }
    var isLocked: Bool { status?["Locked"]?.bool == true }
    /// `false` also if the cluster's level or this manager's version knows none.
    var lacksRecoveryKey: Bool {
        leaderStatus?["HasRecoveryKey"]?.bool == false && level == Int64(FeatureLevel.own)
    }
    package var hasAutolock: Bool { leaderStatus?["Keys"]?["Autolock"]?.bool == true }
    /// A worker that waits for its upgrade may be too old to tell. Then its row in the node table decides alone.
    var hasSession: Bool { status?["HasSession"]?.bool ?? Release.isRefused(release) }
    var hasTasks: Bool { status?["OwnTasks"]?.integer ?? 0 > 0 }
    var members: [JSON] { leaderStatus?["Members"]?.array ?? [] }

    /// Whether the host has a node, running or not.
    var hasNode: Bool { !cluster.isEmpty || installation.stateLevel != nil }
    /// The version that the next start would run; empty: none is completely installed.
    var release: String { installation.isUnpackaged ? "0.1.0" : package }

    /// The feature level that this manager has reached. A manager that is stopped, locked or of 0.1.0 reports none.
    var level: Int64? {
        [installation.stateLevel, status?["Level"]?.integer, leaderStatus?["Level"]?.integer].compactMap { $0 }
            .filter { $0 > 0 }.max()
    }

    /// Whether our managers would refuse a node of this manager's table, as that node runs now.
    func isRefused(node id: String) -> Bool { oldNodes.contains(id) || holdsOldLevel(node: id) }

    /// Whether a manager offers less than the previous release's level. It keeps the `hold-level` that it was started with.
    func holdsOldLevel(node id: String) -> Bool {
        let offered = members.first { $0["Node"]?.string == id }?["Level"]?.integer ?? 0
        return (1..<Release.previousLevel).contains(offered)
    }
}
