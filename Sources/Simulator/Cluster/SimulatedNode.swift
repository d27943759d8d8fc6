import Drivers
import Logging
import Model
import Seams

/// A host with its daemon, which comes and goes.
final class SimulatedNode: SimulatedLife {
    private(set) var daemon: Daemon?
    /// Where clients of this host run, for as long as it has power.
    private var clients: SimulatedProcess?
    var logSizes: LogSizes

    // What the checks saw last.
    var index = Index.zero
    /// Its reign, if it leads or did, and how many of its deliveries were checked.
    var leading: Leading?
    var deliveries = 0
    var leadsTerm = Term.zero
    /// The manager's part in consensus, and how many events that had seen.
    var member: Member?
    var memberSteps: UInt64 = 0
    /// The tasks that its agent has, and how many events that had seen then.
    var tasks: [TaskID] = []
    var agentEvents: UInt64 = 0
    /// Until when the node's agent believed to hold its lease, in the world's time.
    var leaseEnd: UInt64 = 0
    /// The last moment at which it knew that it held none.
    var unleasedAt: UInt64 = 0

    /// Whether it lies about its tasks: then one of them may run twice.
    var isHostile = false

    static let socket = "/run/conclave/control.sock"

    /// - Parameter snapshotEntries: after so many entries a cluster that is founded here saves its state.
    init(_ host: SimulatedHost, snapshotEntries: UInt64) {
        var sizes = LogSizes()
        sizes.snapshotEntries = snapshotEntries
        // Small, so that segments are begun, covered and written over; the largest value of a user fits.
        sizes.segmentBytes = 262_144
        logSizes = sizes
        super.init(host)
    }

    var address: String { "\(host.address):7377" }

    /// Starts the daemon, as a service manager does.
    ///
    /// - Parameter fatal: it can't go on; also when it could not be started.
    func boot(_ logger: Logger, fatal: @escaping (Failure) -> Void) {
        guard !isRunning else { return }
        let process = begin()
        let settings = DaemonSettings(
            listen: .tcp(host: host.address, port: 7377), advertise: "", socket: Self.socket, socketGroup: nil,
            stateDirectory: Self.state, name: host.name)
        let options = AgentDriver.Options(stateDirectory: Self.state, runDirectory: "/run/conclave")
        let daemon = Daemon(
            settings: settings, environment: process, logger: logger, version: "simulated",
            parts: { [host, logSizes] in
                var parts = NodeParts(
                    environment: process, runners: [SimulatedRunner(process)], taskFiles: SimulatedTaskFiles(host),
                    logger: logger, agentOptions: options, version: "simulated")
                parts.logSizes = logSizes
                return parts
            }, fatal: fatal)
        self.daemon = daemon
        process.turn {
            do throws(Failure) {
                try daemon.lock()
                try daemon.start()
            } catch {
                fatal(error)
            }
        }
    }

    /// The host goes with all that was on its disk, and gets another one.
    func loseDisk() {
        losePower()
        host.files.erase()
    }

    /// Ends the daemon in good order.
    func stop(_ done: @escaping () -> Void) { stop(by: { [daemon] in daemon?.stop($0) }, done) }

    /// The daemon is no more.
    override func forget() {
        super.forget()
        daemon = nil
        member = nil
        deliveries = 0
        leading = nil
        leadsTerm = .zero
        tasks = []
        agentEvents = 0
    }

    /// A process for a client on this host; `nil`: it has no power.
    func client() -> SimulatedProcess? {
        guard host.isUp else { return nil }
        if let clients, clients.isAlive { return clients }
        clients = host.makeProcess()
        return clients
    }
}
