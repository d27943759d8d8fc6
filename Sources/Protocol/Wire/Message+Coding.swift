import Bytes

// MARK: - Decoding

extension Message {
    /// Decodes all of `bytes`; fields of type `Bytes` are views of it and keep it alive.
    ///
    /// `check()` is called on this message and on every message inside it, each where it ends. So a message that
    /// arrives in two parts (which no encoder of ours writes) is checked after each part.
    ///
    /// - Throws: `WireError`, with the offset where the input stops making sense.
    @inlinable
    public static func decode(_ bytes: Bytes, elements: Int = Limits.elements) throws(WireError) -> Self {
        try unsafe bytes.withUnsafeBytes { (buffer) throws(WireError) -> Self in
            try unsafe decode(buffer, source: bytes, elements: elements)
        }
    }

    /// Decodes all of `buffer` and keeps no reference to it: fields of type `Bytes` are copies.
    @inlinable
    public static func decode(
        _ buffer: UnsafeRawBufferPointer, elements: Int = Limits.elements
    ) throws(WireError) -> Self {
        try unsafe decode(buffer, source: nil, elements: elements)
    }

    /// Decodes all of `bytes` and keeps no reference to them, so that a small field can't keep a large frame alive.
    @inlinable
    package static func decode(copying bytes: Bytes, elements: Int = Limits.elements) throws(WireError) -> Self {
        try unsafe bytes.withUnsafeBytes { (buffer) throws(WireError) -> Self in
            try unsafe decode(buffer, elements: elements)
        }
    }

    /// Decodes a message that holds a secret; only fields declared `secret` stay in locked memory.
    @inlinable
    public static func decode(_ secret: borrowing SecretBytes) throws(WireError) -> Self {
        try unsafe secret.borrow { (buffer) throws(WireError) -> Self in
            try unsafe decode(buffer, source: nil, elements: Limits.elements)
        }
    }

    @inlinable
    static func decode(
        _ buffer: UnsafeRawBufferPointer, source: Bytes?, elements: Int
    ) throws(WireError) -> Self {
        var message = Self()
        guard let base = buffer.baseAddress, unsafe !buffer.isEmpty else {
            do throws(WireError) {
                try message.check()
            } catch {
                throw error.located(in: Self.self, field: 0, offset: 0)
            }
            return message
        }
        guard buffer.count <= Limits.encodedBytes else {
            throw WireError(.tooLarge, message: messageName, offset: Limits.encodedBytes)
        }
        var decoder = unsafe Decoder(buffer, base, source: source, elements: elements)
        try decoder.readMessage(&message)
        return message
    }
}

// MARK: - Encoding

extension Message {
    /// How many bytes the encoded message has.
    @inlinable
    public var encodedSize: Int {
        var sizer = Sizer()
        walk(&sizer)
        return sizer.size
    }

    /// The canonical encoding. Not for a message with a secret in it: `encodedSecret()`.
    @inlinable
    public func encoded() -> Bytes {
        var array: [UInt8] = []
        append(to: &array)
        return Bytes(array)
    }

    /// Appends the canonical encoding to `array`.
    @inlinable
    public func append(to array: inout [UInt8]) {
        // Most messages fit into this, and to copy them costs less than to add up their size first.
        var scratch = InlineArray<4096, UInt8>(repeating: 0)
        let isAppended = unsafe withUnsafeMutableBytes(of: &scratch) { buffer in
            guard let count = unsafe encodeIfItFits(into: buffer) else { return false }
            unsafe array.append(contentsOf: UnsafeRawBufferPointer(start: buffer.baseAddress, count: count))
            return true
        }
        if isAppended { return }
        let size = encodableSize
        if array.isEmpty {
            array = unsafe [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
                unsafe encode(filling: UnsafeMutableRawBufferPointer(start: buffer.baseAddress, count: size))
                count = size
            }
        } else {
            let first = array.count
            array.appendZeros(size)
            unsafe array.withUnsafeMutableBytes { unsafe encode(filling: .init(rebasing: $0[first...])) }
        }
    }

    /// Writes the canonical encoding to the start of `buffer`, which has room for it, and returns its length. The rest of
    /// the buffer stays as it is.
    @inlinable
    @discardableResult
    public func encode(into buffer: UnsafeMutableRawBufferPointer) -> Int {
        guard let count = unsafe encodeIfItFits(into: buffer) else {
            preconditionFailure("a message of \(encodedSize) bytes, room for \(buffer.count)")
        }
        return count
    }

    /// The canonical encoding in locked memory. A message that holds a secret is itself secret, and its plaintext is
    /// never in an array: a sender seals it straight from this buffer.
    @inlinable
    public func encodedSecret() -> SecretBytes {
        unsafe SecretBytes(count: encodableSize) { (buffer) in unsafe encode(filling: buffer) }
    }

    @inlinable
    var encodableSize: Int {
        let size = encodedSize
        precondition(size <= Limits.encodedBytes, "a message of \(size) bytes has no encoding")
        return size
    }

    /// Writes the canonical encoding into `buffer`, which has exactly the encoded size.
    @inlinable
    func encode(filling buffer: UnsafeMutableRawBufferPointer) {
        let count = unsafe encodeIfItFits(into: buffer)
        precondition(count == buffer.count, "a message of \(buffer.count) bytes changed while it was encoded")
    }

    /// The length of the encoding that now begins `buffer`; `nil`: it does not fit.
    @inlinable
    func encodeIfItFits(into buffer: UnsafeMutableRawBufferPointer) -> Int? {
        guard let base = buffer.baseAddress else { return encodedSize == 0 ? 0 : nil }
        var encoder = unsafe Encoder(base, count: buffer.count)
        walk(&encoder)
        return encoder.hasOverflowed ? nil : unsafe encoder.next - base
    }

    /// Shows the fields of an immutable message to a coder that stores nothing.
    ///
    /// `fields` is mutating, for the decoder's sake; a copy would retain every reference of the message. This is
    /// the only code that relies on the promise of `Message.fields`: it stores only what the coder stores.
    @inlinable
    @inline(__always)
    func walk<C: Coder>(_ coder: inout C) {
        unsafe withUnsafePointer(to: self) { unsafe Self.walk($0, &coder) }
    }

    /// Walks the message at `message` in place.
    @inlinable
    @inline(__always)
    static func walk<C: Coder>(_ message: UnsafePointer<Self>, _ coder: inout C) {
        do throws(WireError) {
            try unsafe UnsafeMutablePointer(mutating: message).pointee.fields(&coder)
        } catch {
            preconditionFailure("a coder that only reads threw \(error)")
        }
    }
}

// MARK: - Frames that hold a secret

extension Message {
    /// The encoding in a single buffer of ordinary memory, with no other copy; the sender must wipe it.
    @inlinable
    package func encodedForWiping() -> Bytes {
        unsafe encodedSecret().borrow { unsafe Bytes($0) }
    }

    /// Decodes a message from a buffer that held a secret in the clear, then overwrites the buffer. No field of the
    /// message is a view of the buffer.
    @inlinable
    package static func decode(wiping bytes: Bytes, elements: Int = Limits.elements) throws(WireError) -> Self {
        defer { bytes.wipe() }
        return try decode(copying: bytes, elements: elements)
    }
}
