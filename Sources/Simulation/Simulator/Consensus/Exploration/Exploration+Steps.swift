import Bytes
import Model
import Raft

extension Exploration {
    /// The state after an action at one member, checked; `nil` where the search ends.
    mutating func successorState(_ state: State, at memberIndex: Int, _ action: UInt32) throws(Failure) -> State? {
        let made = steps[step(of: state[memberIndex], action)]
        guard made.member != Step.pruned else { return nil }
        var after = state
        after[memberIndex] = made.member
        if made.said != 0 { after.network = try union(state.network, made.said) }
        if made.member != state[memberIndex] { try checkState(&after, at: memberIndex, before: state) }
        return after
    }

    // MARK: - Interning

    /// The number of a member's step: looked up, or computed now.
    mutating func step(of member: UInt32, _ action: UInt32) -> Int {
        var key = Fingerprint()
        key.mix(UInt64(member) << 32 | UInt64(action))
        let new = UInt32(steps.count)
        let known = stepNumbers.value(of: key.value, or: new)
        if known != new { return Int(known) }
        willStep?(next)
        var after = members[Int(member)]
        let said = performAction(action, &after)
        let isPruned = after.core.term.rawValue > bounds.terms
        steps.append(Step(member: isPruned ? Step.pruned : number(of: after), said: isPruned ? 0 : number(of: said)))
        return Int(new)
    }

    private func performAction(_ action: UInt32, _ member: inout ExploredMember) -> [RaftMessage] {
        let isSlow = action & Action.slow != 0
        switch action & ~Action.slow {
        case Action.timeOut: return member.timeOut()
        case Action.beat: return member.stepEvent(.tick, isDiskSlow: false)
        case Action.synchronise: return member.synchronise()
        case Action.crash:
            member.crash()
            return []
        case Action.propose:
            // Commands of one leader differ by their index, those of two leaders by their term.
            return member.stepEvent(.propose(Offer(context: 1, body: [1])), isDiskSlow: isSlow)
        case let action where action < Action.messages:
            let change = changes[Int(action - Action.change)]
            return member.stepEvent(.change(change, note: Bytes(), context: 1), isDiskSlow: isSlow)
        case let action:
            return member.stepEvent(.received(messages[Int(action - Action.messages)]), isDiskSlow: isSlow)
        }
    }

    mutating func number(of member: ExploredMember) -> UInt32 {
        let new = UInt32(members.count)
        let known = memberNumbers.value(of: member.print, or: new)
        if known == new { members.append(member) }
        return known
    }

    private mutating func number(of said: [RaftMessage]) -> UInt32 {
        var numbers: [UInt32] = []
        for message in said {
            var print = Fingerprint()
            print.mix(message)
            let new = UInt32(messages.count)
            let known = messageNumbers.value(of: print.value, or: new)
            if known == new { messages.append(message) }
            numbers.append(known)
        }
        return number(of: Set(numbers).sorted())
    }

    private mutating func number(of set: [UInt32]) -> UInt32 {
        if set.isEmpty { return 0 }
        var print = Fingerprint()
        for message in set { print.mix(UInt64(message)) }
        let new = UInt32(sets.count)
        let known = setNumbers.value(of: print.value, or: new)
        if known == new { sets.append(set) }
        return known
    }

    private mutating func union(_ network: UInt32, _ said: UInt32) throws(Failure) -> UInt32 {
        var key = Fingerprint()
        key.mix(UInt64(network) << 32 | UInt64(said))
        let known = unions.value(of: key.value, or: .max)
        if known != .max { return known }
        let all = number(of: Set(sets[Int(network)] + sets[Int(said)]).sorted())
        try checkVotes(in: all)
        unions.set(key.value, all)
        return all
    }

    // MARK: - The path to a state

    /// The actions that led to the state with this number.
    package func path(to number: Int) -> [String] {
        var path: [String] = []
        var number = number
        while number > 0 {
            let state = states[number]
            path.append(describe(state.action, at: Int(state.memberIndex)))
            number = Int(state.parent)
        }
        return path.reversed()
    }

    func describe(_ action: UInt32, at memberIndex: Int) -> String {
        let member = "\(memberIndex + 1)" + (action & Action.slow != 0 ? ", whose disk is slow," : "")
        switch action & ~Action.slow {
        case Action.timeOut: return "the timer of \(member) fires"
        case Action.beat: return "\(member) sends heartbeats"
        case Action.synchronise: return "the disk of \(member) is done"
        case Action.crash: return "\(member) crashes"
        case Action.propose: return "\(member) is given a command"
        case let action where action < Action.messages:
            return "\(member) is asked for \(changes[Int(action - Action.change)])"
        case let action:
            let message = messages[Int(action - Action.messages)]
            return "\(member) hears \(message.kind) of \(message.from), term \(message.term), index \(message.index), "
                + "\(message.entries.count) entries, commit \(message.commit)" + (message.refused ? ", refused" : "")
        }
    }
}
