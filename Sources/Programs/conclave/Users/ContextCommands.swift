import Client
import CommandLine
import Identity
import Linux
import Meanings
import Model
import Text
import Wire

/// `conclave context`.
enum ContextCommands {
    static let group: Verb = Verb(
        "context", "Choose among the clusters that you have logged in to",
        discussion: """
            Choose among the clusters that you have logged in to. The context "default" is the control socket of this \
            host.

            A command connects according to the first of these that is set: --host, --context, CONCLAVE_HOST, \
            CONCLAVE_CONTEXT, CONCLAVE_CREDENTIAL, and the context selected with "conclave context use".
            """,
        commands: [list, use, update, export, remove])

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List the contexts", flags: [Flags.listFormat, Flags.full, Flags.quiet]
    ) {
        session throws(Failure) in
        var listing = Listing([
            .name(), .init("User", "USER"), .init("Cluster", "CLUSTER"), .init("Managers", "MANAGERS"),
            .init("Note", "NOTE", .below),
        ])
        func add(_ name: String, _ context: UserContext, isCurrent: Bool, note: String = "") {
            listing.append(
                id: name,
                [
                    "Name": .string(name), "Current": .bool(isCurrent), "User": .string(context.user),
                    "Cluster": .string(context.clusterID == .none ? "" : context.clusterID.description),
                    "Managers": .string(context.addresses.sorted().joined(separator: ",")), "Note": .string(note),
                ], cells: ["Name": isCurrent ? name + " *" : name])
        }
        let files = ContextFiles()
        let current = session.contextName
        add(
            ContextFiles.defaultName, UserContext { $0.addresses = [session.parsed.text("host") ?? ""] },
            isCurrent: current == nil)
        for name in files.names {
            do throws(Failure) { add(name, try files.readContext(name), isCurrent: name == current) } catch {
                add(name, UserContext(), isCurrent: name == current, note: "\(error.message): \(error.why)")
            }
        }
        try listing.showListing(session)
        return 0
    }

    private static let use: Verb = Verb(
        "use", "Make later commands use a context",
        arguments: [Argument("CONTEXT", offering: [.contexts, .words([ContextFiles.defaultName])])]
    ) { session throws(Failure) in
        let name = session.parsed.arguments[0]
        try ContextFiles().selectContext(name == ContextFiles.defaultName ? nil : name)
        session.print(name)
        warnOfVariables(session)
        return 0
    }

    private static let update: Verb = Verb(
        "update", "Change the addresses at which a context reaches the managers",
        discussion: """
            Change the addresses at which a context reaches the managers.

            A context keeps track of the managers' own addresses automatically, unless you give it fixed ones, such as \
            a DNS name, a load balancer or a tunnel.
            """,
        flags: [
            LoginFlags.address,
            .boolean(
                "follow", nil,
                "Drop the fixed addresses, and track the managers' own addresses from the next connection on"),
        ],
        arguments: [Argument("CONTEXT", .optional, offering: [.contexts])]
    ) { session throws(Failure) in
        guard session.parsed.isGiven("address") || session.parsed.has("follow") else {
            throw Failure(.invalid, "nothing to change", try: "--address HOST")
        }
        let name = try namedContext(session)
        var context = try ContextFiles().readContext(name)
        try context.setAddresses(session.parsed.list("address"), session)
        if session.parsed.has("follow") { context.hasFixedAddresses = false }
        try ContextFiles().saveContext(context, as: name)
        session.print(name)
        return 0
    }

    private static let export: Verb = Verb(
        "export", "Print a context with its key, as the value of CONCLAVE_CREDENTIAL",
        discussion: """
            Print a context with its key, as the value of CONCLAVE_CREDENTIAL. Anyone who has this value can act as \
            that user.

            With --cluster, print only the public value of \(LoginCommand.clusterVariable) for CI jobs that log in \
            with tokens. Export both again after "conclave swarm ca --rotate": the earlier values still trust the old \
            root.
            """,
        flags: [
            .boolean("cluster", nil, "Print only the public value that identifies the cluster, without a key"),
            LoginFlags.address,
        ],
        arguments: [Argument("CONTEXT", .optional, offering: [.contexts])]
    ) { session throws(Failure) in
        let form: UserContext.Form = session.parsed.has("cluster") ? .cluster : .credential
        var context: UserContext
        if form == .cluster, session.parsed.arguments.isEmpty, session.contextName == nil {
            guard let own = UserContext(of: try session.leaderStatus(), for: "") else { throw .unexpected }
            context = own
        } else {
            let name = try namedContext(session)
            // A connection brings the context up to date with the root and the managers.
            _ = try? ClusterClient(host: ContextSource.scheme + name, timeout: .seconds(3), awaitsRestart: false)
                .localStatus()
            context = try ContextFiles().readContext(name)
        }
        try context.setAddresses(session.parsed.list("address"), session)
        session.print(context.text(as: form))
        return 0
    }

    private static let remove: Verb = Verb(
        "rm", aliases: ["remove"], "Delete contexts with their keys",
        discussion: "Delete contexts with their keys. Logging in again requires a new invitation.",
        arguments: [Argument("CONTEXT", .several, offering: [.contexts])]
    ) { session throws(Failure) in
        session.tryEach(session.parsed.arguments) { name throws(Failure) in
            try ContextFiles().removeContext(name)
            session.print(name)
        }
    }

    private static func namedContext(_ session: Session) throws(Failure) -> String {
        guard let name = session.parsed.arguments.first ?? session.contextName, !name.isEmpty else {
            throw Failure(.invalid, "no saved context is in use", try: "name one of conclave context ls")
        }
        return name
    }

    static func warnOfVariables(_ session: Session) {
        let names = ["CONCLAVE_HOST", "CONCLAVE_CONTEXT", ContextSource.variable]
        guard let name = names.first(where: { environmentVariable($0)?.isEmpty == false }) else { return }
        session.printWarning("\(name) is set, and takes precedence over the context in use")
    }
}
