import Bytes
import Model
import Raft
import Store
import Testing
import Wire

@testable import Managing

/// A leader that adds managers, which the test plays.
@Suite struct MembershipTests {
    private static func manager(_ number: UInt64, _ bench: ManagerBench) throws -> Node {
        var node = Node()
        node.id = NodeID(high: 9, low: number)
        node.name = "m\(number)"
        node.role = .manager
        node.address = "192.0.2.\(number):7377"
        node.key = Bytes([UInt8](repeating: UInt8(number), count: 32))
        var add = AddNode()
        add.node = node
        add.issuingKey = IssuingKey()
        add.issuingKey?.nodeID = node.id
        try bench.commit(.addNode(add))
        var approve = ApproveMember()
        approve.id = node.id
        approve.commitment = bench.manager.store.cluster?.keyringCommitment ?? Bytes()
        try bench.commit(.approveMember(approve))
        return try #require(bench.manager.store.node(node.id))
    }

    @Test func `a learner that disappears does not keep another from becoming a voter`() throws {
        let bench = try ManagerBench()
        let gone = try Self.manager(2, bench)
        let next = try Self.manager(3, bench)
        let member = bench.manager.member
        let isVoter = bench.wait {
            // The second manager has the whole log; the first never answers.
            for kind in [RaftMessageKind.heartbeatResponse, .appendResponse] {
                var answer = RaftMessage()
                answer.kind = kind
                answer.from = next.member
                answer.to = member.consensus.id
                answer.term = member.consensus.term
                answer.index = member.consensus.last
                answer.life = 1
                member.receiveRaftMessage(answer)
            }
            return member.consensus.configuration.voters.contains(next.member)
        }
        #expect(isVoter)
        #expect(member.consensus.configuration.learners == [gone.member])
    }
}
