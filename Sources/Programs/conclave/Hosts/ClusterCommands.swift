import CommandLine
import Compose
import Model
import Provisioning

/// `conclave cluster`.
enum ClusterCommands {
    static let group: Verb = Verb(
        "cluster", "Install, upgrade and change a cluster of many hosts over ssh", commands: [up])

    private static let up: Verb = Verb(
        "up", "Make the hosts of a file a cluster",
        discussion: """
            Make the Debian hosts of a file a cluster: check them, install the package, join them, and wait until all are \
            healthy. If a check fails, nothing is changed. The command can be run again at any time, and does only what \
            is missing.

            The file has the keys package (the path of conclave_VERSION_ARCHITECTURE.deb, or a list), managers and \
            workers (each maps names to addresses), and optionally ssh-config and unlock-key. With that, the managers are locked, and their key is saved in the file that it names. A host may be a mapping with address and \
            ssh, its destination for ssh. ssh must log in without asking, as root or as a user with sudo.

            --upgrade installs the file's package on one host after the other, the leader last, and stops at the first \
            host that does not become healthy. Tasks keep running.
            """,
        examples: [
            Example("conclave cluster up hosts.yaml", "Make the cluster, or add the hosts that are new in the file"),
            Example("conclave cluster up --upgrade hosts.yaml", "Install another version on a running cluster"),
            Example("conclave cluster up --remove w2 hosts.yaml", "Move a host's tasks away, and remove its node"),
        ],
        flags: [
            .truth("check", nil, "Only check the hosts"),
            .truth("upgrade", nil, "Replace other versions with the file's package"),
            .text("remove", nil, "host", "Take this host out of the cluster"),
            .truth("force", "f", "Upgrade without a spare manager, or remove a host without asking it"),
            .text("unlock-file", nil, "path", "File with the key for managers that are locked"),
        ], arguments: [Argument("FILE", offering: [.files])]
    ) { session throws(Failure) in
        let (parsed, path) = (session.parsed, session.parsed.arguments[0])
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
