import Bytes
import Client
import CommandLine
import DockerJSON
import Meanings
import Model
import Text
import Wire

/// `conclave status`.
enum StatusCommands {
    static let status: Verb = Verb(
        "status", aliases: ["info"], "Show the state of this node and its cluster",
        discussion: """
            Show the state of this node and its cluster: the managers, how many of them can still fail, how far each \
            lags behind the leader, any problems, and when this node's certificate expires. If there is no leader, the \
            command shows where each manager was last seen and what it needs.

            On a terminal, the verdict and the problems come first, long lines are wrapped, and --production shows its \
            list instead of the details. In a pipe, each fact is one line.

            The exit code is 6 if this manager has no leader (except with --local), and 7 if it is locked. Otherwise, \
            with --check, it is 12 if there is a problem that has not been accepted. What --production finds is advice, \
            and does not change the exit code.
            """,
        examples: [Example("conclave status --format '{{.Keys.Turning}}'", "Show whether keys are being rotated")],
        flags: [
            Flags.inspectFormat, .boolean("local", nil, "Show what this daemon knows, without asking the leader"),
            .boolean("check", nil, "Exit with code 12 if there is a problem that has not been accepted"),
            .boolean("production", nil, "Also show which items of the checklist for production the cluster lacks"),
        ]
    ) { session throws(Failure) in
        session.awaitsRestart = false
        let (answer, note) = try fetchStatus(session)
        let tooOld = try oldClusterNote(for: answer, session)
        let isComplete = note == nil && tooOld == nil
        let checklist =
            session.parsed.has("production") && isComplete ? try ProductionChecklist(answer, session) : nil
        if let format = session.parsed.text("format") {
            var fields = answer.dockerJSON.object ?? JSONObject()
            fields["Production"] = checklist?.json
            let object = JSON.object(fields)
            if format == "json" {
                session.print(object.indentedText)
            } else {
                try session.showObjects([object], format)
            }
        } else if let width = Output.columns, tooOld == nil {
            let verdict = StatusVerdict(status: answer, isIncomplete: note != nil).text(width: width, session)
            session.printText(verdict + "\n" + (checklist?.text(width: width) ?? text(answer, session, width: width)))
        } else {
            session.printText(text(answer, session) + (checklist.map { "\n" + $0.text() } ?? ""))
        }
        if let note { session.reportFailure(note) }
        if let tooOld { session.reportFailure(tooOld) }
        // An old leader reports fewer problems, so a short list must not be mistaken for a healthy cluster.
        let hasProblem = session.parsed.has("check") && (tooOld != nil || answer.problems.contains { !$0.accepted })
        return note?.code.exitCode ?? (hasProblem ? ProblemCommands.problemFound : 0)
    }

    // MARK: - Asking

    /// The cluster's status from the leader; failing that, this daemon's own status and the reason.
    static func fetchStatus(_ session: Session) throws(Failure) -> (ClusterStatus, Failure?) {
        let own = try session.client().localStatus()
        if own.locked { return (own, .locked) }
        guard own.role == .manager, own.asker == nil, !session.parsed.has("local") else { return (own, nil) }
        if own.has(.nodeRemoved) { return (own, .nodeRemoved) }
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

    /// What to do if most other commands refuse this cluster for its age.
    static func oldClusterNote(for status: ClusterStatus, _ session: Session) throws(Failure) -> Failure? {
        try session.client().connection.oldClusterCheck.refusal(of: status)
    }

    // MARK: - Showing

    /// `3 hours ago, restorable as of 2 days ago`, and why the last one failed.
    static func backups(_ record: BackupRecord?, isOutdated: Bool = false, _ ago: (Timestamp) -> String) -> String {
        guard let record, record != BackupRecord({ $0.automatic = record.automatic }) else {
            return "never: conclave backup create"
        }
        var parts = [record.stored == .zero ? "never" : ago(record.stored)]
        if isOutdated { parts.append("OUTDATED: workers could not reconnect after a restore") }
        parts.append(record.restorable == .zero ? "never rehearsed" : "restorable as of \(ago(record.restorable))")
        if record.failed != .zero { parts.append("failed \(ago(record.failed)): \(record.failure)") }
        return parts.joined(separator: ", ")
    }

    /// - Parameter width: of the terminal, on which `StatusVerdict` has shown the problems already; `nil`: a pipe.
    static func text(_ status: ClusterStatus, _ session: Session, width: Int? = nil) -> String {
        func block(_ lines: [(String, String)]) -> String { Showing.block(lines, width: width) }
        var head = [("Node", status.name + (status.nodeID == .none ? "" : " (\(status.nodeID.short))"))]
        let warnings = width == nil ? ProblemCommands.lines(of: status, session) : []
        if let user = status.asker {
            let permits = user.permits.map { $0.text(with: session) }.joined(separator: "; ")
            head.insert(("User", "\(user.name): \(permits.isEmpty ? "no permit" : permits)"), at: 0)
        }
        guard status.limitingPermits == nil else { return block([head[0]] + usersLines(status) + warnings) }
        guard !status.locked else {
            if !status.state.isEmpty { head.append(("State", status.state)) }
            return block(head + [("Lock", "locked")] + warnings + [("Version", status.version)])
        }
        guard status.role != .unspecified else {
            let state = status.state.isEmpty ? "not part of a swarm" : status.state
            return block(
                head + [("Cluster", "this node is \(state)")] + warnings + [("Version", status.version)])
        }
        head += [("Role", status.roleWord), ("Address", status.address)]
        if !status.state.isEmpty { head.append(("State", status.state)) }
        head += warnings
        head.append(("Version", status.version))
        if status.certificateEnd != .zero {
            head.append(("Certificate expires", certificateExpiryText(status, session)))
        }
        head.append(("Memory of secrets", status.memoryLocked ? "locked" : "not locked: it may be swapped"))
        guard status.role == .manager, !status.has(.nodeRemoved) else { return block(head) }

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
                    + "\(Quantities.bytes(Int64(clamping: status.logBytes))) of entries on this disk"
            ),
        ]
        if status.level > 0 { head.append(("Feature level", levelText(status))) }
        if let audit = status.audit, audit.last > 0 {
            head.append(
                ("Audit trail", "records \(audit.first) to \(audit.last), head \(Hex.text(audit.hash.prefix(8)))"))
        }
        if let settings = status.settings,
            !settings.addressPools.isEmpty || settings.subnetPrefix != 0 || !settings.nodePool.isEmpty
        {
            let pools = settings.effectiveAddressPools.map { "\($0)" }.joined(separator: ", ")
            head.append(
                (
                    "Address pools",
                    "\(pools), in subnets of /\(settings.effectiveSubnetPrefix); nodes \(settings.effectiveNodePool)"
                ))
        }
        head += diskProblems(status)
        // Only the leader has these counts: without a leader, a manager may not even have applied its own log.
        guard let keys = status.keys else { return block(head) + leaderlessTable(status, width: width) }
        let isOutdated = status.problems.contains { $0.fault == Problem.backupOutdated.fault }
        head += [
            ("Nodes", "\(status.nodesReady) of \(status.nodes) ready"),
            ("Services", "\(status.services), \(status.tasksRunning) tasks running"),
            ("Secrets", "\(status.secrets)"),
            ("Last backup", backups(status.backups, isOutdated: isOutdated, session.ago)),
        ]
        head +=
            recoveryLines(status, session) + [
                ("Lock", lockText(keys, hasRecoveryKey: status.recoveryKey != nil)), ("Keys", keysText(keys)),
            ]
        head += status.members.map { ("Manager's disk", diskText($0.name, $0.lock)) }
        var table = Table(["MEMBER", "NAME", "ADDRESS", "STATUS", "LAG", "VERSION"])
        for member in status.members {
            table.append([
                "\(member.member)", member.name, member.address, state(member, purge: keys.purge),
                member.reachable || member.leader ? "\(status.lag(of: member))" : "", member.version,
            ])
        }
        return block(head) + "\n"
            + Showing.table(table, [.ordinary, .name, .ordinary, .below, .ordinary, .ordinary], width: width)
    }

    private static func recoveryLines(_ status: ClusterStatus, _ session: Session) -> [(String, String)] {
        guard let key = status.recoveryKey else { return [("Recovery key", "none")] }
        var lines: [(String, String)] = []
        var holders: [String] = []
        for member in status.members {
            let report = status.backups?.automatic.first { $0.member == member.member } ?? AutomaticBackup()
            let backup = report.path.isEmpty ? "none yet" : "\(report.path.printable), \(session.ago(report.taken))"
            lines.append(("Automatic backup", "\(member.name): \(backup)"))
            lines += report.others.map { ("Older backup", "\(member.name): \($0.printable), which only you remove") }
            if report.hasKeyFile { holders.append(member.name) }
        }
        let place =
            holders.isEmpty ? "" : "; STILL ON \(holders.joined(separator: ", ")): move \(key.file.printable) away"
        return lines + [("Recovery key", "set \(session.ago(key.since))\(place)")]
    }

    /// A manager that has not described itself yet does not report what unlocks it.
    private static func diskText(_ name: String, _ lock: NodeLock?) -> String {
        guard let lock else { return "\(name) does not report what unlocks it" }
        let chip = lock.tpmFault.map { "; its TPM can't be used: \($0.revealed)" } ?? ""
        return
            "\(name) is opened by \(lock.openers.joined(separator: ", ")); if stolen, it reveals \(lock.exposure)\(chip)"
    }

    /// The status lines for a user who is not an administrator.
    private static func usersLines(_ status: ClusterStatus) -> [(String, String)] {
        let lines = [
            ("Cluster", status.clusterID.description), ("Manager", "\(status.name), version \(status.version)"),
        ]
        guard !status.members.isEmpty else { return lines }
        return lines + [
            ("Leader", status.members.first(where: \.leader)?.name ?? "none"),
            ("Nodes", "\(status.nodesReady) of \(status.nodes) ready"),
        ]
    }

    /// The members as this manager last saw them; empty if it has a leader.
    private static func leaderlessTable(_ status: ClusterStatus, width: Int?) -> String {
        guard status.leader == .none, !status.members.isEmpty else { return "" }
        var table = Table(["NAME", "LAST SEEN AT", "STATUS", "NEEDS"])
        for member in status.members {
            let state = member.nodeID == status.nodeID ? "This node" : member.reachable ? "Reachable" : "Unreachable"
            table.append([member.name, member.address, state, member.need])
        }
        return "\n" + Showing.table(table, [.name, .ordinary, .ordinary, .below], width: width)
    }

    /// `14`, or `13; level 14 waits for m2, m3`.
    static func levelText(_ status: ClusterStatus) -> String {
        let behind = status.members.filter { $0.level <= status.level }
        guard status.level < FeatureLevel.own, status.keys != nil, !behind.isEmpty else { return "\(status.level)" }
        return "\(status.level); level \(status.level + 1) waits for \(behind.names)"
    }

    /// The cluster's setting, such as `off` or `autolock, peers unlock, passphrase`.
    static func lockText(_ keys: KeyStatus, hasRecoveryKey: Bool = false) -> String {
        guard keys.autolock else {
            guard !keys.noDefaultLock, hasRecoveryKey else { return "off" }
            let advice = "; copies of a disk from before have the root key, so run: conclave swarm ca --rotate"
            return "on for each manager that has a TPM or another host" + (keys.rootWasUnlocked ? advice : "")
        }
        return "autolock" + (keys.peerUnlock ? ", peers unlock" : "") + (keys.passphrase ? ", passphrase" : "")
    }

    /// The epochs in use, and what each old key waits for.
    static func keysText(_ keys: KeyStatus) -> String {
        var parts = ["root \(keys.rootEpoch), payload \(keys.payloadEpoch), link \(keys.linkEpoch)"]
        if keys.turning { parts.append("rotating") }
        for key in keys.oldKeys {
            let name = "old \(key.kind.word) key \(key.epoch)"
            switch key.kind {
            case .link where !keys.behind.isEmpty: parts.append("\(name) waits for \(keys.namesBehind)")
            case .payload: parts.append("\(name) waits until no value needs it")
            default: parts.append("\(name) is being retired")
            }
        }
        if keys.nodesOnRoot < keys.nodes { parts.append("the new root waits for \(keys.namesBehind)") }
        return parts.joined(separator: "; ")
    }

    private static func state(_ member: MemberStatus, purge: Index) -> String {
        var words = [member.leader ? "Leader" : member.reachable ? "Reachable" : "Unreachable"]
        if !member.voter { words.append("learner") }
        if member.recovering { words.append("recovering") }
        if member.full { words.append("disk full") }
        if member.purged < purge { words.append("not purged") }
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
        if status.keys == nil {
            return status.leader == .none ? "unknown while there is no leader" : "known only to the leader"
        }
        let count = status.survivableFailures
        if count < 0 { return "none: too few of \(voters.count) managers are reachable and healthy" }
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
