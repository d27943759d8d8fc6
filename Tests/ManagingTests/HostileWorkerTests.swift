import Model
import Store
import Testing
import Transport

@testable import Managing

/// The limits on a worker's registration.
@Suite struct HostileWorkerTests {
    @Test func `a worker that registers too often is disconnected with the reason`() throws {
        let bench = try ManagerBench()
        let channelEnd = try bench.worker()
        for _ in 0..<100 where channelEnd.isOpen { bench.register(channelEnd) }
        #expect(!channelEnd.isOpen)
        #expect(channelEnd.farewell?.message == "the node registers too often")
        // Other workers are unaffected.
        let other = try bench.worker()
        #expect(other.isOpen && other.count(.registered) == 1)
    }

    @Test func `a worker with an oversized description gets no session, and nothing is stored`() throws {
        let bench = try ManagerBench()
        let channelEnd = try bench.worker()
        bench.register(channelEnd) { $0.description?.hostname = String(repeating: "x", count: 100_000) }
        #expect(!channelEnd.isOpen && channelEnd.count(.registered) == 1)
        bench.turn()
        #expect(bench.manager.store.node(channelEnd.node)?.description?.hostname == "")
    }
}
