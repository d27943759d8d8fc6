import Bytes
import Linux
import Logging
import Model
import Platform
import Raft
import RaftLog
import Store
import TestSupport
import Testing

@testable import Managing

@Suite struct MemberTests {
    /// A member that the others have not contacted yet: it waits for a leader.
    private static func waiting(
        _ linux: LinuxEnvironment, in folder: TemporaryFolder, voters: [UInt64] = [1]
    ) throws -> Member {
        for name in ["log", "snapshots"] { try linux.files.makeDirectory(folder[name], mode: 0o700) }
        let identity = LogIdentity(
            cluster: ClusterID(high: 1, low: 1), member: MemberID(2), incarnation: Incarnation(high: 1, low: 2))
        return try Member.open(
            environment: linux, logger: Logger(level: .error) { _ in }, identity: identity,
            keys: LogKeys([LogKey(id: 1, secret: MaskedCanary().secret)]), stateDirectory: folder.path,
            initialConfiguration: Configuration(voters: voters.map { MemberID($0) }))
    }

    @Test func `a snapshot in too many small chunks is refused, and the member keeps running`() throws {
        let linux = LinuxEnvironment()
        let folder = TemporaryFolder("member")
        let member = try Self.waiting(linux, in: folder)
        let channelEnd = TestChannelEnd(NodeID(high: 1, low: 1))
        member.transfers.receiveOffer(Self.offer(5), from: MemberID(1), channelEnd, 1)
        #expect(channelEnd.last(.snapshotAnswer, SnapshotAnswer.self)?.outcome == .unspecified)
        let count = SnapshotTransfers.maxPortions + 1
        var consumed = 0
        for _ in 0..<count { member.transfers.receiveChunk(SnapshotChunk(), channelEnd, 1) { consumed += 1 } }
        #expect(linux.loop.run(until: { consumed == count }, limit: scaled(.seconds(10))))
        #expect(channelEnd.last(.snapshotAnswer, SnapshotAnswer.self)?.outcome == .refused)
        member.stop(on: linux.loop)
    }

    @Test func `the failure of an abandoned snapshot does not affect the next snapshot`() throws {
        let linux = LinuxEnvironment()
        let folder = TemporaryFolder("member")
        let member = try Self.waiting(linux, in: folder)
        let channelEnd = TestChannelEnd(NodeID(high: 1, low: 1))
        member.transfers.receiveOffer(Self.offer(5), from: MemberID(1), channelEnd, 1)
        // This chunk is invalid, but the member finds that out only after the next offer.
        var chunk = SnapshotChunk()
        chunk.data = Bytes([UInt8](repeating: 255, count: 64))
        var isConsumed = false
        member.transfers.receiveChunk(chunk, channelEnd, 1) { isConsumed = true }
        member.transfers.receiveOffer(Self.offer(6), from: MemberID(1), channelEnd, 3)
        #expect(linux.loop.run(until: { isConsumed }, limit: scaled(.seconds(10))))
        #expect(channelEnd.last(.snapshotAnswer, SnapshotAnswer.self)?.outcome == .unspecified)
        member.stop(on: linux.loop)
    }

    @Test func `a complete snapshot without a valid state leaves no file behind`() throws {
        let linux = LinuxEnvironment()
        let folder = TemporaryFolder("member")
        let member = try Self.waiting(linux, in: folder)
        let channelEnd = TestChannelEnd(NodeID(high: 1, low: 1))
        member.transfers.receiveOffer(Self.offer(5), from: MemberID(1), channelEnd, 1)
        var chunk = SnapshotChunk()
        // One piece of four bytes.
        chunk.data = [8, 0, 0, 0, 1, 2, 3, 4]
        chunk.last = true
        member.transfers.receiveChunk(chunk, channelEnd, 1) {}
        #expect(
            linux.loop.run(
                until: { channelEnd.last(.snapshotAnswer, SnapshotAnswer.self)?.outcome == .refused },
                limit: scaled(.seconds(10))))
        #expect(
            linux.loop.run(
                until: { (try? linux.files.list(folder["snapshots"]))?.isEmpty == true }, limit: scaled(.seconds(10))))
        member.stop(on: linux.loop)
    }

    /// The test plays the other two of three managers; messages sent in one turn arrive in one turn.
    @Test func `a proposal fails when another leader's entry is applied at its index`() throws {
        let linux = LinuxEnvironment()
        let folder = TemporaryFolder("member")
        let member = try Self.waiting(linux, in: folder, voters: [1, 2, 3])
        member.campaign()
        func hear(_ kind: RaftMessageKind, from: UInt64, term: UInt64, _ fill: (inout RaftMessage) -> Void = { _ in }) {
            var message = RaftMessage()
            message.kind = kind
            message.from = MemberID(from)
            message.to = MemberID(2)
            message.term = Term(term)
            message.life = 1
            fill(&message)
            member.receiveRaftMessage(message)
        }
        hear(.preVoteResponse, from: 1, term: 1)
        #expect(
            linux.loop.run(
                until: {
                    hear(.voteResponse, from: 1, term: 1)
                    return member.consensus.isLeader
                }, limit: scaled(.seconds(10))))
        hear(.appendResponse, from: 1, term: 1) { $0.index = Index(1) }
        #expect(linux.loop.run(until: { member.consensus.hasCommittedOwnTerm }, limit: scaled(.seconds(10))))
        var result: Result<Applied, Failure>?
        var proposal = Proposal()
        proposal.command = .removeNode(RemoveNode())
        member.proposeEntry(proposal) { result = $0 }
        // While this member was stalled, the others elected a leader, which then handed over.
        func lead(_ from: UInt64, _ term: UInt64, after index: UInt64, of logTerm: UInt64, commit: UInt64) {
            hear(.append, from: from, term: term) {
                ($0.index, $0.logTerm, $0.commit) = (Index(index), Term(logTerm), Index(commit))
                $0.entries = [Entry(term: Term(term), index: Index(index + 1), kind: .opening)]
            }
        }
        lead(1, 2, after: 1, of: 1, commit: 1)
        lead(3, 3, after: 2, of: 2, commit: 2)
        #expect(linux.loop.run(until: { result != nil }, limit: scaled(.seconds(10))))
        guard case .failure(let failure)? = result else {
            Issue.record("the proposal was reported as applied")
            return member.stop(on: linux.loop)
        }
        #expect(failure.code == .notLeader)
        member.stop(on: linux.loop)
    }

    private static func offer(_ index: UInt64) -> SnapshotOffer {
        var offer = SnapshotOffer()
        offer.term = Term(1)
        offer.mark = SnapshotMark(
            index: Index(index), term: Term(1), configuration: Configuration(voters: [MemberID(1)]))
        return offer
    }
}
