import CommandLine
import DockerJSON
import Model
import Text
import Wire

/// The version of this program.
let programVersion = "0.1.0"

/// `conclave status` and `conclave version`.
enum StatusCommands {
    static let status: Verb = Verb(
        "status", aliases: ["info"], "Show the state of this node and its cluster",
        discussion: """
            Show the state of this node and its cluster: the managers, how many managers may still fail, how far each \
            manager lags behind the leader, and when this node's certificate expires.
            """,
        flags: [
            Flags.inspectFormat, .truth("local", nil, "Show what this daemon knows, without asking the leader"),
        ]
    ) { session throws(Failure) in
        let (answer, note) = try fetchStatus(session)
        if let format = session.parsed.text("format") {
            let object = answer.dockerJSON
            if format == "json" {
                session.print(object.indentedText)
            } else {
                try session.showObjects([object], format)
            }
        } else {
            session.printText(text(answer, session))
        }
        if let note { session.reportFailure(note) }
        return 0
    }

    static let version: Verb = Verb(
        "version", "Show the versions of this program and of the daemon",
        flags: [
            .text("format", "f", "string", "\"json\", or a template, such as '{{.Client.Version}}'").offering([
                .words(["json"])
            ])
        ]
    ) { session throws(Failure) in
        var object: JSONObject = ["Client": ["Version": .string(programVersion)]]
        var trouble: Failure?
        do throws(Failure) {
            object["Server"] = ["Version": .string(try fetchLocalStatus(session).version)]
        } catch {
            trouble = error
        }
        if let format = session.parsed.text("format") {
            if format == "json" {
                session.print(JSON.object(object).text)
            } else {
                try session.showObjects([.object(object)], format)
            }
        } else {
            session.print("Client version:  \(programVersion)")
            if let server = object["Server"]?["Version"]?.string {
                session.print("Daemon version:  \(server.printable)")
            }
        }
        if let trouble { session.reportFailure(trouble) }
        return trouble?.code.exitCode ?? 0
    }

    // MARK: - Asking

    /// The cluster's status from the leader; failing that, this daemon's own status and the reason.
    private static func fetchStatus(_ session: Session) throws(Failure) -> (ClusterStatus, Failure?) {
        let own = try fetchLocalStatus(session)
        guard own.role == .manager, !session.parsed.has("local") else { return (own, nil) }
        // Without a leader the request would only time out.
        if own.leader == .none {
            return (
                own,
                Failure(
                    .unavailable, "The swarm does not have a leader.",
                    why: "It's possible that too few managers are online.",
                    try: "make sure that more than half of the managers are online")
            )
        }
        do throws(Failure) {
            guard case .status(let status)? = try session.askDaemon(.getStatus(GetStatus())).result else {
                throw .unexpected
            }
            return (status, nil)
        } catch {
            return (own, error)
        }
    }

    private static func fetchLocalStatus(_ session: Session) throws(Failure) -> ClusterStatus {
        let request = GetStatus { $0.local = true }
        guard case .status(let status)? = try session.askDaemon(.getStatus(request)).result else { throw .unexpected }
        return status
    }

    // MARK: - Showing

    /// `3 hours ago, restorable as of 2 days ago`, and why the last one failed.
    static func backups(_ record: BackupRecord?, _ ago: (Timestamp) -> String) -> String {
        guard let record else { return "never: conclave backup create" }
        var parts = [record.stored == .zero ? "never" : ago(record.stored)]
        parts.append(record.restorable == .zero ? "never rehearsed" : "restorable as of \(ago(record.restorable))")
        if record.failed != .zero { parts.append("failed \(ago(record.failed)): \(record.failure)") }
        return parts.joined(separator: ", ")
    }

    private static func text(_ status: ClusterStatus, _ session: Session) -> String {
        var head = [("Node", status.name + (status.nodeID == .none ? "" : " (\(status.nodeID.short))"))]
        guard status.role != .unspecified else {
            let state = status.state.isEmpty ? "not part of a swarm" : status.state
            return Showing.block(head + [("Cluster", "this node is \(state)"), ("Version", status.version)])
        }
        head += [("Role", status.roleWord), ("Address", status.address)]
        if !status.state.isEmpty { head.append(("State", status.state)) }
        head += status.careful.map { ("Careful", $0) }
        head.append(("Version", status.version))
        if status.certificateEnd != .zero {
            head.append(("Certificate expires", certificateExpiryText(status, session)))
        }
        head.append(("Memory of secrets", status.memoryLocked ? "locked" : "not locked: it may be swapped"))
        guard status.role == .manager else { return Showing.block(head) }

        let leader = status.members.first { $0.member == status.leader }
        head += [
            ("Cluster", status.clusterID.description),
            (
                "Leader",
                status.leader == .none ? "none" : "\(leader?.name ?? "member \(status.leader)"), term \(status.term)"
            ),
            ("May still fail", survival(status)),
            (
                "Log",
                "commit \(status.commit), applied \(status.applied), snapshot \(status.snapshot), "
                    + "\(Quantities.bytes(Int64(clamping: status.logBytes))) on this disk"
            ),
        ]
        head += diskProblems(status)
        // Only the leader has these counts: without a leader, a manager may not even have applied its own log.
        guard !status.members.isEmpty else { return Showing.block(head) }
        head += [
            ("Nodes", "\(status.nodesReady) of \(status.nodes) ready"),
            ("Services", "\(status.services), \(status.tasksRunning) tasks running"),
            ("Secrets", "\(status.secrets)"), ("Last backup", backups(status.backups, session.ago)),
        ]
        var table = Table(["MEMBER", "NAME", "ADDRESS", "STATUS", "LAG"])
        for member in status.members {
            table.append([
                "\(member.member)", member.name, member.address, state(member),
                member.reachable || member.leader ? "\(status.lag(of: member))" : "",
            ])
        }
        return Showing.block(head) + "\n" + table.text
    }

    private static func state(_ member: MemberStatus) -> String {
        var words = [member.leader ? "Leader" : member.reachable ? "Reachable" : "Unreachable"]
        if !member.voter { words.append("learner") }
        if member.recovering { words.append("recovering") }
        if member.full { words.append("disk full") }
        return words.joined(separator: ", ")
    }

    /// The lines that describe problems with this manager's disk.
    private static func diskProblems(_ status: ClusterStatus) -> [(String, String)] {
        var lines: [(String, String)] = []
        if status.recoveringThrough != .zero {
            lines.append(
                (
                    "Recovering",
                    "entries up to \(status.recoveringThrough) are damaged on this disk; the other managers are sending them again"
                ))
        }
        if status.full { lines.append(("Disk", "full: this manager stores no changes until there is space")) }
        return lines
    }

    private static func survival(_ status: ClusterStatus) -> String {
        let voters = status.members.filter(\.voter)
        if voters.isEmpty {
            return status.leader == .none ? "unknown while there is no leader" : "known only to the leader"
        }
        let count = status.survivableFailures
        if count < 0 { return "none: too few of \(voters.count) managers are reachable and healthy to accept changes" }
        return "\(count) of \(voters.count) managers"
            + (voters.count == 2 ? "; add a third manager to survive the loss of one" : "")
    }

    private static func certificateExpiryText(_ status: ClusterStatus, _ session: Session) -> String {
        let end = Int64(clamping: status.certificateEnd.rawValue)
        let time = Moments.timestamp(end)
        if end <= session.now { return "\(time), expired" }
        return "\(time), in \(Moments.humanDuration(end - session.now).lowercased())"
    }
}
