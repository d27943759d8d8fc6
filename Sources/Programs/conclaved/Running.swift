import Bytes
import CommandLine
import ContainerRunning
import Cryptography
import GatewayRunning
import Glibc
import GrantRunning
import HookRunning
import HostAccess
import HostNetworking
import Linux
import Logging
import Meanings
import Model
import Node
import NodeAgent
import Platform
import ProcessRunning
import SecretFiles

/// The daemon in its real Linux environment.
final class Running {
    let environment = LinuxEnvironment()
    private var options: DaemonOptions
    /// The settings at the start, with which a reload compares.
    private let parsed: Parsed<Work>
    private var isStopping = false
    private var isHostStopping = false
    private let logger: Logger
    private var daemon: Daemon?
    private let registry = DaemonRegistry()
    private var registered: String?
    private lazy var networkSupport = findNetworkSupport()
    private lazy var sandboxSupport = SandboxSupport(host: environment, options: options.processOptions)
    private lazy var engineFinder = EngineFinder(host: environment, options: options.containerOptions)
    private lazy var unlockRunner = UnlockRunner(host: environment, limit: options.hooks.limit)
    private var crashes: CrashFile { CrashFile("\(options.runDirectory)/crashes") }

    init(_ options: DaemonOptions, _ parsed: Parsed<Work>, _ logger: Logger) {
        self.options = options
        self.parsed = parsed
        self.logger = logger
    }

    func startDaemon() throws(Failure) {
        guard getuid() == 0 else {
            throw Failure(
                .denied, "conclaved must run as root",
                why: "it mounts in-memory file systems and runs tasks as separate users")
        }
        guard let listen = SocketAddress(options.listen) else {
            throw Failure(.invalid, "\(options.listen) is not a valid address", try: "--listen host:port")
        }
        let accounts = try Accounts(options, environment.files)
        try makeFolders()
        var settings = DaemonSettings(
            listen: listen, advertise: options.advertise, socket: options.socket,
            socketGroup: accounts.socketGroup,
            stateDirectory: options.stateDirectory, name: options.name.isEmpty ? hostName() : options.name)
        settings.peers = options.peers.map { ($0.manager, $0.address) }
        settings.unlockFile = options.unlockFile.isEmpty ? unlockCredential : options.unlockFile
        settings.unlockFileIsCredential = options.unlockFile.isEmpty
        settings.unlockFileIsBesideState = isOnOneFileSystem(settings.unlockFile, options.stateDirectory)
        settings.monitorSocket = options.monitorSocket
        settings.heldLevel = options.heldLevel
        settings.monitorGroup = accounts.monitorGroup
        if options.hasPlugin { settings.pluginSocket = "\(options.runDirectory)/\(GrantedFolder.socketName)" }
        settings.pluginGroup = accounts.pluginGroup
        settings.discoverySocket = options.discoverySocket
        settings.gatewayUser = accounts.gatewayUser
        let daemon = Daemon(
            settings: settings, environment: environment, logger: logger, version: programVersion,
            hostKeys: HostKeys(
                tpm: SystemdTPM(unlockRunner, environment.files, device: environmentVariable("SYSTEMD_TPM2_DEVICE")),
                memory: BootKeyFile(runDirectory: options.runDirectory, environment.files)),
            parts: { [self] in makeNodeParts(hookUser: accounts.hookUser) },
            fatal: { [logger] failure in Main.exitWithFailure(failure, logger) })
        self.daemon = daemon
        try daemon.lockState()
        engineFinder.inform = { [logger] in logger.info($0) }
        engineFinder.startPolling()
        daemon.checkOtherManagers { [self] refusal in
            if let refusal { Main.exitWithFailure(refusal, logger) }
            // Testing the sandbox first makes the node's first description accurate. The wait is short, since running
            // tasks need their lease renewed. The test runs as a user that every host has, because a service may
            // specify its own user where `--task-uids` can't be used.
            sandboxSupport.beginSelfTests(in: "\(options.runDirectory)/trial", as: 65534, patience: .seconds(1)) {
                [self] in
                awaitEngineSearch { [self] in
                    do throws(Failure) { try beginServing(daemon) } catch { Main.exitWithFailure(error, logger) }
                }
            }
        }
    }

    /// A cluster keeps the engine labels with which a node joins. A member's start does not wait.
    private func awaitEngineSearch(then body: @escaping () -> Void) {
        guard (try? environment.files.status("\(options.stateDirectory)/identity")) == nil else { return body() }
        var pending: (() -> Void)? = body
        engineFinder.whenKnown { pending.take()?() }
        environment.time.after(.seconds(8)) { pending.take()?() }
    }

    private func beginServing(_ daemon: Daemon) throws(Failure) {
        do throws(SystemError) { environment.quarantine = try crashes.startRecording() } catch {
            logger.warning("crashes can't be recorded: \(error)")
        }
        try registerDirectories()
        daemon.useUnlockCommand(options.unlockCommand, by: unlockRunner)
        try daemon.startDaemon()
        do throws(SystemError) {
            for signal in heededSignals(SIGTERM, SIGINT) + [SIGUSR1] {
                try environment.signals.onSignal(signal) { [self] in stopDaemon(endsTasks: signal == SIGUSR1) }
            }
            try environment.signals.onSignal(SIGUSR2) { [self] in stopWithHost() }
            try environment.signals.onSignal(SIGHUP) { [self] in reloadSettings() }
        } catch {
            throw Failure(.unspecified, "signal handlers can't be installed", why: "\(error)")
        }
        ServiceManager.notify("READY=1", "STATUS=")
        ServiceManager.feedWatchdog(on: environment.loop)
    }

    private func reloadSettings() {
        guard !isStopping else { return }
        do throws(UsageError) {
            guard
                case .run(let new, let read) = try DaemonOptions.parse(
                    programArguments(), environment: environmentVariable)
            else { return }
            options.logLevel = new.logLevel
            options.logFormat = new.logFormat
            logger.follow(options)
            daemon?.useUnlockCommand(new.unlockCommand, by: unlockRunner)
            options.backups = new.backups
            daemon?.scheduleBackups(new.backups)
            let changed = DaemonOptions.settings.flags.map(\.name).filter { read.list($0) != parsed.list($0) }
            let pending = changed.filter { !DaemonOptions.isReloadable($0) }.joined(separator: ", ")
            let notice = pending.isEmpty ? "" : "these settings need a restart: \(pending)"
            if notice.isEmpty { logger.info("the settings were reloaded") } else { logger.warning(notice) }
            ServiceManager.notify("STATUS=\(notice)")
        } catch {
            logger.error("the settings were not reloaded", ["why": error.message, "try": error.advice])
        }
    }

    /// systemd is notified of the stop only after the tasks' grace periods, so that its watchdog applies until then,
    /// and not its stop timeout.
    private func stopWithHost() {
        guard !isStopping, !isHostStopping else { return }
        isHostStopping = true
        logger.info("the host is shutting down; stopping its tasks")
        daemon?.stopTasksWithHost { [self] in stopDaemon(endsTasks: false) }
    }

    private func stopDaemon(endsTasks: Bool) {
        guard !isStopping else { return }
        isStopping = true
        ServiceManager.notify("STOPPING=1")
        // Clients wait for a daemon that has stopped just now. Without the file they only fail sooner.
        try? environment.files.replace(options.socket + StopMark.suffix, with: Bytes(), mode: 0o644)
        logger.info(
            isHostStopping ? "stopping" : endsTasks ? "stopping, with all tasks" : "stopping; tasks keep running")
        daemon?.stopDaemon(endsTasks: endsTasks) { [self] in
            // The folder stays while one of our tasks still runs, for the next daemon to find.
            TasksFolder.close("\(options.runDirectory)/tasks")
            if let registered { registry.withdraw(registered) }
            crashes.clear()
            environment.loop.stop()
        }
    }

    private func makeFolders() throws(Failure) {
        do throws(SystemError) {
            try environment.files.makeFolderWithParents(options.runDirectory, mode: 0o711)
            for socket in [options.socket, options.monitorSocket] {
                let folder = String(socket[..<(socket.lastIndex(of: "/") ?? socket.startIndex)])
                try environment.files.makeFolderWithParents(folder, mode: 0o711)
            }
        } catch {
            throw Failure(.unspecified, "the run directory can't be created", why: "\(error)", try: "--run-dir")
        }
    }

    /// Registers this daemon's directories, so that the host's other daemons hide them from their tasks.
    private func registerDirectories() throws(Failure) {
        // A hash works for a path of any length, and is unique to the directory.
        let name = Hex.text(BLAKE2b.digest(Bytes(utf8: options.stateDirectory)).bytes)
        do throws(RunnerError) {
            try registry.announce(name, [options.stateDirectory, options.runDirectory] + socketFolder)
            registered = name
        } catch {
            throw Failure(
                .unspecified, "this daemon can't register with the other daemons on this host", why: "\(error)")
        }
    }

    /// The control socket's folder, if it can be hidden: a task of user 0 that reached the socket would be an
    /// administrator. A task has its own `/run` and `/tmp` anyway, and needs every other top-level folder.
    private var socketFolder: [String] {
        let parts = options.socket.split(separator: "/").dropLast()
        let folder = "/" + parts.joined(separator: "/")
        if parts.count > 1 { return [folder] }
        let isHidden = ["/run", "/tmp", options.runDirectory, options.stateDirectory].contains(folder)
        if options.taskUsers.allowsRoot, !isHidden {
            logger.warning(
                "tasks running as user 0 can reach the control socket in \(folder); give it a folder of its own")
        }
        return []
    }

    private func makeNodeParts(hookUser: (uid: UInt32, gid: UInt32)) -> NodeParts {
        let runner = ProcessRunner(host: environment, options: options.processOptions, support: sandboxSupport)
        if let why = runner.unavailable { logger.warning("host programs can't run on this node: \(why)") }
        let files: MemoryTaskFiles
        do throws(RunnerError) {
            files = try MemoryTaskFiles(
                time: environment.time, folder: "\(options.runDirectory)/tasks", opens: FanotifyWatch(environment.loop))
        } catch {
            Main.exitWithFailure(
                Failure(.unspecified, "in-memory file systems can't be mounted", why: "\(error)"), logger)
        }
        var agent = AgentDriver.Options(stateDirectory: options.stateDirectory, runDirectory: options.runDirectory)
        agent.maskedPaths = registry.paths()
        agent.users = options.taskUsers
        agent.boot = Boot.id
        let engine = ContainerRunner(host: environment, options: options.containerOptions, finder: engineFinder)
        let grants = GrantRunner(host: environment, options: options.grantOptions, finder: engineFinder, memory: files)
        var parts = NodeParts(
            environment: environment,
            runners: addingGateways(to: [runner, engine]) + [grants], taskFiles: grants.taskFiles,
            logger: logger, agentOptions: agent, version: programVersion, backups: options.backups)
        parts.automaticBackupDirectory = options.automaticBackupDirectory
        let networks = LinuxNetworks(
            networkSupport, containers: engine, driverUser: hookUser.uid, version: programVersion, host: environment)
        parts.hooks = DriverAndHookRunner(
            host: environment, options: options.hooks, user: hookUser,
            authorityUser: Result { () throws(SystemError) in try options.taskUsers.authorityUser(in: environment.files)
            }, networks: networks,
            fences: DriverFences(host: environment, user: hookUser.uid, groups: options.taskUsers.range))
        parts.networks = networks
        return parts
    }

    private func addingGateways(to runners: [any Runner]) -> [any Runner] {
        var gateways = GatewayRunner.Options(
            runDirectory: options.runDirectory, discoverySocket: options.discoverySocket,
            user: Result { () throws(SystemError) in try options.taskUsers.gatewayUser(in: environment.files) },
            warn: { [logger] in logger.warning($0) })
        gateways.taskSockets = { [weak self] in self?.daemon }
        return runners.map { GatewayRunner(around: $0, host: environment, options: gateways, finder: engineFinder) }
    }

    private func findNetworkSupport() -> NetworkSupport {
        let port: UInt16 = if case .tcp(_, let port)? = SocketAddress(options.listen) { port } else { 0 }
        let support = NetworkSupport(
            isOn: options.hasNetworking, runDirectory: options.runDirectory, port: port, host: environment)
        if options.hasNetworking, let warning = support.warning { logger.warning(warning) }
        return support
    }

    /// The path of systemd's credential for unlocking; empty: the unit has none.
    private var unlockCredential: String {
        guard let folder = environmentVariable("CREDENTIALS_DIRECTORY") else { return "" }
        let path = "\(folder)/\(DaemonOptions.unlockCredential)"
        return (try? environment.files.status(path)) == nil ? "" : path
    }

    private func isOnOneFileSystem(_ one: String, _ other: String) -> Bool {
        var first = stat()
        var second = stat()
        return unsafe stat(one, &first) == 0 && stat(other, &second) == 0 && first.st_dev == second.st_dev
    }

    private func hostName() -> String {
        var name = [CChar](repeating: 0, count: 256)
        guard unsafe gethostname(&name, name.count - 1) == 0 else { return "node" }
        return String(decoding: name.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }
}
