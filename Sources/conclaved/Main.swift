import Bytes
import CommandLine
import Glibc
import Linux
import Logging
import Model
import Node
import NodeAgent
import Primitives
import Runners
import Seams

@main
struct Main {
    static let version = "0.1.0"

    static func main() {
        do throws(UsageError) {
            switch try DaemonOptions.parse(programArguments(), version: version) {
            case .text(let text):
                try? StandardOutput.write(.init(utf8: text))
                exit(0)
            case .tool(let tool, let parsed): Tools.runTool(tool, parsed)
            case .run(let options): runDaemon(options)
            }
        } catch {
            try? StandardOutput.write(.init(utf8: error.text(program: "conclaved")), to: STDERR_FILENO)
            exit(FailureCode.invalid.exitCode)
        }
    }

    private static func runDaemon(_ options: DaemonOptions) -> Never {
        let logger = Logger(level: LogLevel(rawValue: options.logLevel) ?? .info)
        // Before any thread, and before any key is in memory.
        do throws(SystemError) {
            try leaveNoTraces()
            try hardenProcess()
        } catch {
            logger.warning("the process could not be hardened: \(error)")
        }
        do throws(Failure) {
            let host = Running(options, logger)
            try host.startDaemon()
            host.environment.loop.run()
        } catch {
            exitWithFailure(error, logger)
        }
        exit(0)
    }

    /// Reports the failure and exits.
    static func exitWithFailure(_ failure: Failure, _ logger: Logger) -> Never {
        printFailure(failure)
        exit(failure.code.exitCode)
    }

    /// Prints a failure: what happened, why, and what to do now.
    static func printFailure(_ failure: Failure) {
        var text = "conclaved: \(failure.message)\n"
        if !failure.why.isEmpty { text += "    why: \(failure.why)\n" }
        if !failure.advice.isEmpty { text += "    try: \(failure.advice)\n" }
        try? StandardOutput.write(.init(utf8: text), to: STDERR_FILENO)
    }
}

/// The daemon in its real Linux environment.
private final class Running {
    let environment = LinuxEnvironment()
    private let options: DaemonOptions
    private let logger: Logger
    private var daemon: Daemon?
    private let registry = DaemonRegistry()
    private var registered: String?
    private var crashes: CrashFile { CrashFile("\(options.runDirectory)/crashes") }

    init(_ options: DaemonOptions, _ logger: Logger) {
        self.options = options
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
        try options.taskUsers.checkRange(in: environment.files)
        let hookUser = try options.taskUsers.hookUser(named: options.hookUser, in: environment.files)
        try makeFolders()
        var settings = DaemonSettings(
            listen: listen, advertise: options.advertise, socket: options.socket, socketGroup: try socketGroupID(),
            stateDirectory: options.stateDirectory, name: options.name.isEmpty ? hostName() : options.name)
        settings.peers = options.peers.map { ($0.manager, $0.address) }
        settings.unlockFile = options.unlockFile.isEmpty ? unlockCredential : options.unlockFile
        let daemon = Daemon(
            settings: settings, environment: environment, logger: logger, version: Main.version,
            parts: { [self] in makeNodeParts(hookUser: hookUser) },
            fatal: { [logger] failure in Main.exitWithFailure(failure, logger) })
        self.daemon = daemon
        try daemon.lockState()
        do throws(SystemError) { environment.caution = try crashes.startRecording() } catch {
            logger.warning("crashes can't be recorded: \(error)")
        }
        try registerDirectories()
        try daemon.startDaemon()
        do throws(SystemError) {
            for signal in [SIGTERM, SIGINT] {
                try environment.signals.onSignal(signal) { [self] in stopDaemon() }
            }
        } catch {
            throw Failure(.unspecified, "signal handlers can't be installed", why: "\(error)")
        }
    }

    private func stopDaemon() {
        logger.info("stopping; tasks keep running")
        daemon?.stopDaemon { [self] in
            // The folder stays while one of our tasks still runs, for the next daemon to find.
            TasksFolder.close("\(options.runDirectory)/tasks")
            if let registered { registry.withdraw(registered) }
            crashes.clear()
            environment.loop.stop()
        }
    }

    private func makeFolders() throws(Failure) {
        do throws(SystemError) {
            try makeFolderWithParents(options.runDirectory, mode: 0o711)
            let folder = String(options.socket[..<(options.socket.lastIndex(of: "/") ?? options.socket.startIndex)])
            if !folder.isEmpty { try makeFolderWithParents(folder, mode: 0o711) }
        } catch {
            throw Failure(.unspecified, "the run directory can't be created", why: "\(error)", try: "--run-dir")
        }
    }

    private func makeFolderWithParents(_ path: String, mode: UInt32) throws(SystemError) {
        guard try environment.files.status(path) == nil else { return }
        let parent = String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
        if !parent.isEmpty { try makeFolderWithParents(parent, mode: 0o755) }
        try environment.files.makeDirectory(path, mode: mode)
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
        var runnerOptions = ProcessRunner.Options(stateDirectory: options.stateDirectory)
        runnerOptions.allowsRoot = options.taskUsers.allowsRoot
        let runner = ProcessRunner(host: environment, options: runnerOptions)
        if let why = runner.unavailable { logger.warning("host programs can't run on this node: \(why)") }
        var containers = ContainerRunner.Options(stateDirectory: options.stateDirectory)
        if options.engine == "none" { containers.sockets = [] }
        if let socket = SocketAddress(options.engine) { containers.sockets = [socket] }
        let files: MemoryTaskFiles
        do throws(RunnerError) {
            files = try MemoryTaskFiles(time: environment.time, folder: "\(options.runDirectory)/tasks")
        } catch {
            Main.exitWithFailure(
                Failure(.unspecified, "in-memory file systems can't be mounted", why: "\(error)"), logger)
        }
        var agent = AgentDriver.Options(stateDirectory: options.stateDirectory, runDirectory: options.runDirectory)
        agent.maskedPaths = registry.paths()
        agent.users = options.taskUsers
        var parts = NodeParts(
            environment: environment,
            runners: [runner, ContainerRunner(host: environment, options: containers)], taskFiles: files,
            logger: logger, agentOptions: agent, version: Main.version, backups: options.backups)
        parts.hooks = HookRunner(host: environment, options: options.hooks, user: hookUser)
        return parts
    }

    /// The path of systemd's credential for unlocking; empty: the unit has none.
    private var unlockCredential: String {
        guard let folder = unsafe getenv("CREDENTIALS_DIRECTORY") else { return "" }
        let path = "\(unsafe String(cString: folder))/\(DaemonOptions.unlockCredential)"
        return (try? environment.files.status(path)) == nil ? "" : path
    }

    private func socketGroupID() throws(Failure) -> UInt32? {
        guard !options.socketGroup.isEmpty else { return nil }
        if let number = UInt32(options.socketGroup) { return number }
        guard let entry = unsafe getgrnam(options.socketGroup) else {
            throw Failure(.invalid, "there is no group \(options.socketGroup)", try: "--socket-group")
        }
        return unsafe entry.pointee.gr_gid
    }

    private func hostName() -> String {
        var name = [CChar](repeating: 0, count: 256)
        guard unsafe gethostname(&name, name.count - 1) == 0 else { return "node" }
        return String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }
}
