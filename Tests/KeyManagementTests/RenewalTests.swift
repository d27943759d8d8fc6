import Bytes
import Cryptography
import Identity
import KeyManagement
import Model
import Sealing
import TestSupport
import Testing
import Wire

/// A node's side of renewal, against a leader whose answers the test spoils.
struct RenewalTests {
    private let bench: KeysBench
    private let node: JoinedNode
    private let due = Renewal.Event.due(RenewalDue { $0.due = true })

    init() throws {
        bench = try KeysBench()
        node = try bench.join()
        bench.rotate(.link)
    }

    private func answer() throws -> Renewed {
        try #require(bench.commit(bench.send(node.receive(due), from: node)).answer)
    }

    @Test func `the next key is on disk before the leader hears of it, and survives a restart`() throws {
        #expect(node.step(due) == nil && node.step(due) == nil)
        let first = try #require(node.finishWrite())
        node.crash(keepingWrite: false)
        #expect(first.key.count == 32 && first.held == node.serial && node.step(due)?.key == first.key)
    }

    @Test func `a key that can't be written is not offered, and the leader learns why`() throws {
        node.step(due)
        let renew = try #require(node.finishWrite(error: "the disk is full"))
        #expect(renew.key.isEmpty && renew.problem.hasSuffix("the disk is full"))
        #expect(bench.send(renew, from: node).isEmpty)
        bench.scan()
        #expect(bench.problems[node.id]?.hasSuffix("the disk is full") == true)
    }

    @Test func `a certificate that can't be written is not confirmed`() throws {
        let old = node.serial
        node.step(.answered(try answer()))
        #expect(node.finishWrite(error: "the disk is full")?.held == old && node.serial == old)
    }

    @Test func `a node with the row's certificate confirms it without a write`() {
        let renew = node.step(.due(RenewalDue { $0.serial = node.serial }))
        #expect(renew?.key.isEmpty == true && renew?.held == node.serial && node.write == nil)
    }

    @Test func `an answer that comes twice is stored once`() throws {
        let renewed = try answer()
        #expect(node.receive(.answered(renewed))?.held == bench.row(node).serial)
        #expect(node.step(.answered(renewed)) == nil && node.write == nil && node.declined.isEmpty)
    }

    @Test func `a malformed or foreign answer is declined without a write`() throws {
        let (renewed, foreign) = (try answer(), try KeysBench().join().holder.identity)
        let changes: [(inout EnrolAnswer) -> Void] = [
            { $0.ticketKey = nil }, { $0.member = MemberID(9) }, { $0.managers = [] }, { $0.issuer = foreign.issuer },
            { ($0.certificate, $0.issuer, $0.rootKey) = (foreign.certificate, foreign.issuer, foreign.rootKey) },
            { $0.failure = Failure(.denied, "no") },
        ]
        for change in changes {
            var identity = try #require(renewed.identity)
            change(&identity)
            #expect(node.step(.answered(Renewed { $0.identity = identity })) == nil && node.write == nil)
        }
        #expect(node.declined.count { !$0.isEmpty } == changes.count)
    }

    @Test func `a certificate of this node's next key for another node is declined`() throws {
        let thief = try bench.join()
        bench.rotate(.link)
        var renew = try #require(node.receive(due))
        renew.held = thief.serial
        node.step(.answered(try #require(bench.commit(bench.send(renew, from: thief)).answer)))
        #expect(node.write == nil && node.declined == ["the answer is malformed"])
    }
}
