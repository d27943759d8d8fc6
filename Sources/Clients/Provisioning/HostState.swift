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

    package static let script =
        HostFacts.preamble + #"""
            say package "$(dpkg-query --show --showformat '${db:Status-Status} ${Version}' conclave 2>/dev/null)"
            since=$(systemctl show --property ActiveEnterTimestampMonotonic --value conclaved 2>/dev/null)
            say uptime "$(($(cut -d . -f 1 /proc/uptime) - ${since:-0} / 1000000))"
            ask() { conclave --timeout 3s "$@" 2>/dev/null; }
            say status "$(ask status --local --format json)"
            if leader=$(ask status --format json); then
                say leader "$leader"
                say rows "$(ask node ls --format '{{.ID}} {{.Status}} {{.Availability}} {{.Hostname}} {{.ManagerStatus}},')"
            fi

            """#

    package init(_ facts: HostFacts) {
        let words = facts["package"].split(separator: " ")
        package = words.count == 2 && words[0] == "installed" ? String(words[1]) : ""
        status = try? JSON.read(facts["status"])
        leaderStatus = try? JSON.read(facts["leader"])
        uptime = facts.number("uptime") ?? 0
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
    package var hasAutolock: Bool { leaderStatus?["Keys"]?["Autolock"]?.bool == true }
    var hasSession: Bool { status?["HasSession"]?.bool ?? EarlierTexts.hasSession(state: text("State")) }
    var hasTasks: Bool { status?["OwnTasks"]?.integer.map { $0 > 0 } ?? EarlierTexts.hasTasks(state: text("State")) }
    var members: [JSON] { leaderStatus?["Members"]?.array ?? [] }
}
