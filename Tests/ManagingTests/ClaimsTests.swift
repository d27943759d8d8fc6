import Meanings
import Model
import Store
import Testing
import Transport
import Wire

@testable import Managing

@Suite struct ClaimsTests {
    @Test func `a worker's later claims are an event, and match no constraint until they are accepted`() throws {
        let bench = try ManagerBench()
        let channelEnd = try bench.worker()
        let before = bench.manager.store.index
        bench.register(channelEnd) {
            $0.description?.hostname = "db1"
            $0.description?.architecture = "s390x"
            $0.description?.attributes["vault"] = "yes"
        }
        try #require(bench.wait { bench.manager.store.node(channelEnd.node)?.description?.hostname == "db1" })
        func matches() throws -> [Bool] {
            let row = try #require(bench.manager.store.node(channelEnd.node))
            let texts = [
                "node.hostname==w1", "node.hostname==db1", "node.platform.arch==s390x", "engine.labels.vault==yes",
            ]
            return try texts.map { try Constraint($0).matches(row) }
        }
        #expect(try matches() == [true, false, false, false])
        #expect(
            bench.manager.store.changes(after: before)?.map(\.claims)
                == ["node.hostname=db1; node.platform.arch=s390x; engine.labels.vault=yes"])

        var change = ChangeNode()
        (change.reference, change.acceptClaims) = ("w1", true)
        var request = Request()
        request.operation = .changeNode(change)
        let client = TestChannelEnd()
        bench.receive(request, from: client)
        try #require(bench.wait { client.count(.reply) == 1 })
        #expect(try matches() == [true, false, true, true])
        #expect(bench.manager.store.node(channelEnd.node)?.unacceptedClaims == ["node.hostname=db1"])
    }
}
