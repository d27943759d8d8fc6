import Bytes

/// Writes a message in its canonical form, in one pass; stores nothing into the message.
///
/// Known fields by ascending number, numbers packed, varints minimal, maps by key, unknown fields last.
/// Safe: every write is checked against the buffer's end, once per field; the encoder lives only inside the call that
/// lends the buffer.
@safe
@frozen
public struct Encoder: Coder, OneOfCoder {
    @usableFromInline var next: UnsafeMutableRawPointer
    @usableFromInline let end: UnsafeMutableRawPointer
    /// Whether the buffer was too small. Its content is then of no use, and nothing more is written.
    @usableFromInline var hasOverflowed = false
    /// Whether the value that is about to be written is in a list, and not its last element.
    @usableFromInline var isElementFollowed = false

    @inlinable
    init(_ base: UnsafeMutableRawPointer, count: Int) {
        unsafe next = base
        unsafe end = base + count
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
            varint(UInt64(truncatingIfNeeded: Self.packedRunSize(kind, value)))
        }
        // Elements in place: iterating an array copies and retains each.
        unsafe value.withUnsafeBufferPointer { elements in
            guard let first = elements.baseAddress else { return }
            for index in elements.indices {
                if hasOverflowed { return }
                if !isPacked { tag(number, K.wire) }
                isElementFollowed = index < elements.count - 1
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
                unsafe varint(UInt64(truncatingIfNeeded: Self.mapEntrySize(key, element, pairs[index])))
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

    /// Writes a nested message after its length, which is known only afterwards.
    ///
    /// Room is left for the length, and the message is moved if that was too little or too much. In a list, two bytes are
    /// left: a shorter element is cheap to move, and a longer one is rare. Only one is left unless another element follows,
    /// so that no byte beyond the encoding's end is ever written.
    @inlinable
    @inline(__always)
    mutating func nested<M: Message>(_ message: UnsafePointer<M>) {
        let start = unsafe next
        let reserved = isElementFollowed ? 2 : 1
        isElementFollowed = false
        guard hasRoom(reserved) else { return }
        unsafe next += reserved
        unsafe M.walk(message, &self)
        unsafe fillInLength(at: start, reserved: reserved)
    }

    @usableFromInline
    mutating func fillInLength(at start: UnsafeMutableRawPointer, reserved: Int) {
        let content = unsafe start + reserved
        let length = unsafe next - content
        let width = Varint.size(UInt64(truncatingIfNeeded: length))
        guard !hasOverflowed, hasRoom(width - reserved) else { return }
        if width != reserved {
            unsafe (start + width).copyMemory(from: content, byteCount: length)
            unsafe next += width - reserved
        }
        unsafe _ = Self.writeByteByByte(UInt64(truncatingIfNeeded: length), at: start)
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

    /// Whether `count` more bytes fit; if not, the encoder has overflowed.
    @inlinable
    @inline(__always)
    mutating func hasRoom(_ count: Int) -> Bool {
        if _fastPath(unsafe count <= end - next) { return true }
        unsafe next = end
        hasOverflowed = true
        return false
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
            guard hasRoom(1) else { return }
            unsafe next.storeBytes(of: UInt8(truncatingIfNeeded: value), as: UInt8.self)
            unsafe next += 1
        } else if value < 0x4000 {
            guard hasRoom(2) else { return }
            let pair = UInt16(truncatingIfNeeded: value & 0x7f | 0x80 | value << 1 & 0x7f00)
            unsafe next.storeBytes(of: pair.littleEndian, as: UInt16.self)
            unsafe next += 2
        } else {
            guard hasRoom(Varint.size(value)) else { return }
            unsafe next = Self.longVarint(value, at: next)
        }
    }

    /// Writes a varint of three bytes or more at `start`, where it fits, and returns the address after it.
    @usableFromInline
    static func longVarint(_ value: UInt64, at start: UnsafeMutableRawPointer) -> UnsafeMutableRawPointer {
        if value < 1 << 21 {
            let low = UInt16(truncatingIfNeeded: value & 0x7f | value << 1 & 0x7f00 | 0x8080)
            unsafe start.storeBytes(of: low.littleEndian, as: UInt16.self)
            unsafe start.storeBytes(of: UInt8(truncatingIfNeeded: value >> 14), toByteOffset: 2, as: UInt8.self)
            return unsafe start + 3
        }
        let count = Varint.size(value)
        if value < 1 << 56 {
            // Four to eight bytes at once: spread the seven-bit groups, set the high bit on all but the last, and store
            // the first four bytes and the last four.
            var groups = value & 0x0fff_ffff | value << 4 & 0x0fff_ffff_0000_0000
            groups = groups & 0x0000_3fff_0000_3fff | groups << 2 & 0x3fff_0000_3fff_0000
            groups = groups & 0x007f_007f_007f_007f | groups << 1 & 0x7f00_7f00_7f00_7f00
            groups |= 0x8080_8080_8080_8080 & (1 &<< UInt64(truncatingIfNeeded: 8 &* (count &- 1)) &- 1)
            let last = UInt32(truncatingIfNeeded: groups &>> UInt64(truncatingIfNeeded: 8 &* (count &- 4)))
            unsafe start.storeBytes(of: UInt32(truncatingIfNeeded: groups).littleEndian, as: UInt32.self)
            unsafe start.storeBytes(of: last.littleEndian, toByteOffset: count &- 4, as: UInt32.self)
            return unsafe start + count
        }
        return unsafe writeByteByByte(value, at: start)
    }

    /// Writes any varint, and returns the address after it.
    private static func writeByteByByte(_ value: UInt64, at start: UnsafeMutableRawPointer) -> UnsafeMutableRawPointer {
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
        guard hasRoom(count) else { return }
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
        guard hasRoom(bytes.count) else { return }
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
