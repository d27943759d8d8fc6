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

/// One manager's watchers, each on a channel of its own, with a timer that keeps only the earliest moment.
private final class WatcherBench {
    let manager = TestManager()
    private var watchers = EventWatchers()
    private var replies: [ChannelID: [Reply]] = [:]
    private(set) var ended: Set<ChannelID> = []
    private(set) var alarm: Moment?
    private var lastChannel: ChannelID = 0

    func step(_ event: EventWatchers.Event) {
        if case .wake = event { alarm = nil }
        for effect in watchers.step(event, manager) {
            switch effect {
            case .reply(let reply, let stream, let isLast):
                #expect(!ended.contains(stream.channel), "a reply follows the last one")
                replies[stream.channel, default: []].append(reply)
                if isLast { ended.insert(stream.channel) }
            case .wakeAt(let moment): alarm = min(alarm ?? moment, moment)
            }
        }
    }

    /// Lets time pass, and wakes the core whenever it asked for that.
    func pass(_ duration: Duration = .zero) {
        let end = manager.now + duration
        while let moment = alarm, moment <= end {
            manager.advance(by: moment - manager.now)
            step(.wake)
        }
        manager.advance(by: end - manager.now)
    }

    @discardableResult
    func watch(since: Timestamp = .zero, until: Timestamp = .zero, isFull: Bool = false) -> ChannelID {
        lastChannel += 1
        setFull(lastChannel, isFull)
        let watch = WatchEvents { ($0.since, $0.until) = (since, until) }
        step(.watching(watch, on: StreamAddress(channel: lastChannel, stream: 1)))
        return lastChannel
    }

    func setFull(_ client: ChannelID, _ isFull: Bool) { manager.backlogs[client] = Backlog(isFull: isFull) }

    func addConfig(_ name: String, at time: Timestamp? = nil) {
        manager.addConfig(name, at: time)
        step(.storeChanged)
    }

    /// Commits entries that each change the manager's row `changes` times.
    func changeNode(entries: Int, changes: Int) {
        for _ in 0..<entries {
            let first = manager.store.index.rawValue << 32
            let nodes = (0..<UInt64(changes)).map { place in
                let status = NodeStatus { $0.since = Timestamp(rawValue: first + place) }
                return NodeObservation { ($0.id, $0.status) = (.m1, status) }
            }
            manager.commit(.observeNodes(ObserveNodes { $0.nodes = nodes }))
        }
        step(.storeChanged)
    }

    func lastReply(_ client: ChannelID) -> Reply? { replies[client]?.last }

    func lists(_ client: ChannelID) -> [EventList] {
        replies[client, default: []].compactMap { if case .events(let list)? = $0.result { list } else { nil } }
    }

    func events(_ client: ChannelID) -> [ClusterEvent] { lists(client).flatMap(\.events) }

    func configNames(_ client: ChannelID) -> [String] { events(client).filter { $0.type == "config" }.map(\.name) }
}

/// The events that one manager sends to several clients.
@Suite struct EventWatchersTests {
    private let bench = WatcherBench()

    @Test func `a watch begins with an empty reply at the current index`() {
        bench.addConfig("earlier")
        let client = bench.watch()
        #expect(bench.lists(client) == [EventList()] && bench.lastReply(client)?.index == bench.manager.store.index)
        #expect(bench.alarm == nil && bench.ended.isEmpty)
    }

    @Test func `a watch with a start time gets the remembered events from that time on`() {
        bench.addConfig("earlier")
        bench.pass(.seconds(1))
        bench.addConfig("later")
        let client = bench.watch(since: bench.manager.wallClock)
        #expect(bench.events(client).map(\.name) == ["later"] && bench.lists(client).allSatisfy { !$0.missed })
    }

    @Test func `a stalled watcher delays no other watcher, and catches up when it reads again`() {
        let (still, live) = (bench.watch(isFull: true), bench.watch())
        bench.addConfig("first")
        bench.pass()
        #expect(bench.configNames(live) == ["first"] && bench.configNames(still) == [])
        bench.addConfig("second")
        bench.pass()
        #expect(bench.configNames(live) == ["first", "second"])
        bench.setFull(still, false)
        bench.pass(.milliseconds(100))
        #expect(bench.configNames(still) == ["first", "second"] && bench.lists(still).allSatisfy { !$0.missed })
        #expect(bench.alarm == nil)
    }

    @Test func `a watcher that fell behind the remembered changes is told so at once, and only once`() {
        let still = bench.watch(isFull: true)
        bench.changeNode(entries: StoreLimits.watchedChanges / 64 + 1, changes: 64)
        bench.pass()
        #expect(bench.lists(still).count == 1)
        bench.setFull(still, false)
        bench.pass(.milliseconds(100))
        #expect(bench.lists(still) == [EventList(), EventList { $0.missed = true }])
        bench.addConfig("next")
        bench.pass()
        #expect(bench.configNames(still) == ["next"] && bench.lists(still).last?.missed == false)
    }

    @Test func `a watch that starts before the remembered changes is told so in its first reply`() {
        bench.changeNode(entries: StoreLimits.watchedChanges / 64 + 1, changes: 64)
        let client = bench.watch(since: Timestamp(rawValue: 1), isFull: true)
        #expect(bench.lists(client) == [EventList { $0.missed = true }])
    }

    @Test func `the events of one entry come in as many replies as they need`() {
        let client = bench.watch()
        bench.changeNode(entries: 1, changes: 4000)
        bench.pass()
        #expect(bench.events(client).count == 4000 && bench.lists(client).allSatisfy { $0.events.count < 4000 })
    }

    @Test func `a long backlog of events is sent over several turns`() {
        let client = bench.watch()
        bench.changeNode(entries: 40, changes: 64)
        bench.step(.wake)
        #expect((1..<2560).contains(bench.events(client).count) && bench.alarm == bench.manager.now)
        bench.pass()
        #expect(bench.events(client).count == 2560)
    }

    @Test func `a watch ends when the clock reaches its end time`() {
        let client = bench.watch(until: bench.manager.wallClock.adding(milliseconds: 1000))
        bench.pass(.milliseconds(999))
        #expect(bench.ended.isEmpty)
        bench.pass(.milliseconds(1))
        #expect(bench.ended == [client] && bench.alarm == nil)
    }

    @Test func `an event after the end time ends the watch, whatever this manager's clock says`() {
        let end = bench.manager.wallClock.adding(milliseconds: 3_600_000)
        let client = bench.watch(until: end)
        bench.addConfig("before", at: end)
        bench.addConfig("after", at: Timestamp(rawValue: end.rawValue + 1))
        bench.pass()
        #expect(bench.ended == [client] && bench.configNames(client) == ["before"])
    }

    @Test func `a slow watcher gets all past events before the watch ends`() {
        let names = (0..<20).map { "c\($0)" }
        for name in names { bench.addConfig(name) }
        let slow = bench.watch(since: Timestamp(rawValue: 1), until: bench.manager.wallClock, isFull: true)
        bench.pass(.seconds(1))
        #expect(bench.ended.isEmpty)
        bench.setFull(slow, false)
        bench.pass(.milliseconds(100))
        #expect(bench.ended == [slow] && bench.configNames(slow) == names)
    }

    @Test func `a watcher whose channel has closed is forgotten`() {
        let client = bench.watch()
        bench.manager.closedChannels = [client]
        bench.addConfig("first")
        bench.pass()
        bench.addConfig("second")
        #expect(bench.events(client).isEmpty && bench.alarm == nil)
    }

    @Test func `watchers that have gone from an idle cluster make room for new ones`() {
        bench.manager.closedChannels = Set((0..<EventWatchers.maxWatchers).map { _ in bench.watch() })
        bench.watch()
        #expect(bench.ended.isEmpty)
    }

    @Test func `one watcher more than the bound is refused`() {
        for _ in 0..<EventWatchers.maxWatchers { bench.watch() }
        let client = bench.watch()
        #expect(bench.ended == [client] && bench.lastReply(client)?.failure?.code == .unavailable)
    }
}
