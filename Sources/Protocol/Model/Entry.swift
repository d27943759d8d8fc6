import Bytes
import Wire

/// The purpose of an entry. `EntryKind` in `proto/raft.proto`.
@frozen
public struct EntryKind: WireEnum {
    public var rawValue: Int32
    @inlinable public init(rawValue: Int32) { self.rawValue = rawValue }
    /// Never appears in a valid entry.
    @inlinable public static var unspecified: EntryKind { EntryKind(rawValue: 0) }
    /// A command to the store: `body` is a `Proposal`.
    public static let command = EntryKind(rawValue: 1)
    /// A new leader's first entry, without a body.
    public static let opening = EntryKind(rawValue: 2)
    /// A change of the members: `body` is the whole new `Configuration`, in force from when it is appended.
    public static let configuration = EntryKind(rawValue: 3)
    public static let names: [(Int32, String)] = [
        (0, "ENTRY_KIND_UNSPECIFIED"), (1, "ENTRY_KIND_COMMAND"), (2, "ENTRY_KIND_OPENING"),
        (3, "ENTRY_KIND_CONFIGURATION"),
    ]
}

/// One entry of the log. `Entry` in `proto/raft.proto`.
///
/// Opaque to consensus except for term, index and configurations. `sealed` is ciphertext (a value's envelope) and is
/// never shown to a compressor. `body` may be compressed on disk, each entry separately.
@frozen
public struct Entry: Message {
    public var term = Term.zero
    public var index = Index.zero
    public var kind = EntryKind.unspecified
    /// The lowest level that may apply the entry; a member below it stops before the entry rather than diverge.
    public var minLevel: UInt32 = 0
    public var body = Bytes()
    public var sealed = Bytes()
    public var unknown = UnknownFields()

    @inlinable public init() {}

    public init(
        term: Term, index: Index, kind: EntryKind = .command, minLevel: UInt32 = 0, body: Bytes = Bytes(),
        sealed: Bytes = Bytes()
    ) {
        self.term = term
        self.index = index
        self.kind = kind
        self.minLevel = minLevel
        self.body = body
        self.sealed = sealed
    }

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "term", &term)
        try coder.uint64(2, "index", &index)
        try coder.enumeration(3, "kind", &kind)
        try coder.uint32(4, "min_level", &minLevel)
        try coder.bytes(5, "body", &body)
        try coder.bytes(6, "sealed", &sealed)
        try coder.unknown(&unknown)
    }

    /// The entry's size as windows and limits count it, in bytes.
    @inlinable public var weight: Int { body.count + sealed.count + unknown.raw.count + 24 }
}

/// The state that a member must not forget. `HardState` in `proto/raft.proto`.
@frozen
public struct HardState: Message {
    public var term = Term.zero
    /// The candidate that the member voted for in `term`; none: it has not voted.
    public var vote = MemberID.none
    /// A lower bound on the commit index; never a reason for a sync by itself.
    public var commit = Index.zero
    /// The position that the member's log had reached before it lost a part; `nil`: nothing is lost. Until the log
    /// reaches it again, the member does not campaign and votes only for a candidate whose log reaches it.
    public var doubt: LogPosition?
    public var unknown = UnknownFields()

    @inlinable public init() {}

    public init(term: Term, vote: MemberID = .none, commit: Index = .zero, doubt: LogPosition? = nil) {
        self.term = term
        self.vote = vote
        self.commit = commit
        self.doubt = doubt
    }

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "term", &term)
        try coder.uint64(2, "vote", &vote)
        try coder.uint64(3, "commit", &commit)
        try coder.message(4, "doubt", &doubt)
        try coder.unknown(&unknown)
    }
}

/// The end of a log: the term and index of its last entry. `LogPosition` in `proto/raft.proto`.
///
/// The later position has the greater term or, with equal terms, the greater index. A member's stored log only moves
/// forward in this order, except when a snapshot replaces entries that were never committed.
@frozen
public struct LogPosition: Message, Comparable {
    public var term = Term.zero
    public var index = Index.zero

    @inlinable public init() {}

    @inlinable public init(term: Term, index: Index) {
        self.term = term
        self.index = index
    }

    /// Terms and indexes from peers must be below this bound: near the integer maximum, arithmetic on them could trap.
    public static var bound: UInt64 { 1 << 62 }

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64(1, "term", &term)
        try coder.uint64(2, "index", &index)
        coder.dropUnknown()
    }

    @inlinable
    public static func < (left: LogPosition, right: LogPosition) -> Bool {
        (left.term, left.index) < (right.term, right.index)
    }
}

/// The members that consensus counts. `Configuration` in `proto/raft.proto`. All lists ascend, without duplicates.
///
/// Joint while `outgoing` is not empty: then decisions need a majority of both `voters` and `outgoing`.
@frozen
public struct Configuration: Message {
    public var voters: [MemberID] = []
    public var outgoing: [MemberID] = []
    public var learners: [MemberID] = []
    /// Voters of `outgoing` that become learners when the joint configuration is left.
    public var learnersNext: [MemberID] = []
    /// Whether the leader leaves the joint configuration by itself once it is committed.
    public var autoLeave = false
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    public init(voters: [MemberID], learners: [MemberID] = []) {
        self.voters = voters.sorted()
        self.learners = learners.sorted()
    }

    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.uint64s(1, "voters", &voters)
        try coder.uint64s(2, "outgoing", &outgoing)
        try coder.uint64s(3, "learners", &learners)
        try coder.uint64s(4, "learners_next", &learnersNext)
        try coder.bool(5, "auto_leave", &autoLeave)
        try coder.unknown(&unknown)
    }
}

extension Configuration {
    /// Whether `member` votes, in either half.
    package func isVoter(_ member: MemberID) -> Bool { voters.contains(member) || outgoing.contains(member) }

    /// Whether `member` is sent the log, as a voter or a learner.
    package func contains(_ member: MemberID) -> Bool { isVoter(member) || learners.contains(member) }
}
