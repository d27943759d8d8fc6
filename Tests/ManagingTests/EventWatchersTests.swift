import Bytes
import Model
import Store
import Testing
import Wire

@testable import Managing

/// The events that one manager sends to several clients.
@Suite struct EventWatchersTests {
    private let bench: ManagerBench

    init() throws { bench = try ManagerBench() }

    private func watch() -> TestChannelEnd {
        let client = TestChannelEnd()
        let request = Request { ($0.operation, $0.stale) = (.watchEvents(WatchEvents()), true) }
        bench.receive(request, from: client)
        return client
    }

    private func lists(_ client: TestChannelEnd) -> [EventList] {
        client.sent.compactMap { sent in
            // Decoding wipes its input.
            let copy = Bytes(sent.body.map { $0 })
            guard case .events(let list)? = (try? Reply.decode(wiping: copy))?.result else { return nil }
            return list
        }
    }

    private func names(_ client: TestChannelEnd) -> [String] {
        lists(client).flatMap(\.events).filter { $0.type == "config" }.map(\.name)
    }

    private func change(_ name: String) throws {
        var create = CreateConfig()
        create.id = ConfigID(high: 4, low: UInt64(name.utf8.reduce(0) { $0 * 31 + Int($1) }))
        create.spec = ConfigSpec()
        create.spec?.name = name
        create.data = [1]
        try bench.commit(.createConfig(create))
    }

    @Test func `a stalled watcher delays no other watcher, and catches up when it reads again`() throws {
        let (still, live) = (watch(), watch())
        bench.turn()
        still.isUnread = true
        try change("first")
        bench.turn()
        #expect(names(live) == ["first"] && names(still) == [])
        // The event arrives within the same turn.
        try change("second")
        bench.turn()
        #expect(names(live) == ["first", "second"])
        still.isUnread = false
        let isTold = bench.wait { names(still) == ["first", "second"] }
        #expect(isTold && lists(still).allSatisfy { !$0.missed })
    }
}
