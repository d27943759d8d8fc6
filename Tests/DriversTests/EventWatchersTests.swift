import Bytes
import Link
import Linux
import Model
import Seams
import Store
import Testing
import Wire

@testable import Drivers

/// The events that one manager sends to several clients.
@Suite struct EventWatchersTests {
    private let bench: ManagerBench

    init() throws { bench = try ManagerBench() }

    private func watch(since: Timestamp = .zero, until: Timestamp = .zero, isUnread: Bool = false) -> TestPort {
        let client = TestPort()
        client.isUnread = isUnread
        var watch = WatchEvents()
        watch.since = since
        watch.until = until
        var request = Request()
        var generator = SystemRandomNumberGenerator()
        request.id = RequestID(random: &generator)
        request.stale = true
        request.operation = .watchEvents(watch)
        bench.manager.requests.take(request, from: client, stream: 1, bench.manager)
        return client
    }

    private func lists(_ client: TestPort) -> [EventList] {
        client.sent.compactMap { sent in
            // Decoding wipes its input.
            let copy = Bytes(sent.body.map { $0 })
            guard case .events(let list)? = (try? Reply.decode(wiping: copy))?.result else { return nil }
            return list
        }
    }

    private func names(_ client: TestPort) -> [String] {
        lists(client).flatMap(\.events).filter { $0.type == "config" }.map(\.name)
    }

    private func change(_ name: String, at time: Timestamp? = nil) throws {
        var create = CreateConfig()
        create.id = ConfigID(high: 4, low: UInt64(name.utf8.reduce(0) { $0 * 31 + Int($1) }))
        create.spec = ConfigSpec()
        create.spec?.name = name
        create.data = [1]
        try bench.commit(.createConfig(create), at: time)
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

    @Test func `a watcher that fell behind the remembered changes is told so at once`() throws {
        let still = watch()
        bench.turn()
        still.isUnread = true
        let node = try #require(bench.manager.ownRow)
        var observation = NodeObservation()
        observation.id = node.id
        observation.status = NodeStatus()
        observation.status?.state = .ready
        for round in 0...(StoreLimits.watchedChanges / 64) {
            var command = ObserveNodes()
            for place in 0..<64 {
                observation.status?.since = Timestamp(rawValue: UInt64(round * 64 + place + 1))
                command.nodes.append(observation)
            }
            try bench.commit(.observeNodes(command))
        }
        #expect(lists(still).count == 1)
        still.isUnread = false
        let isTold = bench.wait { lists(still).count == 2 }
        #expect(isTold && lists(still).last?.missed == true && lists(still).last?.events.isEmpty == true)
    }

    @Test func `the events of one entry come in as many replies as they need`() throws {
        let client = watch()
        var command = ObserveNodes()
        for number in 1...UInt64(4000) {
            var observation = NodeObservation()
            (observation.id, observation.status) = (bench.manager.identity.nodeID, NodeStatus())
            observation.status?.since = Timestamp(rawValue: number)
            command.nodes.append(observation)
        }
        try bench.commit(.observeNodes(command))
        bench.turn()
        let counts = lists(client).map(\.events.count)
        #expect(counts.reduce(0, +) == 4000 && counts.allSatisfy { $0 < 4000 })
    }

    @Test func `an event after the end time ends the watch, whatever this manager's clock says`() throws {
        let end = bench.linux.time.wallClock.rawValue + 3_600_000_000_000
        let client = watch(until: Timestamp(rawValue: end))
        try change("before")
        try change("after", at: Timestamp(rawValue: end + 1))
        let hasEnded = bench.wait { client.sent.last?.flags.contains(.end) == true }
        #expect(hasEnded && names(client) == ["before"])
    }

    @Test func `a slow watcher gets all past events before the watch ends`() throws {
        for number in 0..<20 { try change("c\(number)") }
        let slow = watch(since: Timestamp(rawValue: 1), until: bench.linux.time.wallClock, isUnread: true)
        bench.turn()
        #expect(slow.sent.allSatisfy { !$0.flags.contains(.end) })
        slow.isUnread = false
        let hasEnded = bench.wait { slow.sent.last?.flags.contains(.end) == true }
        #expect(hasEnded && names(slow) == (0..<20).map { "c\($0)" })
    }
}
