import Audit
import Bytes
import CommandLine
import Glibc
import Meanings
import Model
import Store
import Text

/// `conclave audit`.
enum AuditCommands {
    private static let period: [Flag] = [
        .text("since", nil, "string", "Start at this time (2026-11-23T18:53:07Z) or this long ago (42m)"),
        .text("until", nil, "string", "Stop at this time (2026-11-23T18:53:07Z) or this long ago (42m)"),
    ]

    static let command: Verb = Verb(
        "audit", "Export the audit trail: who did what, and when",
        discussion: """
            Export the audit trail, which records who did what, and when. Each record is one line of JSON.

            The managers derive the records from their log, and keep them for the number of days set by "conclave \
            swarm update --audit-days". Each record contains the hash of the previous one. No record contains a \
            secret's value.
            """,
        examples: [
            Example("conclave audit --since 24h | grep '\"secret\\.'", "Show what happened to secrets in the last day"),
            Example("conclave audit --follow >audit.jsonl", "Keep a copy outside the cluster"),
        ],
        flags: period + [
            .boolean("follow", "f", "Keep exporting new records"),
            .number("after", nil, "Start after this sequence number, to continue an earlier export"),
        ],
        run: export
    ).with(commands: [verify])

    private static let verify: Verb = Verb(
        "verify", "Check an exported audit trail, or the managers' own",
        discussion: """
            Check that no record of an exported audit trail was changed, removed or cut off. The file is checked \
            against its own hash chain and against the managers' trail. It must contain every record that the managers \
            keep, or every record between --since and --until; otherwise the exit code is 9.

            Without a file, check the managers' own trail, and show which managers have its latest record.
            """,
        examples: [Example("conclave audit verify --until 2026-12-01T00:00:00Z audit.jsonl", "Check an older export")],
        flags: period + [
            .boolean(
                "offline", nil,
                "Check only the file's own hash chain; this can't detect records that are missing at the end")
        ],
        arguments: [Argument("FILE", .optional, offering: [.files])]
    ) { session throws(Failure) in
        guard let path = session.parsed.arguments.first else { return try verifyOwnTrail(session) }
        var check = AuditCheck(since: try session.moment("since") ?? .zero, until: try session.moment("until"))
        try ValueInput.forEachLine(of: path) { line in
            check.readLine(line)
            return !check.isDecided
        }
        guard !check.isForeign else {
            throw Failure(
                .integrity, "\(path) is not an audit trail", why: check.faults.last ?? "",
                try: "a file that conclave audit has written")
        }
        let isOffline = session.parsed.has("offline")
        if !isOffline { check.conclude(try readTrail(ReadAudit(), session) { check.compare(with: $0) }) }
        guard check.faults.isEmpty else {
            throw Failure(.integrity, "\(path) is not the audit trail", why: check.faults.joined(separator: "\n     "))
        }
        let records = check.range.map { "records \($0.lowerBound) to \($0.upperBound)" } ?? "no records"
        session.print(
            "\(path) is intact: \(records), " + (isOffline ? "by its own chain only" : "as the managers hold them"))
        return 0
    }

    private static func export(_ session: Session) throws(Failure) -> Int32 {
        var read = ReadAudit()
        read.after = session.parsed.number("after") ?? 0
        read.since = try session.moment("since") ?? .zero
        let until = try session.moment("until")
        var isOver = false
        while true {
            do throws(Failure) {
                _ = try readTrail(read, session) { record in
                    if let until, record.time > until { isOver = true }
                    guard !isOver else { return }
                    if read.after > 0, read.since == .zero, record.sequence > read.after + 1 {
                        session.printWarning(
                            "the managers no longer keep the records \(read.after + 1) to \(record.sequence - 1)")
                    }
                    session.printText(record.exported + "\n")
                    read.after = record.sequence
                    read.since = .zero
                }
            } catch
                where session.parsed.has("follow") && read.after > 0
                && [.unavailable, .timedOut, .locked].contains(error.code)
            {
                // Records keep their numbers, so the export goes on where it was once a manager answers again.
            }
            if let until, Session.wallClock > Int64(clamping: until.rawValue) { isOver = true }
            guard session.parsed.has("follow"), !isOver else { return 0 }
            usleep(250_000)
        }
    }

    private static func verifyOwnTrail(_ session: Session) throws(Failure) -> Int32 {
        guard !session.parsed.has("offline") else { throw Failure(.invalid, "--offline needs a file") }
        var check = AuditCheck()
        var last = AuditRecord()
        let head = try readTrail(ReadAudit(), session) { record in
            check.readLine(record.exported)
            last = record
        }
        guard check.faults.isEmpty, head.last == 0 || last.hash == head.hash else {
            throw Failure(
                .integrity, "this manager's audit trail is damaged",
                why: check.faults.first ?? "its records do not lead to its head",
                try: "export the trail on another manager, and please report this")
        }
        let members = try session.leaderStatus().members
        let holders = members.filter { $0.leader || $0.match >= last.index }
        session.print("The managers' own audit trail is intact: records \(head.first) to \(head.last).")
        session.print(
            "Its head is \(Hex.text(head.hash)), held by \(holders.count) of \(members.count) managers: \(holders.names.printable)."
        )
        return 0
    }

    /// Passes on the records up to the head that the first page names, and returns that head.
    static func readTrail(_ read: ReadAudit, _ session: Session, _ body: (AuditRecord) -> Void) throws(Failure)
        -> AuditHead
    {
        var read = read
        var end = AuditHead?.none
        while true {
            guard case .audit(let page)? = try session.askDaemon(.readAudit(read)).result, let head = end ?? page.head
            else { throw .unexpected }
            end = head
            for record in page.records where record.sequence <= head.last { body(record) }
            guard let last = page.records.last?.sequence, last < head.last else { return head }
            // Once begun, the export has no gaps, even where a clock was set back.
            read.after = last
            read.since = .zero
        }
    }
}
