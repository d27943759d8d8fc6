import CommandLine
import Model

/// `conclave import`.
enum ImportCommands {
    static let group: Verb = Verb("import", "Copy secrets and configs from another system", commands: [swarm])

    private static let swarm: Verb = Verb(
        "swarm", "Copy the secrets and configs of a running Docker Swarm",
        discussion: """
            Copy the secrets and configs of a running Docker Swarm, with their names and labels.

            The command runs "docker". Swarm reveals values only to tasks, so the command builds an image, starts one \
            task from it in the Swarm, and removes both afterwards. No value is written to disk or passed as an \
            argument.

            You can run the command again: objects that it copied earlier are left unchanged. If anything can't be \
            copied, the command lists it and exits with code 1.
            """,
        examples: [
            Example("conclave import swarm", "Copy everything, on a host that is a manager of both clusters"),
            Example(
                "conclave import swarm --from ssh://old1 --filter name=shop_",
                "Copy the objects of one stack from another host"),
        ],
        flags: [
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
        _ = try session.filters()
        return try SwarmImport(session).copyAll()
    }
}
