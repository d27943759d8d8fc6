import CommandLine
import Meanings
import Model
import Text
import Wire

/// `conclave secret who-can` and `conclave user can`.
enum ReaderCommands {
    private static let otherWays = """
        Not listed: root and the engine's group on those nodes, members of the control socket's group, anyone who has \
        a backup and its key, anyone who can push a service's image, and a task that escapes its container or reaches \
        a service of its host.
        """

    static let whoCan: Verb = Verb(
        "who-can", "List who can read a secret, and who once could",
        discussion: """
            List the users and nodes that can read a secret by any path, and those that could read a version that is \
            still kept.

            Anyone who can deploy a stack can read its secrets, the secrets that it is allowed to use, and the secrets \
            of any stack with which it shares a volume or a host path. Anyone who can read a service's logs can read \
            whatever its program prints.

            With --audience, list who can get an identity token for that audience, for a service or for a driver. \
            Someone who has lost that access is listed for another 7 days, which is the longest life of a token.

            \(otherWays)
            """,
        flags: [
            Flags.listFormat, Flags.full,
            .boolean("quiet", "q", "Show only the names of the users and nodes that can read the secret now"),
            .text("audience", nil, "audience", "In place of a secret: list who can get a token for this audience"),
        ],
        arguments: [Argument("SECRET", .optional, offering: [.secrets])]
    ) { session throws(Failure) in
        let request = ListReaders {
            $0.secret = session.parsed.arguments.first ?? ""
            $0.audience = session.parsed.text("audience") ?? ""
        }
        guard request.secret.isEmpty != request.audience.isEmpty else {
            throw Failure(.invalid, "give either a secret or --audience", try: "conclave secret who-can SECRET")
        }
        let list = try listReaders(request, session)
        try show(list, [.name(), .init("Kind", "KIND")], id: \.name, session)
        if !session.parsed.has("quiet"), !session.parsed.isGiven("format") { session.printNote("\n" + otherWays) }
        return 0
    }

    static let can: Verb = Verb(
        "can", "List the secrets that a user can read, or once could",
        flags: [
            Flags.listFormat, Flags.full,
            .boolean("quiet", "q", "Show only the names of the secrets that the user can read now"),
        ],
        arguments: [Argument("NAME", offering: [.users])]
    ) { session throws(Failure) in
        try show(
            try secrets(of: session.parsed.arguments[0], session), [.name("Secret", "SECRET")], id: \.secret, session)
        return 0
    }

    private static func show(
        _ list: ReaderList, _ columns: [Listing.Column], id: (ValueReader) -> String, _ session: Session
    ) throws(Failure) {
        var listing = Listing(columns + [.init("Can", "READS"), .init("Path", "BY")])
        for reader in list.readers where !reader.isPast || !session.parsed.has("quiet") {
            let past =
                "\(reader.versions.isEmpty ? "earlier" : reader.versions) only\(reader.isInUse ? ", still in use" : "")"
            let isDormant = reader.awaitsConfinement || reader.awaitsResumption
            listing.append(
                id: id(reader).printable,
                [
                    "Name": .string(reader.name.printable), "Kind": .string(reader.kind),
                    "Secret": .string(reader.secret),
                    "Path": .string(reader.path.printable),
                    "Can": .string(reader.isPast ? past : isDormant ? "later" : "now"),
                    "Past": .bool(reader.isPast),
                    "Versions": .string(reader.versions), "InUse": .bool(reader.isInUse || !reader.isPast),
                ])
        }
        try listing.showListing(session)
        if list.omitted > 0 { session.printWarning("\(list.omitted) more are not listed") }
    }

    static func secrets(of user: String, _ session: Session) throws(Failure) -> ReaderList {
        try listReaders(ListReaders { $0.user = user }, session)
    }

    private static func listReaders(_ request: ListReaders, _ session: Session) throws(Failure) -> ReaderList {
        guard case .readers(let list)? = try session.askDaemon(.listReaders(request)).result else { throw .unexpected }
        return list
    }

    // MARK: - After a change

    /// Prints what a new permit or allowance lets users read.
    static func showAdded(in reply: Reply, _ session: Session) {
        guard case .readers(let list)? = reply.result else { return }
        let byUser = Dictionary(grouping: list.readers, by: \.name)
        for name in byUser.keys.sorted().prefix(20) {
            let rows = byUser[name] ?? []
            let how = rows.allSatisfy(\.isByLogs) ? ", if a program logs them" : ""
            let can = rows.allSatisfy(\.awaitsConfinement) ? "will be able to" : "can now"
            session.printNote(
                "\(name) \(can) read \(shortList(rows.map(\.secret), more: "conclave user can \(name)"))\(how)")
        }
        if byUser.count > 20 {
            session.printNote("and so can \(byUser.count - 20) more users: conclave secret who-can")
        }
    }

    /// The services that the user has created or changed, as far as the audit trail shows.
    static func lastSpecs(of user: User, _ session: Session) throws(Failure) -> [String] {
        var names: Set<String> = []
        _ = try AuditCommands.readTrail(ReadAudit { $0.since = user.created }, session) { record in
            guard record.refusal == 0, ["service.create", "service.update", "service.remove"].contains(record.action)
            else { return }
            // Another user's update may only have scaled the service, so only its removal takes it off the list.
            if record.action == "service.remove" {
                names.remove(record.name)
            } else if record.actor.hasPrefix(user.name + "@") {
                names.insert(record.name)
            }
        }
        return names.sorted()
    }

    static func adviseCheck(of services: [String], by user: String, _ session: Session) {
        guard !services.isEmpty else { return }
        session.printNote(
            "\(user) has changed these services, so check their specs: \(shortList(services, more: "conclave audit"))")
    }

    /// For administrators who remove themselves.
    static func adviseRotation(of known: ReaderList, by user: String, _ session: Session) {
        let secrets = known.readers.filter { !$0.isPast || $0.isInUse }.map(\.secret)
        guard !secrets.isEmpty else { return }
        session.printNote(
            "\(user) may know values that are in use. Rotate: \(shortList(secrets, more: "conclave user can \(user)"))")
    }

    private static func shortList(_ names: [String], more command: String) -> String {
        names.prefix(20).joined(separator: ", ")
            + (names.count > 20 ? " and \(names.count - 20) more (\(command))" : "")
    }
}
