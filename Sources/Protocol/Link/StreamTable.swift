import Model
import Wire

/// The streams of one channel: which are open, and what the peer may still send on each.
///
///     opened here:      openStream ──▶ open ──END of the answer, of our signal, LogsEnd or failure──▶ gone
///     opened by a peer: a frame that `isOpening` ──▶ open ──END of our answer or of its failure──▶ gone
///
/// Data for a stream that is not open was in flight when the stream ended, and is dropped. Streams are looked up only
/// by number: nothing depends on their order.
struct StreamTable: Sendable {
    enum Verdict { case open, busy }

    /// A stream that is open.
    private struct Stream: Sendable {
        /// Whether the stream counts against the peer's request limit.
        var isRequest: Bool
        /// The peer's remaining credit, once it has begun to send; overdrawn by one frame at most.
        var lent: Int?
        /// The bytes that the reader has consumed and that are not yet returned as credit.
        var owed = 0
    }

    var isEmpty: Bool { streams.isEmpty }
    /// Whether a stream was opened since the last tick; the multiplexer clears it.
    var wasUsed = false
    func isOpen(_ stream: UInt32) -> Bool { streams[stream] != nil }

    private let isDialler: Bool
    private var next: UInt32
    private var streams: [UInt32: Stream] = [:]
    /// The peer's requests, programs and readers of logs that have no answer yet.
    private(set) var requests = 0
    /// The stream of the incoming snapshot; a newer offer replaces it.
    private var snapshot: UInt32?

    init(_ side: Multiplexer.Side) {
        isDialler = side == .dialler
        next = isDialler ? 1 : 2
    }

    /// Whether the stream numbers are nearly exhausted.
    var isUsedUp: Bool { next > .max - 1 << 24 }

    mutating func openLocalStream() -> UInt32 {
        precondition(next < .max - 2, "a channel has no more streams")
        defer { next += 2 }
        wasUsed = true
        streams[next] = Stream(isRequest: false)
        return next
    }

    /// Opens a stream of the peer.
    ///
    /// - Throws: `LinkError.malformed` for a number that is not the peer's to open, or is already open.
    mutating func acceptPeerStream(_ type: FrameType, _ stream: UInt32, maxRequests: Int) throws(LinkError) -> Verdict {
        guard stream != 0, stream.isMultiple(of: 2) == isDialler, !isOpen(stream) else {
            throw .malformed("stream \(stream) is not the peer's to open")
        }
        let isRequest = type != .snapshotOffer
        if isRequest {
            guard requests < maxRequests else { return .busy }
            requests += 1
        } else {
            if let snapshot { removeStream(snapshot) }
            snapshot = stream
        }
        wasUsed = true
        streams[stream] = Stream(isRequest: isRequest)
        return .open
    }

    mutating func removeStream(_ stream: UInt32) {
        guard let gone = streams.removeValue(forKey: stream) else { return }
        if gone.isRequest { requests -= 1 }
        if snapshot == stream { snapshot = nil }
    }

    private func isOurs(_ stream: UInt32) -> Bool { stream.isMultiple(of: 2) != isDialler }

    mutating func sentEnd(_ type: FrameType, _ stream: UInt32) {
        // A request carries END at once, but its stream stays open for the answer.
        let isFinalFrame = [.execSignal, .logsEnd, .failure].contains(type)
        if !isOurs(stream) || isFinalFrame { removeStream(stream) }
    }

    mutating func receivedEnd(_ type: FrameType, _ stream: UInt32) {
        if isOurs(stream) || type == .failure { removeStream(stream) }
    }
}

// MARK: - Credit

extension StreamTable {
    /// Charges received data to its stream's credit; `false`: the stream is not open.
    ///
    /// - Throws: `LinkError.malformed` when the peer had no credit left.
    mutating func chargePeerCredit(_ bytes: Int, of stream: UInt32, window: Int) throws(LinkError) -> Bool {
        guard var open = streams[stream] else { return false }
        let lent = open.lent ?? window
        guard lent > 0 else { throw .malformed("data on stream \(stream) beyond its credit") }
        open.lent = lent - bytes
        streams[stream] = open
        return true
    }

    /// The credit to grant now, once it is enough to be worth a frame.
    mutating func accrueCredit(_ bytes: Int, of stream: UInt32, atLeast: Int) -> Int? {
        guard var open = streams[stream], let lent = open.lent else { return nil }
        open.owed += bytes
        defer { streams[stream] = open }
        guard open.owed >= atLeast else { return nil }
        let owed = open.owed
        open.owed = 0
        open.lent = lent + owed
        return owed
    }
}
