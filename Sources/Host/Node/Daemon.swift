import Cryptography
import Logging
import Managing
import Meanings
import Membership
import Model
import Platform
import Sealing
import Store
import Transport

/// The whole process: the control socket, the TCP listener, and the node, once there is one.
///
///     outside ──init, join──▶ entering ──▶ inside ──leave──▶ leaving ──▶ outside
///                          locked ──unlock──▶┘
package final class Daemon {
    enum Phase {
        case outside
        case entering
        case locked(LockedNode)
        case inside(LocalNode)
        case leaving
    }

    let settings: DaemonSettings
    let environment: any Environment
    let logger: Logger
    let makeParts: () -> NodeParts
    let version: String
    let state: StateDirectory
    let hostKeys: HostKeys
    /// Exists while the daemon has a node, locked or not.
    var halves: HalfHolder?
    var phase = Phase.outside
    /// The control socket, and those of discovery, the monitor and the volume plugin if there are any.
    private var sockets: [any Listener] = []
    var tcpListener: (any Listener)?
    var taskSockets: [TaskID: any Listener] = [:]
    var clients: [UInt64: Peer] = [:]
    var clientCounts: [ClientSocket: Int] = [:]
    var joining: Joining?
    /// The restore that a client has begun.
    var restoring: Restoring?
    lazy var unlockCommand = UnlockCommand("", nil, environment)
    let fatal: (Failure) -> Void

    /// - Parameters:
    ///   - parts: provides a node's parts; called each time a node starts.
    ///   - fatal: called when the process can't continue.
    package init(
        settings: DaemonSettings, environment: any Environment, logger: Logger, version: String,
        hostKeys: HostKeys = HostKeys(), parts: @escaping () -> NodeParts, fatal: @escaping (Failure) -> Void
    ) {
        self.settings = settings
        self.environment = environment
        self.logger = logger
        self.version = version
        self.hostKeys = hostKeys
        makeParts = parts
        self.fatal = fatal
        state = StateDirectory(environment, settings.stateDirectory)
    }

    /// Takes the state directory's lock; must be called before anything else is touched.
    package func lockState() throws(Failure) { try state.openAndLock() }

    /// Listens, and starts the node of the state directory, if there is one.
    package func startDaemon() throws(Failure) {
        var loaded: (NodeIdentity, Keyring)? = nil
        var isLocked: Bool = false
        do throws(Failure) { loaded = try state.loadNode() } catch {
            guard error.code == .locked else { throw error }
            isLocked = true
        }
        do throws(SystemError) {
            tcpListener = try environment.sockets.listen(settings.listen, ListenOptions()) { [weak self] connection in
                switch self?.phase {
                case .inside(let node)?: node.links.acceptConnection(connection)
                case .locked(let locked)?: locked.port.answerCaller(connection)
                case .outside?, .entering?, .leaving?, nil: connection.abort()
                }
            }
        } catch {
            throw Failure(
                .unspecified, "can't listen on \(settings.listen)", why: "\(error)",
                try: "--listen with another address")
        }
        try listen(on: settings.socket, group: settings.socketGroup, as: .control, flag: "socket")
        if !settings.monitorSocket.isEmpty {
            try listen(on: settings.monitorSocket, group: settings.monitorGroup, as: .monitor, flag: "monitor-socket")
        }
        if !settings.pluginSocket.isEmpty {
            try listen(on: settings.pluginSocket, group: settings.pluginGroup, as: .plugin, flag: "run-dir")
        }
        if !settings.discoverySocket.isEmpty {
            // A control socket's path may leave no room for this one's, and the node does all else without it.
            do throws(Failure) {
                try listen(on: settings.discoverySocket, group: nil, as: .discovery, flag: "socket")
            } catch {
                logger.warning(
                    "tasks can't discover the cluster: \(error.message)", ["why": error.why, "try": error.advice])
            }
        }
        if let (identity, keyring) = loaded {
            try resumeNode(identity, keyring)
        } else if isLocked {
            try awaitUnlock()
        } else if !settings.advertise.isEmpty {
            // A wrong option is refused now, not at the first command.
            _ = try advertised("")
        }
        logger.info(
            "listening",
            ["address": tcpListener.map { "\($0.address)" } ?? "", "socket": settings.socket, "name": settings.name])
    }

    private func listen(on path: String, group: UInt32?, as kind: ClientSocket, flag: String) throws(Failure) {
        do throws(SystemError) {
            let options = ListenOptions(mode: group == nil ? 0o600 : 0o660, group: group)
            let socket = try environment.sockets.listen(.unix(path: path), options) { [weak self] connection in
                self?.acceptClient(connection, on: kind)
            }
            sockets.append(socket)
        } catch {
            throw Failure(
                .unspecified, "can't listen on \(path)", why: "\(error)",
                try: "--\(flag) with another path")
        }
    }

    /// Replaces the schedule of backups of a running node. A node that starts later gets its own from `parts`.
    package func scheduleBackups(_ plan: BackupPlan?) {
        node?.parts.backups = plan
        currentManager?.scheduleBackups(plan)
    }

    /// Stops in good order: a leader hands over first.
    ///
    /// - Parameter endsTasks: whether the node's tasks are stopped and wiped; otherwise they keep running.
    package func stopDaemon(endsTasks: Bool = false, _ done: @escaping () -> Void) {
        guard let manager = currentManager else { return stopAtOnce(endsTasks, done) }
        manager.handOver { [self] in stopAtOnce(endsTasks, done) }
    }

    private func stopAtOnce(_ endsTasks: Bool, _ done: @escaping () -> Void) {
        for socket in sockets + taskSockets.values { socket.close() }
        tcpListener?.close()
        for number in clients.keys.sorted() { clients[number]?.closeChannel() }
        if case .locked(let locked) = phase { locked.stopAsking() }
        halves?.stopHolding()
        guard case .inside(let node) = phase else { return done() }
        phase = .leaving
        if endsTasks { node.stopWithTasks(done) } else { node.stopNode(done) }
    }

    /// This daemon's node; `nil` outside of a cluster.
    var node: LocalNode? {
        if case .inside(let node) = phase { return node }
        return nil
    }

    var currentManager: Manager? { node?.manager }
    var isRemoved: Bool { node?.holder.identity.removed == true }
    /// The manager that clients may ask.
    var servingManager: Manager? { isRemoved ? nil : currentManager }

    /// Starts the node that the state directory holds.
    func resumeNode(_ identity: NodeIdentity, _ keyring: Keyring) throws(Failure) {
        for notice in environment.quarantine.problems(of: .node(identity.name, identity.nodeID), nil).map(\.sentence) {
            logger.error("starting in safe mode; please report this: \(notice)")
        }
        for peer in settings.peers
        where !identity.managers.contains(where: { !AddressBook(overrides: [peer]).overrides(for: $0).isEmpty }) {
            let known = identity.managers.map(\.shownName).joined(separator: ", ")
            logger.warning("--peer \(peer.manager) is not used: this node knows no such manager", ["managers": known])
        }
        try enterCluster(try readdressed(identity), keyring)
        followUnlockFile()
        forgetUnusedCommand()
    }

    /// Stores a new node, and starts it.
    func createNode(_ identity: NodeIdentity, _ keyring: Keyring) throws(Failure) {
        var identity = identity
        var keyring = keyring
        identity.ownsAddress = isOwnAddress(identity.address)
        keyring.fileKey = readUnlockFile()?.publicKey.bytes ?? keyring.fileKey
        try state.createNode(identity, keyring)
        try enterCluster(identity, keyring)
    }

    func startHolding() {
        if halves == nil { halves = HalfHolder(in: state.path, overrides: settings.peers, environment, logger) }
    }

    private func enterCluster(_ identity: NodeIdentity, _ keyring: Keyring) throws(Failure) {
        let node = try LocalNode(
            makeParts(), identity: identity, keyring: keyring, state: state, peerAddresses: settings.peers, fatal: fatal
        )
        state.joinSeed.destroySeed()
        node.links.heldLevel = settings.heldLevel
        node.describeAutolock = { [unowned self] in describeAutolock(of: $0) }
        node.hostKeys = hostKeys
        startHolding()
        halves?.node = node
        node.halves = halves
        phase = .inside(node)
        node.startNode()
        logger.info(
            "node \(identity.name) runs as \(identity.member == .none ? "a worker" : "a manager")",
            ["node": identity.nodeID.description, "cluster": identity.clusterID.description])
    }
}
