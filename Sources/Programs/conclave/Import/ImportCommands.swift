import CommandLine
import Model

/// `conclave import`.
enum ImportCommands {
    static let group: Verb = Verb("import", "Copy secrets and configs from another system", commands: [swarm])

    private static let swarm: Verb = Verb(
        "swarm", "Copy the secrets and configs of a running Docker Swarm",
        discussion: """
            Copy the secrets and configs of a running Docker Swarm, with their names and labels.

            The command uses "docker". Swarm shows values only to tasks, so it starts one task there, from an image that it \
            makes itself, and removes both again. No value is written to a disk or passed as an argument.

            It can be repeated: what it has copied before is left as it is now. It names what it could not copy, and then \
            exits with 1.
            """,
        examples: [
            Example("conclave import swarm", "Copy everything, on a manager of both clusters"),
            Example("conclave import swarm --from ssh://old1 --filter name=shop_", "Copy a part, from another host"),
        ],
        flags: [
            .text("from", nil, "string", "Engine of a Swarm manager, as for docker --host; by default docker's own"),
            .text("via", nil, "string", "Engine of the Swarm node that runs the task; by default that manager"),
            .list("filter", "f", "filter", "Copy only matches of KEY=VALUE; keys: id, label, name")
                .offering([.fields(["id": [], "label": [], "name": []])]),
            .truth("update", nil, "Where a name is taken by other content, roll out Swarm's as a new version"),
            Flags.dryRun,
        ]
    ) { session throws(Failure) in
        _ = try session.filters()
        return try SwarmImport(session).copyAll()
    }
}
