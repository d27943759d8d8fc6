import Bytes
import Model
import Testing
import Wire

@testable import Raft

private func position(_ term: UInt64, _ index: UInt64) -> LogPosition {
    LogPosition(term: Term(term), index: Index(index))
}

private func heartbeat(_ lone: inout Lone, commit: UInt64, of logTerm: UInt64, life: UInt64) -> RaftMessage? {
    lone.hear(.heartbeat, from: 2, term: 5) {
        $0.commit = Index(commit)
        $0.logTerm = Term(logTerm)
        $0.life = life
    }.first
}

// MARK: - A member that lost a part of its log

@Test func `a member in doubt does not campaign, and votes only for a log that goes as far as its own did`() {
    var lone = Lone(term: 5, terms: [1, 1], doubt: position(4, 9))
    lone.step(.campaign)
    #expect(lone.core.role == .follower)
    for (index, logTerm, isGranted) in [(8, 4, false), (20, 3, false), (9, 4, true)] as [(UInt64, UInt64, Bool)] {
        let answers = lone.hear(.preVote, from: 2, term: 6) {
            $0.index = Index(index)
            $0.logTerm = Term(logTerm)
        }
        #expect(answers.map(\.refused) == [!isGranted], "\(index) of term \(logTerm)")
    }
}

@Test func `a doubt ends when the disk has caught up again, and its end is stored`() {
    var lone = Lone(term: 5, terms: [1, 1], doubt: position(4, 4))
    var effects: [Consensus.Effect] = []
    var append = RaftMessage(.append, from: MemberID(2), to: MemberID(1), term: Term(5))
    append.index = Index(2)
    append.logTerm = Term(1)
    append.entries = [3, 4].map { Entry(term: Term(4), index: Index($0), kind: .command) }
    lone.core.step(.received(append), effects: &effects)
    lone.core.step(.endTurn, effects: &effects)
    #expect(lone.core.position == position(4, 4) && lone.core.doubt != nil)
    effects = []
    lone.core.step(.persisted(1), effects: &effects)
    lone.core.step(.endTurn, effects: &effects)
    #expect(lone.core.doubt == nil)
    let states = effects.compactMap { if case .persist(let batch) = $0 { batch.hardState } else { nil } }
    #expect(states.map(\.term) == [Term(5)] && states[0].doubt == nil)
}

@Test func `a commit index past a member's log causes a doubt, not a halt`() {
    var lone = Lone(term: 5, terms: [1, 1], life: 7)
    // The leader has not heard of this life yet.
    let first = heartbeat(&lone, commit: 6, of: 4, life: 6)
    #expect(!lone.core.isHalted && lone.core.doubt == position(4, 6))
    #expect(first?.life == 7)
    #expect(lone.core.vote == lone.core.id)
}

@Test func `a committed index at which the member's log has another term counts as a loss too`() {
    var lone = Lone(term: 5, terms: [1, 1, 2, 2])
    _ = heartbeat(&lone, commit: 3, of: 4, life: 0)
    #expect(lone.core.commit == .zero && lone.core.doubt == position(4, 3))
}

@Test func `a member on an older disk copy moves past the later life that the leader knows`() {
    var lone = Lone(term: 5, terms: [1, 1], life: 3)
    #expect(heartbeat(&lone, commit: 1, of: 1, life: 8)?.life == 9)
    // A heartbeat that crossed the answer does not raise the life again.
    #expect(heartbeat(&lone, commit: 6, of: 4, life: 8)?.life == 9)
    #expect(heartbeat(&lone, commit: 7, of: 4, life: 9)?.life == 10)
}

@Test func `a leader resets a member's progress when it restarts, and ignores answers from an earlier life`() {
    var lone = Lone()
    lone.lead()
    func answer(_ index: UInt64, life: UInt64) -> (inout RaftMessage) -> Void {
        {
            $0.index = Index(index)
            $0.life = life
        }
    }
    lone.hear(.appendResponse, from: 3, term: 2, answer(1, life: 4))
    _ = lone.propose(2)
    lone.hear(.appendResponse, from: 3, term: 2, answer(3, life: 4))
    #expect(lone.core.members[2].match == Index(3))
    let probes = lone.hear(.heartbeatResponse, from: 3, term: 2) { $0.life = 5 }.filter { $0.to == MemberID(3) }
    #expect(lone.core.members[2].match == .zero)
    #expect(probes.map(\.index) == [Index(3)])
    lone.hear(.appendResponse, from: 3, term: 2, answer(3, life: 4))
    #expect(lone.core.members[2].match == .zero)
}

@Test func `the leader of its term lowers a doubt that was too high, so that it blocks no later election`() {
    var cluster = Cluster(1, 2, 3)
    cluster.elect(1)
    cluster.propose(1, "x")
    cluster.settle()
    // The size of the loss is unknown.
    cluster.disks[MemberID(3)]!.hardState.doubt = position(1, 1_000_000)
    cluster.restart(3)
    cluster.tickAll(10)
    #expect(cluster[3].doubt == nil)
    cluster.cut(1)
    cluster.tickAll(100)
    #expect(cluster[2].isLeader || cluster[3].isLeader)
}

@Test func `a member that lost an unknown part of a term votes for that term's leader`() {
    for hasRestarted in [false, true] {
        var cluster = Cluster(1, 2)
        cluster.elect(1)
        cluster.propose(1, "x")
        cluster.settle()
        // Member 2 is cut off until member 1 has stepped down.
        cluster.cut(2)
        cluster.tickAll(100)
        #expect(!cluster[1].isLeader)
        cluster.disks[MemberID(2)]!.hardState.doubt = position(1, 1_000_000)
        cluster.restart(2)
        // After a restart, member 1 can't be sure that its log never had more.
        if hasRestarted { cluster.restart(1) }
        cluster.cuts = []
        cluster.tickAll(100)
        #expect(cluster[1].isLeader == !hasRestarted)
        #expect((cluster[2].doubt == nil) == !hasRestarted)
    }
}

@Test func `of two leaders in one term, the only voter halts and the other members ignore it`() {
    var alone = Cluster(1)
    alone.elect(1)
    var cluster = Cluster(1, 2, 3)
    cluster.elect(1)
    for id in [1, 2] as [UInt64] {
        for kind in [.heartbeat, .append] as [RaftMessageKind] {
            cluster.step(id, .received(RaftMessage(kind, from: MemberID(3), to: MemberID(id), term: cluster[1].term)))
        }
    }
    #expect(cluster.bag.isEmpty && cluster[1].isLeader && cluster[2].leader == MemberID(1))
    alone.step(1, .received(RaftMessage(.heartbeat, from: MemberID(3), to: MemberID(1), term: alone[1].term)))
    #expect(alone[1].isHalted)
}

@Test func `a doubt is not lowered by a heartbeat from before the loss or from another term`() {
    for (term, life, isLowered) in [(5, 7, true), (5, 6, false), (4, 7, false)] as [(UInt64, UInt64, Bool)] {
        var lone = Lone(term: 5, terms: [1, 1], doubt: position(term, 90), life: 7)
        lone.hear(.heartbeat, from: 2, term: 5) {
            $0.life = life
            ($0.hint, $0.hintTerm) = (Index(9), Term(5))
        }
        #expect(lone.core.doubt == position(term, isLowered ? 9 : 90), "term \(term), life \(life)")
    }
}

// MARK: - Positions known to other members

@Test func `leaders announce every member's committed position, and a new channel begins with a reminder`() {
    var cluster = Cluster(1, 2, 3)
    cluster.elect(1)
    cluster.propose(1, "a")
    cluster.settle()
    cluster.tickAll(4)
    let told = cluster[2].known
    #expect(told.map(\.member) == [1, 2, 3].map { MemberID($0) })
    #expect(told.allSatisfy { $0.position == position(1, 2) })
    cluster.step(2, .reached(MemberID(3)))
    #expect(cluster.bag.map(\.kind) == [.reminder])
    cluster.settle()
    #expect(cluster[3].doubt == nil)
}

@Test func `announced positions never include uncommitted entries`() {
    var cluster = Cluster(1, 2, 3, 4, 5)
    cluster.elect(1)
    for id in [3, 4, 5] as [UInt64] { cluster.cut(id) }
    cluster.propose(1, "a")
    cluster.settle()
    cluster.tick(1, 2)
    cluster.settle()
    #expect(cluster[2].position == position(1, 2))
    #expect(cluster[2].known.map(\.position.index.rawValue).max() == 1)
}

@Test func `a reminder of entries that the log lacks causes a doubt and spends the vote`() {
    var lone = Lone(term: 3, terms: [1, 1])
    lone.hear(.reminder, from: 2, term: 6) { $0.positions = [MemberPosition(member: $0.to, position: position(4, 9))] }
    #expect(lone.core.doubt == position(4, 9) && lone.core.term == Term(6))
    let answers = lone.hear(.vote, from: 3, term: 6) {
        $0.index = Index(9)
        $0.logTerm = Term(5)
    }
    #expect(answers.map(\.refused) == [true])
}

@Test func `a member's known position never goes back`() {
    var lone = Lone(term: 2)
    for index in [9, 5] as [UInt64] {
        lone.hear(.heartbeat, from: 2, term: 2) {
            $0.positions = [MemberPosition(member: MemberID(3), position: position(2, index))]
        }
    }
    #expect(lone.core.known.map(\.position) == [position(2, 9)])
}

@Test func `a reminder changes nothing at a leader or if the log has the entries`() {
    var lone = Lone(term: 3, terms: [1, 1])
    let remind = { (message: inout RaftMessage) in
        message.positions = [MemberPosition(member: message.to, position: position(1, 2))]
    }
    lone.hear(.reminder, from: 2, term: 9, remind)
    #expect(lone.core.doubt == nil && lone.core.term == Term(3))
    lone.lead()
    lone.hear(.reminder, from: 2, term: 9) {
        $0.positions = [MemberPosition(member: $0.to, position: position(8, 20))]
    }
    #expect(lone.core.isLeader && lone.core.doubt == nil)
}

@Test func `a member's own stored position reveals a loss, unless it is the only voter`() {
    let known = [MemberID(1): position(4, 9)]
    let member = Lone(term: 3, terms: [1, 1], known: known)
    #expect(member.core.doubt == position(4, 9) && member.core.term == Term(4) && member.core.vote == MemberID(1))
    #expect(Lone([1], learners: [2], term: 3, terms: [1, 1], known: known).core.doubt == nil)
}

@Test func `a leader that contradicts a committed entry halts the member, even far below the commit index`() {
    var lone = Lone(term: 3, terms: [1, 1, 2, 2])
    _ = heartbeat(&lone, commit: 4, of: 2, life: 0)
    #expect(lone.core.commit == Index(4))
    lone.hear(.append, from: 2, term: 5) {
        $0.index = Index(1)
        $0.logTerm = Term(1)
        $0.entries = [Entry(term: Term(4), index: Index(2), kind: .opening)]
    }
    #expect(lone.core.isHalted)
}

// MARK: - Disks without room

@Test func `a candidate's own vote counts once its hard state is stored, though entries before it wait`() {
    var lone = Lone()
    var effects: [Consensus.Effect] = []
    var append = RaftMessage(.append, from: MemberID(2), to: MemberID(1), term: Term(1))
    append.entries = [Entry(term: Term(1), index: Index(1), kind: .command)]
    lone.core.step(.received(append), effects: &effects)
    lone.core.step(.endTurn, effects: &effects)
    lone.core.step(.unreachable(MemberID(2)), effects: &effects)
    while lone.core.role != .preCandidate { lone.core.step(.tick, effects: &effects) }
    var grant = RaftMessage(.preVoteResponse, from: MemberID(3), to: MemberID(1), term: Term(2))
    lone.core.step(.received(grant), effects: &effects)
    lone.core.step(.endTurn, effects: &effects)
    grant.kind = .voteResponse
    lone.core.step(.received(grant), effects: &effects)
    #expect(lone.core.role == .candidate)
    lone.core.step(.promised(Term(2)), effects: &effects)
    #expect(lone.core.role == .leader && lone.core.durable == .zero)
}

@Test func `a hard state's commit never covers an index at which the disk may still have another entry`() {
    var lone = Lone(term: 3, terms: [1, 1, 2])
    var append = RaftMessage(.append, from: MemberID(2), to: MemberID(1), term: Term(4))
    append.index = Index(2)
    append.logTerm = Term(1)
    append.commit = Index(3)
    append.entries = [Entry(term: Term(4), index: Index(3), kind: .opening)]
    var effects: [Consensus.Effect] = []
    lone.core.step(.received(append), effects: &effects)
    lone.core.step(.endTurn, effects: &effects)
    #expect(lone.core.commit == Index(3))
    let states = effects.compactMap { if case .persist(let batch) = $0 { batch.hardState } else { nil } }
    #expect(states.map(\.commit) == [Index(2)])
}

@Test func `only votes may be sent before the entries issued with them are durable`() {
    let early = (0..<20 as Range<Int32>).map { number in
        RaftMessage { $0.kind = RaftMessageKind(rawValue: number) }
    }.filter { !$0.waitsForEntries }
    #expect(early.map(\.kind) == [.vote, .voteResponse])
}

@Test func `a full leader refuses proposals and hands over to a voter with room once that voter has the log`() {
    var cluster = Cluster(1, 2, 3)
    cluster.elect(1)
    cluster.tickAll(4)
    // Member 3 is behind, 2 is full too.
    cluster.cut(3)
    cluster.propose(1, "a")
    cluster.settle()
    cluster.step(2, .room(false))
    cluster.tickAll(4)
    #expect(cluster[1].members.map(\.isFull) == [false, true, false])
    cluster.step(1, .room(false))
    cluster.propose(1, "b", context: 7)
    #expect(cluster.effects(1).contains(.refused(context: 7, .transferring)))
    #expect(cluster[1].isLeader)
    cluster.cuts = []
    cluster.tickAll(12)
    #expect(cluster[3].isLeader)
    #expect(cluster.texts(3) == ["a"])
}

@Test func `a full leader with no successor refuses proposals as full, and resumes when it has room`() {
    var cluster = Cluster(1)
    cluster.elect(1)
    cluster.step(1, .room(false))
    cluster.propose(1, "a", context: 7)
    #expect(cluster.effects(1).contains(.refused(context: 7, .full)))
    cluster.step(1, .room(true))
    cluster.propose(1, "b", context: 8)
    #expect(cluster.texts(1) == ["b"])
}

// MARK: - Members

@Test func `a voter may campaign until its removal is committed, since it may be the only one with that entry`() {
    // Member 1 led, removed 2, and lost that entry before its own disk had it.
    var lone = Lone([1, 2], id: 2, term: 1, terms: [1])
    let next = Configuration(voters: [MemberID(1)])
    lone.hear(.append, from: 1, term: 1) {
        $0.index = Index(1)
        $0.logTerm = Term(1)
        $0.commit = Index(1)
        $0.entries = [Entry(term: Term(1), index: Index(2), kind: .configuration, body: next.body)]
    }
    #expect(lone.core.configuration == next)
    lone.step(.campaign)
    lone.hear(.preVoteResponse, from: 1, term: 2)
    lone.hear(.voteResponse, from: 1, term: 2)
    #expect(lone.core.isLeader)
    lone.acknowledge(3, from: 1)
    #expect(lone.core.commit == Index(3) && !lone.core.isLeader)
    lone.step(.campaign)
    #expect(lone.core.role == .follower)
}

// MARK: - Snapshots

@Test func `a snapshot is offered once until its outcome is known`() {
    var settings = Consensus.Settings()
    settings.maxKeptBytes = 0
    var lone = Lone(settings: settings)
    lone.lead()
    lone.hear(.appendResponse, from: 2, term: 2) { $0.index = Index(1) }
    _ = lone.propose(5)
    lone.acknowledge(6, from: 2)
    lone.step(.applied(Index(6), stateHash: 0))
    lone.step(.compact(Index(4)))
    func offers(_ event: Consensus.Event) -> Int {
        var effects: [Consensus.Effect] = []
        lone.core.step(event, effects: &effects)
        lone.core.step(.endTurn, effects: &effects)
        return effects.count { $0 == .sendSnapshot(to: MemberID(3)) }
    }
    func answer(_ kind: RaftMessageKind, life: UInt64) -> Consensus.Event {
        var message = RaftMessage(kind, from: MemberID(3), to: MemberID(1), term: Term(2))
        message.refused = kind == .appendResponse
        message.life = life
        return .received(message)
    }
    #expect(offers(answer(.appendResponse, life: 1)) + offers(answer(.heartbeatResponse, life: 1)) == 1)
    // No second offer follows from time, answers, a lost channel or a restart of the follower.
    for life in 1...3 as ClosedRange<UInt64> {
        #expect(offers(answer(.heartbeatResponse, life: life)) == 0)
        #expect(offers(answer(.appendResponse, life: life)) == 0)
        #expect(offers(.unreachable(MemberID(3))) == 0)
        #expect(offers(.tick) == 0)
    }
    #expect(offers(.snapshotSent(to: MemberID(3), index: nil)) + offers(answer(.heartbeatResponse, life: 3)) == 1)
}

@Test func `a received snapshot is stored with the hard state of its term`() {
    var lone = Lone(term: 3)
    let mark = SnapshotMark(index: Index(8), term: Term(5), configuration: lone.core.configuration)
    var effects: [Consensus.Effect] = []
    lone.core.step(.snapshotReceived(mark, from: MemberID(2), term: Term(5)), effects: &effects)
    let batches = effects.compactMap { if case .persist(let batch) = $0 { batch } else { nil } }
    #expect(batches.last?.snapshot == mark && batches.last?.hardState?.term == Term(5))
}

@Test func `a member that starts with a snapshot of a later term than its stored one may still vote`() {
    let mark = SnapshotMark(
        index: Index(40), term: Term(20), configuration: Configuration(voters: [1, 2].map { MemberID($0) }))
    var state = HardState(term: Term(19), vote: MemberID(2))
    #expect(Consensus(id: MemberID(1), hardState: state, snapshot: mark, seed: 1).vote == .none)
    // A disk that lost something may have known the term.
    state.doubt = position(20, 50)
    let core = Consensus(id: MemberID(1), hardState: state, snapshot: mark, seed: 1)
    #expect(core.term == Term(20) && core.vote == MemberID(1))
}

// MARK: - Messages

@Test func `positions are bounded, and only in heartbeats and reminders`() throws {
    var message = RaftMessage(.heartbeat, from: MemberID(1), to: MemberID(2), term: Term(1))
    message.positions = (1...64).map { MemberPosition(member: MemberID($0), position: position(1, $0)) }
    try message.check()
    message.positions.append(MemberPosition(member: MemberID(65), position: position(1, 1)))
    #expect(throws: WireError.self) { try message.check() }
    message.positions = [MemberPosition(member: MemberID(2), position: position(1, 1 << 62))]
    #expect(throws: WireError.self) { try message.check() }
    message.positions = [MemberPosition(member: MemberID(2), position: position(1, 1))]
    message.kind = .append
    #expect(throws: WireError.self) { try message.check() }
    message.positions = []
    message.life = 1 << 62
    #expect(throws: WireError.self) { try message.check() }
}

// MARK: - Slow and stalled disks

extension Lone {
    /// Delivers one event and ends the turn, with writes that never complete.
    fileprivate mutating func stall(_ event: Consensus.Event) -> [Consensus.Effect] {
        var effects: [Consensus.Effect] = []
        core.step(event, effects: &effects)
        core.step(.endTurn, effects: &effects)
        core.checkInvariants()
        return effects
    }

    fileprivate func append(_ entries: [Entry], after previous: UInt64, of logTerm: UInt64 = 1) -> Consensus.Event {
        var message = RaftMessage(.append, from: MemberID(2), to: core.id, term: Term(2))
        (message.index, message.logTerm, message.entries) = (Index(previous), Term(logTerm), entries)
        return .received(message)
    }
}

@Test func `an append is refused at once, even while writes wait for the disk`() {
    var lone = Lone(term: 2, terms: [1])
    let entry = Entry(term: Term(2), index: Index(2), kind: .command)
    _ = lone.stall(lone.append([entry], after: 1))
    let effects = lone.stall(lone.append([], after: 9))
    let answers = effects.compactMap { effect in
        if case .send(let message) = effect { message } else { nil }
    }
    #expect(answers.map(\.kind) == [.appendResponse] && answers.allSatisfy(\.refused))
}

@Test func `acknowledgements that wait for the disk do not pile up without bound`() {
    var lone = Lone(term: 2, terms: [1])
    let entry = Entry(term: Term(2), index: Index(2), kind: .command)
    var batches: [UInt64] = []
    var messages = 0
    func note(_ effects: [Consensus.Effect]) {
        for case .persist(let batch) in effects {
            batches.append(batch.id)
            messages += batch.messages.count
        }
    }
    note(lone.stall(lone.append([entry], after: 1)))
    for _ in 0..<1000 { note(lone.stall(lone.append([], after: 2, of: 2))) }
    #expect(batches.count <= Consensus.maxTickets)
    // Once the disk catches up, the last acknowledgement is issued too.
    let before = messages
    while !batches.isEmpty { note(lone.stall(.persisted(batches.removeFirst()))) }
    #expect(messages == before + 1)
}

@Test func `a proposal is refused when no majority has room for it`() {
    var cluster = Cluster(1, 2, 3)
    cluster.elect(1)
    for member in [2, 3] as [UInt64] { cluster.step(member, .room(false)) }
    cluster.tickAll(4)
    cluster.propose(1, "a", context: 7)
    #expect(cluster.effects(1).contains(.refused(context: 7, .full)))
}

@Test func `a leader with a stalled disk accepts proposals only up to its bound, and hands over`() {
    var settings = Consensus.Settings()
    settings.maxUncommittedBytes = 10_000
    var lone = Lone(term: 1, settings: settings)
    lone.lead()
    var isRefused = false
    for number in 0..<30 as Range<UInt64> where !isRefused {
        let effects = lone.stall(.propose(Offer(context: 7, body: Bytes([UInt8](repeating: 1, count: 1000)))))
        isRefused = effects.contains(.refused(context: 7, .busy))
        for member in [2, 3] as [UInt64] {
            var answer = RaftMessage(.appendResponse, from: MemberID(member), to: lone.core.id, term: lone.core.term)
            (answer.index, answer.life) = (Index(number + 2), 1)
            _ = lone.stall(.received(answer))
        }
    }
    #expect(isRefused)
    let effects = lone.stall(.tick)
    #expect(
        effects.contains { effect in
            if case .send(let message) = effect { message.kind == .timeoutNow } else { false }
        })
}
