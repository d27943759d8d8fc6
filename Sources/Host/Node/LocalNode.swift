import Bytes
import Cryptography
import Identity
import KeyManagement
import Link
import Logging
import Managing
import Meanings
import Membership
import Model
import NodeAgent
import Platform
import Sealing
import Store
import Transport
import Wire
import Worker

/// The parts that a node starts with, besides its identity: the daemon's flags and its interfaces to the system.
package struct NodeParts {
    package var environment: any Environment
    package var runners: [any Runner]
    package var taskFiles: any TaskFiles
    package var logger: Logger
    package var agentOptions: AgentDriver.Options
    package var version: String
    /// `nil`: this node has no schedule of backups.
    package var backups: BackupPlan?
    /// Where a manager keeps its automatic backup; `nil`: it keeps none.
    package var automaticBackupDirectory: String?
    package var logSizes = LogSizes()
    /// `nil`: every hook fails.
    package var hooks: (any Hooks)?
    /// `nil`: the node is like one of a version without networks.
    package var networks: (any TaskNetworks)?

    package init(
        environment: any Environment, runners: [any Runner], taskFiles: any TaskFiles, logger: Logger,
        agentOptions: AgentDriver.Options, version: String, backups: BackupPlan? = nil
    ) {
        self.environment = environment
        self.runners = runners
        self.taskFiles = taskFiles
        self.logger = logger
        self.agentOptions = agentOptions
        self.version = version
        self.backups = backups
    }
}

/// A running node of a cluster: its links, its agent, and its manager if it is one.
final class LocalNode {
    var parts: NodeParts
    private let started: Timestamp
    let state: StateDirectory
    let holder: KeyHolder
    let writer: StateWriter
    let links: Links
    var manager: Manager?
    private(set) var agent: AgentDriver?
    private let sealKey: AgreementKey
    /// The daemon's `--peer` options.
    private let peerAddresses: [(manager: String, address: String)]
    /// The agent's channel to the leader's dispatcher.
    private var channel: ChannelEnd? { didSet { discovery.followSession(to: channel) } }
    let discovery: DiscoveryDriver
    /// The channel for streams to tasks: the one on which the leader last opened such a stream.
    private var programs: ChannelEnd?
    /// A manager whose link the agent waits for.
    private var awaited: NodeID?
    private var leaderWatch = LeaderWatch()
    private var nextHookSearch = Moment.zero
    /// Describes what unlocks a keyring under autolock; the daemon knows its settings.
    var describeAutolock: ((Keyring) -> NodeLock)?
    var hostKeys = HostKeys()
    /// Exists while the node is a manager.
    var openers: OpenerDriver?
    var halves: HalfHolder?
    private var onFatal: (Failure) -> Void
    private(set) var isStopped = false
    var isLeaving = false
    var leaveProcedure: Leave
    var renewal: Renewal
    /// The channel on which a manager last spoke of this node's certificate.
    weak var renewalChannel: ChannelEnd?
    var roleChange = RoleChange.none
    /// Why the log of a promoted node could not be created; it is tried again every second.
    var promotionFailure: String?
    /// When the log next says that the certificate is overdue; `nil`: it is not.
    var overdueLogDue: Moment?

    /// How long an agent waits for the link to a manager that is being dialled anyway.
    static let linkTimeout = Duration.seconds(2)

    init(
        _ parts: NodeParts, identity: NodeIdentity, keyring: Keyring, state: StateDirectory,
        peerAddresses: [(manager: String, address: String)] = [], fatal: @escaping (Failure) -> Void
    ) throws(Failure) {
        self.parts = parts
        started = parts.environment.time.wallClock
        discovery = DiscoveryDriver(parts.environment.time)
        self.state = state
        self.peerAddresses = peerAddresses
        onFatal = fatal
        leaveProcedure = Leave(recovery: state.recoveryAdvice)
        renewal = Renewal(generator: parts.environment.makeGenerator())
        var generator = parts.environment.makeGenerator()
        // Generated at each start and never stored: deliveries sealed to it die with this process.
        sealKey = AgreementKey(random: &generator)
        holder = try KeyHolder(identity: identity, keyring: keyring)
        writer = StateWriter(state, holder, parts.environment, parts.logger)
        links = Links(environment: parts.environment, logger: parts.logger, holder: holder)
        // A promotion that a crash interrupted goes on beside the agent, since the disk may lack the room for a log.
        if identity.member != .none, identity.hasLog || keyring.identity(of: identity) == nil {
            manager = try openManager()
            try recordLogExists()
        }
        links.events = self
        // A node's name is what people see and write in constraints; several nodes may share a host.
        var description = NodeFacts.describe(
            files: parts.environment.files, runners: parts.runners, taskFiles: parts.taskFiles, version: parts.version)
        description.hostname = identity.name
        description.level = FeatureLevel.own
        description.userIDs = parts.agentOptions.users.describedCount
        description.network = parts.networks?.description
        let agent = AgentDriver(
            environment: parts.environment, runners: parts.runners, taskFiles: parts.taskFiles,
            nodeName: identity.name, options: parts.agentOptions, description: description,
            sealKey: sealKey.publicKey.bytes, link: self)
        if let networks = parts.networks { agent.useNetworks(networks, as: identity.nodeID) }
        agent.inform = { [logger = parts.logger] in logger.info($0) }
        agent.notice = { [logger = parts.logger] in logger.warning($0) }
        self.agent = agent
    }

    var identity: NodeIdentity { holder.identity }

    func openManager() throws(Failure) -> Manager {
        let manager = try Manager(
            environment: parts.environment, logger: parts.logger, holder: holder, stateDirectory: state.path,
            links: links, version: parts.version, sizes: parts.logSizes, backups: parts.backups)
        manager.host = self
        parts.automaticBackupDirectory.map(manager.keepAutomaticBackups)
        manager.hooks = parts.hooks
        manager.images = parts.runners.containerEngine?.images
        return manager
    }

    /// Records that the log exists before any promise relies on it, so that a lost log is never mistaken for a new one.
    private func recordLogExists() throws(Failure) {
        guard !identity.hasLog else { return }
        holder.identity.hasLog = true
        do throws(SystemError) { try state.save(identity) } catch {
            throw StateDirectory.unwritable(error)
        }
    }

    func startNode() {
        manager?.startManager()
        var managers = identity.managers
        if manager != nil, !managers.contains(where: { $0.nodeID == identity.nodeID }) {
            let own = ManagerAddress {
                $0.nodeID = identity.nodeID
                $0.address = identity.address
            }
            managers.insert(own, at: 0)
        }
        agent?.startAgent(managers: managers)
        tickNode()
    }

    /// A client program may be installed or removed at any time.
    private func describeHooks() {
        let now = parts.environment.time.now
        guard manager != nil, nextHookSearch <= now else { return }
        nextHookSearch = now + .seconds(5)
        parts.hooks?.findSupport { [weak self] in self?.agent?.describeHooks($0) }
    }

    /// Once a second: logs what is missing, and continues a change of role that could not finish.
    private func tickNode() {
        guard !isStopped else { return }
        switch leaderWatch.observeSession(hasSession: hasSession, at: parts.environment.time.now) {
        case .missing(let time)?:
            parts.logger.warning(
                "this node has had no leader for \(time.components.seconds) s, and keeps trying", ["why": whyLeaderless]
            )
        case .back(let time)?: parts.logger.info("this node has a leader again, after \(time.components.seconds) s")
        case nil: break
        }
        discovery.checkDeadlines()
        describeHooks()
        followLock()
        halves?.followManagers()
        agent?.describeBackups(every: manager == nil ? nil : parts.backups?.every)
        logOverdueCertificate()
        followRole()
        parts.environment.time.after(.seconds(1)) { [weak self] in self?.tickNode() }
    }

    /// Stops the node when the daemon ends; tasks keep running.
    func stopNode(_ done: @escaping () -> Void) {
        isStopped = true
        agent?.shutDown()
        openers.take()?.stopOpeners()
        links.closeAllLinks()
        channel = nil
        programs = nil
        let finish = { [self] in writer.stopWriting(done) }
        if let manager { return manager.stopManager(finish) }
        if case .stopping = roleChange { roleChange = .stopping(then: finish) } else { finish() }
    }

    /// Stops and wipes the node's tasks, then stops the node, as when it leaves its cluster.
    func stopWithTasks(_ done: @escaping () -> Void) {
        isLeaving = true
        guard let agent else { return stopNode(done) }
        agent.leaveCluster { [self] in stopNode(done) }
    }

    /// Makes the agent look for the leader again.
    func restartSession() {
        hangUp()
        agent?.linkLost()
    }

    /// Whether the leader has registered this node, and answers it.
    var hasSession: Bool { agent?.isActive == true }

    /// Each manager that this node could not dial, with the reason.
    var dialFailures: [String] { identity.managers.compactMap { links.dialFailures[$0.nodeID] } }

    /// Why this node has no session, as far as it can tell.
    var whyLeaderless: String {
        if identity.removed { return Failure.nodeRemoved.message }
        return dialFailures.isEmpty ? "no manager has answered as the leader yet" : dialFailures.joined(separator: "; ")
    }

    var leaderContact: JoinWait.Contact {
        hasSession && manager?.isLed != false ? .made : .missing(why: whyLeaderless, isCutOff: !dialFailures.isEmpty)
    }

    var counts: NodeCounts {
        var counts = manager?.counts ?? NodeCounts()
        counts.started = started
        counts.hasSession = hasSession
        counts.tasks = UInt64(inspectedAgent?.agent.programCount ?? 0)
        counts.diskFreeBytes = parts.environment.files.space(of: state.path)?.free ?? 0
        return counts
    }

    var agentStatus: String { (agent?.status ?? "") + (hasSession ? "" : "; \(whyLeaderless)") }
    /// `nil` before the tasks of an earlier agent are known.
    var inspectedAgent: AgentDriver? { agent?.hasBegun == true ? agent : nil }
}

// MARK: - Links

extension LocalNode: LinksEvents {
    var isManager: Bool { manager != nil }
    func row(of node: NodeID) -> Node? { manager?.store.node(node) }
    var heardLeader: NodeID? { manager?.isLed == true ? manager?.leader : nil }
    var tableIndex: Index { manager?.store.index ?? .zero }
    var tableRoots: [RootTransition] { manager?.store.cluster?.roots ?? [] }
    func unlockRequestKey(of node: NodeID, epoch: UInt32) -> SecretBox? {
        manager?.unlockRequestKey(of: node, epoch: epoch)
    }
    func unlockAsked(by node: NodeID, epoch: UInt32, peer: Peer) {
        manager?.unlockAsked(by: node, epoch: epoch, peer: peer)
    }
    func readmissionAsked(with ticket: Handle, peer: Peer) { manager?.readmissionAsked(with: ticket, peer: peer) }
    func managerTurnedAway(_ manager: CertifiedNode, _ peer: Peer) {
        self.manager?.managerTurnedAway(manager, member: peer.parameters.member)
    }
    func joinToken(_ handle: Handle) -> JoinSecret? { manager?.keys.joinToken(handle, in: manager?.store.cluster) }
    func linkKey(_ epoch: UInt32) -> SecretBox? { manager?.keys.linkKey(epoch) }

    func linkOpened(_ peer: Peer) {
        manager?.linkOpened(peer)
        // A worker dials only for its agent, and may reach a different manager than it expected.
        if peer.node == awaited || manager == nil && awaited != nil { attachSession(peer) }
    }

    func linkClosed(_ peer: Peer) {
        noteGoodbye(of: peer)
        manager?.channelEndClosed(peer)
        if programs === peer { forgetPrograms() }
        if channel === peer {
            channel = nil
            agent?.linkLost()
        }
    }

    private func forgetPrograms() {
        programs = nil
        agent?.lostStreams()
    }

    func frameReceived(_ message: FramedMessage, from peer: Peer) {
        // A manager whose certificate has expired is not trusted to redirect this node to other managers.
        if peer.role == .manager, peer.access != .full, message.type == .redirect { return peer.closeChannel() }
        guard peer.role == .worker else { return router.routeFrame(message, from: peer) }
        let quarantine = parts.environment.quarantine
        let workItem = WorkItem(.listening, peer.node)
        guard !quarantine.omits(workItem) else {
            return peer.closeChannel(Failure(.unavailable, "the manager crashed on this node's messages"))
        }
        quarantine.during(workItem) { router.routeFrame(message, from: peer) }
    }

    func joinerArrived(_ enrol: Enrol, token: Handle, peer: Peer) {
        manager?.joinerArrived(enrol, token: token, peer: peer)
    }

    var hasUsers: Bool { manager?.store.hasUsers == true && !holder.identity.removed }

    func userArrived(_ peer: Peer) {
        guard let manager else { return peer.closeChannel() }
        manager.visits.beginVisit(of: peer) { [weak manager] in FrameRouter(manager: manager).routeFrame($0, from: $1) }
    }

    func userLeft(_ peer: Peer) { manager?.channelEndClosed(peer) }

    private var router: FrameRouter { FrameRouter(manager: manager, agent: agentOfSession, node: self) }

    /// The agent, if a frame for it comes from the manager of its session. An opening chooses the bulk connection in use.
    private func agentOfSession(for frame: FramedMessage, from channel: ChannelEnd) -> AgentDriver? {
        if channel === self.channel, frame.type == .heartbeatAnswer { recordRemoval(false) }
        guard channel.isBulk else { return channel === self.channel ? agent : nil }
        guard channel.node == self.channel?.node else {
            // The agent is between two sessions; the asker may try again.
            if frame.type.isOpening {
                channel.failStream(Failure(.notLeader, "the task's node has no leader yet"), stream: frame.stream)
            }
            return nil
        }
        if frame.type.isOpening, channel !== programs {
            forgetPrograms()
            programs = channel
        }
        return channel === programs ? agent : nil
    }
}

// MARK: - The manager's host

extension LocalNode: ManagerHost {
    func haltProcess(_ failure: Failure) { onFatal(failure) }
    var lacksRoomForKeyring: Bool { writer.lacksRoomForKeyring }

    /// Spares the agent the wait for an answer from the former leader.
    func leaderFound() {
        parts.environment.time.atEndOfTurn { [weak self] in
            guard let self, !isStopped, let heardLeader, heardLeader != channel?.node ?? awaited else { return }
            restartSession()
        }
    }

    func levelRaised(to level: UInt32) {
        guard identity.version < NodeIdentity.version(atLevel: level) else { return }
        holder.identity.version = NodeIdentity.version(atLevel: level)
        writer.saveIdentity()
    }

    var addressBook: AddressBook {
        AddressBook(overrides: peerAddresses) { [links] in links.failedAddresses[$0] }
    }

    func changeKeyring(_ change: @escaping (inout Keyring) -> Void, done: @escaping (SystemError?) -> Void) {
        // A manager's change that is queued behind its demotion is dropped, since it would bring the manager's keys
        // back.
        let member = identity.member
        writer.changeKeyring(
            change,
            if: { [holder] in holder.identity.member == member && !holder.identity.isRoleOutdated(by: holder.keyring) },
            done: done)
    }
}

// MARK: - The agent's link

extension LocalNode: AgentLink {
    func dialManager(_ guess: ManagerAddress) {
        // Asking a manager that is lost would take much of a lease.
        let manager = identity.managers.first { $0.nodeID == heardLeader } ?? guess
        channel = nil
        programs = nil
        // The agent of a promoted node may know only managers that are gone; its own manager knows the present ones.
        let isGone = !identity.managers.contains { $0.nodeID == manager.nodeID }
        if manager.nodeID == identity.nodeID || isGone, let own = self.manager {
            let (near, far) = LocalChannelEnd.pair(
                parts.environment, node: identity.nodeID, address: identity.address, key: holder.nodeKey)
            near.onMessage = { [weak self, weak near] message in
                guard let self, let near else { return }
                FrameRouter(agent: agentOfSession, node: self).routeFrame(message, from: near)
            }
            far.onMessage = { [weak own, weak far] message in
                guard let own, let far else { return }
                FrameRouter(manager: own).routeFrame(message, from: far)
            }
            far.onClosed = { [weak own] in own?.channelEndClosed(far) }
            attachSession(near)
            return
        }
        if let peer = links.peers[manager.nodeID], peer.isOpen { return attachSession(peer) }
        awaited = manager.nodeID
        if self.manager == nil {
            // A demoted manager may still be in its own list.
            guard manager.nodeID != identity.nodeID else {
                return parts.environment.time.atEndOfTurn { [weak self] in self?.dialTimedOut(manager.nodeID) }
            }
            let address = addressBook.bestAddress(of: addressBook.overrides(for: manager) + [manager.address])
            links.dialNode(manager.nodeID, address ?? manager.address) { [weak self] in
                self?.dialTimedOut(manager.nodeID)
            }
        }
        parts.environment.time.after(Self.linkTimeout) { [weak self] in self?.dialTimedOut(manager.nodeID) }
    }

    private func attachSession(_ channel: ChannelEnd) {
        awaited = nil
        self.channel = channel
        // Within a process there is one channel for everything.
        programs = channel is LocalChannelEnd ? channel : nil
        // Never inside the agent's own step.
        parts.environment.time.atEndOfTurn { [weak self, weak channel] in
            guard let self, let channel, channel === self.channel else { return }
            agent?.linkConnected(stream: 0)
        }
    }

    private func dialTimedOut(_ node: NodeID) {
        guard awaited == node, !isStopped else { return }
        awaited = nil
        agent?.linkLost()
    }

    func hangUp() {
        awaited = nil
        let old = channel
        channel = nil
        programs = nil
        // A link between managers carries more than the agent's session.
        if let old, manager == nil || old is LocalChannelEnd { old.closeChannel() }
    }

    func sendFrame(_ type: FrameType, stream: UInt32, flags: FrameFlags, _ body: Bytes) {
        if type == .register, let channel, channel.access != .full { return offerRenewal(over: channel) }
        (type.lane == .bulk ? programs : channel)?.sendFrame(type, stream: stream, flags: flags, body)
    }

    func returnCredit(_ bytes: Int, of stream: UInt32) { programs?.returnCredit(bytes, of: stream) }
    func heldBytes(of stream: UInt32) -> Int { programs?.heldBytes(of: stream) ?? 0 }
    func closeStream(_ stream: UInt32) { programs?.closeStream(stream) }

    func rememberManagers(_ managers: [ManagerAddress]) {
        guard !managers.isEmpty, managers != identity.managers else { return }
        holder.identity.managers = managers
        holder.identity.managersKnownAt = parts.environment.time.wallClock
        writer.saveIdentity()
    }

    func openDelivery(_ value: AssignedValue, done: @escaping (SecretBox?) -> Void) {
        guard let delivery = try? SealedDelivery.decode(value.sealed) else { return done(nil) }
        let destination = Destination(
            clusterID: identity.clusterID, secretID: value.secretID, version: value.version, taskID: value.taskID,
            nodeID: identity.nodeID)
        let key = sealKey
        // Only the manager at the other end of this very link may have sealed it.
        let sender = channel?.remoteKey
        parts.environment.work.job(
            { () -> SecretBox? in
                guard let opened = try? delivery.open(by: key, destination: destination), opened.sender == sender else {
                    return nil
                }
                return opened.value
            }, done: done)
    }
}
