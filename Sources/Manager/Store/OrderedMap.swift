/// An ordered map whose copies share their unchanged parts. Every table of the store is one.
///
/// A `Dictionary` would not do: its order differs between managers, and the first write after a snapshot would copy all
/// of it.
///
/// The map has sorted leaves of at most `leafCapacity` pairs; values are boxed. After a copy is taken, the first change copies the
/// list of leaves (a pointer and a key each), and each change copies the leaf that it touches. So a snapshot of millions of
/// objects costs nothing to take, and little to keep while the store changes. Ordered by key.
///
/// Lookups by key are inlinable, so that the rules in other modules get a search that is specialised for their key.
@usableFromInline
package struct OrderedMap<Key: Comparable & Sendable, Value: Sendable>: Sendable {
    @usableFromInline
    struct Pair: Sendable {
        @usableFromInline let key: Key
        @usableFromInline var box: Shared<Value>
    }

    static var leafCapacity: Int { 64 }

    /// No leaf is empty; keys ascend within and across leaves.
    @usableFromInline private(set) var leaves: [[Pair]] = []
    /// The lowest key that belongs into each leaf but the first, side by side: a search touches only one leaf.
    @usableFromInline private(set) var bounds: [Key] = []
    package private(set) var count = 0

    package init() {}

    package var isEmpty: Bool { count == 0 }

    /// The leaf that holds or would hold `key`, and the position in that leaf.
    @inlinable
    func locate(_ key: Key) -> (leaf: Int, at: Int, found: Bool) {
        guard !leaves.isEmpty else { return (0, 0, false) }
        var low = 1
        var high = bounds.count
        while low < high {
            let middle = (low + high) / 2
            if key < bounds[middle] { high = middle } else { low = middle + 1 }
        }
        let leaf = low - 1
        let pairs = leaves[low - 1]
        low = 0
        high = pairs.count
        while low < high {
            let middle = (low + high) / 2
            if pairs[middle].key < key { low = middle + 1 } else { high = middle }
        }
        return (leaf, low, low < pairs.count && pairs[low].key == key)
    }

    package subscript(key: Key) -> Value? {
        @inlinable get {
            let spot = locate(key)
            return spot.found ? leaves[spot.leaf][spot.at].box.value : nil
        }
        set {
            let spot = locate(key)
            switch (newValue, spot.found) {
            case (let value?, true):
                leaves[spot.leaf][spot.at].box = Shared(value)
            case (let value?, false):
                insert(Pair(key: key, box: Shared(value)), leaf: spot.leaf, at: spot.at)
            case (nil, true):
                leaves[spot.leaf].remove(at: spot.at)
                if leaves[spot.leaf].isEmpty {
                    leaves.remove(at: spot.leaf)
                    bounds.remove(at: spot.leaf)
                }
                count -= 1
            case (nil, false):
                break
            }
        }
    }

    /// Gives `key` a value that other keys may have too, and frees its own if it has one.
    mutating func putStandIn(_ standIn: Shared<Value>, at key: Key) {
        let spot = locate(key)
        guard spot.found else { return insert(Pair(key: key, box: standIn), leaf: spot.leaf, at: spot.at) }
        leaves[spot.leaf][spot.at].box = standIn
    }

    /// The value without a copy.
    @inlinable
    package func shared(_ key: Key) -> Shared<Value>? {
        let spot = locate(key)
        return spot.found ? leaves[spot.leaf][spot.at].box : nil
    }

    /// The values of those `keys` that have one, in the same order and without copies. A key is first looked for right after
    /// the last one: the tasks of a large service are mostly neighbours.
    package func shared(_ keys: [Key]) -> [Shared<Value>] {
        var rows: [Shared<Value>] = []
        rows.reserveCapacity(keys.count)
        var last = (leaf: 0, at: 0, found: false)
        for key in keys {
            last.at += 1
            if !last.found || last.at == leaves[last.leaf].count || leaves[last.leaf][last.at].key != key {
                last = locate(key)
            }
            if last.found { rows.append(leaves[last.leaf][last.at].box) }
        }
        return rows
    }

    /// A part of a value, without a copy of the whole: rows have dozens of references.
    @inlinable
    package func read<Part>(_ key: Key, _ part: (borrowing Value) -> Part) -> Part? {
        shared(key).map { part($0.value) }
    }

    /// The values of those `keys` that have one, in the same order.
    package func values(of keys: [Key]) -> [Value] {
        // In generic code, a key path would be built anew for each call.
        shared(keys).map { $0.value }
    }

    private mutating func insert(_ pair: Pair, leaf: Int, at: Int) {
        count += 1
        guard leaf < leaves.count else {
            leaves.append([pair])
            bounds.append(pair.key)
            return
        }
        leaves[leaf].insert(pair, at: at)
        guard leaves[leaf].count > Self.leafCapacity else { return }
        // Ascending keys, as at load, leave full leaves behind.
        let cut = leaf == leaves.count - 1 && at == leaves[leaf].count - 1 ? at : leaves[leaf].count / 2
        let upper = Array(leaves[leaf][cut...])
        leaves[leaf].removeSubrange(cut...)
        leaves.insert(upper, at: leaf + 1)
        bounds.insert(upper[0].key, at: leaf + 1)
    }

    /// The first pair whose key is at least `key`.
    package func first(from key: Key) -> (key: Key, value: Value)? {
        var (leaf, at, _) = locate(key)
        guard leaf < leaves.count else { return nil }
        if at == leaves[leaf].count {
            leaf += 1
            at = 0
        }
        guard leaf < leaves.count else { return nil }
        return (leaves[leaf][at].key, leaves[leaf][at].box.value)
    }

    /// Calls `body` with each pair from `key` on, in order, while it returns true.
    package func scan(from key: Key, _ body: (Key, Value) -> Bool) {
        let start = locate(key)
        var at = start.at
        for leaf in leaves.dropFirst(start.leaf) {
            for pair in leaf.dropFirst(at) where !body(pair.key, pair.box.value) { return }
            at = 0
        }
    }
}

extension OrderedMap: Sequence {
    @usableFromInline
    package struct Iterator: IteratorProtocol, Sendable {
        private let map: OrderedMap
        private var leaf = 0
        private var at = 0

        init(_ map: OrderedMap) { self.map = map }

        @usableFromInline
        package mutating func next() -> (key: Key, value: Value)? {
            nextPair().map { ($0.key, $0.box.value) }
        }

        /// The next value, without a copy.
        mutating func nextShared() -> Shared<Value>? { nextPair()?.box }

        @inline(__always)
        private mutating func nextPair() -> Pair? {
            guard leaf < map.leaves.count else { return nil }
            let pair = map.leaves[leaf][at]
            at += 1
            if at == map.leaves[leaf].count {
                leaf += 1
                at = 0
            }
            return pair
        }
    }

    @usableFromInline
    package func makeIterator() -> Iterator { Iterator(self) }
    @usableFromInline
    package var underestimatedCount: Int { count }

    /// All values, by key.
    package var values: [Value] {
        var values: [Value] = []
        values.reserveCapacity(count)
        for leaf in leaves {
            for pair in leaf { values.append(pair.box.value) }
        }
        return values
    }
}
