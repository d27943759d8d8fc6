import Managing
import Model
import Raft

// MARK: - A host that joins again

extension MemberSimulation {
    /// Begins to replace a member whose host starts on an empty disk, and returns the host's new ID.
    func replaceMember(_ old: MemberID) -> MemberID {
        rejoined += 1
        let new = MemberID(UInt64(members.count + rejoined))
        replacement = (old, new)
        return new
    }

    /// Asks the leader to drop the old member and add the new one, until every member knows of both changes.
    func continueReplacement() {
        guard let (old, new) = replacement else { return }
        func isReplaced(at node: SimulatedMember) -> Bool {
            guard let configuration = node.member?.consensus.configuration else { return false }
            return configuration.contains(new) && !configuration.contains(old)
        }
        if members.allSatisfy(isReplaced) {
            replacement = nil
        } else if let leader, !isReplaced(at: leader) {
            leader.changeMembers([.remove(old), .addLearner(new)])
        }
    }
}
