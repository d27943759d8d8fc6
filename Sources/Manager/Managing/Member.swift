import Applying
import Bytes
import Logging
import Meanings
import Model
import Platform
import Queries
import Raft
import RaftLog
import Storage
import Store
import Wire

/// The events that a member reports to its manager. Called on the loop.
package protocol MemberEvents: AnyObject {
    /// Sends a message to another member; it may be lost.
    func sendRaftMessage(_ message: RaftMessage)
    /// The loop is about to be busy, so the messages sent so far should leave now.
    func flushRaftMessages()
    /// An entry was applied.
    func entryApplied(_ applied: Applied)
    /// The store was replaced by a snapshot.
    func storeRestored()
    func roleChanged(_ role: Consensus.Role, _ term: Term, leader: MemberID)
    /// Provides the channel for snapshots to another member, once it is open; `nil`: the member can't be reached.
    func openSnapshotChannel(to member: MemberID, _ done: @escaping ((any SnapshotChannel)?) -> Void)
    /// Ends the process with this failure, because the member can't continue.
    func haltProcess(_ failure: Failure)
}

extension MemberEvents {
    package func flushRaftMessages() {}
}

/// Drives a manager's part in consensus: the cores of consensus and storage, their threads, and the store.
///
/// Effects are carried out in order and never nested: the events that they cause are queued.
package final class Member {
    package private(set) var consensus: Consensus
    package private(set) var persistence: Persistence
    package var store: ReplicatedStore
    package weak var events: (any MemberEvents)?
    /// Where this start found the log or its snapshot damaged; `nil`: nowhere.
    package let damage: RecoveredLog.FilePosition?

    let environment: any Environment
    let logger: Logger
    let identity: LogIdentity
    var keys: LogKeys
    /// Called when the rotation of the log key that is in progress has finished.
    var turnDone: (() -> Void)?
    /// Whether the rotation of the log key that is under way has met a full disk.
    var lacksRoomForRotation = false
    let writer: LogWriter
    let writing: any SerialWorker
    let snapshots: LogFolder
    /// Used only in messages for people.
    let stateDirectory: String
    let snapshotting: any SerialWorker

    /// The number of events that consensus has taken; while it stays the same, consensus has not changed.
    package private(set) var steps: UInt64 = 0
    private var queue: [Consensus.Event] = []
    private var isStepping = false
    private var isTurnEnding = false
    private(set) var isStopped = false

    /// The effects of storage that are still to be carried out.
    private var storageEffects: [Persistence.Effect] = []
    private var isStoring = false

    private var nextContext: UInt64 = 1
    private var proposed: [UInt64: (Result<Applied, Failure>) -> Void] = [:]
    /// This leader's proposals in the log, by index, until an entry of that index is applied: perhaps another leader's.
    private var waiting: [UInt64: (term: Term, done: (Result<Applied, Failure>) -> Void)] = [:]
    /// The index of the last snapshot whose sending to each member was logged.
    private var loggedSnapshots: [MemberID: Index] = [:]
    private var reads: [UInt64: (Result<Index, Failure>) -> Void] = [:]
    private var changes: [UInt64: (Result<Index, Failure>) -> Void] = [:]

    package private(set) lazy var transfers = SnapshotTransfers(self)
    var hashes: [(index: Index, hash: UInt64)] = []
    /// The log's size on disk after the last write, in whole segments.
    var logBytes: UInt64 = 0
    /// Runs while the log keeps more spare segments than it must.
    var busySparesTimer: (any Timer)?
    /// The batches that were written to the log, and the time that they took.
    var writes: (count: UInt64, time: Duration) = (0, .zero)

    /// How often consensus ticks.
    static let tick = Persistence.tick
    /// How many hashes of earlier states are kept to be compared with the leader's.
    static let keptHashes = 1024
    /// Writes that may wait for the disk; far above what the core's own bounds allow.
    static let writesBound = 4096
    /// Jobs on snapshots that may be queued.
    static let snapshotsBound = 2 * SnapshotTransfers.maxPortions

    /// Recovers a member from its folders; synchronous, at the start of the process or of the membership.
    ///
    /// - Parameters:
    ///   - otherManagers: the names of the managers that the node's identity lists beside itself.
    ///   - hasBegun: whether the log was opened before.
    /// - Throws: `Failure` of code `integrity` for a log that can't be used, with the file and advice.
    package static func open(
        environment: any Environment, logger: Logger, identity: LogIdentity, keys: LogKeys, stateDirectory: String,
        initialConfiguration: Configuration?, otherManagers: [String] = [], hasBegun: Bool = false,
        segmentBytes: Int = LogLimits.segmentBytes
    ) throws(Failure) -> Member {
        do throws(LogError) {
            let log = LogFolder(environment.files, "\(stateDirectory)/log")
            let snapshots = LogFolder(environment.files, "\(stateDirectory)/snapshots")
            let recovered = try RecoveredMember.open(
                log, snapshots: snapshots, identity: identity, keys: keys, segmentBytes: segmentBytes,
                initialConfiguration: initialConfiguration, hasBegun: hasBegun, random: { environment.makeGenerator() })
            if !hasBegun, recovered.log.configuration == nil, recovered.log.snapshot == nil {
                // The first record is durable before anything else: from then on, an empty log means lost data.
                try recovered.writer.append(
                    LogBatch(
                        hardState: recovered.log.hardState(of: identity.member), configuration: initialConfiguration))
            }
            return Member(
                environment: environment, logger: logger, identity: identity, keys: keys, recovered: recovered,
                snapshots: snapshots, stateDirectory: stateDirectory, initialConfiguration: initialConfiguration)
        } catch .lost(let file, let offset) where !otherManagers.isEmpty {
            throw Failure(damaged: file, at: offset, forgetting: otherManagers, stateDirectory: stateDirectory)
        } catch {
            throw Failure(logError: error, stateDirectory: stateDirectory)
        }
    }

    private init(
        environment: any Environment, logger: Logger, identity: LogIdentity, keys: LogKeys,
        recovered: RecoveredMember, snapshots: LogFolder, stateDirectory: String, initialConfiguration: Configuration?
    ) {
        self.environment = environment
        self.logger = logger
        self.identity = identity
        self.keys = keys
        self.snapshots = snapshots
        self.stateDirectory = stateDirectory
        writer = recovered.writer
        store = recovered.store
        let log = recovered.log
        let hardState = log.hardState(of: identity.member)
        persistence = Persistence(named: log.snapshot, leftovers: recovered.leftovers)
        var mark = log.snapshot?.snapshotMark ?? SnapshotMark()
        mark.configuration = log.snapshot?.configuration ?? log.configuration ?? initialConfiguration ?? Configuration()
        consensus = Consensus(
            id: identity.member, hardState: hardState, snapshot: mark, entries: log.entries, life: log.life,
            known: log.known, seed: environment.time.random())
        writing = environment.work.makeSerial("log", bound: Self.writesBound)
        snapshotting = environment.work.makeSerial("snapshots", bound: Self.snapshotsBound)
        damage = log.damage
        logBytes = writer.storedBytes
        if let damage {
            logger.error(
                "part of the log is damaged; missing entries will be fetched from the other managers",
                ["file": damage.file, "offset": String(damage.offset)])
        }
        if let file = recovered.restored {
            logger.error("a snapshot was damaged or missing, and its second copy has replaced it", ["file": file])
        }
        if let rule = store.brokenInvariant() {
            logger.error("the state is inconsistent; using it anyway, but please report this", ["rule": rule])
        }
        if let cut = log.cut {
            logger.warning(
                "an unfinished write at the end of the log was discarded",
                ["file": cut.file, "offset": String(cut.offset)])
        }
    }

    /// How long a leader waits after a failed transfer of a snapshot.
    static let pauseAfterTransfer = Duration.seconds(1)

    /// Begins to tick.
    package func startTicking() {
        scheduleTick()
        step(.endTurn)
    }

    private func scheduleTick() {
        guard !isStopped else { return }
        environment.time.after(Self.tick) { [weak self] in
            self?.step(.tick)
            self?.stepStorage(.tick)
            self?.scheduleTick()
        }
    }

    /// Stops the member; calls `done` when the log's thread has finished its queue.
    package func stopMember(_ done: @escaping () -> Void) {
        stepStorage(.closing)
        isStopped = true
        turnDone = nil
        failPending(all: .managerStops)
        snapshotting.finishThread {}
        writing.finishThread(done)
    }

    private func failPending(all failure: Failure) {
        // In the order of the requests, so that a run can be repeated.
        let all = (proposed, waiting, reads, changes)
        proposed = [:]
        waiting = [:]
        reads = [:]
        changes = [:]
        for key in all.0.keys.sorted() { all.0[key]?(.failure(failure)) }
        for key in all.1.keys.sorted() { all.1[key]?.done(.failure(Self.deposed)) }
        for key in all.2.keys.sorted() { all.2[key]?(.failure(failure)) }
        for key in all.3.keys.sorted() { all.3[key]?(.failure(failure)) }
    }
}

// MARK: - Requests

extension Member {
    var leader: MemberID { consensus.leader }

    /// Proposes a command; calls `done` when it is applied here, is refused, or its outcome can't be known.
    package func proposeEntry(
        _ proposal: Proposal, sealed: Bytes = Bytes(), done: @escaping (Result<Applied, Failure>) -> Void
    ) {
        var proposal = proposal
        proposal.footprintBytes = StoreLimits.footprintBytes
        let body = proposal.encoded()
        // Every manager must be able to apply every entry of the log, at every start.
        guard EntryRules.canRead(proposal: body) else {
            return done(.failure(Failure(.invalid, "the request can't be stored: it could not be decoded again")))
        }
        let context = nextContext
        nextContext += 1
        proposed[context] = done
        let offer = Offer(
            context: context, minLevel: max(store.level, proposal.command?.level ?? 0), body: body, sealed: sealed)
        step(.propose(offer))
    }

    /// Calls `done` once this store has applied everything that was committed at the time of the call.
    package func readIndex(_ done: @escaping (Result<Index, Failure>) -> Void) {
        let context = nextContext
        nextContext += 1
        reads[context] = done
        step(.read(context: context))
    }

    package func changeMembers(_ requested: [MemberChange], done: @escaping (Result<Index, Failure>) -> Void) {
        let context = nextContext
        nextContext += 1
        changes[context] = done
        step(.change(requested, note: Bytes(), context: context))
    }

    package func receiveRaftMessage(_ message: RaftMessage) { step(.received(message)) }
    /// A channel to the member opened.
    package func memberReached(_ member: MemberID) { step(.reached(member)) }
    package func memberUnreachable(_ member: MemberID) { step(.unreachable(member)) }
    package func campaign() { step(.campaign) }
    package func transferLeadership(to member: MemberID?) { step(.transfer(to: member, context: 0)) }
}

// MARK: - Stepping

extension Member {
    func step(_ event: Consensus.Event) {
        guard !isStopped else { return }
        queue.append(event)
        let endsTurn = if case .endTurn = event { true } else { false }
        if !isTurnEnding, !endsTurn {
            isTurnEnding = true
            environment.time.atEndOfTurn { [weak self] in
                self?.isTurnEnding = false
                self?.step(.endTurn)
            }
        }
        guard !isStepping else { return }
        isStepping = true
        while !queue.isEmpty {
            let event = queue.removeFirst()
            var effects: [Consensus.Effect] = []
            steps += 1
            consensus.step(event, effects: &effects)
            for effect in effects { carryOut(effect) }
        }
        isStepping = false
    }

    /// Passes an event to storage, and carries out its effects.
    func stepStorage(_ event: Persistence.Event) {
        guard !isStopped else { return }
        persistence.step(event, &storageEffects)
        guard !isStoring else { return }
        isStoring = true
        while !storageEffects.isEmpty { carryOut(storageEffects.removeFirst()) }
        isStoring = false
    }

    private func carryOut(_ effect: Consensus.Effect) {
        switch effect {
        case .send(let message): events?.sendRaftMessage(message)
        case .persist(let batch): stepStorage(.issued(batch))
        case .apply(let entries): applyEntries(entries)
        case .install(let mark): installSnapshot(mark)
        case .sendSnapshot(let member): sendSnapshot(to: member)
        case .accepted(let context, let index, let term):
            if let done = proposed.removeValue(forKey: context) {
                waiting[index.rawValue] = (term, done)
            } else if let done = changes.removeValue(forKey: context) {
                waiting[index.rawValue] = (term, { done($0.map(\.index)) })
            }
        case .refused(let context, let refusal):
            let failure = Failure(refusal: refusal)
            proposed.removeValue(forKey: context)?(.failure(failure))
            changes.removeValue(forKey: context)?(.failure(failure))
            reads.removeValue(forKey: context)?(.failure(failure))
        case .readable(let context, let index): reads.removeValue(forKey: context)?(.success(index))
        case .compare(let index, let hash): compareStateHash(index, hash)
        case .changed(let role, let term, let leader):
            if role != .leader { giveUpWaiting() }
            events?.roleChanged(role, term, leader: leader)
        case .configured:
            persistence.isAlone = consensus.configuration.isOnlyVoter(consensus.id)
        case .halt(let halt): events?.haltProcess(Failure(halt: halt))
        }
    }

    /// Fails the waiting proposals. The next leader may or may not have them, so callers retry there with the same
    /// request ID.
    private func giveUpWaiting() {
        let all = waiting
        waiting = [:]
        for index in all.keys.sorted() { all[index]?.done(.failure(Self.deposed)) }
    }

    private static let deposed = Failure(.notLeader, "another manager is now the leader")

    private func applyEntries(_ entries: [Entry]) {
        // The other members store and apply while this one does.
        if entries.count >= 4 { events?.flushRaftMessages() }
        var bytes = 0
        for entry in entries {
            bytes += entry.weight
            let applied: Applied
            do throws(StoreError) {
                applied = try store.apply(entry)
            } catch {
                events?.haltProcess(
                    Failure(
                        .integrity, "this manager can't apply entry \(entry.index) of the Raft log", why: "\(error)"))
                return
            }
            events?.entryApplied(applied)
            if let (term, done) = waiting.removeValue(forKey: entry.index.rawValue) {
                // Another leader's entry may have replaced the proposal before this member learned of that leader.
                done(term == entry.term ? .success(applied) : .failure(Self.deposed))
            }
        }
        guard let last = entries.last?.index else { return }
        hashes.append((last, store.stateHash))
        if hashes.count > Self.keptHashes { hashes.removeFirst(Self.keptHashes / 2) }
        step(.applied(last, stateHash: store.stateHash))
        if let every = store.cluster?.spec?.snapshotEntries, every > 0 { persistence.snapshotEntries = every }
        stepStorage(.applied(last, bytes: bytes, weight: store.savedBytes))
    }

    /// Streams the newest snapshot to a follower. The snapshot is chosen, and leadership checked, only once the channel
    /// is open: an older snapshot may be removed meanwhile.
    private func sendSnapshot(to member: MemberID) {
        guard let events else { return snapshotSent(to: member, nil) }
        events.openSnapshotChannel(to: member) { [weak self] channel in
            guard let self else { return }
            guard let channel, !isStopped, consensus.isLeader, let mark = persistence.named else {
                return snapshotSent(to: member, nil)
            }
            // Logged once: a follower that can't store the snapshot is offered it every second.
            if loggedSnapshots.updateValue(mark.index, forKey: member) != mark.index {
                logger.info("sending a snapshot", ["to": "\(member)", "index": "\(mark.index)"])
            }
            transfers.sendSnapshot(mark, term: consensus.term, over: channel) { [weak self] isSettled in
                self?.snapshotSent(to: member, isSettled ? mark.index : nil)
            }
        }
    }

    /// Ends a transfer. The follower has everything through `index`; `nil`: it gets another offer a little later.
    private func snapshotSent(to member: MemberID, _ index: Index?) {
        if let index { return step(.snapshotSent(to: member, index: index)) }
        environment.time.after(Self.pauseAfterTransfer) { [weak self] in
            self?.step(.snapshotSent(to: member, index: nil))
        }
    }

    /// Equal entries make equal stores (S1): a member that differs stops rather than answer.
    private func compareStateHash(_ index: Index, _ hash: UInt64) {
        guard hash != 0, let own = hashes.last(where: { $0.index == index })?.hash, own != hash else { return }
        events?.haltProcess(
            Failure(
                .integrity, "this manager's state differs from the leader's at entry \(index)",
                why: "either this manager or the leader lost data or was started from an old copy",
                try: Failure.wayOfTwo))
    }
}
