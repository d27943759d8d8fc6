import Logging
import Managing
import Meanings
import Model
import Node
import NodeAgent
import Platform
import Sealing

/// A host with its daemon, which starts and stops.
final class SimulatedNode: SimulatedLife {
    private(set) var daemon: Daemon?
    /// The process in which this host's clients run, for as long as the host has power.
    private var clients: SimulatedProcess?
    var logSizes: LogSizes

    // The state at the last check.
    var index = Index.zero
    /// The node's current or last leader state, and how many of its deliveries were checked.
    var leadership: Leadership?
    var deliveries = 0
    var leadsTerm = Term.zero
    /// The manager's part in consensus, and how many events it had processed.
    var member: Member?
    var memberSteps: UInt64 = 0
    /// The agent's tasks, and how many events the agent had processed by then.
    var tasks: [TaskID] = []
    var agentEvents: UInt64 = 0
    /// When the agent believes that its lease ends, in world time.
    var leaseEnd: UInt64 = 0
    /// The last moment at which the agent knew that it held no lease.
    var unleasedAt: UInt64 = 0

    /// Whether the daemon is given its host's address as `--advertise`.
    var advertises = false
    /// The daemon's `--peer` options.
    var peers: [(manager: String, address: String)] = []
    /// Whether the next daemon offers only the level of the previous release; the restart after it is its upgrade.
    var isOutdated = false
    /// The node's identity and keyring when it was last seen running, and so on its disk.
    var keys: KeyHolder?

    /// Whether the node lies about its tasks: then one of them may run twice.
    var isHostile = false

    /// Whether its daemons have networks, and those of the latest one.
    var hasNetworks = false
    private(set) var networks: SimulatedNetworks?

    /// How often the host has begun to shut down.
    private(set) var shutdowns = 0

    static let socket = "/run/conclave/control.sock"

    /// - Parameter snapshotEntries: the entries between snapshots, for a cluster that is created here.
    init(_ host: SimulatedHost, snapshotEntries: UInt64) {
        var sizes = LogSizes()
        sizes.snapshotEntries = snapshotEntries
        // Small, so that segments are started, covered and reused; a user's largest value still fits.
        sizes.segmentBytes = 262_144
        sizes.tasksOnLoop = 4
        logSizes = sizes
        super.init(host)
    }

    var address: String { "\(host.address):7377" }

    /// Starts the daemon, as a service manager does.
    ///
    /// - Parameter fatal: called when the daemon can't continue or could not start.
    func boot(_ logger: Logger, fatal: @escaping (Failure) -> Void) {
        guard !isRunning else { return }
        let process = startProcess()
        var settings = DaemonSettings(
            listen: .tcp(host: host.address, port: 7377), advertise: advertises ? host.address : "",
            socket: Self.socket, socketGroup: nil,
            stateDirectory: Self.state, name: host.name)
        settings.peers = peers
        if isOutdated { settings.heldLevel = FeatureLevel.previous }
        isOutdated = false
        var options = AgentDriver.Options(stateDirectory: Self.state, runDirectory: "/run/conclave")
        options.boot = "\(host.boots)"
        let keys = SimulatedHostKeys(process)
        let daemon = Daemon(
            settings: settings, environment: process, logger: logger, version: "simulated",
            hostKeys: HostKeys(tpm: keys, memory: keys),
            parts: { [unowned self, host, logSizes] in
                var parts = NodeParts(
                    environment: process,
                    runners: [
                        SimulatedRunner(process), SimulatedRunner(process, name: GrantSpec.runner),
                        SimulatedRunner(process, name: "container"),
                    ],
                    taskFiles: SimulatedTaskFiles(
                        host, opens: host.world.server.map { _ in SimulatedOpenWatch(process) }),
                    logger: logger, agentOptions: options, version: "simulated")
                parts.logSizes = logSizes
                parts.hooks = SimulatedHooks(process)
                networks = hasNetworks ? SimulatedNetworks(process) : nil
                parts.networks = networks
                return parts
            }, fatal: fatal)
        self.daemon = daemon
        process.turn {
            do throws(Failure) {
                try daemon.lockState()
                try daemon.startDaemon()
            } catch {
                fatal(error)
            }
        }
    }

    /// Powers the host off and replaces its disk with an empty one.
    func loseDisk() {
        losePower()
        host.files.erase()
        keys = nil
    }

    /// Stops the daemon cleanly.
    func stop(_ done: @escaping () -> Void) { stop(by: { [daemon] in daemon?.stopDaemon($0) }, done) }

    /// Shuts the host down in good order.
    func shutDownHost(_ done: @escaping () -> Void) {
        shutdowns += 1
        stop(by: { [daemon] stopped in daemon?.stopTasksWithHost { daemon?.stopDaemon(stopped) } }) { [self] in
            losePower()
            done()
        }
    }

    /// Drops all references to the daemon.
    override func forget() {
        super.forget()
        daemon = nil
        networks = nil
        member = nil
        deliveries = 0
        leadership = nil
        leadsTerm = .zero
        tasks = []
        agentEvents = 0
    }

    /// A process for a client on this host; `nil` if the host has no power.
    func clientProcess() -> SimulatedProcess? {
        guard host.isUp else { return nil }
        if let clients, clients.isAlive { return clients }
        clients = host.makeProcess()
        return clients
    }
}
