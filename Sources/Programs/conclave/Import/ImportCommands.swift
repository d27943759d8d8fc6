import CommandLine
import Model

/// `conclave import`.
enum ImportCommands {
    static let group: Verb = Verb(
        "import", "Take over stacks, secrets and configs from another system", commands: [swarm])

    private static let swarm: Verb = Verb(
        "swarm", "Move the stacks of a running Docker Swarm, or copy its secrets and configs",
        discussion: """
            Move the stacks of a running Docker Swarm, or copy its secrets and configs.

            With --stack or --all-stacks, the command moves stacks as they run, with their secrets, configs, networks \
            and data, the nodes' labels and your registry logins. It checks everything before it stops the first \
            service. The services are down from then until they have started in the cluster, on the same nodes. If \
            one that was healthy does not become so, Swarm runs them all again, and the exit code is 11. The same \
            command continues a move that was interrupted, and --back takes a move back from any step. Until \
            then, the cluster reports the problem move-interrupted.

            If the cluster has no leader, --back prints the commands that end its daemons and containers on the hosts \
            that ran the stacks. Once you have run them, --back --force gives the stacks to Swarm.

            Without those options, the command only copies secrets and configs, with their names and labels.

            The command runs "docker". Swarm reveals values only to tasks, so the command builds an image, starts one \
            task from it in the Swarm, and removes both afterwards. No value is written to disk or passed as an \
            argument.

            You can run the command again: objects that it copied earlier are left unchanged. If anything can't be \
            copied, the command lists it and exits with code 1.
            """,
        examples: [
            Example("conclave import swarm --all-stacks --dry-run", "Check a move, on a manager of both clusters"),
            Example("conclave import swarm --stack proxy --stack shop", "Move two stacks that share a network"),
            Example("conclave import swarm", "Copy all secrets and configs, and move nothing"),
            Example(
                "conclave import swarm --from ssh://old1 --filter name=shop_",
                "Copy the objects of one stack from another host"),
        ],
        flags: [
            Flags.noOutput,
            .list("stack", nil, "list", "Move this stack"), .boolean("all-stacks", nil, "Move every stack"),
            .boolean("back", nil, "Take the stacks back to Swarm"),
            .boolean("force", nil, "Go on despite the objections that offer this option"), JournalFile.flag,
            .text(
                "from", nil, "string",
                "Docker engine of a Swarm manager, as for docker --host (default the engine that docker uses)"),
            .text(
                "via", nil, "string",
                "Docker engine of the Swarm node that runs the export task (default the same manager)"),
            .list("filter", "f", "filter", "Copy only objects that match KEY=VALUE; keys: id, label, name")
                .offering([.fields(["id": [], "label": [], "name": []])]),
            .boolean(
                "update", nil,
                "If an object of the same name has different content, roll out Swarm's content as a new version"),
            Flags.dryRun,
        ]
    ) { session throws(Failure) in
        let parsed = session.parsed
        guard parsed.isGiven("stack") || parsed.has("all-stacks") else {
            if let flag = ["back", "force", "journal"].first(where: parsed.isGiven) {
                throw Failure(.invalid, "--\(flag) needs --stack or --all-stacks")
            }
            _ = try session.filters()
            return try SwarmImport(session).copyAll()
        }
        guard !parsed.isGiven("filter"), !parsed.isGiven("stack") || !parsed.has("all-stacks") else {
            throw Failure(.invalid, "only one of --stack, --all-stacks and --filter can be used")
        }
        for stack in parsed.list("stack") { try StackCommands.checkStackName(stack) }
        let run = try MoveRun(session)
        defer { run.recorder.noteStop() }
        return try parsed.has("back") ? StackReturn(run).returnStacks() : StackMove(run).moveStacks()
    }
}
