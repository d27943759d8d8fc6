import Bytes
import NameService
import Testing

/// A forwarder, and what it has sent.
private final class Bench {
    var forwarder = Forwarder()
    var chance = SplitMix(seed: 1)
    var asks: [(attempt: Forwarder.Attempt, server: String, message: [UInt8])] = []
    var open: Set<Forwarder.Attempt> = []
    var replies: [(exchange: UInt64, reply: Reply)] = []

    func step(_ event: Forwarder.Event, at now: Int64 = 0) {
        for effect in forwarder.step(event, at: now, using: &chance) {
            switch effect {
            case .ask(let attempt, let server, let message, _):
                asks.append((attempt, server, message))
                open.insert(attempt)
            case .hangUp(let attempt): open.remove(attempt)
            case .reply(let exchange, let bytes): replies.append((exchange, Reply(bytes: bytes)))
            }
        }
    }

    func ask(_ servers: [String], exchange: UInt64 = 1, source: UInt32 = 1, isOverTCP: Bool = false) throws {
        let query = try Query(question("example.test"), isOverTCP: isOverTCP)
        step(.asked(exchange: exchange, query, source: source, servers: servers))
    }

    func answer(_ index: Int, _ change: (inout [UInt8]) -> Void = { _ in }) {
        var reply = asks[index].message
        reply[2] |= 0x80
        change(&reply)
        step(.received(asks[index].attempt, reply))
    }

    var codes: [UInt8] { replies.map(\.reply.code) }
}

struct ForwarderTests {
    private let bench = Bench()

    @Test func `a server sees another ID, and the asker its own`() throws {
        try bench.ask(["a", "b"])
        bench.answer(0) { $0[3] = 3 }
        #expect(bench.asks.count == 1 && bench.asks[0].message.prefix(2) != [0x12, 0x34])
        #expect(bench.codes == [3] && bench.replies[0].reply.bytes.prefix(2) == [0x12, 0x34])
        #expect(bench.open.isEmpty && bench.forwarder.isIdle)
    }

    @Test(arguments: [0, 1, 5, 13, 27])
    func `a reply with another ID or question is ignored`(offset: Int) throws {
        try bench.ask(["a"])
        bench.answer(0) { $0[offset] ^= 1 }
        #expect(bench.codes == [] && bench.open.count == 1)
    }

    @Test func `a failure leads to the next server at once, and the last failure to the asker`() throws {
        try bench.ask(["a", "b", "c"])
        bench.step(.failed(bench.asks[0].attempt))
        bench.answer(1) { $0[3] = 5 }
        bench.answer(2) { $0[3] = 2 }
        #expect(bench.asks.map(\.server) == ["a", "b", "c"] && bench.codes == [2] && bench.open.isEmpty)
    }

    @Test func `without servers the failure comes at once`() throws {
        try bench.ask([])
        #expect(bench.codes == [2] && bench.forwarder.isIdle)
    }

    @Test(arguments: [(false, "abab"), (true, "ab")])
    func `silent servers take turns for four seconds`(isOverTCP: Bool, turns: String) throws {
        try bench.ask(["a", "b"], isOverTCP: isOverTCP)
        for now in stride(from: Int64(100), to: 4000, by: 100) { bench.step(.tick, at: now) }
        #expect(bench.asks.map(\.server).joined() == turns && bench.codes == [])
        bench.step(.tick, at: 4000)
        #expect(bench.codes == [2] && bench.open.isEmpty)
    }

    @Test func `a slow server's answer counts, and only one answer does`() throws {
        try bench.ask(["a", "b"])
        bench.step(.tick, at: 1000)
        bench.answer(0)
        bench.answer(1)
        #expect(bench.codes == [0] && bench.open.isEmpty)
    }

    @Test func `a reply that is too long for the asker is cut`() throws {
        try bench.ask(["a"])
        bench.answer(0) { $0 += [UInt8](repeating: 0, count: 600) }
        #expect(bench.replies.map(\.reply.isTruncated) == [true] && bench.replies[0].reply.bytes.count < 512)
    }

    @Test func `a flooding task loses its own queries, and makes room for another's`() throws {
        let most = UInt64(Forwarder.mostExchanges)
        for exchange in 1...most + 1 { try bench.ask(["a"], exchange: exchange) }
        try bench.ask(["a"], exchange: most + 2, source: 2)
        #expect(bench.replies.map(\.exchange) == [most + 1, most] && bench.open.count == Forwarder.mostExchanges)
        #expect(bench.asks.last?.attempt.exchange == most + 2)
    }
}
