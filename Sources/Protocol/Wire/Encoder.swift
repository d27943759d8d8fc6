import Bytes

/// Writes a message in its canonical form into a buffer of exactly its size; stores nothing into the message.
///
/// Known fields by ascending number, numbers packed, varints minimal, maps by key, unknown fields last.
/// Safe: every write is checked against the buffer's end, once per field; the encoder lives only inside the call that
/// lends the buffer and the sizer's recorded lengths.
@safe
@frozen
public struct Encoder: Coder, OneOfCoder {
    @usableFromInline var next: UnsafeMutableRawPointer
    @usableFromInline let end: UnsafeMutableRawPointer
    /// The lengths that the sizer recorded, and how many of them have been used.
    @usableFromInline let notes: UnsafeBufferPointer<UInt32>
    @usableFromInline var taken = 0

    @inlinable
    init(_ base: UnsafeMutableRawPointer, count: Int, notes: UnsafeBufferPointer<UInt32>) {
        unsafe next = base
        unsafe end = base + count
        unsafe self.notes = notes
    }

    // MARK: Positions

    @inlinable
    @inline(__always)
    public mutating func singular<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout K.Value
    ) throws(WireError) {
        if K.isZero(value) { return }
        tag(number, K.wire)
        unsafe withUnsafePointer(to: &value) { unsafe K.write($0, to: &self) }
    }

    /// Not inlined: the optimiser's time grows with the square of a function's size.
    @inlinable
    @inline(never)
    mutating func writeField<K: Kind>(_ kind: K.Type, _ number: UInt32, _ value: UnsafePointer<K.Value>) {
        tag(number, K.wire)
        unsafe K.write(value, to: &self)
    }

    @inlinable
    @inline(__always)
    public mutating func optional<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout K.Value?
    ) throws(WireError) {
        if case .none = value { return }
        // In place: binding the value would copy it and retain its references.
        unsafe withUnsafePointer(to: &value!) { unsafe writeField(kind, number, $0) }
    }

    @inlinable
    @inline(__always)
    public mutating func repeated<K: Kind>(
        _ kind: K.Type, _ number: UInt32, _ name: StaticString, _ value: inout [K.Value], packed: Bool
    ) throws(WireError) {
        if !value.isEmpty { writeElements(kind, number, value, packed: packed) }
    }

    @inlinable
    @inline(never)
    mutating func writeElements<K: Kind>(_ kind: K.Type, _ number: UInt32, _ value: [K.Value], packed: Bool) {
        let isPacked = K.isNumber && packed
        if isPacked {
            tag(number, WireType.length)
            varint(UInt64(truncatingIfNeeded: nextRecordedLength() ?? Self.packedRunSize(kind, value)))
        }
        // Elements in place: iterating an array copies and retains each.
        unsafe value.withUnsafeBufferPointer { elements in
            guard let first = elements.baseAddress else { return }
            for index in elements.indices {
                if !isPacked { tag(number, K.wire) }
                unsafe K.write(first + index, to: &self)
            }
        }
    }

    @inlinable
    public mutating func map<K: Kind, V: Kind>(
        _ key: K.Type, _ element: V.Type, _ number: UInt32, _ name: StaticString,
        _ value: inout SortedMap<K.Value, V.Value>
    ) throws(WireError) where K.Value: MapKey {
        unsafe value.pairs.withUnsafeBufferPointer { pairs in
            for index in pairs.indices {
                tag(number, WireType.length)
                unsafe varint(
                    UInt64(truncatingIfNeeded: nextRecordedLength() ?? Self.mapEntrySize(key, element, pairs[index])))
                tag(1, K.wire)
                unsafe withUnsafePointer(to: pairs[index].key) { unsafe K.write($0, to: &self) }
                tag(2, V.wire)
                unsafe withUnsafePointer(to: pairs[index].value) { unsafe V.write($0, to: &self) }
            }
        }
    }

    @inlinable
    public mutating func secret(_ number: UInt32, _ name: StaticString, _ value: inout SecretBox?) throws(WireError) {
        guard let value else { return }
        tag(number, WireType.length)
        unsafe value.borrow { unsafe lengthAndBytes($0) }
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
        writeMember(kind, number, payload)
    }

    @inlinable
    @inline(never)
    mutating func writeMember<K: Kind>(_ kind: K.Type, _ number: UInt32, _ payload: K.Value) {
        unsafe withUnsafePointer(to: payload) { unsafe writeField(kind, number, $0) }
    }

    @inlinable
    @inline(__always)
    public mutating func unknown(_ value: inout UnknownFields) throws(WireError) {
        if value.raw.isEmpty { return }
        unsafe value.raw.withUnsafeBytes { unsafe writeRawBytes($0) }
    }

    // MARK: Lengths of composite values

    /// The next length that the sizer recorded, or `nil` if the sizer had no room for it.
    @inlinable
    @inline(__always)
    mutating func nextRecordedLength() -> Int? {
        guard unsafe taken < notes.count else { return nil }
        defer { taken &+= 1 }
        return unsafe Int(notes[taken])
    }

    @inlinable
    static func packedRunSize<K: Kind>(_ kind: K.Type, _ value: [K.Value]) -> Int {
        var sizer = Sizer()
        return sizer.elementsSize(kind, value)
    }

    @inlinable
    static func mapEntrySize<K: Kind, V: Kind>(
        _ key: K.Type, _ element: V.Type, _ pair: (key: K.Value, value: V.Value)
    ) -> Int {
        var sizer = Sizer()
        let key = unsafe withUnsafePointer(to: pair.key) { unsafe K.size($0, in: &sizer) }
        return unsafe 2 &+ key &+ withUnsafePointer(to: pair.value) { unsafe V.size($0, in: &sizer) }
    }

    // MARK: Primitives

    @inlinable
    @inline(__always)
    func requireRoom(_ count: Int) {
        let left = unsafe end - next
        precondition(count <= left, "a message grew while it was encoded: \(count) bytes, room for \(left)")
    }

    @inlinable
    @inline(__always)
    mutating func tag(_ number: UInt32, _ wire: UInt32) {
        varint(UInt64(number << 3 | wire))
    }

    @inlinable
    @inline(__always)
    mutating func varint(_ value: UInt64) {
        if value < 0x80 {
            requireRoom(1)
            unsafe next.storeBytes(of: UInt8(truncatingIfNeeded: value), as: UInt8.self)
            unsafe next += 1
        } else if value < 0x4000 {
            requireRoom(2)
            let pair = UInt16(truncatingIfNeeded: value & 0x7f | 0x80 | value << 1 & 0x7f00)
            unsafe next.storeBytes(of: pair.littleEndian, as: UInt16.self)
            unsafe next += 2
        } else {
            unsafe next = Self.longVarint(value, at: next, end)
        }
    }

    /// Writes a varint of three bytes or more at `start`, and returns the address after it.
    @usableFromInline
    static func longVarint(
        _ value: UInt64, at start: UnsafeMutableRawPointer, _ end: UnsafeMutableRawPointer
    ) -> UnsafeMutableRawPointer {
        let left = unsafe end - start
        if value < 1 << 21, left >= 3 {
            let low = UInt16(truncatingIfNeeded: value & 0x7f | value << 1 & 0x7f00 | 0x8080)
            unsafe start.storeBytes(of: low.littleEndian, as: UInt16.self)
            unsafe start.storeBytes(of: UInt8(truncatingIfNeeded: value >> 14), toByteOffset: 2, as: UInt8.self)
            return unsafe start + 3
        }
        let count = Varint.size(value)
        precondition(count <= left, "a message grew while it was encoded: \(count) bytes, room for \(left)")
        if value < 1 << 56, left >= 8 {
            // Eight bytes at once: spread the seven-bit groups, and set the high bit on all but the last. The bytes
            // after the varint are overwritten later.
            var groups = value & 0x0fff_ffff | value << 4 & 0x0fff_ffff_0000_0000
            groups = groups & 0x0000_3fff_0000_3fff | groups << 2 & 0x3fff_0000_3fff_0000
            groups = groups & 0x007f_007f_007f_007f | groups << 1 & 0x7f00_7f00_7f00_7f00
            groups |= 0x8080_8080_8080_8080 & (1 &<< UInt64(truncatingIfNeeded: 8 &* (count &- 1)) &- 1)
            unsafe start.storeBytes(of: groups.littleEndian, as: UInt64.self)
            return unsafe start + count
        }
        var next = unsafe start
        var rest = value
        while rest >= 0x80 {
            unsafe next.storeBytes(of: UInt8(truncatingIfNeeded: rest) | 0x80, as: UInt8.self)
            unsafe next += 1
            rest >>= 7
        }
        unsafe next.storeBytes(of: UInt8(truncatingIfNeeded: rest), as: UInt8.self)
        return unsafe next + 1
    }

    @inlinable
    @inline(__always)
    mutating func fixed<Pattern: FixedWidthInteger & BitwiseCopyable>(_ value: Pattern) {
        let count = Pattern.bitWidth / 8
        requireRoom(count)
        unsafe next.storeBytes(of: value.littleEndian, as: Pattern.self)
        unsafe next += count
    }

    @inlinable
    @inline(__always)
    mutating func lengthAndBytes(_ bytes: UnsafeRawBufferPointer) {
        varint(UInt64(truncatingIfNeeded: bytes.count))
        unsafe writeRawBytes(bytes)
    }

    @inlinable
    @inline(__always)
    mutating func writeRawBytes(_ bytes: UnsafeRawBufferPointer) {
        requireRoom(bytes.count)
        if let base = bytes.baseAddress { unsafe next.copyMemory(from: base, byteCount: bytes.count) }
        unsafe next += bytes.count
    }

    @inlinable
    @inline(__always)
    mutating func string(_ value: String) {
        varint(UInt64(truncatingIfNeeded: value.utf8.count))
        let isDone: Void? = unsafe value.utf8.withContiguousStorageIfAvailable {
            unsafe writeRawBytes(UnsafeRawBufferPointer($0))
        }
        if isDone == nil { unitByUnit(value) }
    }

    /// Writes a string whose UTF-8 is not contiguous, which is never true of our strings.
    @usableFromInline
    @inline(never)
    mutating func unitByUnit(_ value: String) {
        for unit in value.utf8 { fixed(unit) }
    }
}
