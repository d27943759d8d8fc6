import Bytes
import Model
import TestSupport
import Testing

@testable import Raft

@Test(arguments: Effort.seeds([9] as [UInt64]))
func `the window's bytes are those in flight, whatever is freed or reset`(seed: UInt64) {
    var random = SplitMix(seed: seed)
    var window = Window()
    var model: [(last: Index, bytes: Int)] = []
    var last = Index.zero
    for _ in 0..<5000 {
        switch random.next() % 8 {
        case 0:
            window.reset()
            model = []
        case 1, 2:
            let freed = Index(random.next() % (last.rawValue + 2))
            window.free(through: freed)
            model.removeAll { $0.last <= freed }
        default:
            last = last + 1 + random.next() % 3
            let bytes = Int(random.next() % 100)
            window.addInflight(last: last, bytes: bytes)
            model.append((last, bytes))
        }
        #expect(window.isSound && window.count == model.count)
        #expect(window.bytes == model.reduce(0) { $0 + $1.bytes })
    }
}

@Test func `a refusing follower names its last entry whose term is not past the leader's`() {
    var lone = Lone(term: 9, terms: [1, 1, 4, 4, 4, 6, 6])
    let answers = lone.hear(.append, from: 2, term: 9) {
        $0.index = Index(7)
        $0.logTerm = Term(5)
    }
    #expect(answers.count == 1 && answers[0].refused)
    #expect(answers[0].hint == Index(5) && answers[0].hintTerm == Term(4))
}

@Test func `a leader skips a whole term at a refusal`() {
    var lone = Lone(term: 6, terms: [1, 2, 2, 2, 5, 5, 5, 5])
    lone.lead()
    // The follower has terms 1, 3, 3, 3, 3: only its first entry matches the leader's.
    let answers = lone.hear(.appendResponse, from: 3, term: 7) {
        $0.refused = true
        $0.index = Index(8)
        $0.hint = Index(5)
        $0.hintTerm = Term(3)
    }
    #expect(answers.first { $0.to == MemberID(3) && $0.kind == .append }?.index == Index(4))
}

@Test func `a refusal of an index that is known to match changes nothing`() {
    var lone = Lone(term: 1)
    lone.lead()
    lone.acknowledge(1, from: 2)
    let before = lone.core.members
    lone.hear(.appendResponse, from: 2, term: 2) {
        $0.refused = true
        $0.index = Index(1)
    }
    #expect(lone.core.members == before)
}

@Test func `a pre-vote of an older term is refused with the current term, not dropped`() {
    var lone = Lone(term: 5, terms: [1])
    let answers = lone.hear(.preVote, from: 2, term: 3) {
        $0.index = Index(7)
        $0.logTerm = Term(2)
    }
    #expect(answers.count == 1 && answers[0].refused && answers[0].term == Term(5))
}

@Test func `a pre-vote changes neither term nor vote, and can be granted to two candidates`() {
    var lone = Lone(term: 1)
    for candidate in [2, 3] as [UInt64] {
        let answers = lone.hear(.preVote, from: candidate, term: 2)
        #expect(answers.count == 1 && !answers[0].refused && answers[0].term == Term(2))
    }
    #expect(lone.core.term == Term(1) && lone.core.vote == .none)
}

@Test func `a late pre-vote answer does not count as a vote`() {
    var lone = Lone([1, 2, 3, 4, 5])
    lone.step(.campaign)
    lone.hear(.preVoteResponse, from: 2, term: 2)
    lone.hear(.preVoteResponse, from: 3, term: 2)
    #expect(lone.core.role == .candidate)
    lone.hear(.preVoteResponse, from: 4, term: 2)
    lone.hear(.preVoteResponse, from: 5, term: 2)
    #expect(lone.core.role == .candidate)
}

@Test func `a late vote elects a candidate that timed out, but not a leader that stepped down`() {
    var lone = Lone()
    func timeOut() {
        for _ in 0..<4 * lone.core.settings.electionTicks { lone.step(.tick) }
        #expect(lone.core.role == .preCandidate)
    }
    timeOut()
    lone.hear(.preVoteResponse, from: 2, term: 2)
    timeOut()
    lone.hear(.voteResponse, from: 2, term: 2)
    #expect(lone.core.isLeader && lone.core.term == Term(2))
    timeOut()
    for voter: UInt64 in [2, 3] { lone.hear(.voteResponse, from: voter, term: 2) }
    #expect(lone.core.role == .preCandidate)
}

@Test func `a second candidate of a term gets no vote, the first gets it again`() {
    var lone = Lone()
    #expect(lone.hear(.vote, from: 2, term: 2).map(\.refused) == [false])
    #expect(lone.hear(.vote, from: 3, term: 2).map(\.refused) == [true])
    #expect(lone.hear(.vote, from: 2, term: 2).map(\.refused) == [false])
}

@Test func `a learner votes if it is asked`() {
    var lone = Lone([2, 3], learners: [1])
    #expect(lone.hear(.vote, from: 2, term: 2).map(\.refused) == [false])
    lone.step(.campaign)
    #expect(lone.core.role == .follower)
}

@Test(arguments: [[], [2, 3]] as [[UInt64]])
func `of the members that can't be elected, only one that awaits its first state forgets a silent leader`(
    voters: [UInt64]
) {
    var lone = Lone(voters)
    lone.hear(.heartbeat, from: 2, term: 2)
    #expect(lone.core.leader == MemberID(2))
    for _ in 0..<2 * lone.core.settings.electionTicks { lone.step(.tick) }
    #expect(lone.core.leader == (voters.isEmpty ? .none : MemberID(2)))
    #expect(lone.core.role == .follower && lone.core.term == Term(2))
}

@Test func `an acknowledgement from an older term does not count in the current one`() {
    var lone = Lone(term: 1)
    lone.lead()
    // The entry that member 2 acknowledged then may have been truncated since.
    lone.hear(.appendResponse, from: 2, term: 1) { $0.index = Index(1) }
    #expect(lone.core.members.allSatisfy { $0.id == lone.core.id || $0.match == .zero } && lone.core.commit == .zero)
    lone.acknowledge(1, from: 2)
    #expect(lone.core.commit == Index(1))
}

@Test func `an append of an older term is answered with the current term`() {
    var lone = Lone(term: 5)
    let answers = lone.hear(.append, from: 2, term: 3)
    #expect(answers.map(\.term) == [Term(5)])
    #expect(lone.core.leader == .none)
}

@Test func `a full window whose messages were lost recovers by a heartbeat's answer`() {
    var settings = Consensus.Settings()
    settings.maxInflightMessages = 2
    var lone = Lone(settings: settings)
    lone.lead()
    lone.acknowledge(1, from: 3)
    let sent = lone.propose(5).filter { $0.kind == .append && $0.to == MemberID(3) && !$0.entries.isEmpty }
    #expect(sent.count == 2)
    let more = lone.hear(.heartbeatResponse, from: 3, term: 2).filter { $0.kind == .append }
    #expect(more.count == 1 && more[0].entries.isEmpty)
    // The answer shows that nothing arrived: every entry is sent again.
    let again = lone.hear(.appendResponse, from: 3, term: 2) {
        $0.refused = true
        $0.index = more[0].index
        $0.hint = Index(1)
        $0.hintTerm = Term(2)
    }
    #expect(again.first { $0.kind == .append }?.entries.first?.index == Index(2))
}

@Test func `a probing leader sends no more appends until a probe or a heartbeat is answered`() {
    var lone = Lone()
    lone.lead()
    #expect(lone.propose(3).allSatisfy { $0.kind != .append })
    let probes = lone.hear(.heartbeatResponse, from: 3, term: 2).filter { $0.kind == .append }
    #expect(probes.map(\.to) == [MemberID(3)])
}

@Test func `any acknowledgement that connects to the log ends the wait for a snapshot`() {
    var lone = Lone()
    lone.lead()
    lone.acknowledge(1, from: 2)
    _ = lone.propose(5)
    lone.acknowledge(6, from: 2)
    lone.step(.applied(Index(6), stateHash: 0))
    lone.step(.compact(Index(4)))
    var effects: [Consensus.Effect] = []
    lone.core.step(.unreachable(MemberID(3)), effects: &effects)
    lone.hear(.appendResponse, from: 3, term: 2) {
        $0.refused = true
        $0.index = Index.zero
    }
    lone.hear(.heartbeatResponse, from: 3, term: 2)
    #expect(lone.core.members[2].isReplicating == false)
    // Not the snapshot's own index, but one from which the log continues.
    lone.acknowledge(5, from: 3)
    #expect(lone.core.members[2].isReplicating)
    #expect(lone.core.members[2].next == Index(7))
}

@Test func `a heartbeat's commit index never passes the follower's match`() {
    var lone = Lone()
    lone.lead()
    _ = lone.propose(3)
    lone.acknowledge(4, from: 2)
    #expect(lone.core.commit == Index(4))
    let beats = (0..<2).flatMap { _ in lone.step(.tick) }.filter { $0.kind == .heartbeat }
    #expect(beats.map(\.commit) == [Index(4), Index(0)])
}

@Test func `a read waits until the leader has committed in its term`() {
    var lone = Lone(term: 3, terms: [1, 2])
    lone.lead()
    let rounds = lone.step(.read(context: 7)).filter { $0.kind == .heartbeat && $0.round > 0 }
    #expect(rounds.isEmpty)
    let after = lone.acknowledge(3, from: 2).filter { $0.kind == .heartbeat && $0.round > 0 }
    #expect(after.count == 2)
}

@Test func `a change of members waits until the leader has committed in its term`() {
    var lone = Lone()
    lone.lead()
    var effects: [Consensus.Effect] = []
    lone.core.step(.change([.addLearner(MemberID(4))], note: [], context: 5), effects: &effects)
    #expect(effects == [.refused(context: 5, .changePending)])
}

@Test func `a handover is abandoned after an election timeout`() {
    var lone = Lone()
    lone.lead()
    lone.acknowledge(1, from: 2)
    lone.step(.transfer(to: MemberID(3), context: 0))
    var effects: [Consensus.Effect] = []
    lone.core.step(.propose(Offer(context: 1, body: [1])), effects: &effects)
    #expect(effects == [.refused(context: 1, .transferring)])
    for _ in 0..<lone.core.settings.electionTicks {
        lone.step(.tick)
        lone.hear(.heartbeatResponse, from: 2, term: 2)
    }
    effects = []
    lone.core.step(.propose(Offer(context: 2, body: [1])), effects: &effects)
    #expect(effects == [.accepted(context: 2, index: Index(2), term: Term(2))])
}

@Test func `a follower commits no further than an append covers`() {
    // Entries 3 and 4 are from a former leader.
    var lone = Lone(term: 1, terms: [1, 1, 1, 1])
    lone.hear(.append, from: 2, term: 2) {
        $0.index = Index(2)
        $0.logTerm = Term(1)
        $0.commit = Index(4)
    }
    #expect(lone.core.commit == Index(2))
}

@Test func `an empty log that begins at a snapshot is marked again, in a batch of its own`() {
    // The power failed after the snapshot was stored but before its mark was.
    let mark = SnapshotMark(
        index: Index(40), term: Term(2), configuration: Configuration(voters: [MemberID(1), MemberID(2)]))
    var core = Consensus(id: MemberID(1), hardState: HardState(term: Term(3)), snapshot: mark, seed: 1)
    var append = RaftMessage(.append, from: MemberID(2), to: MemberID(1), term: Term(3))
    append.index = mark.index
    append.logTerm = mark.term
    append.entries = [Entry(term: Term(3), index: Index(41), kind: .command)]
    var effects: [Consensus.Effect] = []
    core.step(.received(append), effects: &effects)
    core.step(.endTurn, effects: &effects)
    let batches = effects.compactMap { if case .persist(let batch) = $0 { batch } else { nil } }
    #expect(batches.map(\.snapshot?.index) == [Index(40), nil])
    #expect(batches.map(\.entries.count) == [0, 1])
}

@Test func `a completed batch of an older term does not count as the candidate's vote in a later term`() {
    var consensus = Consensus(
        id: MemberID(1), hardState: HardState(),
        snapshot: SnapshotMark(
            index: .zero, term: .zero, configuration: Configuration(voters: [1, 2, 3].map { MemberID($0) })),
        seed: 1)
    var effects: [Consensus.Effect] = []
    func hear(_ kind: RaftMessageKind, _ term: UInt64) {
        let message = RaftMessage(kind, from: MemberID(2), to: MemberID(1), term: Term(term))
        consensus.step(.received(message), effects: &effects)
        consensus.step(.endTurn, effects: &effects)
    }
    consensus.step(.campaign, effects: &effects)
    hear(.preVoteResponse, 1)
    // The disk is slow, and another term begins: its writes queue behind the first vote.
    hear(.heartbeatResponse, 5)
    consensus.step(.campaign, effects: &effects)
    hear(.preVoteResponse, 6)
    hear(.voteResponse, 6)
    for batch in 1...3 as ClosedRange<UInt64> {
        #expect(consensus.role == .candidate && consensus.term == Term(6))
        consensus.step(.persisted(batch), effects: &effects)
    }
    #expect(consensus.isLeader)
}

@Test func `a voter is not removed while the remaining voters could not commit without it`() {
    var lone = Lone(term: 1)
    lone.lead()
    lone.hear(.appendResponse, from: 2, term: 2) { ($0.index, $0.life) = (Index(1), 1) }
    // A new leader can't yet tell from its silence whether member 3 is running.
    #expect(lone.change(.remove(MemberID(2))) == .refused(context: 7, .changePending))
    for _ in 0..<lone.core.settings.electionTicks {
        lone.step(.tick)
        lone.hear(.heartbeatResponse, from: 2, term: 2) { $0.life = 1 }
    }
    #expect(lone.change(.remove(MemberID(2))) == .refused(context: 7, .losesQuorum))
    lone.hear(.heartbeatResponse, from: 3, term: 2) { $0.life = 1 }
    // Member 3 may still need much of the log.
    #expect(lone.change(.remove(MemberID(2))) == .refused(context: 7, .changePending))
    lone.hear(.appendResponse, from: 3, term: 2) { ($0.index, $0.life, $0.full) = (Index(1), 1, true) }
    #expect(lone.change(.remove(MemberID(2))) == .refused(context: 7, .full))
    lone.hear(.heartbeatResponse, from: 3, term: 2) { $0.life = 1 }
    #expect(lone.change(.remove(MemberID(2))) == .accepted(context: 7, index: Index(2), term: Term(2)))
}

@Test func `a learner is not promoted while it lags by many bytes, even in few entries`() {
    var lone = Lone(learners: [4], term: 1)
    lone.lead()
    for member in 2...4 as ClosedRange<UInt64> {
        lone.hear(.appendResponse, from: member, term: 2) { ($0.index, $0.life) = (Index(1), 1) }
    }
    for _ in 0..<2 { lone.step(.propose(Offer(context: 0, body: Bytes([UInt8](repeating: 1, count: 1_400_000))))) }
    #expect(lone.change(.makeVoter(MemberID(4))) == .refused(context: 7, .lagging(MemberID(4))))
    lone.hear(.appendResponse, from: 4, term: 2) { ($0.index, $0.life) = (Index(2), 1) }
    #expect(lone.change(.makeVoter(MemberID(4))) == .accepted(context: 7, index: Index(4), term: Term(2)))
}

extension Lone {
    /// The answer to a membership change.
    fileprivate mutating func change(_ change: MemberChange) -> Consensus.Effect? {
        var effects: [Consensus.Effect] = []
        core.step(.change([change], note: Bytes(), context: 7), effects: &effects)
        return effects.first
    }
}
