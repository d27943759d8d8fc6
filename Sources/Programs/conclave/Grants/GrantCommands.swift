import CommandLine
import DockerJSON
import Meanings
import Model
import Text
import Wire

/// `conclave grant`.
enum GrantCommands {
    static let group: Verb = Verb(
        "grant", "Give secrets to containers and units that Conclave did not start",
        discussion: """
            Give secrets to containers and units that Conclave did not start.

            A grant lists secrets, configs and nodes. Only those nodes get the files, in a folder that is kept in \
            memory. The containers and systemd units that use the folder are called its consumers, and take part in \
            rollouts like tasks.
            """,
        commands: [
            UnitCommands.attach, GrantChanges.create, UnitCommands.detach, inspect, list, folders, remove,
            GrantChanges.update, UnitCommands.wait,
        ])

    private static let several = [Argument("GRANT", .several, offering: [.grants])]

    private static let list: Verb = Verb(
        "ls", aliases: ["list"], "List grants",
        flags: [Flags.filter(["id": [], "label": [], "name": [.grants]]), Flags.listFormat, Flags.full, Flags.quiet]
    ) { session throws(Failure) in
        var listing = Listing([
            .id, .name(), .init("Files", "FILES"), .init("Nodes", "NODES"), .init("Folders", "FOLDERS"),
            .init("Consumers", "CONSUMERS"),
        ])
        for shown in try listGrants(try session.filteredListRequest(), session) {
            let grant = shown.service ?? Service()
            let files = (grant.spec?.task).files.compactMap(\.target?.name)
            listing.append(
                id: grant.id.description,
                [
                    "ID": .string(grant.id.description), "Name": .string(grant.spec?.name ?? ""),
                    "Files": .string(files.joined(separator: ",")), "Nodes": JSON(shown.nodes),
                    "Folders": .string("\(shown.running)/\(shown.desired)"), "Consumers": JSON(shown.consumers),
                    "Labels": .string(Showing.line(grant.spec?.labels.pairs ?? [])),
                ], meta: grant.meta, cells: session.shortened(grant.id))
        }
        try listing.showListing(session)
        return 0
    }

    private static let folders: Verb = Verb(
        "ps", "List the folders of grants, with their consumers", flags: [Flags.listFormat, Flags.full],
        arguments: several
    ) { session throws(Failure) in
        var listing = Listing([
            .name("Grant", "GRANT"), .init("Node", "NODE"), .name("Volume", "VOLUME"), .init("State", "STATE"),
            .init("Holds", "HOLDS"), .init("Consumers", "CONSUMERS"),
            .init("Error", "ERROR", .below),
        ])
        for shown in try listFolders(of: session.parsed.arguments, session) {
            listing.append(
                id: shown.task?.id.description ?? "", shown.folderMembers, cells: ["Consumers": shown.consumersText])
        }
        try listing.showListing(session)
        return 0
    }

    private static let inspect: Verb = Verb(
        "inspect", "Show grants in detail", flags: [Flags.inspectFormat, Flags.pretty], arguments: several
    ) { session throws(Failure) in
        try session.inspect(session.parsed.arguments, pretty: GrantPage.text) { (reference) throws(Failure) in
            try grantJSON(reference, session)
        }
    }

    private static let remove: Verb = Verb(
        "rm", aliases: ["remove"], "Remove grants and wipe their folders",
        flags: [.boolean("force", "f", "Remove the grant even if running consumers still use its files")],
        arguments: several
    ) { session throws(Failure) in
        session.tryEach(session.parsed.arguments) { (reference) throws(Failure) in
            if !session.parsed.has("force") { try checkUnused(reference, session) }
            _ = try session.askDaemon(.deleteGrant(.named(reference)))
            session.print(reference)
        }
    }

    // MARK: - Helpers

    private static func checkUnused(_ reference: String, _ session: Session) throws(Failure) {
        for shown in try listFolders(of: [reference], session) {
            guard let task = shown.task, task.isActive, task.status?.folder?.count != 0 else { continue }
            let isKnown = task.status?.folder != nil
            throw Failure(
                .conflict, "grant \(reference) \(isKnown ? "is" : "may be") in use on node \(shown.nodeName)",
                why: isKnown
                    ? "\(shown.consumersText) would lose the files" : "that node has not reported its consumers",
                try: "stop the consumers, or conclave grant rm --force \(reference)")
        }
    }

    static func grantJSON(_ reference: String, _ session: Session) throws(Failure) -> JSON {
        let grant = try findGrant(reference, session).service ?? Service()
        return grant.grantJSON(folders: try listFolders(of: [grant.id.description], session)) { id in
            (try? NodeCommands.findNode(id, session))?.node?.name ?? ""
        }
    }

    static func listGrants(_ request: ListObjects, _ session: Session) throws(Failure) -> [ShownService] {
        guard case .services(let list)? = try session.askDaemon(.listGrants(request)).result else { throw .unexpected }
        return list.services
    }

    static func findGrant(_ reference: String, _ session: Session) throws(Failure) -> ShownService {
        guard let shown = try listGrants(session.objectRequest(reference), session).first else { throw .unexpected }
        return shown
    }

    static func listFolders(of grants: [String], _ session: Session) throws(Failure) -> [ShownTask] {
        try TaskCommands.listTasks(ListTasks { $0.grants = grants }, session).presentFolders
    }
}
