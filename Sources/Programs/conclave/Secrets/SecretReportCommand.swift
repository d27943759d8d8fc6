import Bytes
import CommandLine
import DockerJSON
import Meanings
import Model
import Text
import Wire

/// `conclave secret report`.
enum SecretReportCommand {
    static let command: Verb = Verb(
        "report", "Show an auditor each secret's last rotation, holders, readers and findings",
        discussion: """
            Show an auditor the age, source, schedule, last rotation, holders and readers of each secret that you may \
            see. The report changes nothing, and does not show that you comply with any standard.

            ROTATED is when the value in use was stored. VERIFIED is when its rollout completed with no task failed or \
            unreachable; a task passes only the checks that its service has. OPENED is when the last task first opened \
            it, by the clock of its node. RETIRED is when a driver or a hook removed the previous credential, or when \
            the previous certificate expired. The table counts these three from ROTATED. In place of a time, "none" \
            means that the step did not happen, "pending" that it still may, and "unknown" that the cluster has no \
            record of it. KIND is "data" or "signing" for a secret that is marked as an application's own key.

            The finding never-rotated means that the secret has its first value, and is no data key. \
            rotation-failing: its driver or \
            hook has failed last time. older-pinned: a service is pinned to an earlier value. unused: no service, job, grant, \
            registry login, driver or rollback needs it. unopened: a running task has opened none of its versions. \
            opens-unknown: a node can't tell that, has not reported yet, or is down. value-in-log: a program has printed a version that is \
            in use. known-to-leaver: a user who has lost access \
            could read a value that is still in use. known-to-compromised-node: "node compromised" has marked such a \
            value. idle-reader: a user with single sign-on can read it, and has not signed in for 30 days; the table \
            ends with all such users, also those who can read nothing.

            Only administrators get the readers, the leavers, the idle users and the head of the audit trail; "secret who-can" explains \
            each reader, and says who is not listed. JSON and CSV have all fields, with times in UTC. In CSV, an \
            apostrophe precedes any text that a spreadsheet could take for a formula, a number or a date; use JSON for \
            the exact text.
            """,
        examples: [
            Example("conclave secret report --format csv >secrets.csv", "Write the report for a spreadsheet"),
            Example("conclave secret report --filter label=env=prod", "Report only some secrets"),
        ],
        flags: [Flags.filter(["id": [], "label": [], "name": [.secrets]]), format, Flags.full]
    ) { session throws(Failure) in
        let request = try session.filteredListRequest()
        guard case .report(let report)? = try session.askDaemon(.reportSecrets(request)).result else {
            throw .unexpected
        }
        switch session.parsed.text("format")?.lowercased() ?? "table" {
        case "table": try showTable(report, session)
        case "csv": session.printText(csv(of: report))
        default:
            var listing = Listing([])
            for row in rows(of: report.secrets, in: report) { listing.append(id: "", row) }
            try listing.showListing(session)
        }
        return 0
    }

    private static let format = Flag.text(
        "format", nil, "string",
        "Output format: \"table\", \"json\", \"csv\", or a Go template for each line, such as '{{.Name}}'"
    ).offering([.words(["table", "json", "csv"])])

    // MARK: - JSON and CSV

    /// Each row has the report's time and the audit trail's head, so that it can stand alone.
    private static func rows(of secrets: [ReportedSecret], in report: SecretReport) -> [JSONObject] {
        let time = text(of: report.time)
        let hash = Hex.text(report.audit?.hash ?? Bytes())
        return secrets.map { secret in
            var row = JSONObject()
            row.append("Name", .string(secret.name))
            row.append("ID", .string(secret.id.description))
            row.append("Labels", secret.labels.dockerJSON)
            row.append("Version", JSON(secret.version))
            row.append("AgeDays", age(of: secret, at: report.time).map { JSON($0 / 86_400) } ?? JSON.null)
            row.append("Source", .string(secret.source))
            row.append("Schedule", .string(secret.schedule))
            row.append("Rotated", .string(text(of: secret.rotated)))
            row.append("Verified", .string(text(of: secret.verified)))
            row.append("Opened", .string(text(of: secret.opened)))
            row.append("Retired", .string(text(of: secret.retired)))
            row.append("Findings", secret.findings.dockerJSON)
            row.append("UsedBy", secret.uses.dockerJSON)
            row.append("Tasks", secret.tasks.dockerJSON)
            row.append("Nodes", secret.nodes.dockerJSON)
            row.append("UnopenedBy", secret.unopenedBy.dockerJSON)
            row.append("Reported", .string(time))
            if let audit = report.audit {
                row.append("Readers", secret.readers.dockerJSON)
                row.append("Leavers", secret.leavers.dockerJSON)
                row.append("AuditRecord", JSON(audit.last))
                row.append("AuditHash", .string(hash))
            }
            row.append("Kind", .string(secret.kind))
            if report.audit != nil { row.append("IdleReaders", secret.idleReaders.dockerJSON) }
            return row
        }
    }

    private static let timeFields: Set<String> = ["Rotated", "Verified", "Opened", "Retired", "Reported"]

    private static func csv(of report: SecretReport) -> String {
        let fields = rows(of: [ReportedSecret()], in: report)[0].keys
        let areTimes = fields.map { timeFields.contains($0) }
        var output = CSV.line(fields.map { CSV.Cell.text($0) })
        for row in rows(of: report.secrets, in: report) {
            output += CSV.line(zip(row.values, areTimes).map { cell($0, isTime: $1) })
        }
        return output
    }

    private static func cell(_ value: JSON, isTime: Bool) -> CSV.Cell {
        if let text = value.string { return isTime ? .value(text) : .text(text) }
        if let names = value.array { return .text(names.compactMap(\.string).joined(separator: ", ")) }
        if let labels = value.object {
            return .text(zip(labels.keys, labels.values).map { "\($0)=\($1.string ?? "")" }.joined(separator: ", "))
        }
        return .value(value.integer.map { String($0) } ?? "unknown")
    }

    /// In seconds.
    private static func age(of secret: ReportedSecret, at time: Timestamp) -> UInt64? {
        secret.since == .zero ? nil : time.seconds - min(secret.since, time).seconds
    }

    private static func text(of time: Timestamp) -> String {
        Moments.timestamp(Int64(clamping: Timestamp(seconds: time.seconds).rawValue))
    }

    private static func text(of milestone: Milestone?) -> String {
        guard let milestone else { return "unknown" }
        return milestone.time == .zero ? milestone.absence : text(of: milestone.time)
    }

    // MARK: - The table

    private static func showTable(_ report: SecretReport, _ session: Session) throws(Failure) {
        var columns: [Listing.Column] = [
            .name(), .init("Age", "AGE"), .init("Source", "SOURCE", .below),
            .init("Schedule", "SCHEDULE", .below),
            .init("Rotated", "ROTATED"), .init("Verified", "VERIFIED"), .init("Opened", "OPENED"),
            .init("Retired", "RETIRED"), .init("UsedBy", "USED BY", .below), .init("Nodes", "NODES", .below),
        ]
        if report.secrets.contains(where: { !$0.kind.isEmpty }) { columns.insert(.init("Kind", "KIND"), at: 1) }
        if report.audit != nil { columns.append(.init("Readers", "READERS", .below)) }
        var listing = Listing(columns + [.init("Findings", "FINDINGS", .below)])
        let most = session.parsed.has("no-trunc") ? Int.max : 3
        func list(_ names: [String]) -> String {
            names.prefix(most).joined(separator: ", ") + (names.count > most ? ", …" : "")
        }
        for secret in report.secrets {
            let named = [
                "unopened": secret.unopenedBy, "known-to-leaver": secret.leavers, "idle-reader": secret.idleReaders,
            ]
            let findings = secret.findings.map { word in named[word].map { "\(word) (\(list($0)))" } ?? word }
            let cells: [String: String] = [
                "Name": secret.name, "Kind": secret.kind, "Source": secret.source, "Schedule": secret.schedule,
                "Age": age(of: secret, at: report.time).map { roughSpan(seconds: $0) } ?? "unknown",
                "Rotated": text(of: secret.rotated), "Verified": delay(of: secret.verified, after: secret.since),
                "Opened": delay(of: secret.opened, after: secret.since),
                "Retired": delay(of: secret.retired, after: secret.since), "UsedBy": list(secret.uses),
                "Nodes": list(secret.nodes), "Readers": list(secret.readers),
                "Findings": findings.joined(separator: ", "),
            ]
            listing.append(id: secret.name, JSONObject(), cells: cells)
        }
        try listing.showListing(session)
        session.print("")
        if !report.idleUsers.isEmpty {
            session.print("These users have not signed in for 30 days: \(report.idleUsers.joined(separator: ", ")).")
        }
        session.print("Reported at \(text(of: report.time)).")
        guard let audit = report.audit else {
            return session.print("Readers, leavers and the audit trail are shown only to administrators.")
        }
        session.print("The audit trail's head is record \(audit.last), with the hash \(Hex.text(audit.hash)).")
    }

    /// Such as `+6s`; negative if a node's clock is behind.
    private static func delay(of milestone: Milestone?, after start: Timestamp) -> String {
        guard let time = milestone?.time.unlessZero else { return text(of: milestone) }
        let seconds = max(time, start).seconds - min(time, start).seconds
        let span = Moments.duration(Int64(clamping: Timestamp(seconds: seconds).rawValue))
        return (time.seconds < start.seconds ? "-" : "+") + span
    }
}
