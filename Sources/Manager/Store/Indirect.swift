/// A large value behind one reference, which copies share until one of them changes.
///
/// Cores take the store by value, many times for each request, and a copy retains every reference that it holds inline.
struct Indirect<Value: Sendable>: Sendable {
    /// Changed only through its last reference.
    private final class Box: @unchecked Sendable {
        var value: Value
        init(_ value: Value) { self.value = value }
    }

    private var box: Box

    init(_ value: Value) { box = Box(value) }

    var value: Value {
        @inline(__always) _read { yield box.value }
        @inline(__always) _modify {
            if !isKnownUniquelyReferenced(&box) { detach() }
            yield &box.value
        }
    }

    @inline(never)
    private mutating func detach() { box = Box(box.value) }
}
