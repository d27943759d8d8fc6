import Bytes
import ClientAPI
import Model
import Store
import Testing
import Wire

@testable import Managing

@Suite struct PagesTests {
    @Test func `the next page waits until the client has read`() throws {
        let bench = try ManagerBench()
        var create = CreateConfig()
        create.id = ConfigID(high: 1, low: 1)
        create.spec = ConfigSpec()
        create.spec?.name = "large"
        create.data = Bytes([UInt8](repeating: 65, count: 800_000))
        try bench.commit(.createConfig(create))
        var list = ListObjects()
        list.references = ["large", "large", "large"]
        var request = Request()
        (request.operation, request.stale) = (.listConfigs(list), true)
        let client = TestChannelEnd()
        client.isUnread = true
        bench.receive(request, from: client)
        bench.manager.stepRequests(.tick)
        #expect(client.count(.reply) == 1)
        client.isUnread = false
        try #require(bench.wait { client.count(.reply) == 3 })
        #expect(client.sent.map { $0.flags.contains(.end) } == [false, false, true])
    }
}
