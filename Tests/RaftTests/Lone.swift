import Bytes
import Model

@testable import Raft

/// A single member with no real peers: a test feeds it messages and inspects its answers.
struct Lone {
    var core: Consensus

    init(
        _ voters: [UInt64] = [1, 2, 3], learners: [UInt64] = [], id: UInt64 = 1, term: UInt64 = 1, terms: [UInt64] = [],
        doubt: LogPosition? = nil, life: UInt64 = 1, known: [MemberID: LogPosition] = [:],
        settings: Consensus.Settings = .init()
    ) {
        let configuration = Configuration(voters: voters.map { MemberID($0) }, learners: learners.map { MemberID($0) })
        let entries = terms.enumerated().map { Entry(term: Term($1), index: Index(UInt64($0 + 1)), kind: .command) }
        core = Consensus(
            id: MemberID(id), settings: settings, hardState: HardState(term: Term(term), doubt: doubt),
            snapshot: SnapshotMark(index: .zero, term: .zero, configuration: configuration), entries: entries,
            life: life,
            known: known, seed: 1)
    }

    /// Delivers one event and ends the turn, with writes that complete at once; returns the messages sent.
    @discardableResult
    mutating func step(_ event: Consensus.Event) -> [RaftMessage] {
        var said: [RaftMessage] = []
        var events = [event]
        while !events.isEmpty {
            var effects: [Consensus.Effect] = []
            core.step(events.removeFirst(), effects: &effects)
            core.step(.endTurn, effects: &effects)
            core.checkInvariants()
            for case .send(let message) in effects { said.append(message) }
            for case .persist(let batch) in effects {
                said += batch.messages
                events.append(.persisted(batch.id))
            }
        }
        return said
    }

    @discardableResult
    mutating func hear(
        _ kind: RaftMessageKind, from: UInt64, term: UInt64, _ fill: (inout RaftMessage) -> Void = { _ in }
    ) -> [RaftMessage] {
        var message = RaftMessage(kind, from: MemberID(from), to: core.id, term: Term(term))
        fill(&message)
        return step(.received(message))
    }

    /// Becomes leader of the next term, with member 2's vote.
    mutating func lead() {
        step(.campaign)
        hear(.preVoteResponse, from: 2, term: core.term.next.rawValue)
        hear(.voteResponse, from: 2, term: core.term.rawValue)
        precondition(core.isLeader, "not elected: \(core.role)")
    }

    @discardableResult
    mutating func acknowledge(_ index: UInt64, from: UInt64) -> [RaftMessage] {
        hear(.appendResponse, from: from, term: core.term.rawValue) { $0.index = Index(index) }
    }

    mutating func propose(_ count: Int) -> [RaftMessage] {
        (0..<count).flatMap { _ in step(.propose(Offer(context: 0, body: [1, 2, 3]))) }
    }
}
