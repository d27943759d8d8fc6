import Bytes
import Meanings
import Model
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// Requests that take a manager out of the cluster: its own request to leave, and its removal by force.
@Suite struct RemovalRequestTests {
    private let bench = RequestBench()
    private let second = MemberID(2)

    // MARK: Leaving

    @Test func `a leaving manager loses its vote, and then its role`() {
        #expect(bench.ask(.leave, by: .manager(.m2)) == [.removeMember(second)])
        #expect(bench.commitRemoval(of: second) == [.propose] && bench.apply() == [.answer])
        let row = bench.manager.store.node(.m2)
        #expect(row?.role == .worker && row?.spec?.role == .worker && bench.isTrackerEmpty)
    }

    @Test func `a leaving manager that is no member only loses its role`() {
        bench.manager.members.voters = [MemberID(1), MemberID(3)]
        #expect(bench.ask(.leave, by: .manager(.m2)) == [.propose] && bench.apply() == [.answer])
        #expect(bench.manager.store.node(.m2)?.role == .worker)
    }

    @Test func `a node that is a worker already is told by a confirmed leader that it may leave`() {
        #expect(bench.ask(.leave, by: .worker(.w4)) == [.confirm] && bench.confirm() == [.answer])
    }

    @Test func `a worker can't make a manager leave by naming it`() {
        #expect(bench.ask(.leave, by: .worker(.w4)) { $0.via = .m2 } == [.confirm])
    }

    @Test func `a leaving leader hands over and asks its successor`() {
        #expect(bench.ask(.leave) == [.transferLeadership])
        bench.setLeader(.m2)
        #expect(bench.tick() == [.forward(over: 2)])
    }

    @Test func `a leaving manager that hears no leader asks any linked manager`() {
        bench.setLeader(nil)
        bench.manager.links = [:]
        #expect(bench.ask(.leave) == [])
        bench.manager.links = [.m3: 3, .w4: 4]
        #expect(bench.tick() == [.forward(over: 3)])
    }

    @Test func `a manager whose vote goes only after the deadline keeps its role`() {
        bench.ask(.leave, by: .manager(.m2))
        bench.manager.advance(by: RequestTracker.forwardedTimeout)
        #expect(bench.commitRemoval(of: second) == [] && bench.tick() == [.fail(.notLeader)] && bench.isTrackerEmpty)
    }

    // MARK: Removal by force

    @Test func `a manager's vote is removed before its row`() {
        #expect(bench.ask(.forceRemoval(of: "m2")) == [.removeMember(second)])
        #expect(bench.commitRemoval(of: second) == [.propose] && bench.apply() == [.answer])
        #expect(bench.manager.store.node(.m2) == nil && bench.isTrackerEmpty)
    }

    @Test func `no vote is removed without force, or for a node that has none`() {
        #expect(bench.ask(.deleteNode(DeleteNode { $0.reference = "m2" })) == [.propose])
        #expect(bench.ask(.forceRemoval(of: "w4")) == [.propose])
        #expect(bench.ask(.forceRemoval(of: "nobody")) == [.confirm] && bench.confirm() == [.fail(.notFound)])
    }

    @Test func `a manager can't remove itself by force`() {
        #expect(bench.ask(.forceRemoval(of: "m2"), by: .manager(.m2)) == [.fail(.conflict)])
        #expect(bench.ask(.forceRemoval(of: "m1")) == [.fail(.conflict)])
        #expect(bench.reply.failure?.advice.hasPrefix("conclave swarm leave") == true)
        bench.manager.members.voters = [MemberID(1)]
        bench.ask(.forceRemoval(of: "m1"))
        #expect(bench.reply.failure?.advice.hasPrefix("join another manager first") == true)
    }

    @Test func `a leader that another manager removes hands over, and hands the request back`() {
        #expect(bench.ask(.forceRemoval(of: "m1"), by: .manager(.m2)) == [.transferLeadership])
        bench.setLeader(.m3)
        #expect(bench.tick() == [.fail(.notLeader)])
    }

    @Test func `the only voter does not hand over, and the store refuses its removal`() {
        bench.manager.members = Configuration(voters: [MemberID(1)], learners: [second])
        #expect(bench.ask(.forceRemoval(of: "m1"), by: .manager(.m2)) == [.propose])
        #expect(bench.apply() == [.fail(.conflict)])
    }

    @Test func `a removal that times out after the vote is gone has an unknown outcome`() {
        bench.ask(.forceRemoval(of: "m2"))
        bench.manager.advance(by: .requestTimeout)
        #expect(bench.commitRemoval(of: second) == [.fail(.unknownOutcome)] && bench.isTrackerEmpty)
    }

    @Test func `a vote that can't be removed now is tried again, and the reason is given at the deadline`() {
        let failure = Failure(.unavailable, "another change of members is under way")
        bench.ask(.forceRemoval(of: "m2"))
        #expect(bench.step(.memberRemoved(bench.number, failure)) == [] && bench.tick() == [.removeMember(second)])
        bench.step(.memberRemoved(bench.number, failure))
        #expect(bench.tick(after: .requestTimeout) == [.fail(.unavailable)] && bench.reply.failure == failure)
    }

    @Test func `a leader that is deposed while it removes a vote asks its successor`() {
        bench.ask(.forceRemoval(of: "m2"))
        #expect(bench.step(.memberRemoved(bench.number, .notLeader)) == [])
        bench.setLeader(.m3)
        #expect(bench.tick() == [.forward(over: 3)])
    }

    @Test func `any other refusal to remove a vote is final`() {
        bench.ask(.forceRemoval(of: "m2"))
        let steps = bench.step(.memberRemoved(bench.number, Failure(.conflict, "the quorum would be lost")))
        #expect(steps == [.fail(.conflict)] && bench.isTrackerEmpty)
    }
}
