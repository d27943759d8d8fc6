import CommandLine
import Meanings
import Model
import Text
import Wire

/// `conclave problem`, and the problems' lines in `conclave status`.
enum ProblemCommands {
    /// The exit code of `status --check`.
    static let problemFound: Int32 = 12

    static let group: Verb = Verb(
        "problem", "List the cluster's problems, and accept those that you choose to live with",
        commands: [list, accept, reopen])

    private static let arguments: [Argument] = [
        Argument("CODE", offering: [.words(ProblemCode.allCases.map(\.rawValue))]),
        Argument("NAME", .optional, offering: [.services, .nodes, .secrets, .configs, .grants]),
    ]

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List problems",
        discussion: """
            List the problems that "conclave status" shows, the most urgent first. A worker lists only its own \
            problems.
            """,
        flags: [
            .boolean("accepted", nil, "List the accepted problems, including those that are not occurring now"),
            Flags.listFormat, Flags.full,
        ]
    ) { session throws(Failure) in
        let (status, note) = try StatusCommands.fetchStatus(session)
        try session.parsed.has("accepted") ? showAcceptances(of: status, session) : showProblems(of: status, session)
        // The list of an old cluster may be incomplete, so a script must not take an empty one for good news.
        let tooOld = try StatusCommands.oldClusterNote(for: status, session)
        for failure in [tooOld, note].compactMap(\.self) { session.reportFailure(failure) }
        return (note ?? tooOld)?.code.exitCode ?? 0
    }

    private static let accept: Verb = Verb(
        "accept", "Accept a problem that you choose to live with",
        discussion: """
            Accept a problem that you choose to live with. It stays listed as accepted, but no longer fails "conclave \
            status --check" or raises an alert. NAME is the service, node, secret or other object that the problem is \
            about; you can omit it if only one object has a problem with that code.

            The acceptance lasts until you reopen the problem or remove its object, even if the problem clears and \
            occurs again.
            """,
        examples: [
            Example("conclave problem accept --note 'in repair' node-down host3", "Accept that a node is down for now")
        ],
        flags: [
            .text(
                "note", nil, "string",
                "Reason for accepting the problem; shown in the audit trail and by problem ls --accepted")
        ],
        arguments: arguments
    ) { session throws(Failure) in
        let present = try clusterStatus(session).problems.map { problem in
            Acceptance {
                $0.code = problem.code
                $0.object = problem.object
            }
        }
        var chosen = try choose(among: present, "problem", try: "conclave problem ls", session)
        chosen.note = session.parsed.text("note") ?? ""
        _ = try session.askDaemon(.changeCluster(ChangeCluster { $0.accept = chosen }))
        session.print("accepted \(chosen.code) of \(chosen.object?.text ?? "")".printable)
        return 0
    }

    private static let reopen: Verb = Verb(
        "reopen", "Withdraw the acceptance of a problem", arguments: arguments
    ) { session throws(Failure) in
        let accepted = try clusterStatus(session).acceptances
        var chosen = try choose(among: accepted, "accepted problem", try: "conclave problem ls --accepted", session)
        chosen.note = ""
        _ = try session.askDaemon(.changeCluster(ChangeCluster { $0.reopen = chosen }))
        session.print("reopened \(chosen.code) of \(chosen.object?.text ?? "")".printable)
        return 0
    }

    private static func clusterStatus(_ session: Session) throws(Failure) -> ClusterStatus {
        guard case .status(let status)? = try session.askDaemon(.getStatus(GetStatus())).result else {
            throw .unexpected
        }
        return status
    }

    /// The one candidate that the command's arguments name.
    private static func choose(among all: [Acceptance], _ noun: String, try advice: String, _ session: Session)
        throws(Failure) -> Acceptance
    {
        let code = session.parsed.arguments[0]
        let name = session.parsed.arguments.dropFirst().first
        let matches = all.filter { candidate in
            guard candidate.code == code, let object = candidate.object else { return false }
            return name.map { [object.name, object.id, object.kind, "\(object.kind)/\(object.name)"].contains($0) }
                ?? true
        }
        guard let first = matches.first else {
            let codes = ProblemCode.allCases.map(\.rawValue)
            let meant = codes.contains(code) ? nil : NearestName.find(code, in: codes)
            throw Failure(
                .notFound, "there is no \(noun) \(code.printable)" + (name.map { " of \($0.printable)" } ?? ""),
                try: meant.map { "the code \($0), or \(advice)" } ?? advice)
        }
        guard matches.allSatisfy({ first.covers($0.code, $0.object) }) else {
            let names = Set(matches.compactMap(\.object).map { "\($0.kind)/\($0.name)" }).sorted()
            throw Failure(
                .invalid, "several objects have the \(noun) \(code)",
                try: "name one of them: \(names.joined(separator: ", "))".printable)
        }
        return first
    }
}

// MARK: - Showing

extension ProblemCommands {
    /// Two lines for each problem: its warning, and then its code, severity and age.
    static func lines(of status: ClusterStatus, _ session: Session) -> [(String, String)] {
        let lines = status.problems.flatMap { problem -> [(String, String)] in
            let facts = "\(problem.code), \(problem.severity.word)\(age(of: problem, session))"
            return [(label(of: problem), problem.warning), ("", facts)]
        }
        return lines
            + (status.omittedProblems == 0
                ? [] : [("Warning", "\(status.omittedProblems) more problems of these codes")])
    }

    static func label(of problem: Problem) -> String {
        let urgency = problem.severity == .critical ? "Critical" : "Warning"
        return problem.accepted ? "Accepted" : problem.knownCode == .safeMode ? "Safe mode" : urgency
    }

    /// `, began 2 hours ago`; empty if that is not known.
    static func age(of problem: Problem, _ session: Session) -> String {
        problem.since == .zero ? "" : ", began \(session.ago(problem.since).lowercased())"
    }

    private static func showProblems(of status: ClusterStatus, _ session: Session) throws(Failure) {
        var listing = Listing([
            .name("Code", "CODE"), .init("Severity", "SEVERITY"), .name("Object", "OBJECT"), .init("Since", "SINCE"),
            .init("State", "STATE"), .init("Message", "MESSAGE", .below), .init("Advice", "TRY", .below),
        ])
        for problem in status.problems {
            listing.append(
                id: problem.code,
                [
                    "Code": JSON(problem.code.printable), "Severity": JSON(problem.severity.word),
                    "Object": JSON((problem.object?.text ?? "").printable),
                    "Since": JSON(problem.since == .zero ? "" : session.ago(problem.since)),
                    "State": JSON(problem.accepted ? "accepted" : "open"),
                    "Message": JSON((problem.fault?.revealed ?? "").printable),
                    "Advice": JSON(problem.advice.printable),
                ])
        }
        try listing.showListing(session)
        if status.omittedProblems > 0 { session.printNote("\(status.omittedProblems) more problems have these codes") }
    }

    private static func showAcceptances(of status: ClusterStatus, _ session: Session) throws(Failure) {
        var listing = Listing([
            .name("Code", "CODE"), .name("Object", "OBJECT"), .init("Accepted", "ACCEPTED"), .init("State", "STATE"),
            .init("Note", "NOTE", .below),
        ])
        for accepted in status.acceptances {
            let isPresent = status.problems.contains { accepted.covers($0.code, $0.object) }
            listing.append(
                id: accepted.code,
                [
                    "Code": JSON(accepted.code.printable), "Object": JSON((accepted.object?.text ?? "").printable),
                    "Accepted": JSON(session.ago(accepted.time)), "State": JSON(isPresent ? "present" : "absent"),
                    "Note": JSON(accepted.note.printable),
                ])
        }
        try listing.showListing(session)
    }
}
