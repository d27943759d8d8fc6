import Glibc

/// An immutable run of bytes, a view into a buffer that it keeps alive.
///
/// Slicing costs no copy, so the entries of a batch can be views of the frame that they came in. A small
/// slice keeps its whole frame alive: `copied()` before storing one for long. Never holds a secret's
/// plaintext; that is `SecretBytes`.
@frozen
public struct Bytes: Sendable {
    /// The buffer that is viewed, and shared with other views.
    public let owner: [UInt8]
    /// The offset in `owner` of the first byte.
    public let start: Int
    /// The offset in `owner` just past the last byte.
    public let end: Int

    @inlinable
    public init() {
        owner = []
        start = 0
        end = 0
    }

    /// The whole of `array`, without a copy.
    @inlinable
    public init(_ array: [UInt8]) {
        owner = array
        start = 0
        end = array.count
    }

    @inlinable
    public init(_ slice: ArraySlice<UInt8>) {
        self.init([UInt8](slice))
    }

    @inlinable
    public init(_ buffer: UnsafeRawBufferPointer) {
        self.init(unsafe [UInt8](buffer))
    }

    /// The UTF-8 of `text`.
    @inlinable
    public init(utf8 text: String) {
        self.init([UInt8](text.utf8))
    }

    @usableFromInline
    init(owner: [UInt8], start: Int, end: Int) {
        self.owner = owner
        self.start = start
        self.end = end
    }

    @inlinable public var count: Int { end - start }
    @inlinable public var isEmpty: Bool { start == end }

    /// A view of the bytes in `range`, which counts from the start of this view.
    @inlinable
    public func slice(_ range: Range<Int>) -> Bytes {
        precondition(range.lowerBound >= 0 && range.upperBound <= count, "slice \(range) of \(count) bytes")
        return Bytes(owner: owner, start: start + range.lowerBound, end: start + range.upperBound)
    }

    /// The same bytes in a buffer of their own size.
    @inlinable
    public func copied() -> Bytes {
        owner.count == count ? self : Bytes(array)
    }

    /// The bytes as an array: `owner` itself if the view covers all of it, otherwise a copy.
    @inlinable public var array: [UInt8] { start == 0 && end == owner.count ? owner : [UInt8](owner[start..<end]) }

    @inlinable
    public func withUnsafeBytes<R: ~Copyable, E: Error>(
        _ body: (UnsafeRawBufferPointer) throws(E) -> R
    ) throws(E) -> R {
        try unsafe owner.span.withUnsafeBytes { (all) throws(E) -> R in
            try unsafe body(UnsafeRawBufferPointer(rebasing: all[start..<end]))
        }
    }

    /// Overwrites the bytes with zeros in every view that shares the buffer. For buffers that carried a secret.
    ///
    /// The one exception to immutability: the buffer's owner calls this after the last read.
    public func wipe() {
        unsafe withUnsafeBytes { bytes in
            guard let base = bytes.baseAddress else { return }
            unsafe explicit_bzero(UnsafeMutableRawPointer(mutating: base), bytes.count)
        }
    }

    /// The bytes as text, or `nil` if they are not UTF-8.
    public var text: String? {
        String(validating: owner[start..<end], as: UTF8.self)
    }
}

extension Bytes: RandomAccessCollection {
    @inlinable public var startIndex: Int { 0 }
    @inlinable public var endIndex: Int { count }
    @inlinable public subscript(position: Int) -> UInt8 { owner[start + position] }

    /// Lends the contiguous storage to algorithms that can use it.
    @inlinable
    public func withContiguousStorageIfAvailable<R>(
        _ body: (UnsafeBufferPointer<UInt8>) throws -> R
    ) rethrows -> R? {
        try unsafe owner.withUnsafeBufferPointer { try unsafe body(UnsafeBufferPointer(rebasing: $0[start..<end])) }
    }
}

extension [UInt8] {
    /// Appends all of `bytes` in one copy; the generic overload copies byte by byte.
    @inlinable
    public mutating func append(contentsOf bytes: Bytes) {
        append(contentsOf: bytes.owner[bytes.start..<bytes.end])
    }

    @inlinable
    public static func += (array: inout [UInt8], bytes: Bytes) {
        array.append(contentsOf: bytes)
    }

    /// Appends `count` zeros, 0 or more, in large pieces.
    ///
    /// Without the optimiser `repeatElement` takes 0.4 s a megabyte: enough for a busy leader to lose its term.
    @usableFromInline
    package mutating func appendZeros(_ count: Int) {
        precondition(count >= 0, "\(count) zeros")
        for done in stride(from: 0, to: count, by: Self.zeros.count) {
            append(contentsOf: Self.zeros[..<Swift.min(count - done, Self.zeros.count)])
        }
    }

    private static let zeros = [UInt8](repeating: 0, count: 16_384)
}

extension Bytes: Equatable, Hashable {
    public static func == (left: Bytes, right: Bytes) -> Bool {
        left.count == right.count && left.owner[left.start..<left.end] == right.owner[right.start..<right.end]
    }

    public func hash(into hasher: inout Hasher) {
        unsafe withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
    }
}

extension Bytes: ExpressibleByArrayLiteral {
    public init(arrayLiteral elements: UInt8...) {
        self.init(elements)
    }
}
