/// Future events, ordered by time; simultaneous events keep the order in which they were planned.
package struct Schedule<Event> {
    /// Ordered by time; `slot` is where the event is stored, since an event may be too large to move about.
    private var heap: [(time: UInt64, order: UInt64, slot: Int)] = []
    private var slots: [Event?] = []
    private var free: [Int] = []
    private var planned: UInt64 = 0
    package private(set) var now: UInt64 = 0

    package init() {}

    package mutating func plan(at time: UInt64, _ event: Event) {
        let slot: Int
        if let used = free.popLast() {
            slot = used
            slots[slot] = event
        } else {
            slot = slots.count
            slots.append(event)
        }
        heap.append((max(time, now), planned, slot))
        planned += 1
        var child = heap.count - 1
        while child > 0, precedes(child, (child - 1) / 2) {
            heap.swapAt(child, (child - 1) / 2)
            child = (child - 1) / 2
        }
    }

    package mutating func popNextEvent() -> Event? {
        guard let first = heap.first else { return nil }
        let last = heap.removeLast()
        if !heap.isEmpty {
            heap[0] = last
            var parent = 0
            while true {
                var least = parent
                let left = 2 * parent + 1
                if left < heap.count, precedes(left, least) { least = left }
                if left + 1 < heap.count, precedes(left + 1, least) { least = left + 1 }
                if least == parent { break }
                heap.swapAt(parent, least)
                parent = least
            }
        }
        now = first.time
        free.append(first.slot)
        return slots[first.slot].take()
    }

    private func precedes(_ left: Int, _ right: Int) -> Bool {
        let first = heap[left]
        let second = heap[right]
        return first.time == second.time ? first.order < second.order : first.time < second.time
    }
}
