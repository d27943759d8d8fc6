import Bytes
import Model

/// One member's part in agreeing on the log: elections, replication, membership, reads. Entries are opaque.
///
///     follower ──timeout──▶ preCandidate ──quorum──▶ candidate ──quorum──▶ leader
///        ▲                       │                        │                  │
///        └───────────────────────┴── higher term, lost ───┴── silent quorum ─┘
///
/// The rules are Raft's, with three additions that are always on: pre-votes, a leader that steps down when its quorum
/// is silent, and followers that ignore candidates while they hear a leader. Configurations take effect when they are
/// appended; a truncation rolls them back. Storage is asynchronous: a message that must wait for a write travels inside
/// that write's batch.
///
/// The driver delivers events in any number and ends the turn with `endTurn`; effects are carried out in order.
/// Invariants, by their names in `Contributors/Invariants.md`: R1 one leader per term · R2 votes durable before sent ·
/// R3 log matching · R4 applied ≤ commit ≤ last, never back · R5 committed entries in every later leader ·
/// R6 a leader counts itself only once durable · R7 it counts only for its own term · R8 one change at a time ·
/// R9 the log has no gaps and its terms never fall · R10 batches complete in order · R11 the window's bytes are
/// those in flight · R12 match < next, match ≤ last · R13 the configuration in force is the newest in the log ·
/// R14 a member that lost entries does not campaign.
package struct Consensus: Sendable {
    package let id: MemberID
    package let settings: Settings
    package internal(set) var role = Role.follower
    package internal(set) var term: Term
    package internal(set) var vote: MemberID
    package internal(set) var leader = MemberID.none
    package internal(set) var commit: Index
    package internal(set) var applied: Index
    var log: EntryLog
    /// The configurations, each with the index from which it is in force; the first is the snapshot's. Never empty.
    var configurations: [(index: Index, value: Configuration)]
    package internal(set) var isHalted = false

    // Recovery.
    /// How far the log once went, if part of it is lost; `nil`: nothing is lost.
    package internal(set) var doubt: LogPosition?
    /// Counts the starts of this member's storage, to distinguish messages sent before a start from those sent after.
    package internal(set) var life: UInt64
    /// Each member's committed position, by ascending member ID; sent to that member in reminders.
    package internal(set) var known: [(member: MemberID, position: LogPosition)]
    /// Whether the local disk has room for entries.
    package internal(set) var hasRoom = true

    // Time and chance.
    var random: SplitMix
    /// Ticks since the leader was heard, the candidacy began, or, at the leader, the quorum was checked.
    var elapsed: UInt64 = 0
    var timeout: UInt64 = 0
    var heartbeatElapsed: UInt64 = 0
    var votes: [(member: MemberID, yes: Bool)] = []
    /// At a pre-candidate: the votes of its candidacy in this term, which timed out and which a late vote resumes.
    var shelvedVotes: [(member: MemberID, yes: Bool)] = []
    var isReceivingSnapshot = false

    // Leader state.
    var progress: [Progress] = []
    /// The index of the first entry of this leader's term.
    var opening = Index.zero
    /// The last term that this member led since it started, if its log still has all that it had then.
    var led = Term.zero
    var uncommittedBytes = 0
    var successor: (member: MemberID, elapsed: UInt64)?

    // Storage.
    var pending = Batch(id: 1, hardState: nil, snapshot: nil, truncateAfter: nil, entries: [], messages: [])
    var isHardStateDirty = false
    var storedCommit: Index
    var tickets: [Ticket] = []
    /// The weight of the entries in `tickets`, in bytes.
    var unstoredBytes = 0
    /// The last index that was handed to storage.
    var issued: Index
    /// The last position up to which the log on disk equals the log in memory.
    package internal(set) var durablePosition: LogPosition
    /// The term that is on disk.
    package internal(set) var durableTerm: Term

    // Apply.
    var handed: Index
    var handedOut: [(last: Index, bytes: Int)] = []
    var handedBytes = 0
    var stateHash: (index: Index, hash: UInt64) = (.zero, 0)

    var reads: Reads
    var reported: (role: Role, term: Term, leader: MemberID)
    var reportedConfiguration: Index?

    /// A batch on its way to the disk.
    struct Ticket: Sendable {
        let id: UInt64
        let term: Term
        var last: LogPosition
        /// The weight of its entries, in bytes.
        let bytes: Int
    }

    /// Creates a member from the contents of its disk; a new cluster's first member starts from an empty log.
    ///
    /// - Parameters:
    ///   - snapshot: the position and configuration of the snapshot that the store was loaded from; index 0 if none.
    ///   - entries: the log, without gaps; may begin before the snapshot's end.
    ///   - life: greater than at any earlier start, and durable.
    ///   - known: the last stored value of `known`.
    package init(
        id: MemberID, settings: Settings = Settings(), hardState: HardState, snapshot: SnapshotMark,
        entries: [Entry] = [], life: UInt64 = 1, known: [MemberID: LogPosition] = [:], seed: UInt64
    ) {
        self.id = id
        self.settings = settings
        self.life = life
        self.known = known.map { (member: $0.key, position: $0.value) }.sorted { $0.member < $1.member }
        term = hardState.term
        durableTerm = hardState.term
        vote = hardState.vote
        doubt = hardState.doubt
        log = EntryLog(base: snapshot.index, term: snapshot.term)
        configurations = [(snapshot.index, snapshot.configuration ?? Configuration())]
        commit = .zero
        storedCommit = .zero
        applied = snapshot.index
        handed = snapshot.index
        issued = snapshot.index
        durablePosition = LogPosition(term: snapshot.term, index: snapshot.index)
        random = SplitMix(seed: seed)
        reads = Reads(number: random.next() >> 2)
        reported = (.follower, hardState.term, .none)

        // A crash between a snapshot and its mark leaves an older log, which is dropped if it contradicts the snapshot.
        let covered = entries.first { $0.index == snapshot.index }
        let joins = entries.first.map { $0.index <= snapshot.index.next } ?? true
        let reaches = entries.last.map { $0.index >= snapshot.index } ?? true
        if joins, reaches, covered.map({ $0.term == snapshot.term }) ?? true {
            for entry in entries where entry.index > snapshot.index {
                log.append(entry)
                if let configuration = entry.configuration { configurations.append((entry.index, configuration)) }
            }
        } else {
            pending.snapshot = snapshot
        }
        // An empty log may begin at an older index: the power failed after a snapshot was stored but before its mark.
        if entries.isEmpty, snapshot.index > .zero { pending.snapshot = snapshot }
        issued = log.last
        durablePosition = position
        // A torn batch may have lost the entries after its hard state, so the stored commit may be past the log's end.
        commit = max(snapshot.index, min(hardState.commit, log.last))
        storedCommit = commit
        reconcileTermAndDoubt()
        drawTimeout()
    }

    /// Reconciles term and doubt with the log on disk and with this member's known position.
    private mutating func reconcileTermAndDoubt() {
        if log.lastTerm > term {
            // A snapshot of a later term arrived, and the power failed before that term was stored. The vote is
            // unspent: a vote is on disk before anyone hears of it (R2), so none was cast in a term that the disk does
            // not know. Only a disk that lost data may have known the term; then the vote counts as cast for this
            // member.
            term = log.lastTerm
            vote = doubt == nil ? .none : id
            isHardStateDirty = true
        }
        // An only voter has no peer to recover lost entries from: its storage has already checked that disk.
        if let slot = known.firstIndex(where: { $0.member == id }), !configuration.isOnlyVoter(id) {
            let own = known[slot].position
            if own > max(position, doubt ?? LogPosition()) {
                if own.term > term {
                    term = own.term
                    vote = .none
                }
                raiseDoubt(upTo: own)
            }
        }
        endDoubt()
    }

    /// Takes one event and appends its consequences to `effects`.
    package mutating func step(_ event: consuming Event, effects: inout [Effect]) {
        if isHalted { return }
        // A snapshot mark left pending by `init` is issued alone, before anything joins its batch.
        if pending.snapshot != nil { issueBatch(&effects) }
        switch consume event {
        case .tick: tickTimers(&effects)
        case .received(let message): receiveMessage(message, &effects)
        case .propose(let offer): proposeCommand(offer, &effects)
        case .change(let changes, let note, let context): changeMembers(changes, note: note, context: context, &effects)
        case .read(let context): requestRead(context, &effects)
        case .transfer(let target, let context): transferLeadership(to: target, context: context, &effects)
        case .campaign: if role == .follower, mayCampaign { preCampaign(&effects) }
        case .persisted(let batch): batchPersisted(batch, &effects)
        case .applied(let index, let hash): entriesApplied(index, hash, &effects)
        case .compact(let index): compactLog(through: index)
        case .snapshotReceived(let mark, let from, let term): installSnapshot(mark, from: from, term: term, &effects)
        case .snapshotSent(let member, let index): snapshotSent(to: member, index: index)
        case .receivingSnapshot(let isReceiving): isReceivingSnapshot = isReceiving
        case .unreachable(let member): memberUnreachable(member)
        case .promised(let term): hardStatePersisted(term, &effects)
        case .reached(let member): sendReminder(member, &effects)
        case .room(let isThere): setRoom(isThere, &effects)
        case .endTurn: endTurn(&effects)
        }
    }

    private mutating func endTurn(_ effects: inout [Effect]) {
        if role == .leader {
            advanceCommit(&effects)
            if isHalted { return }
            leaveJoint()
            startReads(&effects)
            // Sent before they are written here: the disks of all members work at once.
            replicate(&effects)
            stepDownIfRemoved(&effects)
        } else {
            askForReads(&effects)
        }
        flushPending(&effects)
        handOutCommitted(&effects)
        serveReads(&effects)
        reportChanges(&effects)
    }

    private mutating func reportChanges(_ effects: inout [Effect]) {
        if reported != (role, term, leader) {
            reported = (role, term, leader)
            effects.append(.changed(role, term, leader: leader))
        }
        if reportedConfiguration != configurationIndex {
            reportedConfiguration = configurationIndex
            effects.append(.configured(configuration, index: configurationIndex))
        }
    }

    mutating func halt(_ reason: Halt, _ effects: inout [Effect]) {
        isHalted = true
        effects.append(.halt(reason))
    }

    // MARK: - Observable state

    /// The configuration in force. Borrowed, not copied: every turn reads it several times.
    package var configuration: Configuration {
        _read { yield configurations[configurations.count - 1].value }
    }
    package var configurationIndex: Index { configurations[configurations.count - 1].index }
    package var last: Index { log.last }
    /// The last index up to which the entries on disk equal those in memory.
    package var durable: Index { durablePosition.index }
    /// The first index still in memory.
    package var first: Index { log.first }
    package var isLeader: Bool { role == .leader }
    /// Whether the leader may change the members and answer reads.
    package var hasCommittedOwnTerm: Bool { role == .leader && commit >= opening }

    package func term(at index: Index) -> Term? { log.term(at: index) }
    package func entry(at index: Index) -> Entry? {
        index >= log.first && index <= log.last ? log[index] : nil
    }

    /// The configuration that was in force at `index`, for a snapshot of it; `index` at or after the log's start.
    package func configuration(at index: Index) -> Configuration {
        precondition(index >= log.base, "configuration at \(index), log starts after \(log.base)")
        return configurations.last { $0.index <= index }!.value
    }

    /// The mark for a snapshot of the store at `index`.
    package func mark(at index: Index) -> SnapshotMark? {
        guard let term = log.term(at: index) else { return nil }
        return SnapshotMark(index: index, term: term, configuration: configuration(at: index))
    }
}

/// The leader's view of a member, for operators.
package struct MemberProgress: Equatable, Sendable {
    package let id: MemberID
    package let match: Index
    package let next: Index
    package let silence: UInt64
    package let isVoter: Bool
    package let isReplicating: Bool
    /// Whether the member's disk has no room for entries.
    package let isFull: Bool
    /// Whether the member lacks entries that it once had.
    package let isRecovering: Bool
}

extension Consensus {
    /// The members by ascending ID; empty except at a leader. The leader's own `match` is its last durable index.
    package var members: [MemberProgress] {
        progress.map {
            MemberProgress(
                id: $0.id, match: $0.id == id ? durable : $0.match, next: $0.next, silence: $0.silence,
                isVoter: configuration.isVoter($0.id), isReplicating: $0.id == id || $0.flow == .replicate,
                isFull: $0.id == id ? !hasRoom : !$0.hasRoom, isRecovering: $0.isRecovering)
        }
    }
}

extension Entry {
    /// The configuration that the entry brings into force.
    var configuration: Configuration? { kind == .configuration ? Configuration(body: body) : nil }
}
