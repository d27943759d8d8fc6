import Bytes

/// Reads a message: holds the next tag, which each field in turn compares with its own.
///
/// Canonical input is decoded in one pass over `fields`. Fields in another order take further passes; a tag that no
/// field consumes in a whole pass is unknown. Of two values for one field, the later one wins.
///
/// Safe: every read is checked against `end`, which is inside the buffer; the decoder lives only inside the call that
/// lends the buffer.
@safe
@frozen
public struct Decoder: Coder, OneOfCoder {
    @usableFromInline let start: UnsafeRawPointer
    @usableFromInline var next: UnsafeRawPointer
    /// The end of the message that is being read, or of the packed run.
    @usableFromInline var end: UnsafeRawPointer
    /// The tag that was read but not yet consumed; 0 at the end of this message.
    @usableFromInline var tag: UInt32 = 0
    @usableFromInline var tagStart: UnsafeRawPointer
    /// The value of `tagStart` when the current pass over `fields` began.
    @usableFromInline var passStart: UnsafeRawPointer
    @usableFromInline var depth = Limits.depth
    /// The nesting levels left for unknown groups.
    @usableFromInline var groupDepth = Limits.depth
    @usableFromInline var elements: Int
    /// The buffer that `start` points into, for slicing; `nil`: bytes are copied.
    @usableFromInline let source: Bytes?

    @inlinable
    init(_ buffer: UnsafeRawBufferPointer, _ base: UnsafeRawPointer, source: Bytes?, elements: Int) {
        unsafe start = base
        unsafe next = base
        unsafe end = base + buffer.count
        unsafe tagStart = base
        unsafe passStart = base
        self.source = source
        self.elements = elements
    }

    // MARK: Messages

    /// Reads up to `end` into `message` and checks it.
    @inlinable
    mutating func readMessage<M: Message>(_ message: inout M) throws(WireError) {
        do throws(WireError) {
            try readNextTag()
            while tag != 0 {
                unsafe passStart = tagStart
                try message.fields(&self)
                if tag != 0, unsafe tagStart == passStart {
                    try skipValue(tag)
                    try readNextTag()
                }
            }
            try message.check()
        } catch {
            throw located(error, in: M.self)
        }
    }

    /// Reads a length and the message of that length.
    @inlinable
    mutating func readNestedMessage<M: Message>(_ message: inout M) throws(WireError) {
        let outer = unsafe (end: end, pass: passStart)
        try descend()
        try readMessage(&message)
        depth &+= 1
        unsafe end = outer.end
        unsafe passStart = outer.pass
    }

    /// Reads a length, sets `end` by it and descends one level.
    @inlinable
    @inline(__always)
    mutating func descend() throws(WireError) {
        let length = try length()
        guard depth > 0 else { throw failure(.malformed) }
        depth &-= 1
        unsafe end = next + length
    }

    // MARK: Positions

    @inlinable
    @inline(__always)
    public mutating func singular<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout K.Value
    ) throws(WireError) {
        if tag == number << 3 | K.wire { try readField(kind, into: &value) }
    }

    /// Not inlined, like all that reads a field: the optimiser's time grows with the square of a function's size.
    @inlinable
    @inline(never)
    mutating func readField<K: Kind>(_ kind: K.Type, into value: inout K.Value) throws(WireError) {
        try K.read(&self, into: &value)
        try readNextTag()
    }

    @inlinable
    @inline(__always)
    public mutating func optional<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout K.Value?
    ) throws(WireError) {
        if tag == number << 3 | K.wire { try readField(kind, intoOptional: &value) }
    }

    @inlinable
    @inline(never)
    mutating func readField<K: Kind>(_ kind: K.Type, intoOptional value: inout K.Value?) throws(WireError) {
        // Not `== nil`, which compares, and copies to compare.
        if case .none = value { value = K.zero }
        try K.read(&self, into: &value!)
        try readNextTag()
    }

    @inlinable
    @inline(__always)
    public mutating func repeated<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout [K.Value], packed: Bool
    ) throws(WireError) {
        if K.isNumber {
            if tag == number << 3 | WireType.length { try packedRun(kind, &value) }
            if tag == number << 3 | K.wire { try readUnpackedNumbers(kind, number, &value) }
        } else if tag == number << 3 | WireType.length {
            try runOfElements(kind, number, &value)
        }
    }

    /// Reads elements that own memory: in place, counted, with one allocation for a run into an empty array.
    @inlinable
    @inline(never)
    mutating func runOfElements<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ value: inout [K.Value]
    ) throws(WireError) {
        let mine = number << 3 | WireType.length
        // Only into an empty array: reserving exactly for each of many runs would be quadratic.
        if value.isEmpty { value.reserveCapacity(min(runLength(mine), elements)) }
        repeat {
            try countElement()
            value.append(K.zero)
            try K.read(&self, into: &value[value.count &- 1])
            try readNextTag()
        } while tag == mine
    }

    @inlinable
    @inline(never)
    mutating func readUnpackedNumbers<K: Kind>(_ kind: K.Type, _ number: UInt32, _ value: inout [K.Value])
        throws(WireError)
    {
        repeat {
            var element = K.zero
            try K.read(&self, into: &element)
            value.append(element)
            try readNextTag()
        } while tag == number << 3 | K.wire
    }

    @inlinable
    @inline(never)
    mutating func packedRun<K: Kind>(_ kind: K.Type, _ value: inout [K.Value]) throws(WireError) {
        let length = try length()
        let outer = unsafe end
        unsafe end = next + length
        if value.isEmpty {
            // Only the last byte of a varint has no high bit.
            let width = K.wire == WireType.four ? 4 : 8
            value.reserveCapacity(K.wire == WireType.varint ? unsafe Self.countVarints(next, length) : length / width)
        }
        while unsafe next < end {
            var element = K.zero
            try K.read(&self, into: &element)
            value.append(element)
        }
        unsafe end = outer
        try readNextTag()
    }

    @inlinable
    static func countVarints(_ base: UnsafeRawPointer, _ count: Int) -> Int {
        var ends = 0
        for offset in 0..<count { unsafe ends &+= Int(~base.load(fromByteOffset: offset, as: UInt8.self) >> 7) }
        return ends
    }

    @inlinable
    public mutating func map<K: Kind, V: Kind>(
        _ key: K.Type, _ element: V.Type, _ number: UInt32, _ name: StaticString,
        _ value: inout SortedMap<K.Value, V.Value>
    ) throws(WireError) where K.Value: MapKey {
        let mine = number << 3 | WireType.length
        if tag == mine, value.isEmpty { value.reserve(min(runLength(mine), elements)) }
        while tag == mine {
            try countElement()
            let outer = unsafe end
            try descend()
            var pair = (key: K.zero, value: V.zero)
            do throws(WireError) {
                try readMapEntry(key, element, &pair)
            } catch {
                // The error names the map field, not the entry's key or value.
                tag = mine
                throw error
            }
            depth &+= 1
            unsafe end = outer
            value[pair.key] = pair.value
            try readNextTag()
        }
    }

    /// Reads the key and the value of a map's entry up to its end.
    @inlinable
    @inline(__always)
    mutating func readMapEntry<K: Kind, V: Kind>(
        _ key: K.Type, _ element: V.Type, _ pair: inout (key: K.Value, value: V.Value)
    ) throws(WireError) {
        try readNextTag()
        while tag != 0 {
            if tag == 1 << 3 | K.wire {
                try K.read(&self, into: &pair.key)
            } else if tag == 2 << 3 | V.wire {
                try V.read(&self, into: &pair.value)
            } else {
                try skipValue(tag)
            }
            try readNextTag()
        }
    }

    @inlinable
    public mutating func secret(_ number: UInt32, _ name: StaticString, _ value: inout SecretBox?) throws(WireError) {
        guard tag == number << 3 | WireType.length else { return }
        try readSecret(&value)
        try readNextTag()
    }

    @inlinable
    @inline(__always)
    public mutating func oneof<T: OneOf>(_ name: StaticString, _ value: inout T?) throws(WireError) {
        try T.members(&self, &value)
    }

    @inlinable
    @inline(__always)
    public mutating func member<K: Kind, T: OneOf>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout T?,
        _ make: (consuming K.Value) -> T, _ get: (T) -> K.Value?
    ) throws(WireError) {
        if tag == number << 3 | K.wire { try readMember(kind, &value, make, get) }
    }

    /// A repeat of the same member is merged; a different member replaces it.
    @inlinable
    @inline(never)
    mutating func readMember<K: Kind, T>(
        _ kind: K.Type, _ value: inout T?, _ make: (consuming K.Value) -> T, _ get: (T) -> K.Value?
    ) throws(WireError) {
        var payload = K.zero
        if let set = value, let same = get(set) { payload = same }
        try K.read(&self, into: &payload)
        value = make(consume payload)
        try readNextTag()
    }

    @inlinable
    @inline(__always)
    public mutating func unknown(_ value: inout UnknownFields) throws(WireError) {
        if tag != 0, unsafe tagStart == passStart { try keepUnknownField(&value) }
    }
}
