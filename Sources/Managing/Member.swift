import Bytes
import Logging
import Model
import Primitives
import Raft
import Seams
import Segments
import Storage
import Store
import Wire

/// What a member tells the manager that it is part of. On the loop.
package protocol MemberEvents: AnyObject {
    /// Goes out to another member; may be lost.
    func sendRaftMessage(_ message: RaftMessage)
    /// An entry was applied.
    func entryApplied(_ applied: Applied)
    /// The store was replaced by a snapshot.
    func storeRestored()
    func roleChanged(_ role: Consensus.Role, _ term: Term, leader: MemberID)
    /// What carries snapshots to another member, when it is there; `nil`: it can't be reached.
    func openSnapshotChannel(to member: MemberID, _ done: @escaping ((any SnapshotChannel)?) -> Void)
    /// The member can't go on: the process ends with these words.
    func haltProcess(_ failure: Failure)
}

/// A manager's part in consensus, carried out: the cores of consensus and of storage, their threads, the store.
///
/// Effects are carried out in order and never inside each other: what they cause is queued.
package final class Member {
    package private(set) var consensus: Consensus
    package private(set) var persistence: Persistence
    package var store: ReplicatedStore
    package weak var events: (any MemberEvents)?
    /// Where this start found the log or its snapshot damaged; `nil`: nowhere.
    package let damage: RecoveredLog.Place?

    let environment: any Environment
    let logger: Logger
    let identity: LogIdentity
    let keys: LogKeys
    let writer: LogWriter
    let writing: any SerialWorker
    let snapshots: LogFolder
    /// For what a person is told of it.
    let stateDirectory: String
    let snapshotting: any SerialWorker

    /// Events that consensus took so far: while there is no other, it has not changed.
    package private(set) var steps: UInt64 = 0
    private var queue: [Consensus.Event] = []
    private var isStepping = false
    private var isTurnEnding = false
    private(set) var isStopped = false

    /// What storage decided and is still to be carried out.
    private var storageEffects: [Persistence.Effect] = []
    private var isStoring = false

    private var nextContext: UInt64 = 1
    private var proposed: [UInt64: (Result<Applied, Failure>) -> Void] = [:]
    /// What this leader has in its log, by index, until an entry of that index is applied: perhaps another leader's.
    private var waiting: [UInt64: (term: Term, done: (Result<Applied, Failure>) -> Void)] = [:]
    /// The place of the snapshot that each was last said to be sent.
    private var snapshotsTold: [MemberID: Index] = [:]
    private var reads: [UInt64: (Result<Index, Failure>) -> Void] = [:]
    private var changes: [UInt64: (Result<Index, Failure>) -> Void] = [:]

    package private(set) lazy var transfers = SnapshotTransfers(self)
    var hashes: [(index: Index, hash: UInt64)] = []
    /// What the log took on this disk after the last write: whole segments.
    var logBytes: UInt64 = 0

    /// How often consensus ticks.
    static let tick = Persistence.tick
    /// How many hashes of earlier states are kept to be compared with the leader's.
    static let keptHashes = 1024
    /// Writes that may wait for the disk; far above what the core's own bounds allow.
    static let writesBound = 4096
    /// Pieces of work on snapshots that may wait.
    static let snapshotsBound = 2 * SnapshotTransfers.mostPortions

    /// Recovers a member from its folders; synchronous, at the start of the process or of the membership.
    ///
    /// - Parameter hasBegun: whether it was opened before.
    /// - Throws: `Failure` of code `integrity` for a log that can't be used, with the file and the way out.
    package static func open(
        environment: any Environment, logger: Logger, identity: LogIdentity, keys: LogKeys, stateDirectory: String,
        founding: Configuration?, hasBegun: Bool = false, segmentBytes: Int = LogLimits.segmentBytes
    ) throws(Failure) -> Member {
        do throws(LogError) {
            let log = LogFolder(environment.files, "\(stateDirectory)/log")
            let snapshots = LogFolder(environment.files, "\(stateDirectory)/snapshots")
            let recovered = try RecoveredMember.open(
                log, snapshots: snapshots, identity: identity, keys: keys, segmentBytes: segmentBytes,
                founding: founding, hasBegun: hasBegun, random: { environment.makeGenerator() })
            if !hasBegun, recovered.log.configuration == nil, recovered.log.snapshot == nil {
                // The first record is durable before anything else is: from then on a log without any has lost it.
                try recovered.writer.append(
                    LogBatch(hardState: recovered.log.hardState(of: identity.member), configuration: founding))
            }
            return Member(
                environment: environment, logger: logger, identity: identity, keys: keys, recovered: recovered,
                snapshots: snapshots, stateDirectory: stateDirectory, founding: founding)
        } catch {
            throw Failure(logError: error, stateDirectory: stateDirectory)
        }
    }

    private init(
        environment: any Environment, logger: Logger, identity: LogIdentity, keys: LogKeys,
        recovered: RecoveredMember, snapshots: LogFolder, stateDirectory: String, founding: Configuration?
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
        persistence = Persistence(named: log.snapshot)
        var mark = log.snapshot?.place ?? SnapshotMark()
        mark.configuration = log.snapshot?.configuration ?? log.configuration ?? founding ?? Configuration()
        consensus = Consensus(
            id: identity.member, hardState: hardState, snapshot: mark, entries: log.entries, life: log.life,
            known: log.known, seed: environment.time.random())
        writing = environment.work.makeSerial("log", bound: Self.writesBound)
        snapshotting = environment.work.makeSerial("snapshots", bound: Self.snapshotsBound)
        damage = log.damage
        logBytes = UInt64(writer.segmentCount * LogLimits.segmentBytes)
        if let damage {
            logger.error(
                "part of the log is damaged; missing entries will be fetched from the other managers",
                ["file": damage.file, "offset": String(damage.offset)])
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

    /// How long a leader waits after a snapshot that a follower could not take in.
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

    /// Stops; `done` when the log's thread has finished what was queued.
    package func stopMember(_ done: @escaping () -> Void) {
        stepStorage(.closing)
        isStopped = true
        failPending(all: .managerStops)
        snapshotting.finishThread {}
        writing.finishThread(done)
    }

    private func failPending(all failure: Failure) {
        // In the order in which they were asked, so that a run can be repeated.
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

// MARK: - What is asked of it

extension Member {
    var leader: MemberID { consensus.leader }

    /// Proposes a command; `done` when it is applied here, or can't be known to be.
    package func proposeEntry(
        _ proposal: Proposal, sealed: Bytes = Bytes(), done: @escaping (Result<Applied, Failure>) -> Void
    ) {
        var proposal = proposal
        proposal.footprintBytes = StoreLimits.footprintBytes
        let body = proposal.encoded()
        // What is in the log must be applied by every manager, and at every start.
        guard ReplicatedStore.canRead(proposal: body) else {
            return done(.failure(Failure(.invalid, "the request can't be stored: it could not be decoded again")))
        }
        let context = nextContext
        nextContext += 1
        proposed[context] = done
        let offer = Offer(context: context, minLevel: 1, body: body, sealed: sealed)
        step(.propose(offer))
    }

    /// Calls `done` once this store has applied all that was committed when it was asked.
    package func readIndex(_ done: @escaping (Result<Index, Failure>) -> Void) {
        let context = nextContext
        nextContext += 1
        reads[context] = done
        step(.read(context: context))
    }

    package func changeMembers(_ wish: [MemberChange], done: @escaping (Result<Index, Failure>) -> Void) {
        let context = nextContext
        nextContext += 1
        changes[context] = done
        step(.change(wish, note: Bytes(), context: context))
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
        if !isTurnEnding, event != .endTurn {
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

    /// Tells storage what happened.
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

    /// Whether the next leader has it is unknown: who asked asks there, under the same request ID.
    private func giveUpWaiting() {
        let all = waiting
        waiting = [:]
        for index in all.keys.sorted() { all[index]?.done(.failure(Self.deposed)) }
    }

    private static let deposed = Failure(.notLeader, "another manager is now the leader")

    private func applyEntries(_ entries: [Entry]) {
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
                // Another leader's entry may have taken the place of this one's before this one knew of it.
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

    /// Streams the newest snapshot to a follower. Which one that is, and whether this member leads still, is known only when
    /// the channel is open: meanwhile an older one may have gone.
    private func sendSnapshot(to member: MemberID) {
        guard let events else { return snapshotSent(to: member, nil) }
        events.openSnapshotChannel(to: member) { [weak self] channel in
            guard let self else { return }
            guard let channel, !isStopped, consensus.isLeader, let mark = persistence.named else {
                return snapshotSent(to: member, nil)
            }
            // To one that can't take it in it is offered every second.
            if snapshotsTold.updateValue(mark.index, forKey: member) != mark.index {
                logger.info("sending a snapshot", ["to": "\(member)", "index": "\(mark.index)"])
            }
            transfers.sendSnapshot(mark, term: consensus.term, over: channel) { [weak self] isSettled in
                self?.snapshotSent(to: member, isSettled ? mark.index : nil)
            }
        }
    }

    /// A transfer ended, and the follower has all through the index, or `nil`: it is offered another one, a little later.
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
