import Channels
import Logging
import Managing
import Model
import Sealing
import Seams
import Store

/// The whole process: the control socket, the port, and the node, once there is one.
///
///     outside ──init, join──▶ entering ──▶ inside ──leave──▶ leaving ──▶ outside
package final class Daemon {
    enum Phase {
        case outside
        case entering
        case inside(LocalNode)
        case leaving
    }

    let settings: DaemonSettings
    let environment: any Environment
    let logger: Logger
    let makeParts: () -> NodeParts
    let version: String
    let state: StateDirectory
    var phase = Phase.outside
    private var control: (any Listener)?
    var port: (any Listener)?
    var clients: [UInt64: Peer] = [:]
    var joining: Joining?
    /// The restore that a client has begun.
    var restoring: Restoring?
    private let fatal: (Failure) -> Void

    /// - Parameters:
    ///   - parts: provides a node's parts; called each time a node starts.
    ///   - fatal: called when the process can't continue.
    package init(
        settings: DaemonSettings, environment: any Environment, logger: Logger, version: String,
        parts: @escaping () -> NodeParts, fatal: @escaping (Failure) -> Void
    ) {
        self.settings = settings
        self.environment = environment
        self.logger = logger
        self.version = version
        makeParts = parts
        self.fatal = fatal
        state = StateDirectory(environment, settings.stateDirectory)
    }

    /// Takes the state directory's lock; must be called before anything else is touched.
    package func lockState() throws(Failure) { try state.openAndLock() }

    /// Listens, and starts the node of the state directory, if there is one.
    package func startDaemon() throws(Failure) {
        let (identity, keyring): (NodeIdentity?, Keyring?)
        if let loaded = try state.loadNode() { (identity, keyring) = loaded } else { (identity, keyring) = (nil, nil) }
        do throws(SystemError) {
            port = try environment.network.listen(settings.listen, ListenOptions()) { [weak self] connection in
                guard let self, case .inside(let node) = phase else { return connection.abort() }
                node.links.acceptConnection(connection)
            }
        } catch {
            throw Failure(
                .unspecified, "can't listen on \(settings.listen)", why: "\(error)",
                try: "--listen with another address")
        }
        do throws(SystemError) {
            let options = ListenOptions(mode: settings.socketGroup == nil ? 0o600 : 0o660, group: settings.socketGroup)
            control = try environment.network.listen(.unix(path: settings.socket), options) { [weak self] connection in
                self?.acceptClient(connection)
            }
        } catch {
            throw Failure(
                .unspecified, "can't listen on \(settings.socket)", why: "\(error)", try: "--socket with another path")
        }
        if let identity, let keyring {
            for notice in environment.caution.notices(of: identity.name, nil) {
                logger.error("starting careful; please report this: \(notice)")
            }
            try enterCluster(try readdressed(identity), keyring)
        } else if !settings.advertise.isEmpty {
            // A wrong option is refused now, not at the first command.
            _ = try advertised("")
        }
        logger.info(
            "listening",
            ["address": port.map { "\($0.address)" } ?? "", "socket": settings.socket, "name": settings.name])
    }

    /// Stops in good order; tasks keep running.
    package func stopDaemon(_ done: @escaping () -> Void) {
        control?.close()
        port?.close()
        for number in clients.keys.sorted() { clients[number]?.closeChannel() }
        guard case .inside(let node) = phase else { return done() }
        phase = .leaving
        node.stopNode(done)
    }

    /// This daemon's node; `nil` outside of a cluster.
    var node: LocalNode? {
        if case .inside(let node) = phase { return node }
        return nil
    }

    var currentManager: Manager? { node?.manager }

    func enterCluster(_ identity: NodeIdentity, _ keyring: Keyring) throws(Failure) {
        let node = try LocalNode(makeParts(), identity: identity, keyring: keyring, state: state, fatal: fatal)
        phase = .inside(node)
        node.startNode()
        logger.info(
            "node \(identity.name) runs as \(identity.member == .none ? "a worker" : "a manager")",
            ["node": identity.nodeID.description, "cluster": identity.clusterID.description])
    }
}
