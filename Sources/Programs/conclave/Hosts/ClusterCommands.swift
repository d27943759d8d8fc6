import CommandLine
import Compose
import Model
import Provisioning

/// `conclave cluster`.
enum ClusterCommands {
    static let group: Verb = Verb(
        "cluster", "Install, upgrade and change a cluster of many hosts over ssh", commands: [up],
        refusedCommands: DockerHabits.cluster)

    private static let up: Verb = Verb(
        "up", "Set up a cluster on the hosts that a file lists",
        discussion: """
            Set up a cluster on the Debian hosts that a file lists: check the hosts, install the package, join them, \
            and wait until all are healthy. If a check fails, nothing is changed. You can run the command again at any \
            time; it does only what is still missing.

            FILE is YAML. Its key "package" is the path of conclave_VERSION_ARCHITECTURE.deb, or a list of such paths. \
            "managers" and "workers" each map host names to addresses. Instead of an address, a host can have a \
            mapping with "address" and "ssh", its ssh destination. The optional "ssh-config" is a configuration file \
            for ssh. The optional "unlock-key" turns autolock on, and is the file in which the unlock key is saved. \
            ssh must log in without prompting, as root or as a user with sudo.

            --upgrade installs the file's package on one host at a time, with the leader last, and stops at the first \
            host that does not become healthy. Tasks keep running.

            A cluster below feature level \(FeatureLevel.previous) is too old for that. --upgrade then stops all managers, \
            copies each state directory, upgrades the workers and the managers, and starts the managers again. The file \
            must list every manager and every worker that is too old, and under autolock the unlock key is needed.
            """,
        examples: [
            Example("conclave cluster up hosts.yaml", "Create the cluster, or add the hosts that are new in the file"),
            Example("conclave cluster up --upgrade hosts.yaml", "Install another version on a running cluster"),
            Example("conclave cluster up --remove w2 hosts.yaml", "Move a host's tasks away, and remove its node"),
        ],
        flags: [
            .boolean("check", nil, "Only check the hosts, and change nothing"),
            .boolean("upgrade", nil, "Install the file's package on the hosts that run another version"),
            .text("remove", nil, "host", "Remove the host with this name from the cluster"),
            .boolean(
                "force", "f",
                "Upgrade even if restarting a manager interrupts the quorum, or remove a host without contacting it"),
            .text("unlock-file", nil, "path", "File with the unlock key, for managers that are locked"),
        ], arguments: [Argument("FILE", offering: [.files])]
    ) { session throws(Failure) in
        let parsed = session.parsed
        let path = session.parsed.arguments[0]
        guard ["check", "upgrade", "remove"].count(where: parsed.isGiven) <= 1 else {
            throw Failure(.invalid, "--check, --upgrade and --remove can't be used together")
        }
        let text = StackReader.File(name: path, text: try ValueInput.text(path, limit: StoreLimits.configBytes))
        let file: HostsFile
        do throws(ComposeError) {
            file = try HostsFile(text, folder: path.lastIndex(of: "/").map { String(path[..<$0]) } ?? ".")
        } catch {
            throw Failure(.invalid, "\(error)", try: "conclave cluster up --help")
        }
        let run = try Provisioner(file, path: path, session)
        if let name = parsed.text("remove") {
            try run.reachGoal(.remove(name, isForced: parsed.has("force")))
        } else {
            try run.checkHosts()
            if !parsed.has("check") {
                try run.reachGoal(parsed.has("upgrade") ? .upgrade(isForced: parsed.has("force")) : .up)
            }
        }
        return 0
    }
}
