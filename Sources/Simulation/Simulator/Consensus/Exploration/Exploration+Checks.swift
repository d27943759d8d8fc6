import Model
import Raft

extension Exploration {
    func fail(_ what: String) -> Failure { Failure(what: what, path: path(to: next)) }

    /// Checks the changed member against the invariants that span all members; the core checks the rest itself.
    mutating func checkState(_ state: inout State, at memberIndex: Int, before: State) throws(Failure) {
        let member = Int(state[memberIndex])
        if let halt = members[member].halt { throw fail("\(memberIndex + 1) halts: \(halt)") }
        let wasLeader = members[Int(before[memberIndex])].core.isLeader
        if members[member].core.isLeader, !wasLeader { try checkLeader(&state, at: memberIndex) }
        try checkCommit(&state, at: memberIndex, mayBeFirst: wasLeader || members[member].core.isLeader)
        for other in 0..<3 where other != memberIndex { try checkLogs(member, Int(state[other])) }
    }

    /// Checks R1 and R5: no other member leads the term, and the new leader's log has every committed entry.
    private func checkLeader(_ state: inout State, at memberIndex: Int) throws(Failure) {
        let leader = members[Int(state[memberIndex])]
        let shift = UInt32(leader.core.term.rawValue - 1) * 2
        let other = state.leaders >> shift & 3
        guard other == 0 || Int(other) == memberIndex + 1 else {
            throw fail("R1: \(other) and \(memberIndex + 1) lead \(leader.core.term)")
        }
        state.leaders |= UInt32(memberIndex + 1) << shift
        let newest = committed[Int(state.committed)]
        guard newest.index < leader.chain.count, leader.chain[newest.index] == newest.hash else {
            throw fail("R5: leader \(memberIndex + 1) of \(leader.core.term) lacks committed entry \(newest.index)")
        }
    }

    /// Checks R4 to R7: a leader commits entries of its term that a majority stored; others only follow a leader.
    private mutating func checkCommit(_ state: inout State, at memberIndex: Int, mayBeFirst: Bool) throws(Failure) {
        let core = members[Int(state[memberIndex])].core
        let commit = Int(core.commit.rawValue)
        var newest = committed[Int(state.committed)]
        if commit > newest.index {
            guard mayBeFirst else { throw fail("R4: \(memberIndex + 1) commits \(commit), and no leader has") }
            guard core.term(at: core.commit) == core.term else {
                throw fail("R7: leader \(memberIndex + 1) of \(core.term) commits \(commit) of an older term")
            }
            let isStored = [core.configuration.voters, core.configuration.outgoing].allSatisfy { half in
                half.isEmpty
                    || half.count {
                        members[Int(state[Int($0.rawValue) - 1])].disk.holds(core.commit, term: core.term)
                    } * 2 > half.count
            }
            guard isStored else { throw fail("R6: \(memberIndex + 1) commits \(commit), which no majority stored") }
            guard members[Int(state[memberIndex])].chain[newest.index] == newest.hash else {
                throw fail("R5: \(memberIndex + 1) commits another entry \(newest.index)")
            }
            while newest.index < commit {
                newest = Commit(
                    index: newest.index + 1, hash: members[Int(state[memberIndex])].chain[newest.index + 1],
                    previous: state.committed)
                state.committed = number(of: newest)
            }
            return
        }
        while newest.index > commit { newest = committed[Int(newest.previous)] }
        guard members[Int(state[memberIndex])].chain[commit] == newest.hash else {
            throw fail("R5: \(memberIndex + 1) commits another entry \(commit)")
        }
    }

    private mutating func number(of commit: Commit) -> UInt32 {
        let new = UInt32(committed.count)
        let known = commitNumbers.value(of: commit.hash, or: new)
        if known == new { committed.append(commit) }
        return known
    }

    /// R3: two logs that have the same term at an index are equal up to it.
    private func checkLogs(_ left: Int, _ right: Int) throws(Failure) {
        let shorter = min(members[left].chain.count, members[right].chain.count)
        for index in 1..<max(shorter, 1) where members[left].chain[index] != members[right].chain[index] {
            let logIndex = Index(UInt64(index))
            guard members[left].core.term(at: logIndex) != members[right].core.term(at: logIndex) else {
                throw fail("R3: \(members[left].core.id), \(members[right].core.id) differ at \(index)")
            }
        }
    }

    /// Checks the votes in `network`, which holds every message ever sent.
    func checkVotes(in network: UInt32) throws(Failure) {
        var votes = Votes()
        for number in sets[Int(network)] {
            if let what = votes.recordVote(messages[Int(number)]) { throw fail(what) }
        }
    }
}
