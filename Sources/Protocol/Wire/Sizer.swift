import Bytes

/// Adds up how many bytes a message takes; stores nothing into it.
@frozen
public struct Sizer: Coder, OneOfCoder {
    @usableFromInline var size = 0

    @inlinable
    init() {}

    @inlinable
    @inline(__always)
    static func tagSize(_ number: UInt32) -> Int { Varint.size(UInt64(number) << 3) }

    /// Returns the size of `message`, without adding it to `size`.
    @inlinable
    mutating func nestedMessageSize<M: Message>(_ message: UnsafePointer<M>) -> Int {
        let outer = size
        size = 0
        unsafe M.walk(message, &self)
        let inner = size
        size = outer
        return inner
    }

    // MARK: Positions

    @inlinable
    @inline(__always)
    public mutating func singular<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout K.Value
    ) throws(WireError) {
        // One addition on all paths, or the sum would go through memory from field to field.
        let own =
            K.isZero(value)
            ? 0 : unsafe Self.tagSize(number) &+ withUnsafePointer(to: &value) { unsafe K.size($0, in: &self) }
        size &+= own
    }

    @inlinable
    @inline(__always)
    public mutating func optional<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout K.Value?
    ) throws(WireError) {
        if case .none = value { return }
        // In place: binding the value would copy it and retain its references.
        size &+= unsafe Self.tagSize(number) &+ withUnsafePointer(to: &value!) { unsafe K.size($0, in: &self) }
    }

    @inlinable
    @inline(__always)
    public mutating func repeated<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout [K.Value], packed: Bool
    ) throws(WireError) {
        if !value.isEmpty { addElements(kind, number, value, packed: packed) }
    }

    @inlinable
    @inline(never)
    mutating func addElements<K: Kind>(_ kind: K.Type, _ number: UInt32, _ value: [K.Value], packed: Bool) {
        let run = elementsSize(kind, value)
        if K.isNumber && packed {
            size &+= Self.tagSize(number) &+ Varint.sizeWithLength(run)
        } else {
            size &+= Self.tagSize(number) &* value.count &+ run
        }
    }

    /// The elements' bytes without tags.
    @inlinable
    @inline(__always)
    mutating func elementsSize<K: Kind>(_ kind: K.Type, _ value: [K.Value]) -> Int {
        unsafe value.withUnsafeBufferPointer { elements in
            var run = 0
            guard let first = elements.baseAddress else { return run }
            for slot in elements.indices { unsafe run &+= K.size(first + slot, in: &self) }
            return run
        }
    }

    @inlinable
    public mutating func map<K: Kind, V: Kind>(
        _ key: K.Type, _ element: V.Type, _ number: UInt32, _ name: StaticString,
        _ value: inout SortedMap<K.Value, V.Value>
    ) throws(WireError) where K.Value: MapKey {
        unsafe value.pairs.withUnsafeBufferPointer { pairs in
            for slot in pairs.indices {
                let key = unsafe withUnsafePointer(to: pairs[slot].key) { unsafe K.size($0, in: &self) }
                let value = unsafe withUnsafePointer(to: pairs[slot].value) { unsafe V.size($0, in: &self) }
                let length = 2 &+ key &+ value
                size &+= Self.tagSize(number) &+ Varint.sizeWithLength(length)
            }
        }
    }

    @inlinable
    public mutating func secret(_ number: UInt32, _ name: StaticString, _ value: inout SecretBox?) throws(WireError) {
        if let value { size &+= Self.tagSize(number) &+ Varint.sizeWithLength(value.count) }
    }

    @inlinable
    @inline(__always)
    public mutating func oneof<T: OneOf>(_ name: StaticString, _ value: inout T?) throws(WireError) {
        if case .none = value { return }
        try T.members(&self, &value)
    }

    @inlinable
    @inline(__always)
    public mutating func member<K: Kind, T: OneOf>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout T?,
        _ make: (consuming K.Value) -> T, _ get: (T) -> K.Value?
    ) throws(WireError) {
        guard let set = value, let payload = get(set) else { return }
        addMember(kind, number, payload)
    }

    @inlinable
    @inline(never)
    mutating func addMember<K: Kind>(_ kind: K.Type, _ number: UInt32, _ payload: K.Value) {
        size &+= unsafe Self.tagSize(number) &+ withUnsafePointer(to: payload) { unsafe K.size($0, in: &self) }
    }

    @inlinable
    @inline(__always)
    public mutating func unknown(_ value: inout UnknownFields) throws(WireError) {
        size &+= value.raw.count
    }
}
