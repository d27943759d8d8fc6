import Bytes
import ClientAPI
import Dispatching
import Identity
import Link
import Logging
import Model
import Primitives
import Raft
import Sealing
import Seams
import Segments
import Store
import Wire

/// What a manager needs of the node that it is part of.
protocol ManagerHost: AnyObject {
    /// The process can't go on as it is.
    func haltProcess(_ failure: Failure)
    /// The row of this node, or what the cluster looks like, changed.
    func managersChanged(_ managers: [ManagerAddress])
    /// The managers that this node was told of last, also by others while its own table was behind.
    var knownManagers: [ManagerAddress] { get }
}

/// A manager: its member of consensus, the requests that it answers, and, while it leads, the cluster's duties.
final class Manager {
    let environment: any Environment
    let logger: Logger
    let identity: NodeIdentity
    let state: StateDirectory
    let keys: ManagerKeys
    let links: Links
    let member: Member
    let sizes: LogSizes
    weak var host: (any ManagerHost)?
    /// Whether a founder takes tasks.
    var foundingAvailability = Availability.active
    /// Of the program, for people.
    var version = ""
    /// While this manager leads and has applied all that was committed before.
    var leading: Leading?
    let requests = Requests()
    let relays = Relays()
    let watchers = EventWatchers()
    /// Rows of joining nodes that are proposed and not yet applied: their names are taken.
    var joiners: [Node] = []
    /// While this node is leaving.
    var resignation: OwnRequest?
    /// Backups that clients are being sent.
    var backupsUnderWay = 0
    /// `nil`: this manager stores none by itself.
    var schedule: BackupSchedule?
    /// Whether the keys in memory are also on disk.
    private var isKeyringStored = true
    private var isStopped = false
    /// What this manager knew when it began to lead: as of when it was, and the last member; `nil`: it has met others since.
    private var knownAlone: (time: Timestamp, lastMember: MemberID)?
    /// When a node that should be linked was last dialled.
    private var dialledAt: [NodeID: Moment] = [:]

    init(
        environment: any Environment, logger: Logger, identity: NodeIdentity, keyring: Keyring,
        state: StateDirectory, links: Links, sizes: LogSizes = LogSizes()
    ) throws(Failure) {
        self.environment = environment
        self.logger = logger
        self.identity = identity
        self.state = state
        self.links = links
        self.sizes = sizes
        keys = try ManagerKeys(identity: identity, keyring: keyring)
        guard keyring.logKeys.contains(where: { $0.key != nil }) else {
            throw Failure(.integrity, "the keyring has no log key")
        }
        // Whoever knows no other manager has nobody to wait for, also when its log does not say so any more.
        let knowsOthers = identity.managers.contains { $0.nodeID != identity.nodeID }
        member = try Member.open(
            environment: environment, logger: logger,
            identity: LogIdentity(identity), keys: LogKeys(keyring), stateDirectory: state.path,
            founding: knowsOthers ? nil : Configuration(voters: [identity.member]), hasBegun: identity.hasLog,
            segmentBytes: sizes.segmentBytes)
        member.events = self
    }

    func start() {
        member.startTicking()
        // Alone there is nobody to wait for.
        if member.consensus.configuration.voters == [identity.member] { member.campaign() }
        tend()
        schedule?.scheduleBackup()
    }

    func stop(_ done: @escaping () -> Void) {
        isStopped = true
        schedule?.stopSchedule()
        leading?.stop()
        leading = nil
        member.stopMember(done)
        // Those too that are in the log, and that nobody here will see applied.
        requests.failAll(Failure(.unavailable, "the manager is stopping"))
    }

    var store: ReplicatedStore { member.store }
    var ownRow: Node? { store.node(identity.nodeID) }

    /// The node that leads, as far as this manager knows.
    var leaderNode: NodeID? { store.node(of: member.leader)?.id }

    /// Whether a manager leads that this one knows and hears. One that may not stand remembers a leader that is long gone.
    var isLed: Bool { leaderNode != nil && member.consensus.hearsLeader }

    /// Links to the other managers, and what a leader owes to new ones: looked at a few times a second.
    private func tend() {
        guard !isStopped else { return }
        dialManagers()
        if isLed { links.recheckSuccessors() }
        if member.consensus.configuration.members.count > 1 { knownAlone = nil }
        leadIfReady()
        leading?.tend()
        requests.retry(self)
        environment.time.after(.milliseconds(100)) { [weak self] in self?.tend() }
    }

    /// The lower node ID dials at once; the other end only when that does not happen.
    private func dialManagers() {
        let now = environment.time.now
        var wanted = store.allNodes.filter { $0.role == .manager && $0.id != identity.nodeID }
            .map { (id: $0.id, address: $0.address) }
        if !isLed {
            // The table may be missing, or older than what its agent was told: while this manager was away others may have
            // been replaced, and those that came refuse it nothing, but are not in its table.
            let known = (host?.knownManagers ?? []).filter { known in
                known.nodeID != identity.nodeID && !wanted.contains { $0.id == known.nodeID }
            }
            wanted += known.map { ($0.nodeID, $0.address) }
        }
        for (id, address) in wanted where links.peers[id] == nil && !address.isEmpty && address != identity.address {
            guard let last = dialledAt[id] else {
                dialledAt[id] = now + (identity.nodeID < id ? .zero : .milliseconds(400))
                continue
            }
            // There may be a newer manager than this one knows of.
            guard now >= last, !links.peers.values.contains(where: { $0.role == .manager && $0.address == address })
            else { continue }
            dialledAt[id] = now + .milliseconds(identity.nodeID < id ? 300 : 1500)
            links.dialNode(id, address)
        }
    }
}

// MARK: - What the member says

extension Manager: MemberEvents {
    func sendRaftMessage(_ message: RaftMessage) {
        guard let node = node(of: message.to), let peer = links.peers[node] else {
            return member.memberUnreachable(message.to)
        }
        peer.sendFrame(.raft, message.encoded())
    }

    /// By the table, or, before it is there, by what the peer said of itself when it was let in as a manager.
    private func node(of member: MemberID) -> NodeID? {
        if let row = store.node(of: member) { return row.id }
        return links.peers.first { $0.value.role == .manager && $0.value.parameters.member == member }?.key
    }

    func entryApplied(_ applied: Applied) {
        var tasksOf: [NodeID] = []
        var needsPlan = false
        for change in applied.changes {
            switch change.object {
            case .task:
                if change.node != .none { tasksOf.append(change.node) }
                needsPlan = true
            case .secret(let id): leading?.step(.secretChanged(id))
            case .config(let id):
                // Told with the rest below: what changes together is shown together.
                if leading != nil { tasksOf += store.tasks(using: id).map(\.nodeID) }
            case .service: needsPlan = true
            case .node(let id):
                needsPlan = true
                // One that is back is sent its tasks now.
                tasksOf.append(id)
                links.recheck(id)
                managersChanged()
            case .cluster: break
            }
        }
        if !tasksOf.isEmpty { leading?.step(.changed(tasksOf)) }
        if needsPlan { leading?.replan() }
        leadIfReady()
        watchers.changed(self)
    }

    func storeRestored() { managersChanged() }

    /// What is applied again after a start, or is from before this node joined, is older than what it knows.
    private func managersChanged() {
        guard member.leader != .none, store.node(identity.nodeID) != nil else { return }
        host?.managersChanged(store.managerAddresses)
    }

    func roleChanged(_ role: Consensus.Role, _ term: Term, leader: MemberID) {
        if role == .leader {
            logger.info("member \(identity.member) leads term \(term)", ["term": "\(term)"])
        } else if leading != nil {
            logger.info("member \(identity.member) no longer leads", ["term": "\(term)"])
            leading?.stop()
            leading = nil
        }
        requests.changed(leader: leaderNode ?? .none)
        leadIfReady()
    }

    /// Duties begin once an entry of this term is committed and applied: then the store is up to date.
    private func leadIfReady() {
        let consensus = member.consensus
        guard leading == nil, !isStopped, consensus.hasCommittedOwnTerm, store.term == consensus.term else { return }
        // One that was started from a copy of its state gets them from another leader.
        guard keys.cluster != nil else { return member.transferLeadership(to: nil) }
        knownAlone = store.cluster.map { (store.time, $0.lastMember) }
        leading = Leading(self)
        leading?.start()
    }

    /// A manager of this cluster came that is not in the table, and was not let in.
    ///
    /// Where it joined after all that this one knew when it began to lead alone, this one was started from a copy of its
    /// state from before others joined. It would lead a second cluster, and lose all that it is told. Members' numbers only
    /// grow; clocks may have been set, but what they said is signed.
    func turnedAway(_ other: CertifiedNode, _ member: MemberID) {
        guard let knownAlone, member > knownAlone.lastMember, other.issuedAt > knownAlone.time.seconds,
            ReplicatedStore.areOfSameFounding(member, identity.member)
        else { return }
        haltProcess(
            Failure(
                .integrity, "this manager was started from an old copy of its state",
                why: "manager \(other.nodeID.short) joined later and is missing from that copy",
                try: """
                    keep this daemon stopped. If the others have a leader, move \(state.path) away and join this manager again. \
                    If not, their state is still newer: on the one with the most recent log, run conclaved recover \
                    --force-new-cluster; then join this manager to it
                    """))
    }

    func openSnapshotChannel(to member: MemberID, _ done: @escaping ((any SnapshotChannel)?) -> Void) {
        guard let node = node(of: member), let peer = links.peers[node] else { return done(nil) }
        peer.openBulkPort { done($0) }
    }

    func haltProcess(_ failure: Failure) { host?.haltProcess(failure) }
}

// MARK: - Frames from other nodes

extension Manager {
    /// A frame of a linked node that concerns this manager; `false`: it does not.
    func received(_ message: FramedMessage, from port: Port) -> Bool {
        switch message.type {
        case .raft:
            guard port.role == .manager, let raft = try? RaftMessage.decode(message.body), raft.to == identity.member,
                isMember(raft.from, port)
            else { return true }
            member.receiveRaftMessage(raft)
        case .snapshotOffer:
            guard port.role == .manager, let offer = try? SnapshotOffer.decode(message.body), let from = id(of: port)
            else { return true }
            member.transfers.receiveOffer(offer, from: from, port, message.stream)
        case .snapshotChunk:
            guard port.role == .manager, let chunk = try? SnapshotChunk.decode(message.body) else { return true }
            let (count, stream) = (message.body.count, message.stream)
            member.transfers.receiveChunk(chunk, port, stream) { [weak port] in port?.returnCredit(count, of: stream) }
        case .snapshotAnswer:
            guard port.role == .manager, let answer = try? SnapshotAnswer.decode(message.body) else { return true }
            member.transfers.receiveAnswer(answer, port, message.stream)
        case .register, .heartbeat, .assignmentApplied, .reportTasks: session(message, from: port)
        case .request: requests.receive(message, from: port, self)
        case .reply: requests.received(message, from: port, self)
        case .execStart: return start(.exec, message, from: port)
        case .logsStart: return start(.logs, message, from: port)
        case .getUsage: return start(.usage, message, from: port)
        case .execInput, .execOutput, .execResize, .execSignal, .execExit, .logsSource, .logsChunk, .logsEnd,
            .taskUsage, .failure:
            if relays.relay(message, from: port) { return true }
            // Or its sender could not read a snapshot to its end, or its receiver has too much to do.
            if message.type == .failure, port.isBulk { member.transfers.streamsClosed(port, stream: message.stream) }
            return false
        case .clusterKeys: clusterKeys(message, from: port)
        case .clusterKeysStored:
            guard let stored = try? ClusterKeysStored.decode(message.body), stored.nodeID == port.node else {
                return true
            }
            leading?.keysStored(stored)
        default: return false
        }
        return true
    }

    /// A stream that another manager asks this one for; `false`: the leader opens it to this node's agent.
    private func start(_ kind: Relays.Kind, _ message: FramedMessage, from port: Port) -> Bool {
        guard port.role == .manager, let opening = try? Relays.Opening(kind, decoding: message.body),
            opening.taskID == .none
        else { return false }
        relays.start(opening, from: port, stream: message.stream, self)
        return true
    }

    private func id(of port: Port) -> MemberID? {
        (port as? Peer)?.parameters.member ?? store.node(port.node)?.member
    }

    /// A message of consensus counts only when it comes over its sender's own channel.
    private func isMember(_ member: MemberID, _ port: Port) -> Bool {
        if let row = store.node(port.node) { return row.member == member }
        return (port as? Peer)?.parameters.member == member
    }

    /// Another manager hears first how far its log once was: one that was started from an old copy knows it by that.
    func opened(_ peer: Peer) {
        guard peer.role == .manager, let id = id(of: peer), id != .none else { return }
        member.memberReached(id)
    }

    func closed(_ port: Port) {
        relays.closed(port)
        member.transfers.streamsClosed(port)
        if port.isBulk { return }
        leading?.closed(port)
        requests.closed(port, self)
        if let row = store.node(port.node), row.member != .none { member.memberUnreachable(row.member) }
    }

    private func session(_ message: FramedMessage, from port: Port) {
        guard let leading else {
            var redirect = Redirect()
            // A manager that knows no leader may be behind: it tells nobody who the managers are.
            if let leader = leaderNode {
                redirect.managers = store.managerAddresses
                redirect.leader = redirect.managers.first { $0.nodeID == leader && leader != identity.nodeID }
            }
            return port.sendFrame(.redirect, redirect.encoded())
        }
        // Also of a manager's agent, whose link stays open for consensus.
        environment.caution.performUnlessOmitted(Duty(.listening, port.node)) { leading.session(message, from: port) }
    }

    /// The leader hands over the cluster's keys: they are on disk before they are acknowledged.
    private func clusterKeys(_ message: FramedMessage, from port: Port) {
        guard port.role == .manager, let sent = try? ClusterKeys.decode(message.body), sent.nodeID == identity.nodeID,
            let sender = (port as? Peer)?.remoteKey,
            let cluster = try? ClusterKeyring(
                opening: sent.sealed, by: keys.nodeKey, nodeID: identity.nodeID, clusterID: identity.clusterID,
                sender: sender)
        else { return logger.warning("the received cluster keys can't be opened") }
        let commitment = cluster.commitment.bytes
        if keys.cluster?.commitment != cluster.commitment || !isKeyringStored {
            let keyring = keys.adoptClusterKeys(cluster)
            isKeyringStored = false
            do throws(SystemError) {
                try state.save(keyring)
            } catch {
                return logger.error("the keyring can't be written: \(error)")
            }
            isKeyringStored = true
            logger.info("the cluster's keys were received")
        }
        var stored = ClusterKeysStored()
        stored.nodeID = identity.nodeID
        stored.commitment = commitment
        port.sendFrame(.clusterKeysStored, stored.encoded())
    }
}
