import Audit
import Bytes
import ClientAPI
import Identity
import KeyManagement
import Logging
import ManagerState
import Meanings
import Membership
import Model
import Platform
import Raft
import RaftLog
import Relaying
import Sealing
import Store
import Transport
import Wire

/// The node that a manager is part of.
package protocol ManagerHost: AnyObject {
    /// The addresses at which other managers may be.
    var addressBook: AddressBook { get }
    /// Whether the last write of the keyring failed for lack of space.
    var lacksRoomForKeyring: Bool { get }
    func rememberManagers(_ managers: [ManagerAddress])
    /// Consensus has named a leader.
    func leaderFound()
    /// Changes the keyring, on disk first and then in the holder. `done` is not called once the manager has lost its role.
    func changeKeyring(_ change: @escaping (inout Keyring) -> Void, done: @escaping (SystemError?) -> Void)
    /// The cluster works at a level that earlier versions can't read.
    func levelRaised(to level: UInt32)
    /// Ends the process, which can't continue.
    func haltProcess(_ failure: Failure)
}

/// A manager: carries out the effects of its cores, and is the `ManagerView` that they read.
///
/// Each core has an extension with one function that steps it and one `switch` over its effects.
package final class Manager {
    package let keys: ManagerKeys
    package let member: Member
    /// `nil`: every hook fails.
    package var hooks: (any Hooks)?
    /// `nil`: this host runs no containers.
    package var images: (any ImageKeeper)?
    package weak var host: (any ManagerHost)?
    /// The availability that a founder's first row gets, and the cluster's first settings.
    package var bootstrapAvailability = Availability.active
    package var bootstrapSpec = ClusterSpec()
    package var unlocking: PeerUnlocking
    /// Exists while this manager leads and has applied everything that was committed before.
    package private(set) var leadership: Leadership?
    let environment: any Environment
    let logger: Logger
    let links: Links
    let stateDirectory: String
    let sizes: LogSizes
    /// The program's version, for people.
    let version: String

    var requests: RequestTracker
    var relays = Relays()
    var watchers = EventWatchers()
    var enrolment: Enrolment
    var purge: Purge
    private(set) var eventLogger: EventLogger
    var isPurgeDelayLogged = false
    private var dialler = ManagerDialler()
    var recorder = AccessRecorder()
    private(set) lazy var tokens = TokenVerifier(environment.time)
    package private(set) lazy var visits = UserVisits(self)
    private(set) lazy var leaderlessMessenger = Messenger(self)
    private(set) lazy var zoneFiles = ZoneFiles(environment.files)

    let requestEffects = EffectQueue<RequestTracker.Effect>()
    let relayEffects = EffectQueue<Relays.Effect>()
    private(set) lazy var requestAlarm = Alarm(
        environment.time, wake: { [unowned self] in stepRequests(.tick) }, endTurn: { [unowned self] in sealValues() })
    private(set) lazy var relayAlarm = Alarm(
        environment.time, wake: { [unowned self] in stepRelays(.wake) },
        endTurn: { [unowned self] in stepRelays(.turnEnded) })
    private(set) lazy var watcherAlarm = Alarm(environment.time, wake: { [unowned self] in stepWatchers(.wake) })
    private lazy var purgeAlarm = Alarm(environment.time, wake: {}, endTurn: { [unowned self] in stepPurge(.tick) })
    private lazy var tickAlarm = Alarm(environment.time, wake: { [unowned self] in tickCores() })

    /// The open channels that cores may name.
    private(set) var channelEnds: [ChannelID: ChannelEnd] = [:]
    /// The values of this turn that wait to be sealed.
    var unsealed: [(number: RequestTracker.Number, plan: RequestPlanner.Planned)] = []
    /// The number of backups being sent to clients.
    var backupsUnderWay = 0
    private var schedule: BackupSchedule?
    var automaticBackups: AutomaticBackups?
    /// The channel on which this node's own agent last spoke.
    var ownAgentChannel: ChannelEnd?
    /// The commitment that came with the last keys from a leader, once they are on disk.
    var storedCommitment = Bytes()
    /// Whether the leader's own lock policy is being written.
    var isStoringLock = false
    /// The managers whose last report in this term named a full disk; a leader needs that before its work can begin.
    var reportedFull: Set<NodeID> = []
    /// The leader that was last sent `ClusterKeysStored`, and when.
    var lastKeyReport: (channel: ChannelID, at: Moment)?
    /// Whether the entry that raises an earlier release's store is on its way.
    var isRaisingOlderStore = false
    /// Since when this manager has been elected without all of the cluster's keys.
    private var lacksKeysSince: Moment?
    private(set) var isStopped = false
    /// The store's time, index and last member when this manager began to lead; `nil`: it has had other members since.
    private var knownAlone: (time: Timestamp, index: Index, lastMember: MemberID)?

    /// How often the leader's work is checked against the state, and waiting requests are retried.
    private static let tickInterval = Duration.milliseconds(100)
    /// The time that a new leader usually needs to commit its first entry; waiting requests are retried after it.
    private static let openingTime = Duration.milliseconds(10)
    /// Short enough to leave the node most of its lease for the restart.
    private static let handoverLimit = Duration.seconds(1)

    /// Recovers the member from the state directory.
    ///
    /// - Parameter backups: `nil`: this manager has no schedule of backups.
    /// - Throws: `Failure` of code `integrity` for a keyring or a log that can't be used.
    package init(
        environment: any Environment, logger: Logger, holder: KeyHolder, stateDirectory: String,
        links: Links, version: String = "", sizes: LogSizes = LogSizes(), backups: BackupPlan? = nil
    ) throws(Failure) {
        self.environment = environment
        self.logger = logger
        self.stateDirectory = stateDirectory
        self.links = links
        self.version = version
        self.sizes = sizes
        requests = RequestTracker(generator: environment.makeGenerator())
        enrolment = Enrolment(generator: environment.makeGenerator())
        purge = Purge(generator: environment.makeGenerator())
        unlocking = PeerUnlocking(at: environment.time.now)
        keys = ManagerKeys(holder)
        let identity = holder.identity
        let keyring = holder.keyring
        guard keyring.logKeys.contains(where: { $0.key != nil }) else {
            throw Failure(.integrity, "the keyring has no log key")
        }
        // A manager that knows no other manager waits for none, even if its log has lost the configuration.
        let others = identity.otherManagers.map(\.shownName).sorted()
        member = try Member.open(
            environment: environment, logger: logger, identity: LogIdentity(identity), keys: LogKeys(keyring),
            stateDirectory: stateDirectory,
            initialConfiguration: others.isEmpty ? Configuration(voters: [identity.member]) : nil,
            otherManagers: others, hasBegun: identity.hasLog, segmentBytes: sizes.segmentBytes)
        eventLogger = EventLogger(after: member.consensus.last, at: environment.time.now)
        member.events = self
        schedule = backups.map { BackupSchedule(self, $0) }
    }

    package func startManager() {
        member.startTicking()
        if isLastManager { member.campaign() }
        tickCores()
        schedule?.startSchedule()
    }

    /// Replaces the schedule of backups; `nil`: there is none from now on. A failed backup is tried again at once.
    package func scheduleBackups(_ plan: BackupPlan?) {
        guard !isStopped, plan != schedule?.plan || schedule?.isRestingAfterFailure == true else { return }
        schedule?.stopSchedule()
        schedule = plan.map { BackupSchedule(self, $0) }
        schedule?.startSchedule()
    }

    /// Lets another manager lead before this one stops, which spares the cluster an election's timeout.
    ///
    /// - Parameter done: called once another leads, or none can, and after `handoverLimit` at the latest.
    package func handOver(_ done: @escaping () -> Void) {
        guard member.consensus.hasSuccessor else { return done() }
        logger.info("handing over leadership: this manager is stopping")
        member.transferLeadership(to: nil)
        awaitSuccessor(until: now + Self.handoverLimit, done)
    }

    private func awaitSuccessor(until deadline: Moment, _ done: @escaping () -> Void) {
        guard [.none, identity.member].contains(member.leader), now < deadline else { return done() }
        environment.time.after(.milliseconds(10)) { [self] in awaitSuccessor(until: deadline, done) }
    }

    /// - Parameter done: called when the log's thread has finished.
    package func stopManager(_ done: @escaping () -> Void) {
        isStopped = true
        schedule?.stopSchedule()
        automaticBackups?.stopBackups()
        stopLeading()
        member.stopMember(done)
        stepRequests(.stopping)
    }

    /// Ends the streams of this socket's clients, because the node goes on without its manager.
    package func dismissClients() {
        for number in channelEnds.keys.sorted() where channelEnds[number]?.sender == .client {
            channelEnds[number]?.closeChannel(Failure(.unavailable, "this node is no longer a manager"))
        }
    }

    private func tickCores() {
        guard !isStopped else { return }
        tickAlarm.wakeAt(now + Self.tickInterval)
        let linked = links.managerPeers.map(\.address)
        let book = host?.addressBook ?? AddressBook()
        for manager in dialler.dueManagers(remembered: identity.managers, linkedAddresses: linked, book: book, self) {
            links.dialNode(manager.nodeID, manager.address)
        }
        links.recheckProvisional()
        tickKeys()
        if members.members.count > 1 { knownAlone = nil }
        leadIfReady()
        leadership?.tickDuties()
        watchForLeader()
        schedule?.noticeClockJump()
        automaticBackups?.tickBackups()
        visits.tickVisits()
        zoneFiles.tickZones(at: now, logger: logger)
        stepRequests(.tick)
        let consensus = member.consensus
        let silent = consensus.members.filter {
            consensus.isLeader && $0.id != consensus.id && $0.silence >= consensus.settings.electionTicks
        }
        stepEventLogger(.tick(silent: silent.compactMap { store.nodeID(of: $0.id) }))
    }

    func stepEventLogger(_ event: EventLogger.Event) {
        for line in eventLogger.step(event, self) { logger.write(line) }
    }

    /// Runs work that may examine every task, on copies of the state. In a large cluster that would keep consensus waiting,
    /// so another thread does it.
    func examineTasks<Found: Sendable>(_ work: @escaping @Sendable () -> Found, done: @escaping (Found) -> Void) {
        if store.tasks.count > sizes.tasksOnLoop { environment.work.job(work, done: done) } else { done(work()) }
    }

    /// The leader's work begins once an entry of its term is committed and applied: then the store is up to date.
    func leadIfReady() {
        guard leadership == nil, !isStopped, member.consensus.hasCommittedOwnTerm, store.term == member.consensus.term
        else { return lacksKeysSince = nil }
        // A manager that was started from an old copy of its state gets the keys from another leader.
        guard keys.cluster != nil else { return member.transferLeadership(to: nil) }
        // A majority has stored each key, but this manager need not be among it.
        guard keys.holds(store.cluster?.neededKeys ?? []) else {
            let since = lacksKeysSince ?? now
            if lacksKeysSince == nil { askForKeys() }
            lacksKeysSince = now - since < .seconds(1) ? since : nil
            if lacksKeysSince == nil { member.transferLeadership(to: nil) }
            return
        }
        guard !hasOlderStore else { return raiseOlderStore() }
        knownAlone = store.cluster.map { (store.time, store.index, $0.lastMember) }
        leadership = Leadership(self)
        leadership?.startLeading()
        requestAlarm.wakeAt(now)
    }

    private func stopLeading() {
        leadership?.stopLeading()
        leadership = nil
    }
}

// MARK: - Channels

extension Manager {
    /// Lets the cores name a channel until it closes.
    func registerChannelEnd(_ channelEnd: ChannelEnd) {
        if channelEnd.isOpen, channelEnds[channelEnd.number] == nil { channelEnds[channelEnd.number] = channelEnd }
    }

    package func linkOpened(_ peer: Peer) {
        registerChannelEnd(peer)
        if let proven = peer.provenCredential { leadership?.stepRenewals(.linked(peer.node, with: proven.serial)) }
        guard peer.role == .manager else { return }
        // The other manager first learns how far its log once reached: that exposes a start from an old copy.
        if peer.parameters.member != .none { member.memberReached(peer.parameters.member) }
    }

    package func channelEndClosed(_ channelEnd: ChannelEnd) {
        channelEnds[channelEnd.number] = nil
        visits.endVisit(of: channelEnd)
        if channelEnd === ownAgentChannel { ownAgentChannel = nil }
        stepRelays(.channelClosed(channelEnd.number))
        member.transfers.streamsClosed(channelEnd)
        if channelEnd.isBulk { return }
        leadership?.channelEndClosed(channelEnd)
        stepRequests(.channelClosed(channelEnd.number))
        if let row = store.node(channelEnd.node), row.member != .none { member.memberUnreachable(row.member) }
    }

    /// A manager of this cluster that has no row here was refused.
    ///
    /// If it joined after everything that this manager knew when it began to lead alone, this manager was started from
    /// an old copy of its state. It would lead a second cluster, and lose every change made there. Member numbers only
    /// grow, and the certificate's time and entry are signed. Its time has only whole seconds.
    package func managerTurnedAway(_ other: CertifiedNode, member: MemberID) {
        guard let knownAlone, member > knownAlone.lastMember,
            other.issuedAt > knownAlone.time.seconds || other.revision > knownAlone.index,
            ReplicatedStore.areOfSameBootstrap(member, identity.member)
        else { return }
        haltProcess(Failure(missing: other.nodeID, fromCopy: stateDirectory))
    }

    /// A member's link, found by the node table or, until the table has the member, by the peer's own claim.
    private func peer(of member: MemberID) -> Peer? {
        if let node = store.nodeID(of: member) { return links.peers[node].flatMap { $0.role == .manager ? $0 : nil } }
        return links.managerPeers.first { $0.parameters.member == member }
    }
}

// MARK: - The member's events

extension Manager: MemberEvents {
    package func sendRaftMessage(_ message: RaftMessage) {
        guard let peer = peer(of: message.to) else { return member.memberUnreachable(message.to) }
        // An append that only carries the commit index would wake the follower, and its answer the leader, between two
        // writes.
        if message.kind == .append, message.entries.isEmpty, message.commit >= message.index {
            return peer.sendFrameUnhurried(.raft, message.encoded())
        }
        peer.sendFrame(.raft, message.encoded())
    }

    package func flushRaftMessages() { for other in members.members { peer(of: other)?.flushNow() } }

    package func openSnapshotChannel(to member: MemberID, _ done: @escaping ((any SnapshotChannel)?) -> Void) {
        guard let peer = peer(of: member) else { return done(nil) }
        peer.openBulkChannel { done($0) }
    }

    package func entryApplied(_ applied: Applied) {
        var hasNodeChanged = false
        for change in applied.changes {
            guard case .node(let node) = change.object else { continue }
            links.recheck(node)
            hasNodeChanged = true
        }
        if hasNodeChanged { rememberManagers() }
        if store.level > FeatureLevel.lowest { host?.levelRaised(to: store.level) }
        stepEventLogger(.applied(applied))
        leadership?.storeChanged(applied.changes)
        schedule?.storeChanged()
        automaticBackups?.storeChanged(applied.changes)
        purgeAlarm.awaitEndOfTurn()
        leadIfReady()
        visits.storeChanged()
        stepWatchers(.storeChanged)
    }

    package func storeRestored() {
        if store.level > FeatureLevel.lowest { host?.levelRaised(to: store.level) }
        links.recheckAll()
        visits.recheckVisits()
        rememberManagers()
        schedule?.storeChanged()
        automaticBackups?.storeChanged(nil)
        stepWatchers(.storeChanged)
    }

    /// Skips entries that are replayed after a start or predate this node's join: they are older than its own list.
    private func rememberManagers() {
        guard member.leader != .none, store.node(identity.nodeID) != nil else { return }
        let managers = store.managerAddresses
        if managers.listedAt >= identity.managers.listedAt { host?.rememberManagers(managers) }
    }

    package func roleChanged(_ role: Consensus.Role, _ term: Term, leader: MemberID) {
        if role == .leader {
            logger.info("member \(identity.member) leads term \(term)", ["term": "\(term)"])
        } else if leadership != nil {
            logger.info("member \(identity.member) no longer leads", ["term": "\(term)"])
            stopLeading()
        }
        reportedFull = []
        stepRequests(.leaderChanged)
        if leader != .none {
            requestAlarm.wakeAt(now + Self.openingTime)
            host?.leaderFound()
        }
        leadIfReady()
    }

    package func haltProcess(_ failure: Failure) { host?.haltProcess(failure) }
}
