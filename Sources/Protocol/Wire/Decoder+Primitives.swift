import Bytes

extension Decoder {
    /// The decoder's offset from the start of the outermost message.
    @inlinable public var offset: Int { unsafe next - start }

    // MARK: Errors

    @usableFromInline
    @inline(never)
    func failure(_ reason: WireError.Reason) -> WireError { WireError(reason, offset: offset) }

    /// The error for an invalid tag. Clears the pending tag, so that the error names no field.
    @usableFromInline
    @inline(never)
    mutating func failureOfTag() -> WireError {
        tag = 0
        return failure(.malformed)
    }

    /// `error`, located at the field of the pending tag.
    @usableFromInline
    @inline(never)
    func located<M: Message>(_ error: WireError, in type: M.Type) -> WireError {
        error.located(in: type, field: tag >> 3, offset: offset)
    }

    // MARK: Tags

    /// Reads the next tag of this message, or 0 at its end.
    @inlinable
    @inline(__always)
    mutating func readNextTag() throws(WireError) {
        unsafe tagStart = next
        guard unsafe next < end else {
            tag = 0
            return
        }
        let byte = unsafe next.load(as: UInt8.self)
        if byte < 0x80 {
            unsafe next += 1
            tag = UInt32(byte)
        } else {
            // If the tag can't be read, the error has no field to name.
            tag = 0
            tag = try longTag()
        }
        // Refuses field number 0, and wire types other than 0, 1, 2, 3 and 5.
        guard tag >= 8, 0b10_1111 >> (tag & 7) & 1 == 1 else { throw failureOfTag() }
    }

    /// A tag is at most five bytes and 32 bits.
    @usableFromInline
    mutating func longTag() throws(WireError) -> UInt32 {
        let value = try shortVarint()
        guard let tag = UInt32(exactly: value) else { throw failure(.malformed) }
        return tag
    }

    /// A varint of at most five bytes.
    @usableFromInline
    mutating func shortVarint() throws(WireError) -> UInt64 {
        var value: UInt64 = 0
        var shift: UInt64 = 0
        while shift < 35 {
            guard unsafe next < end else { throw failure(.truncated) }
            let byte = unsafe next.load(as: UInt8.self)
            unsafe next += 1
            value |= UInt64(byte & 0x7f) &<< shift
            if byte < 0x80 { return value }
            shift &+= 7
        }
        throw failure(.malformed)
    }

    // MARK: Values

    @inlinable
    @inline(__always)
    mutating func varint() throws(WireError) -> UInt64 {
        guard unsafe next < end else { throw failure(.truncated) }
        let byte = unsafe next.load(as: UInt8.self)
        if byte < 0x80 {
            unsafe next += 1
            return UInt64(byte)
        }
        return try longVarint()
    }

    /// Reads a varint of at most ten bytes; the tenth byte's bits above 64 are dropped.
    @usableFromInline
    mutating func longVarint() throws(WireError) -> UInt64 {
        if unsafe end - next >= 8 {
            // Eight bytes at a time: the first without a high bit is the last of the varint.
            let word = unsafe UInt64(littleEndian: next.loadUnaligned(as: UInt64.self))
            let stops = ~word & 0x8080_8080_8080_8080
            if stops != 0 {
                unsafe next += stops.trailingZeroBitCount / 8 &+ 1
                var groups = word & (stops ^ (stops &- 1)) & 0x7f7f_7f7f_7f7f_7f7f
                groups = (groups & 0x7f00_7f00_7f00_7f00) >> 1 | groups & 0x007f_007f_007f_007f
                groups = (groups & 0x3fff_0000_3fff_0000) >> 2 | groups & 0x0000_3fff_0000_3fff
                return (groups & 0x0fff_ffff_0000_0000) >> 4 | groups & 0x0fff_ffff
            }
        }
        var value: UInt64 = 0
        var shift: UInt64 = 0
        let last = unsafe min(10, end - next)
        var cursor = 0
        while cursor < last {
            let byte = unsafe next.load(fromByteOffset: cursor, as: UInt8.self)
            value |= UInt64(byte & 0x7f) &<< shift
            cursor &+= 1
            if byte < 0x80 {
                unsafe next += cursor
                return value
            }
            shift &+= 7
        }
        throw failure(last == 10 ? .malformed : .truncated)
    }

    /// Reads a length, which must fit in the rest of this message.
    @inlinable
    @inline(__always)
    mutating func length() throws(WireError) -> Int {
        guard unsafe next < end else { throw failure(.truncated) }
        let byte = unsafe next.load(as: UInt8.self)
        var length = UInt64(byte)
        if byte < 0x80 {
            unsafe next += 1
        } else {
            length = try shortVarint()
            guard length <= UInt64(Limits.encodedBytes) else { throw failure(.malformed) }
        }
        guard unsafe length <= UInt64(truncatingIfNeeded: end - next) else { throw failure(.truncated) }
        return Int(truncatingIfNeeded: length)
    }

    @inlinable
    @inline(__always)
    mutating func fixed<Pattern: FixedWidthInteger & BitwiseCopyable>(
        _ type: Pattern.Type
    ) throws(WireError) -> Pattern {
        let count = Pattern.bitWidth / 8
        guard unsafe end - next >= count else { throw failure(.truncated) }
        let value = unsafe next.loadUnaligned(as: Pattern.self)
        unsafe next += count
        return Pattern(littleEndian: value)
    }

    @inlinable
    mutating func string() throws(WireError) -> String {
        let length = try length()
        let units = unsafe UnsafeBufferPointer(start: next.assumingMemoryBound(to: UInt8.self), count: length)
        let text: String
        do throws(UTF8.ValidationError) {
            text = String(copying: try UTF8Span(validating: unsafe Span(_unsafeElements: units)))
        } catch {
            throw failure(.text)
        }
        unsafe next += length
        return text
    }

    /// Reads a view of `source`, or a copy if there is no source.
    @inlinable
    mutating func bytes() throws(WireError) -> Bytes {
        let length = try length()
        if length == 0 { return Bytes() }
        let first = offset
        unsafe next += length
        if let source { return source.slice(first..<first &+ length) }
        return unsafe Bytes(UnsafeRawBufferPointer(start: start + first, count: length))
    }

    @inlinable
    mutating func fixedBytes<T: FixedBytes>() throws(WireError) -> T {
        let length = try length()
        if length == 0 { return T.zero }
        guard length == T.byteCount else { throw failure(.malformed) }
        let value = unsafe T(bytes: UnsafeRawBufferPointer(start: next, count: length))
        unsafe next += length
        return value
    }

    /// Reads a secret straight from the buffer into locked memory.
    @usableFromInline
    mutating func readSecret(_ value: inout SecretBox?) throws(WireError) {
        let length = try length()
        guard length <= Limits.secretBytes else { throw failure(.tooLarge) }
        if length == 0 {
            value = nil
        } else {
            value = unsafe SecretBox(SecretBytes(copying: UnsafeRawBufferPointer(start: next, count: length)))
        }
        unsafe next += length
    }

    // MARK: Elements

    @inlinable
    @inline(__always)
    mutating func countElement() throws(WireError) {
        guard elements > 0 else { throw failure(.tooLarge) }
        elements &-= 1
    }

    /// The number of consecutive fields with tag `mine`, starting at the pending one. Only a hint: it consumes nothing
    /// and stops at malformed input.
    @usableFromInline
    func runLength(_ mine: UInt32) -> Int {
        var cursor = unsafe next
        var count = 0
        repeat {
            count &+= 1
            guard let length = unsafe Self.peekVarint(&cursor, end), unsafe UInt64(length) <= UInt64(end - cursor)
            else {
                break
            }
            unsafe cursor += Int(length)
        } while unsafe Self.peekVarint(&cursor, end) == mine
        return count
    }

    /// Reads a varint of at most four bytes; `nil` if it is longer or truncated.
    private static func peekVarint(_ cursor: inout UnsafeRawPointer, _ end: UnsafeRawPointer) -> UInt32? {
        var value: UInt32 = 0
        var shift: UInt32 = 0
        while shift < 28, unsafe cursor < end {
            let byte = unsafe cursor.load(as: UInt8.self)
            unsafe cursor += 1
            value |= UInt32(byte & 0x7f) &<< shift
            if byte < 0x80 { return value }
            shift &+= 7
        }
        return nil
    }

    // MARK: Unknown fields

    /// Keeps the pending field, tag and value, byte for byte.
    @usableFromInline
    mutating func keepUnknownField(_ value: inout UnknownFields) throws(WireError) {
        let first = unsafe tagStart
        try skipValue(tag)
        let field = unsafe UnsafeRawBufferPointer(start: first, count: next - first)
        guard value.raw.count + field.count <= Limits.unknownBytes else { throw failure(.tooLarge) }
        unsafe value.append(field)
        try readNextTag()
    }

    /// Skips the value of a field with `tag`.
    @usableFromInline
    mutating func skipValue(_ tag: UInt32) throws(WireError) {
        switch tag & 7 {
        case WireType.varint: _ = try varint()
        case WireType.eight: _ = try fixed(UInt64.self)
        case WireType.four: _ = try fixed(UInt32.self)
        case WireType.length:
            let length = try length()
            unsafe next += length
        case WireType.groupStart: try skipGroup(tag >> 3)
        default: throw failure(.malformed)
        }
    }

    /// Skips to the end tag of group `number`, which is at the same level of this message.
    ///
    /// Groups have their own depth limit: a kept field may be forwarded inside other messages, and must decode there
    /// too.
    private mutating func skipGroup(_ number: UInt32) throws(WireError) {
        guard groupDepth > 0 else { throw failure(.malformed) }
        groupDepth -= 1
        while true {
            guard unsafe next < end else { throw failure(.truncated) }
            let tag = try longTag()
            guard tag >= 8 else { throw failure(.malformed) }
            if tag & 7 == WireType.groupEnd {
                guard tag >> 3 == number else { throw failure(.malformed) }
                groupDepth += 1
                return
            }
            try skipValue(tag)
        }
    }
}
