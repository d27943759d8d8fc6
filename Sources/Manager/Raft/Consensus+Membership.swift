import Bytes
import Model

extension Consensus {
    mutating func changeMembers(
        _ changes: [MemberChange], note: Bytes, context: UInt64, _ effects: inout [Effect]
    ) {
        switch nextConfiguration(after: changes) {
        case .failure(let reason): effects.append(.refused(context: context, reason.refusal))
        case .success(let next):
            let entry = appendConfiguration(next, note: note)
            effects.append(.accepted(context: context, index: entry, term: term))
        }
    }

    private struct Reason: Error {
        let refusal: Refusal
    }

    private func nextConfiguration(after changes: [MemberChange]) -> Result<Configuration, Reason> {
        guard role == .leader else { return .failure(Reason(refusal: .notLeader(leader: leader))) }
        guard successor == nil, configuration.isVoter(id) else { return .failure(Reason(refusal: .transferring)) }
        // Without an entry of its own term committed, a change of an older leader could still be pending
        // elsewhere, and two majorities need not meet (R8).
        guard commit >= opening, configurationIndex <= commit, !configuration.isJoint else {
            return .failure(Reason(refusal: .changePending))
        }
        for case .makeVoter(let member) in changes where !configuration.voters.contains(member) {
            guard isCaughtUp(member) else { return .failure(Reason(refusal: .lagging(member))) }
        }
        let next: Configuration
        do throws(MemberChangeError) {
            do throws(MemberChangeError) {
                next = try configuration.applyingSimpleChange(changes)
            } catch .tooManyVoters {
                next = try configuration.enteringJoint(changes, autoLeave: true)
            }
        } catch { return .failure(Reason(refusal: .impossible(error))) }
        guard next.members.count <= Settings.maxMembers else { return .failure(Reason(refusal: .busy)) }
        guard hearsQuorum(of: next) else { return .failure(Reason(refusal: .losesQuorum)) }
        // A configuration takes effect at once: without its voters it could be neither committed nor undone.
        guard hearsQuorum(of: next, answering: true) else { return .failure(Reason(refusal: .changePending)) }
        let leaves = configuration.voters.contains { !next.voters.contains($0) }
        guard !leaves || next.voteResult(of: keepsUp) == .won else {
            return .failure(Reason(refusal: next.voteResult(of: hasSpace) == .won ? .changePending : .full))
        }
        return .success(next)
    }

    /// Whether a member stores entries as they come; a member that is full or is being sent a snapshot may take long.
    private func keepsUp(_ member: MemberID) -> Bool {
        guard hasSpace(member) else { return false }
        guard member != id, let slot = progressSlot(member) else { return member == id }
        return !progress[slot].isRecovering && progress[slot].flow == .replicate
    }

    /// Whether a learner may become a voter: it is responsive, healthy, and has all but the newest entries.
    package func isCaughtUp(_ learner: MemberID) -> Bool {
        guard let slot = progressSlot(learner) else { return false }
        let member = progress[slot]
        return member.silence < settings.electionTicks && member.hasRoom && !member.isRecovering && member.match > .zero
            && member.match + settings.promotionLag >= log.last
            && log.weight(after: member.match) <= settings.promotionBytes
    }

    @discardableResult
    private mutating func appendConfiguration(_ next: Configuration, note: Bytes = Bytes()) -> Index {
        precondition(configurationIndex <= commit, "R8: change after \(configurationIndex), commit \(commit)")
        let index = log.last.next
        appendOwn(
            Entry(term: term, index: index, kind: .configuration, minLevel: 0, body: next.body, sealed: note))
        configurations.append((index, next))
        // In force at once; a newcomer is probed from this very entry.
        refreshProgress(next: index)
        return index
    }

    /// Drops the old voters once the joint configuration is committed, and not before.
    mutating func leaveJoint() {
        guard configuration.isJoint, configuration.autoLeave, commit >= opening, configurationIndex <= commit,
            let next = try? configuration.leavingJoint()
        else { return }
        appendConfiguration(next)
    }

    /// A removed leader replicates its removal without counting itself, then hands over and steps down.
    mutating func stepDownIfRemoved(_ effects: inout [Effect]) {
        guard role == .leader, !configuration.isVoter(id), configurationIndex <= commit, !configuration.isJoint else {
            return
        }
        if let successor = bestVoter() {
            effects.append(.send(RaftMessage(.timeoutNow, from: id, to: successor, term: term)))
        }
        becomeFollower(term, leader: .none, &effects)
    }
}
