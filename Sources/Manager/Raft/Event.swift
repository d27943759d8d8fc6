import Bytes
import Model

/// A command that a client wants appended to the log.
package struct Offer: Equatable, Sendable {
    /// Returned with the answer; means nothing here.
    package var context: UInt64
    package var minLevel: UInt32
    package var body: Bytes
    package var sealed: Bytes

    @inlinable
    package init(context: UInt64, minLevel: UInt32 = 0, body: Bytes, sealed: Bytes = Bytes()) {
        self.context = context
        self.minLevel = minLevel
        self.body = body
        self.sealed = sealed
    }
}

extension Consensus {
    /// An input to a member. Effects that can wait come with `endTurn`.
    package enum Event: Equatable, Sendable {
        /// A tick has passed.
        case tick
        /// A message of an authenticated member, checked, for this member.
        case received(RaftMessage)
        /// Answered at once by `accepted` or `refused`.
        case propose(Offer)
        /// A membership change: simple if at most one voter differs, else joint and left automatically. `note` becomes
        /// the entry's `sealed`: data that apply needs with the change. Answered by `accepted` or `refused`.
        case change([MemberChange], note: Bytes, context: UInt64)
        /// Asks when a read is linearizable; answered by `readable` or `refused`.
        case read(context: UInt64)
        /// Asks the leader to hand over; to the most caught-up voter if none is named. Answered only by `refused`.
        case transfer(to: MemberID?, context: UInt64)
        /// Starts an election at once; for a cluster's first member.
        case campaign
        /// The batch of that number is durable, and so are all before it.
        case persisted(UInt64)
        /// All entries through the index are executed; the state has that hash (0: not known).
        case applied(Index, stateHash: UInt64)
        /// The driver's own snapshot at the index is durable: the log up to it may be dropped from memory.
        case compact(Index)
        /// A snapshot from `from`, leader of `term`, is whole and durable beside the old state.
        case snapshotReceived(SnapshotMark, from: MemberID, term: Term)
        /// A transfer to a follower has ended: `index` is the snapshot's once the follower has it, `nil` if it was lost or
        /// refused. Until then the follower is offered no other.
        case snapshotSent(to: MemberID, index: Index?)
        /// A snapshot begins or stops arriving: no candidacy meanwhile.
        case receivingSnapshot(Bool)
        /// The channel to the member was lost, and perhaps messages with it.
        case unreachable(MemberID)
        /// The hard state of that term, with its vote, is durable, though entries issued before it may still wait.
        /// Every batch is still reported by `persisted`, in order.
        case promised(Term)
        /// A channel to the member has opened. The resulting message must be the first that is sent on it.
        case reached(MemberID)
        /// Whether the local disk has room for entries; true at the start.
        case room(Bool)
        /// The loop's turn ends: pending work becomes one write, one append per follower, and one apply.
        case endTurn
    }

    /// An action that the driver must carry out, in order.
    package enum Effect: Equatable, Sendable {
        /// Sends the message at once; it may be lost.
        case send(RaftMessage)
        /// Writes the batch after all before it, then sends its messages, then reports `persisted`.
        case persist(Batch)
        /// Executes committed entries in order, then reports `applied`.
        case apply([Entry])
        /// Replaces the whole store by the received snapshot, then reports `applied` with its index.
        case install(SnapshotMark)
        /// Sends the newest snapshot to the follower under this term, then reports `snapshotSent`.
        case sendSnapshot(to: MemberID)
        /// The offer or change is in the leader's log at that index. It has taken effect if, and only if, the entry
        /// that is applied at the index has this term.
        case accepted(context: UInt64, index: Index, term: Term)
        case refused(context: UInt64, Refusal)
        /// The store, which has applied `index` or more, may be read for this request.
        case readable(context: UInt64, index: Index)
        /// The leader's state had this hash at the index: a member that differs stops.
        case compare(Index, stateHash: UInt64)
        /// Role, term or leader differ from before.
        case changed(Role, Term, leader: MemberID)
        /// The configuration in the log differs from before: appended, rolled back or installed.
        case configured(Configuration, index: Index)
        /// This member can't go on; every later event is ignored.
        case halt(Halt)
    }

    /// A member's part in one term.
    package enum Role: Equatable, Sendable {
        case follower, preCandidate, candidate, leader
    }

    /// Changes that become durable together, in this order: hard state, then `snapshot` or `truncateAfter` and
    /// `entries`.
    ///
    /// A batch may have nothing to write: then its messages wait for the batches before it, and no sync is due.
    package struct Batch: Equatable, Sendable {
        /// Ascending by one.
        package var id: UInt64
        package var hardState: HardState?
        /// The log restarts after this mark: all its entries are dropped. Never together with entries.
        package var snapshot: SnapshotMark?
        /// Entries after this index are dropped before `entries` are appended.
        package var truncateAfter: Index?
        package var entries: [Entry]
        /// Messages to send once the batch is durable, not before. Vote requests and responses need only the hard
        /// state: a message whose `waitsForEntries` is false may be sent as soon as `promised` can be reported.
        package var messages: [RaftMessage]

        // Inlined, or each access would copy the batch.
        @inline(__always) package var writesNothing: Bool {
            hardState == nil && snapshot == nil && truncateAfter == nil && entries.isEmpty
        }
    }

    package enum Refusal: Equatable, Sendable {
        /// Another member leads, or none (`MemberID.none`) is known.
        case notLeader(leader: MemberID)
        /// The leader is handing over; retry soon.
        case transferring
        case tooLarge(bytes: Int)
        /// Too much is uncommitted or not stored here, or too many reads wait.
        case busy
        /// Neither the leader nor any possible successor has disk space, or no majority has.
        case full
        /// A change is uncommitted, the leader has not yet committed an entry of its term, or too few of the remaining
        /// voters keep up with the log.
        case changePending
        case impossible(MemberChangeError)
        /// The learner is too far behind, or silent.
        case lagging(MemberID)
        /// Too few of the new voters have been heard from.
        case losesQuorum
        /// The target is not another voter.
        case notVoter
    }

    package enum Halt: Equatable, Sendable {
        /// The entry needs a member of a higher level.
        case level(Index, needs: UInt32)
        /// A leader contradicts an entry that is committed here: some log is damaged.
        case conflict(Index)
    }
}
