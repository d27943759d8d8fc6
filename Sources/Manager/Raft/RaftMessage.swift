import Model
import Wire

/// The kind of a consensus message. `RaftMessageKind` in `proto/raft.proto`.
@frozen
public struct RaftMessageKind: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    public static let unspecified = Self(rawValue: 0)
    public static let append = Self(rawValue: 1)
    public static let appendResponse = Self(rawValue: 2)
    public static let heartbeat = Self(rawValue: 3)
    public static let heartbeatResponse = Self(rawValue: 4)
    public static let vote = Self(rawValue: 5)
    public static let voteResponse = Self(rawValue: 6)
    public static let preVote = Self(rawValue: 7)
    public static let preVoteResponse = Self(rawValue: 8)
    public static let timeoutNow = Self(rawValue: 9)
    public static let readIndex = Self(rawValue: 10)
    public static let readIndexResponse = Self(rawValue: 11)
    public static let reminder = Self(rawValue: 12)
    public static let names: [(Int32, String)] = [
        (0, "RAFT_MESSAGE_KIND_UNSPECIFIED"), (1, "RAFT_MESSAGE_KIND_APPEND"),
        (2, "RAFT_MESSAGE_KIND_APPEND_RESPONSE"), (3, "RAFT_MESSAGE_KIND_HEARTBEAT"),
        (4, "RAFT_MESSAGE_KIND_HEARTBEAT_RESPONSE"), (5, "RAFT_MESSAGE_KIND_VOTE"),
        (6, "RAFT_MESSAGE_KIND_VOTE_RESPONSE"), (7, "RAFT_MESSAGE_KIND_PRE_VOTE"),
        (8, "RAFT_MESSAGE_KIND_PRE_VOTE_RESPONSE"), (9, "RAFT_MESSAGE_KIND_TIMEOUT_NOW"),
        (10, "RAFT_MESSAGE_KIND_READ_INDEX"), (11, "RAFT_MESSAGE_KIND_READ_INDEX_RESPONSE"),
        (12, "RAFT_MESSAGE_KIND_REMINDER"),
    ]
}

/// The last committed entry that a member is known to have. `MemberPosition` in `proto/raft.proto`.
@frozen
public struct MemberPosition: Message {
    public var member = MemberID.none
    /// The term of the entry at `index`.
    public var term = Term.zero
    public var index = Index.zero

    @inlinable public init() {}

    init(member: MemberID, position: LogPosition) {
        self.member = member
        term = position.term
        index = position.index
    }

    var position: LogPosition { LogPosition(term: term, index: index) }

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "member", &member)
        try coder.uint64(2, "term", &term)
        try coder.uint64(3, "index", &index)
        coder.dropUnknown()
    }
}

/// One message between two members. `RaftMessage` in `proto/raft.proto`, which lists the fields of each kind.
///
/// One flat message for all kinds: a decoder meets no nesting but the entries, which stay views of the frame.
/// The receiver has authenticated that the peer is the member `from`.
@frozen
public struct RaftMessage: Message {
    public var kind = RaftMessageKind.unspecified
    public var from = MemberID.none
    public var to = MemberID.none
    /// The sender's term; in a pre-vote and in its grant, the term that is asked for.
    public var term = Term.zero
    /// `append`: the index before the entries. Its response: the index that matches, or that was refused. `vote`,
    /// `preVote`: the last index. `readIndexResponse`: the index from which the read may be served.
    public var index = Index.zero
    /// The term of the entry at `index`, in `append`, `vote` and `preVote`; at `commit` in `heartbeat`.
    public var logTerm = Term.zero
    public var commit = Index.zero
    public var refused = false
    /// With a refused append: the largest index that may match, and its term. `heartbeat`: the leader's last entry.
    public var hint = Index.zero
    public var hintTerm = Term.zero
    /// `heartbeat`, its response: the round. `readIndex`, its response: the asker's number.
    public var round: UInt64 = 0
    /// `vote`: the leader itself asked for this election, so its followers do not ignore the candidate.
    public var transfer = false
    /// `heartbeat`: the hash of the leader's state at this index, to be compared; 0: none.
    public var stateIndex = Index.zero
    public var stateHash: UInt64 = 0
    /// `append`: the entries after `index`, without gaps.
    public var entries: [Entry] = []
    /// In a response: how often the sender's storage was started. `heartbeat`: the receiver's life that the leader knows.
    public var life: UInt64 = 0
    /// `heartbeat`: each member's committed position, at most 64. `reminder`: the receiver's last known position.
    public var positions: [MemberPosition] = []
    /// In a response: the sender's disk has no room for entries.
    public var full = false
    /// In a response: the sender lacks entries that it once had, for operators to see.
    public var recovering = false

    @inlinable public init() {}

    /// Whether a message that waits for the disk waits for entries too, not for the hard state alone.
    ///
    /// A vote request or response says nothing about entries that a majority could count.
    package var waitsForEntries: Bool { kind != .vote && kind != .voteResponse }

    init(_ kind: RaftMessageKind, from: MemberID, to: MemberID, term: Term) {
        self.kind = kind
        self.from = from
        self.to = to
        self.term = term
    }

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "kind", &kind)
        try coder.uint64(2, "from", &from)
        try coder.uint64(3, "to", &to)
        try coder.uint64(4, "term", &term)
        try coder.uint64(5, "index", &index)
        try coder.uint64(6, "log_term", &logTerm)
        try coder.uint64(7, "commit", &commit)
        try coder.bool(8, "refused", &refused)
        try coder.uint64(9, "hint", &hint)
        try coder.uint64(10, "hint_term", &hintTerm)
        try coder.uint64(11, "round", &round)
        try coder.bool(12, "transfer", &transfer)
        try coder.uint64(13, "state_index", &stateIndex)
        try coder.messages(14, "entries", &entries)
        try coder.fixed64(15, "state_hash", &stateHash)
        try coder.uint64(16, "life", &life)
        try coder.messages(17, "positions", &positions)
        try coder.bool(18, "full", &full)
        try coder.bool(19, "recovering", &recovering)
        coder.dropUnknown()
    }

    public func check() throws(WireError) {
        guard from != .none else { throw .invalid(field: 2, "a message comes from a member") }
        guard to != .none else { throw .invalid(field: 3, "a message goes to a member") }
        guard term > .zero else { throw .invalid(field: 4, "a term counts from 1") }
        let numbers: [(UInt32, UInt64)] = [
            (4, term.rawValue), (5, index.rawValue), (6, logTerm.rawValue), (7, commit.rawValue), (9, hint.rawValue),
            (16, life),
        ]
        for (field, number) in numbers where number >= LogPosition.bound {
            throw .invalid(field: field, "no term, index or life is so large")
        }
        try checkPositions()
        guard entries.isEmpty || kind == .append else { throw .invalid(field: 14, "only an append has entries") }
        var last = index
        var lastTerm = logTerm
        // In place: iterating copies each entry, and counts its references.
        for offset in entries.indices {
            let index = entries[offset].index
            let term = entries[offset].term
            guard index == last.next, term >= lastTerm, term <= self.term else {
                throw .invalid(field: 14, "the entries leave a gap, or their terms fall")
            }
            if entries[offset].kind == .configuration, Configuration(body: entries[offset].body) == nil {
                throw .invalid(field: 14, "an entry holds no configuration")
            }
            last = index
            lastTerm = term
        }
    }

    private func checkPositions() throws(WireError) {
        if positions.isEmpty { return }
        guard kind == .heartbeat || kind == .reminder else {
            throw .invalid(field: 17, "only heartbeats and reminders tell positions")
        }
        guard positions.count <= Consensus.Settings.maxMembers else {
            throw .invalid(field: 17, "there are no more than 64 members")
        }
        for reported in positions {
            guard reported.member != .none, reported.term.rawValue < LogPosition.bound,
                reported.index.rawValue < LogPosition.bound
            else {
                throw .invalid(field: 17, "a position is that of a member, and no term or index is so large")
            }
        }
    }
}
