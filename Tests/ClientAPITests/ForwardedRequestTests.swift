import Bytes
import ManagerState
import Meanings
import Model
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// The requests that a follower sends on to its leader, `m2`.
@Suite struct ForwardedRequestTests {
    private let bench = RequestBench(leader: .m2)

    @Test func `the leader's reply is passed on unchanged`() {
        #expect(bench.ask(.putConfig("c")) == [.forward(over: 2)])
        #expect(bench.tracker.awaitsReply(on: bench.forwardStream))
        let reply = Reply { ($0.index, $0.id) = (Index(9), [1, 2]) }
        #expect(bench.receive(reply) == [.answer] && bench.reply == reply)
        #expect(bench.ended == [bench.asker] && bench.isTrackerEmpty)
    }

    @Test func `each reply goes to the client that asked for it`() {
        bench.ask(.putConfig("c"))
        let (asker, stream) = (bench.asker, bench.forwardStream)
        bench.ask(.putConfig("d"))
        #expect(bench.step(.replied(Reply(), on: stream)) == [.answer] && bench.ended == [asker])
    }

    @Test func `a request makes only one hop`() {
        #expect(bench.ask(.putConfig("c"), by: .manager(.m3)) == [.fail(.notLeader)] && bench.isTrackerEmpty)
    }

    @Test func `a request waits while the leader has no link`() {
        bench.manager.links[.m2] = nil
        #expect(bench.ask(.putConfig("c")) == [])
        bench.manager.links[.m2] = 12
        #expect(bench.tick() == [.forward(over: 12)])
    }

    @Test func `a request waits while the leader's link is congested, and then fails as busy`() {
        bench.manager.backlogs[2] = Backlog(isCongested: true)
        #expect(bench.ask(.putConfig("c")) == [] && bench.tick() == [])
        #expect(bench.tick(after: .requestTimeout) == [.fail(.unavailable)] && bench.reply.failure == .managerIsBusy)
    }

    @Test func `a failure names the latest reason for waiting`() {
        bench.manager.backlogs[2] = Backlog(isCongested: true)
        bench.ask(.putConfig("c"))
        bench.setLeader(nil)
        bench.tick()
        bench.tick(after: .requestTimeout)
        #expect(bench.reply.failure == .noLeader)
    }

    @Test func `a request that does not fit a message is refused`() {
        #expect(bench.ask(.putConfig("c", bytes: Limits.messageBytes)) == [.fail(.invalid)])
        #expect(bench.reply.failure?.message.hasPrefix("the request is too large") == true && bench.isTrackerEmpty)
    }

    // MARK: Taking requests back

    @Test func `a request is sent again unchanged when the leader's channel closes`() {
        bench.ask(.putConfig("c"))
        let first = bench.forwarded
        bench.step(.channelClosed(3))
        #expect(bench.tick() == [])
        bench.manager.addConfig("other")
        bench.manager.links[.m2] = 12
        bench.step(.channelClosed(2))
        #expect(bench.tick() == [.forward(over: 12)] && bench.forwarded == first)
    }

    @Test func `a request goes to the new leader, although the old one keeps its channel`() {
        bench.ask(.putConfig("c"))
        bench.setLeader(.m2)
        #expect(bench.tick() == [])
        bench.setLeader(.m3)
        #expect(bench.tick() == [.forward(over: 3)])
    }

    @Test func `a forwarder that becomes the leader proposes the request under the same ID`() {
        bench.ask(.putConfig("c"))
        bench.setLeader(.m1)
        #expect(bench.tick() == [.propose] && bench.proposal.request == bench.forwarded.id)
    }

    @Test func `a late reply to an earlier attempt is ignored`() {
        bench.ask(.putConfig("c"))
        let earlier = bench.forwardStream
        bench.setLeader(.m3)
        #expect(!bench.tracker.awaitsReply(on: earlier) && bench.receive(Reply()) == [])
        bench.tick()
        #expect(bench.step(.replied(.failing(.conflict), on: earlier)) == [])
        #expect(bench.receive(Reply()) == [.answer])
        #expect(bench.receive(Reply()) == [])
    }

    @Test func `an unanswered change has an unknown outcome at its deadline`() {
        bench.ask(.putConfig("c"))
        #expect(bench.tick(after: .requestTimeout - .milliseconds(1)) == [])
        #expect(bench.tick(after: .milliseconds(1)) == [.fail(.unknownOutcome)] && bench.isTrackerEmpty)
    }

    @Test func `a change that was taken back has an unknown outcome if no other leader comes`() {
        bench.ask(.putConfig("c"))
        bench.setLeader(nil)
        #expect(bench.tick() == [] && bench.tick(after: .requestTimeout) == [.fail(.unknownOutcome)])
    }

    @Test(arguments: [Operation.nodes, .leave])
    func `an unanswered read or request to leave fails for certain`(_ operation: Operation) {
        #expect(bench.ask(operation) == [.forward(over: 2)])
        #expect(bench.tick(after: .requestTimeout) == [.fail(.unavailable)])
    }

    // MARK: Replies that decide nothing

    @Test func `a request is tried again when the other manager does not lead`() {
        bench.ask(.putConfig("c"))
        #expect(bench.receive(.failing(.notLeader)) == [] && bench.tick() == [.forward(over: 2)])
    }

    /// Makes a request whose second attempt is under way.
    private func askTwice(_ operation: Operation) {
        bench.ask(operation)
        bench.receive(.failing(.notLeader))
        #expect(bench.tick() == [.forward(over: 2)])
    }

    @Test func `a busy leader's refusal of a first attempt is final`() {
        bench.ask(.putConfig("c"))
        #expect(bench.receive(.failing(.unavailable)) == [.fail(.unavailable)])
    }

    @Test func `a busy leader's refusal of a repeated change leaves the outcome open`() {
        askTwice(.putConfig("c"))
        #expect(bench.receive(.failing(.unavailable)) == [] && bench.tick() == [.forward(over: 2)])
    }

    @Test func `a busy leader's refusal of a repeated read is final`() {
        askTwice(.nodes)
        #expect(bench.receive(.failing(.unavailable)) == [.fail(.unavailable)])
    }

    @Test func `a refusal with an index is the log's verdict, and is final`() {
        askTwice(.putConfig("c"))
        #expect(bench.receive(.failing(.unavailable, at: Index(7))) == [.fail(.unavailable)])
    }

    @Test func `a manager whose own index is too old asks once more with the leader's`() {
        bench.ask(.putConfig("c"))
        #expect(bench.receive(.failing(.unknownOutcome, at: Index(900))) == [])
        #expect(bench.tick() == [.forward(over: 2)] && bench.forwarded.known == Index(900))
        #expect(bench.receive(.failing(.unknownOutcome, at: Index(901))) == [.fail(.unknownOutcome)])
    }

    @Test func `an unknown outcome is final if the client gave the index`() {
        bench.ask(.putConfig("c")) { $0.known = Index(1) }
        #expect(bench.receive(.failing(.unknownOutcome, at: Index(900))) == [.fail(.unknownOutcome)])
    }

    @Test func `an unknown outcome is final if an earlier attempt may have been executed`() {
        askTwice(.putConfig("c"))
        #expect(bench.receive(.failing(.unknownOutcome, at: Index(900))) == [.fail(.unknownOutcome)])
    }
}
