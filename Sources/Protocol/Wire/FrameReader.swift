import Bytes

/// Cuts a stream of bytes, which may arrive in any pieces, into frames.
///
/// A frame's length is checked against the limit as soon as its header is complete, before anything is allocated for
/// it. A body that arrives in one piece is a view of that piece; any other is assembled once, in a buffer of its own
/// length, so that a peer that sends byte by byte costs no more than one that sends all at once. After an error the
/// reader is unusable: the connection ends.
///
/// A wiping reader owns the pieces that it is given: it overwrites the bytes that it copies out of them, so that the
/// frame is the only copy.
public struct FrameReader: Sendable {
    private let limit: Int
    private let isWiping: Bool
    /// The piece being read, from `offset` on.
    private var piece = Bytes()
    private var offset = 0
    /// The bytes of an incomplete header.
    private var begun: [UInt8] = []
    /// The header of the frame being read.
    private var header: FrameHeader?
    /// The body so far, if it spans several pieces.
    private var body: [UInt8] = []

    /// - Parameter limit: the longest body in bytes: `Limits.frameBytes`, or `Limits.workerFrameBytes`.
    public init(limit: Int = Limits.frameBytes, wiping: Bool = false) {
        self.limit = limit
        isWiping = wiping
    }

    /// Whether the bytes so far end where a frame ends.
    public var isBetweenFrames: Bool { left == 0 && begun.isEmpty && header == nil }

    /// The bytes held for incomplete frames: at most a header and a body of `limit` bytes.
    package var heldBytes: Int { left + begun.count + body.count }

    private var left: Int { piece.count - offset }

    /// Accepts the next piece. Call `nextFrame` until it returns `nil` before appending another.
    public mutating func append(_ piece: Bytes) {
        precondition(left == 0, "\(left) bytes were not read before the next piece came")
        self.piece = piece
        offset = 0
    }

    /// The next whole frame, or `nil` until more bytes come.
    public mutating func nextFrame() throws(FrameError) -> Frame? {
        do throws(FrameError) {
            if header == nil { header = try readHeader() }
        } catch {
            discard()
            throw error
        }
        guard let header, let body = readBody(Int(header.length)) else { return nil }
        self.header = nil
        return Frame(header: header, body: body)
    }

    /// Resets the reader; a wiping reader first wipes the unread bytes.
    public mutating func discard() {
        if isWiping {
            piece.slice(offset..<piece.count).wipe()
            Bytes(body).wipe()
        }
        self = FrameReader(limit: limit, wiping: isWiping)
    }

    private mutating func readHeader() throws(FrameError) -> FrameHeader? {
        let bytes: Bytes
        if begun.isEmpty, left >= FrameHeader.byteCount {
            bytes = takeBytes(FrameHeader.byteCount)
        } else {
            begun += takeBytes(min(left, FrameHeader.byteCount - begun.count))
            guard begun.count == FrameHeader.byteCount else { return nil }
            bytes = Bytes(begun)
            begun = []
        }
        let parsed = try unsafe bytes.withUnsafeBytes { (bytes) throws(FrameError) in
            try unsafe FrameHeader(parsing: bytes)
        }
        guard parsed.length <= UInt32(limit) else { throw .tooLarge }
        return parsed
    }

    private mutating func readBody(_ count: Int) -> Bytes? {
        if body.isEmpty, left >= count { return takeBytes(count) }
        // Reserve the whole body at once: a growing array would leave copies in freed memory.
        if body.isEmpty { body.reserveCapacity(count) }
        let part = takeBytes(min(left, count - body.count))
        body += part
        if isWiping { part.wipe() }
        guard body.count == count else { return nil }
        defer { body = [] }
        return Bytes(body)
    }

    /// A view of the next `count` bytes of the piece, which is released once it is used up.
    private mutating func takeBytes(_ count: Int) -> Bytes {
        let view = piece.slice(offset..<offset + count)
        offset += count
        if left == 0 {
            piece = Bytes()
            offset = 0
        }
        return view
    }
}
