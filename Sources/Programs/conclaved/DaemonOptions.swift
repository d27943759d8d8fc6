import CommandLine
import HookRunning
import Logging
import Managing
import NodeAgent
import Storage
import Text

import struct Model.BackupRecipient
import struct Model.Failure
import enum Model.FeatureLevel
import enum Model.SocketAddress

/// The options of `conclaved`, from its command line, its environment and its configuration file.
struct DaemonOptions: Equatable, Sendable {
    /// `host:port` of cluster traffic.
    var listen = "0.0.0.0:7377"
    /// `host` or `host:port` at which other nodes reach this one; empty: the daemon picks an address of this host.
    var advertise = ""
    var socket = "/run/conclave/control.sock"
    /// Group that may use the socket, which makes it a cluster administrator; empty: root only.
    var socketGroup = ""
    /// The account of the host's gateway; empty: the package's, if the host has it.
    var gatewayUser = ""
    var stateDirectory = "/var/lib/conclave"
    var runDirectory = "/run/conclave"
    /// The node's name; empty: the host name.
    var name = ""
    var taskUsers = TaskUsers()
    var hooks = DriverAndHookRunner.Options()
    /// Empty: an ID without an account.
    var hookUser = ""
    /// Socket of the container engine, or `none`; empty: Docker's and Podman's default sockets are tried.
    var engine = ""
    /// Whether the node takes part in networks between hosts and publishes ports.
    var hasNetworking = true
    var removesImages = true
    var hasPlugin = false
    /// Group that may use the volume plugin's socket; empty: the package's, if the host has it.
    var pluginGroup = ""
    var grantGrace = Duration.seconds(300)
    var logLevel = LogLevel.info
    /// `nil`: the journal's if standard error leads there, and otherwise text.
    var logFormat: LogFormat?
    /// A second socket that only shows the cluster's state; empty: none.
    var monitorSocket = ""
    /// Group that may use the monitor socket; empty: root only.
    var monitorGroup = ""
    var heldLevel = FeatureLevel.own
    /// The schedule for a manager's backups; `nil`: no scheduled backups.
    var backups: BackupPlan?
    var automaticBackupDirectory = "/var/backups/conclave"
    /// Managers' addresses that the cluster does not know yet.
    var peers: [Peer] = []
    /// A file whose content unlocks this manager; empty: none.
    var unlockFile = ""
    /// A shell command whose output unlocks this manager; empty: none.
    var unlockCommand = ""

    /// Beside the control socket. Daemons whose sockets share a folder get different names.
    var discoverySocket: String {
        socket.hasSuffix("/control.sock")
            ? "\(socket.dropLast("control.sock".count))discovery.sock" : socket + ".discovery"
    }

    /// One `--peer NAME=ADDRESS`.
    struct Peer: Equatable, Sendable {
        var manager: String
        /// `host:port`.
        var address: String
    }

    /// The name of the systemd credential that stands in for `--unlock-file`.
    static let unlockCredential = "conclave.unlock"

    /// The action that a command line asks for.
    enum Outcome {
        case run(DaemonOptions, Parsed<Work>)
        /// A command other than the daemon.
        case tool(@Sendable (Parsed<Work>) throws(Failure) -> Int32, Parsed<Work>)
        /// The text of `--help`, or of `--version`.
        case text(String)
    }

    /// - Parameter arguments: without the program's name.
    /// - Throws: `UsageError`, which leads to exit code 2.
    static func parse(_ arguments: [String], environment: (String) -> String? = { _ in nil }) throws(UsageError)
        -> Outcome
    {
        switch try declaration.parse(arguments) {
        case .help(let text): return .text(text)
        case .run(var parsed):
            if parsed.has("version") { return .text("conclaved \(programVersion)\n") }
            if parsed.command.flags.contains(where: { $0.name == settings.fileFlag.name }) {
                parsed = try settings.complete(parsed) { name in
                    let value = environment(name)
                    return name == "CONCLAVED_SOCKET" && value?.isEmpty != false
                        ? environment("CONCLAVE_SOCKET") : value
                }
            }
            if case .tool(let tool) = parsed.command.action { return .tool(tool, parsed) }
            return .run(try DaemonOptions(parsed), parsed)
        }
    }
}

// MARK: - Declaration

extension DaemonOptions {
    private static let standard = DaemonOptions()

    static let settings = Settings(
        program: "conclaved", path: "/etc/conclave/conclaved.conf",
        flags: [
            .text(
                "listen", nil, "string", "Listen address and port for cluster traffic", defaultValue: standard.listen),
            .text("advertise", nil, "string", "Address (and optional port) at which other nodes reach this node"),
            .list(
                "peer", nil, "name=address",
                """
                New address of a manager, for a node that can no longer reach any manager at the addresses that it \
                knows
                """),
            .text(
                "unlock-file", nil, "path",
                "File that unlocks this manager under autolock (default the systemd credential conclave.unlock)"),
            .text(
                "unlock-command", nil, "command",
                "Command whose output unlocks this manager; see conclave swarm unlock-command"),
            .text(
                "socket", nil, "path", "Path of the control socket; also $CONCLAVE_SOCKET",
                defaultValue: standard.socket),
            .text(
                "socket-group", nil, "group",
                "Group whose members may use the control socket, which makes them cluster administrators"),
            .text(
                "gateway-user", nil, "user",
                """
                Account of conclave-gateway, which is trusted to report who made each request (default \
                conclave-gateway)
                """),
            .text(
                "monitor-socket", nil, "path",
                "Path of a second, read-only socket that shows the cluster's state, for conclave-web"),
            .text("monitor-group", nil, "group", "Group that may use the monitor socket"),
            .text("state-dir", nil, "path", "Directory for the node's state", defaultValue: standard.stateDirectory),
            .text("run-dir", nil, "path", "Directory for sockets and task files", defaultValue: standard.runDirectory),
            .text("name", nil, "string", "Name of the node (default the host name)"),
            .text(
                "task-uids", nil, "range", "Range of user IDs, as FIRST-LAST, for services that specify no user",
                defaultValue: "\(standard.taskUsers.range.lowerBound)-\(standard.taskUsers.range.upperBound)"),
            .boolean("allow-root-tasks", nil, "Let services run as user 0, and with any group"),
            .list("allow-task-group", nil, "group", "Host group that services may run with"),
            .text(
                "hook-dir", nil, "path", "Directory that contains a manager's hooks and drivers",
                defaultValue: standard.hooks.folder),
            .text("hook-user", nil, "user", "User that runs hooks (default the first ID after the --task-uids range)"),
            .text("hook-timeout", nil, "duration", "Time after which a hook is killed", defaultValue: "30s"),
            .text(
                "engine", nil, "address",
                """
                Socket of the container engine, as unix:///path, or none (default Docker's or Podman's usual \
                socket)
                """),
            .choice(
                "remove-images", nil, ["on", "off"],
                """
                Remove the images that this node has pulled, once no service or rollback needs them: after seven days, \
                or earlier when the disk is over 80 % full
                """, defaultValue: "on"),
            .choice(
                "networking", nil, ["on", "off"],
                "Provide networks between hosts and published ports; with off, the daemon does not touch the firewall",
                defaultValue: "on"),
            .choice(
                "docker-gateway", nil, ["on", "off"],
                "Have systemd run conclave-gateway for Docker's clients; works only in the settings file",
                defaultValue: "off"),
            .choice(
                "volume-plugin", nil, ["on", "off"],
                "Provide grants as Docker and Podman volumes, through conclave-volumes",
                defaultValue: "off"),
            .text(
                "plugin-group", nil, "group", "Group that may use the volume plugin's socket (default conclave-volumes)"
            ),
            .text(
                "grant-grace", nil, "duration", "How long a grant's folder is kept after its last consumer stops",
                defaultValue: "5m"),
            .choice(
                "log-level", nil, LogLevel.allCases.map(\.rawValue), "Lowest level to log",
                defaultValue: standard.logLevel.rawValue),
            .choice(
                "log-format", nil, LogFormat.allCases.map(\.rawValue),
                "Format of log lines; by default journal under systemd, otherwise text"),
            .text(
                "automatic-backup-dir", nil, "path",
                "Directory for a manager's automatic backup; by default \(standard.automaticBackupDirectory), or with "
                    + "another --state-dir, that path with the ending .backups"),
            .text("backup-dir", nil, "path", "Directory for a manager's scheduled backups"),
            .text("backup-every", nil, "duration", "Time between scheduled backups", defaultValue: "24h"),
            .text(
                "backup-key", nil, "key",
                "Public key with which scheduled backups are encrypted, instead of the recovery key; see conclave backup keygen"
            ),
            .number("backup-keep", nil, "Number of scheduled backups to keep", defaultValue: "7"),
            .number("hold-level", nil, "Keep the cluster at this feature level, so that an upgrade can be undone"),
        ])

    /// The options that a reload changes in a running daemon.
    static func isReloadable(_ option: String) -> Bool {
        option.hasPrefix("log-") || option.hasPrefix("backup-") || option == "unlock-command"
    }

    static let declaration = Command<Work>(
        "conclaved", "Runs a node of a Conclave cluster",
        discussion: """
            Runs a node of a Conclave cluster, as a manager or a worker.

            A new daemon is not part of a cluster: it waits on its control socket for "conclave swarm init" or \
            "conclave swarm join". It needs root to mount memory for secrets and to run tasks as other users. Several \
            daemons can share a host if their ports, directories and sockets differ.

            \(settings.discussion) SIGHUP reloads the file: --unlock-command and the --log and --backup options take \
            effect at once, and the log lists the changed options that need a restart. SIGTERM stops the daemon and \
            leaves its tasks running; SIGUSR1 stops the tasks too.
            """,
        examples: [
            Example("conclaved", "Run a node with the default settings"),
            Example(
                "conclaved --listen [::1]:7378 --state-dir /b/s --run-dir /b --socket /b/c",
                "Run a second node on the same host"),
        ],
        flags: settings.flags + [settings.fileFlag, .boolean("version", nil, "Show the version")], action: .daemon
    ).with(commands: Tools.all)

    init(_ parsed: Parsed<Work>) throws(UsageError) {
        listen = try Self.address(parsed, "listen", needsPort: true)
        advertise = try Self.address(parsed, "advertise", needsPort: false)
        socket = try Self.socketPath(parsed, "socket")
        if parsed.isGiven("monitor-socket") { monitorSocket = try Self.socketPath(parsed, "monitor-socket") }
        guard monitorSocket != socket else {
            throw parsed.failure(socket, of: "monitor-socket", "that is the control socket")
        }
        monitorGroup = parsed.text("monitor-group") ?? ""
        heldLevel = UInt32(clamping: parsed.number("hold-level") ?? UInt64(heldLevel))
        guard (FeatureLevel.previous...FeatureLevel.own).contains(heldLevel) else {
            throw parsed.failure(
                parsed.text("hold-level") ?? "", of: "hold-level",
                "this version works at the levels \(FeatureLevel.previous) and \(FeatureLevel.own); remove the setting, "
                    + "or install the earlier version again, whose state is unchanged")
        }
        socketGroup = parsed.text("socket-group") ?? ""
        gatewayUser = parsed.text("gateway-user") ?? ""
        stateDirectory = try Self.path(parsed, "state-dir")
        runDirectory = try Self.path(parsed, "run-dir")
        name = parsed.text("name") ?? ""
        taskUsers.range = try Self.range(parsed)
        taskUsers.groups = parsed.list("allow-task-group")
        taskUsers.allowsRoot = parsed.has("allow-root-tasks")
        engine = try Self.engine(parsed)
        hasNetworking = parsed.text("networking") != "off"
        removesImages = parsed.text("remove-images") != "off"
        hasPlugin = parsed.text("volume-plugin") == "on"
        pluginGroup = parsed.text("plugin-group") ?? ""
        grantGrace = try Self.grace(parsed)
        logLevel = parsed.text("log-level").flatMap(LogLevel.init) ?? logLevel
        logFormat = parsed.text("log-format").flatMap(LogFormat.init)
        backups = try Self.backups(parsed)
        if parsed.isGiven("automatic-backup-dir") {
            automaticBackupDirectory = try Self.path(parsed, "automatic-backup-dir")
        } else if case let state = "/" + stateDirectory.split(separator: "/").joined(separator: "/"),
            state != DaemonOptions().stateDirectory
        {
            automaticBackupDirectory = state + ".backups"
        }
        hooks.folder = try Self.path(parsed, "hook-dir")
        hookUser = parsed.text("hook-user") ?? ""
        let limit = parsed.text("hook-timeout") ?? ""
        guard let nanoseconds = try? Moments.read(duration: limit),
            (1_000_000...3_600_000_000_000).contains(nanoseconds)
        else {
            throw parsed.failure(limit, of: "hook-timeout", "must be a duration from 1ms to 1h")
        }
        hooks.limit = .nanoseconds(nanoseconds)
        for text in parsed.list("peer") {
            let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, let address = SocketAddress(parts[1], defaultPort: 7377), address.host != nil else {
                throw parsed.failure(
                    text, of: "peer", "must be a manager's name and address, such as m2=10.0.1.12:7377")
            }
            peers.append(Peer(manager: parts[0], address: "\(address)"))
        }
        unlockCommand = parsed.text("unlock-command") ?? ""
        if parsed.isGiven("unlock-file") { unlockFile = try Self.path(parsed, "unlock-file") }
    }

    private static func grace(_ parsed: Parsed<Work>) throws(UsageError) -> Duration {
        let text = parsed.text("grant-grace") ?? ""
        guard let nanoseconds = try? Moments.read(duration: text), nanoseconds >= 1_000_000_000 else {
            throw parsed.failure(text, of: "grant-grace", "must be a duration of at least 1s, such as 5m")
        }
        return .nanoseconds(nanoseconds)
    }

    private static func backups(_ parsed: Parsed<Work>) throws(UsageError) -> BackupPlan? {
        guard parsed.isGiven("backup-dir") else {
            for flag in ["backup-key", "backup-every", "backup-keep"] where parsed.isGiven(flag) {
                throw parsed.failure("--\(flag) needs --backup-dir", at: flag)
            }
            return nil
        }
        var recipient: BackupRecipient?
        do throws(BackupError) {
            if let text = parsed.text("backup-key") { recipient = BackupRecipient(try BackupKey.readPublic(text)) }
        } catch {
            // The argument is not shown: it may be the private key.
            throw parsed.failure(
                "invalid argument for \"--backup-key\" flag: \(Failure(error, "").why)", at: "backup-key")
        }
        let every = parsed.text("backup-every") ?? ""
        guard let nanoseconds = try? Moments.read(duration: every), nanoseconds >= 1_000_000_000 else {
            throw parsed.failure(every, of: "backup-every", "must be a duration of at least 1s, such as 6h")
        }
        guard let keep = parsed.number("backup-keep"), (1...1_000_000).contains(keep) else {
            throw parsed.failure(parsed.text("backup-keep") ?? "", of: "backup-keep", "must be between 1 and 1000000")
        }
        return BackupPlan(
            directory: try path(parsed, "backup-dir"), every: .nanoseconds(nanoseconds), recipient: recipient,
            keep: Int(keep))
    }

    private static func path(_ parsed: Parsed<Work>, _ flag: String) throws(UsageError) -> String {
        let path = parsed.text(flag) ?? ""
        guard path.hasPrefix("/") else { throw parsed.failure(path, of: flag, "must be an absolute path") }
        return path
    }

    private static func socketPath(_ parsed: Parsed<Work>, _ flag: String) throws(UsageError) -> String {
        let path = try path(parsed, flag)
        // A socket's address holds 107 bytes and a zero.
        guard path.utf8.count <= 107 else {
            throw parsed.failure(path, of: flag, "a socket path can have at most 107 bytes")
        }
        return path
    }

    /// An engine is reached only over a Unix socket: its containers must be on this host.
    private static func engine(_ parsed: Parsed<Work>) throws(UsageError) -> String {
        let text = parsed.text("engine") ?? ""
        guard text.isEmpty || text == "none" || text.hasPrefix("unix:///") || text.hasPrefix("/") else {
            throw parsed.failure(text, of: "engine", "must be a socket such as unix:///run/docker.sock, or none")
        }
        return text
    }

    private static func address(
        _ parsed: Parsed<Work>, _ flag: String, needsPort: Bool
    ) throws(UsageError) -> String {
        let text = parsed.text(flag) ?? ""
        if text.isEmpty, !needsPort { return text }
        // With an IPv6 address, a port can only follow the closing bracket.
        let colon = text.lastIndex(of: ":")
        let isBracketed = text.hasPrefix("[")
        let isBare = !isBracketed && text.count { $0 == ":" } > 1
        guard let colon, !isBare, !text.hasSuffix("]") else {
            if needsPort { throw parsed.failure(text, of: flag, "must be an address and port, such as 0.0.0.0:7377") }
            return text
        }
        let port = text[text.index(after: colon)...]
        guard UInt16(port) != nil, !text[..<colon].isEmpty else {
            throw parsed.failure(text, of: flag, "must be an address and a port up to 65535")
        }
        return text
    }

    private static func range(_ parsed: Parsed<Work>) throws(UsageError) -> ClosedRange<UInt32> {
        let text = parsed.text("task-uids") ?? ""
        let parts = text.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 2, let first = UInt32(parts[0]), let last = UInt32(parts[1]), first > 0, first <= last,
            last < UInt32.max
        else { throw parsed.failure(text, of: "task-uids", "must be FIRST-LAST, two numbers above 0") }
        return first...last
    }
}
