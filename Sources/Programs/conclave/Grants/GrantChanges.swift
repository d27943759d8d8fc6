import CommandLine
import DockerJSON
import Meanings
import Model
import Wire

/// `conclave grant create` and `update`.
enum GrantChanges {
    static let create: Verb = Verb(
        "create", "Create a grant",
        discussion: """
            Create a grant, which provides secrets and configs as files on the nodes that you choose.

            Anyone who is root on one of those nodes, or can use its container engine, can read the files. By default, \
            a node with the volume plugin holds the files only while a container or unit (a consumer) uses them; other \
            nodes always hold them, in /run/conclave/grants/GRANT. When a secret or config changes, --verify runs in \
            each consumer with the new files. Then the folder is updated, and the --on-change action runs.
            """,
        examples: [
            Example(
                "conclave grant create --node web1 --secret db --on-change reload shop",
                "Provide a secret to a systemd unit on one node"),
            Example(
                "conclave grant create --node w1 --secret db --owner 999 --mode 0400 shop",
                "Make the files readable by one user only"),
        ],
        flags: GrantFlags.create + [Flags.noOutput], arguments: [Argument("GRANT")]
    ) { session throws(Failure) in
        let spec = try GrantFlags.makeSpec(session)
        let id = ServiceID(bytes: try session.askDaemon(.putService(PutService { $0.spec = spec })).id)
        session.print(id)
        return try awaitFolders(of: id, session)
    }

    static let update: Verb = Verb(
        "update", "Change a grant",
        discussion: """
            Change a grant.

            The folders on all nodes are updated at once, while their consumers keep running. A node that is no longer \
            in the grant wipes its folders. A new file is verified, and then the on-change action runs. If either \
            fails, the files are rolled back and the exit code is 11. To change a secret's value, use "conclave secret \
            update"; the grant needs no update.
            """,
        examples: [Example("conclave grant update --node-add web2 --secret-add api shop", "Add a node and a secret")],
        flags: GrantFlags.update + [Flags.noOutput], arguments: [Argument("GRANT", offering: [.grants])]
    ) { session throws(Failure) in
        let grant = try GrantCommands.findGrant(session.parsed.arguments[0], session).service ?? Service()
        let id = grant.id
        let isUpdating = grant.updateStatus?.state == .updating
        var replace = ReplaceService()
        replace.reference = id.description
        replace.expected = session.parsed.number("revision").map { Index($0) } ?? grant.meta?.specRevision ?? .zero
        replace.spec = try GrantFlags.changeSpec(grant.spec ?? ServiceSpec(), session)
        if session.parsed.has("dry-run") { return try session.showPreview(PreviewChange { $0.service = replace }) }
        let reply = try session.askDaemon(.replaceService(replace))
        session.print(session.parsed.arguments[0])
        return reply.unchanged && !isUpdating ? 0 : try awaitFolders(of: id, session)
    }

    /// Waits until the planner has seen every reachable folder with the grant's files, and returns the exit code.
    private static func awaitFolders(of id: ServiceID, _ session: Session) throws(Failure) -> Int32 {
        guard !session.parsed.has("detach") else { return 0 }
        var status = UpdateStatus()
        let missing = try session.poll(firstPause: .milliseconds(5)) { (ask) throws(Failure) in
            guard case .services(let list)? = try ask(.listGrants(session.objectRequest(id.description))).result else {
                throw .unexpected
            }
            status = list.services.first?.service?.updateStatus ?? UpdateStatus()
            return [.updating, .rollbackStarted].contains(status.state) ? status.message : nil
        }
        let name = session.parsed.arguments[0]
        let advice = "conclave grant ps \(name)"
        if let missing {
            throw Failure(.timedOut, "not every folder of grant \(name) has its files yet", why: missing, try: advice)
        }
        guard status.state != .rollbackCompleted else {
            session.reportFailure(
                Failure(.unspecified, "the files of grant \(name) were rolled back", why: status.message))
            return Convergence.rolledBack
        }
        let folders = try GrantCommands.listFolders(of: [id.description], session)
        if let failed = folders.first(where: { $0.task?.hasEnded == true }) {
            throw Failure(
                .unavailable, "node \(failed.nodeName) can't create its folder of grant \(name), and keeps trying",
                why: failed.folderError, try: advice)
        }
        return 0
    }
}
