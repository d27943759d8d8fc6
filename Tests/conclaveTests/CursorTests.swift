import Client
import Model
import Testing
import Wire

@Suite struct CursorTests {
    private func list(_ events: [(UInt64, String)], missed: Bool = false) -> EventList {
        var list = EventList()
        list.events = events.map { index, name in ClusterEvent { ($0.index, $0.name) = (Index(index), name) } }
        list.missed = missed
        return list
    }

    @Test func `events go on in the middle of an entry`() {
        var cursor = EventsCursor(WatchEvents())
        var news = [cursor.advance(over: list([]), at: Index(4)), cursor.advance(over: list([(5, "a")]), at: Index(6))]
        cursor.resumeStream()
        news.append(cursor.advance(over: list([], missed: true), at: Index(3)))
        news.append(cursor.advance(over: list([(4, "earlier"), (5, "a"), (5, "b"), (6, "c")]), at: Index(6)))
        #expect(news.flatMap(\.events).map(\.name) == ["a", "b", "c"])
        #expect(news.allSatisfy { !$0.missed } && cursor.watch.since > .zero)
    }

    @Test func `events that a restarted manager has forgotten are reported as missed`() {
        var cursor = EventsCursor(WatchEvents())
        _ = cursor.advance(over: list([]), at: Index(4))
        cursor.resumeStream()
        let news = cursor.advance(over: list([], missed: true), at: Index(5))
        #expect(news.missed)
    }

    @Test func `logs go on at each task's position, without the lines that the tail left out`() {
        let (live, ended) = (TaskID(high: 1, low: 1), TaskID(high: 1, low: 2))
        var cursor = LogsCursor(LogsStart { $0.tail = 0 })
        _ = cursor.advance(over: .chunk(LogsChunk { ($0.taskID, $0.next) = (live, 7) }))
        _ = cursor.advance(over: .end(LogsEnd { $0.taskID = ended }))
        cursor.resumeStream()
        #expect(cursor.start.tail == nil && cursor.start.known.map(\.next) == [7])
        let areNews = [live, ended].map { task in cursor.advance(over: .chunk(LogsChunk { $0.taskID = task })) }
        #expect(areNews == [true, false])
    }
}
