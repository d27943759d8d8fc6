import ManagerState
import Meanings
import Model
import SharedRules
import Store
import Wire

/// The clients that watch the cluster's changes at one manager.
///
/// Nothing is queued for a watcher beyond what its connection holds. A slow reader gets larger batches less often, out
/// of the store's recent changes, and is notified when the store has forgotten some.
package struct EventWatchers {
    package enum Event {
        /// - Parameter by: `nil`: no user asks.
        case watching(WatchEvents, on: StreamAddress, by: Actor? = nil)
        /// Entries were applied, or a snapshot was installed.
        case storeChanged
        case wake
    }

    package enum Effect: Equatable {
        case reply(Reply, to: StreamAddress, isLast: Bool)
        /// Asks for `wake` in a later turn, at this moment or before it.
        case wakeAt(Moment)
    }

    private struct Watcher {
        let stream: StreamAddress
        let user: Actor?
        /// The last entry that was sent.
        var after: Index
        /// Whether events before the next reply were lost.
        var missed = false
        /// Zero: without end.
        let until: Timestamp
        /// Whether everything up to `until` was sent, as the clock or a later event shows.
        var isOver = false
    }

    /// The most watchers that administrators at the sockets may have. Users may have as many again.
    static let maxWatchers = 256
    /// Events that are sent together, plus the rest of the last one's entry.
    private static let batchEvents = 128
    /// The size of one reply: a single entry may change thousands of objects.
    private static let replyBytes = 1 << 17
    /// Events for one watcher in one turn of the loop: a few milliseconds of work.
    private static let turnEvents = 1024
    /// The polling interval for watchers that do not read, or that stop at a given time.
    private static let pause = Duration.milliseconds(100)

    private var watchers: [Watcher] = []

    package init() {}

    /// Takes one event and returns what the driver must do, in order.
    package mutating func step(_ event: Event, _ view: some ManagerView) -> [Effect] {
        switch event {
        case .watching(let watch, let stream, let user): addWatcher(watch, on: stream, for: user, view)
        case .storeChanged: watchers.isEmpty ? [] : [.wakeAt(view.now)]
        case .wake: advanceWatchers(view)
        }
    }

    private mutating func addWatcher(
        _ watch: WatchEvents, on stream: StreamAddress, for user: Actor?, _ view: some ManagerView
    ) -> [Effect] {
        dropClosedWatchers(view)
        guard watchers.count(where: { ($0.user == nil) == (user == nil) }) < Self.maxWatchers else {
            let failure = Failure(.unavailable, "too many clients are watching this manager's events")
            return [.reply(Reply(failure: failure), to: stream, isLast: true)]
        }
        var watcher = Watcher(stream: stream, user: user, after: view.store.index, until: watch.until)
        if watch.since > .zero {
            let past = view.store.changes(since: watch.since)
            watcher.missed = !past.isWhole
            if let first = past.changes.first { watcher.after = Index(first.index.rawValue - 1) }
        }
        // The first reply is empty: it tells the client that the watch has begun.
        let first = Self.replies(with: [], to: &watcher)
        watchers.append(watcher)
        return first + advanceWatchers(view)
    }

    private mutating func advanceWatchers(_ view: some ManagerView) -> [Effect] {
        let store = view.store
        func hasRoom(_ watcher: Watcher) -> Bool { view.backlog(of: watcher.stream.channel)?.isFull == false }
        var effects: [Effect] = []
        dropClosedWatchers(view)
        for index in watchers.indices {
            var watcher = watchers[index]
            do throws(Failure) {
                let rights = try Rights.of(watcher.user, in: store, at: view.wallClock)
                try rights?.requireAnyPermit()
                if hasRoom(watcher) { effects += Self.catchUp(&watcher, with: store, rights) }
            } catch {
                effects.append(.reply(Reply(failure: error), to: watcher.stream, isLast: true))
                watchers[index].isOver = true
                continue
            }
            if watcher.until > .zero, view.wallClock >= watcher.until, watcher.after >= store.index {
                watcher.isOver = true
            }
            if watcher.isOver { effects += Self.replies(with: [], to: &watcher, isLast: true) }
            watchers[index] = watcher
        }
        watchers.removeAll(where: \.isOver)
        let late = watchers.filter { $0.after < store.index }
        if late.contains(where: hasRoom) {
            effects.append(.wakeAt(view.now))
        } else if !late.isEmpty || watchers.contains(where: { $0.until > .zero }) {
            effects.append(.wakeAt(view.now + Self.pause))
        }
        return effects
    }

    private mutating func dropClosedWatchers(_ view: some ManagerView) {
        watchers.removeAll { view.backlog(of: $0.stream.channel) == nil }
    }

    private static func catchUp(_ watcher: inout Watcher, with store: ReplicatedStore, _ rights: Rights?) -> [Effect] {
        guard var changes = store.changes(after: watcher.after)?[...] else {
            watcher.missed = true
            watcher.after = store.index
            return replies(with: [], to: &watcher)
        }
        var effects: [Effect] = []
        let first = changes.startIndex
        let until = watcher.until
        while !changes.isEmpty, changes.startIndex - first < turnEvents {
            var end = min(changes.startIndex + batchEvents, changes.endIndex)
            while end < changes.endIndex, changes[end].index == changes[end - 1].index { end += 1 }
            watcher.after = changes[end - 1].index
            watcher.isOver = until > .zero && changes[end - 1].time > until
            let events = changes[..<end].filter { until == .zero || $0.time <= until }.map {
                ClusterEvent($0, in: store)
            }
            let shown = rights.map { events.compactMap($0.cut) } ?? events
            if rights == nil || !shown.isEmpty { effects += replies(with: shown, to: &watcher) }
            changes = changes[end...]
        }
        if changes.isEmpty { watcher.after = store.index }
        return effects
    }

    /// At least one reply, and as many as the events need.
    private static func replies(with events: [ClusterEvent], to watcher: inout Watcher, isLast: Bool = false)
        -> [Effect]
    {
        var events = events
        var effects: [Effect] = []
        repeat {
            let list = EventList {
                $0.events = events.takeFirst(fitting: replyBytes)
                $0.missed = watcher.missed
            }
            watcher.missed = false
            let reply = Reply {
                $0.index = watcher.after
                $0.result = .events(list)
            }
            effects.append(.reply(reply, to: watcher.stream, isLast: isLast && events.isEmpty))
        } while !events.isEmpty
        return effects
    }
}
