import Bytes
import Meanings
import Model
import Wire

/// Frames of many streams over one channel: priorities, parts, credits and keepalive. A core without sockets.
///
/// Bytes enter through `receiveBytes`, cut anywhere, and come out as whole messages. Messages enter through
/// `queueMessage` and come out of `takeFrames` as bytes: consensus first, bulk last, each class in the order queued. A
/// message larger than one frame travels in frames marked MORE, which the other end reassembles up to
/// `Limits.messageBytes`. Streams of data (`FrameType.isStreamed`) stop at the credit that the receiver gave.
///
/// The end that opens a stream numbers it: odd from the dialler, even from the acceptor; 0 is the link itself.
///
/// Bodies of the types that may hold a value in the clear (`FrameType.isSecret`) leave no copy here: parts are wiped
/// once they are reassembled, and dropped messages are wiped whole.
package struct Multiplexer: Sendable {
    package enum Side: Sendable { case dialler, acceptor }

    /// A piece of the bytes to write.
    package struct Piece: Sendable {
        package var bytes: Bytes
        /// Whether the piece must be wiped once it is sealed or the kernel has taken it.
        package var isSecret: Bool
    }

    /// A frame that waits to be sent.
    struct Queued: Sendable {
        var type: FrameType
        var stream: UInt32
        var flags: FrameFlags
        var body: Bytes
    }

    /// The parts of an incomplete message.
    struct Partial: Sendable {
        var parts: [Bytes] = []
        var count = 0
    }

    var reader: FrameReader
    /// The largest frame body that this end accepts.
    let frameBytes: Int
    /// The lane whose types travel here; `nil`: all types, since this is the only connection.
    let lane: FrameType.Lane?
    let window: Int
    var queues: [[Queued]] = [[], [], []]
    var heads = [0, 0, 0]
    /// Bytes queued and not yet taken.
    package internal(set) var queuedBytes = 0
    /// The queued bytes that wait for credit.
    var creditlessBytes = 0
    /// Why a message could not be queued, `.unread` or `.unsendable`: the channel ends.
    package internal(set) var failure: LinkError?
    /// The incomplete messages, by stream and type.
    var partial: [UInt64: Partial] = [:]
    var partialBytes = 0
    let maxPartialBytes: Int
    /// The largest frame body that this end sends: smaller on a worker, from which managers accept less.
    package var sentFrameBytes = Limits.sentFrameBytes
    /// The maximum number of requests and programs that the peer may have under way; any more are answered "busy".
    package var maxRequests = Self.requestsOfOne
    /// After this much silence the peer is given up.
    package var silenceLimit = Self.dead
    var windows: [UInt32: SendingWindow] = [:]
    var streams: StreamTable
    /// Streams of messages that were refused while more of their parts are on the way.
    var refused: Set<UInt32> = []
    var heardAt: Moment
    var pingedAt: Moment?
    private var pings: UInt64 = 0
    private var idleSince: Moment?

    /// - Parameters:
    ///   - lane: which connection of a link this is; `nil`: the only one, as on a unix socket.
    ///   - frameBytes: the largest frame body accepted: `Limits.workerFrameBytes` from a worker.
    package init(
        _ side: Side, lane: FrameType.Lane? = nil, frameBytes: Int, window: Int = Limits.initialCredit, at now: Moment
    ) {
        self.lane = lane
        self.frameBytes = frameBytes
        reader = FrameReader(limit: frameBytes, wiping: true)
        streams = StreamTable(side)
        maxPartialBytes = frameBytes < Limits.frameBytes ? Limits.messageBytes : Self.partialBytes
        self.window = window
        heardAt = now
    }

    /// Beyond this many queued bytes a well-behaved sender waits, and the peer's new requests are answered "busy";
    /// heartbeats and consensus continue.
    package static let fullBytes = 4 * 1024 * 1024
    /// The maximum that a peer may leave unread: all values of one worker, or a consensus window, with room to spare.
    package static let maxQueuedBytes = 64 * 1024 * 1024
    /// The maximum that a driver hands over ahead of the kernel: consensus waits behind no more than this plus the
    /// socket's buffer, which is as small.
    package static let aheadBytes = 128 * 1024
    /// The maximum number of incomplete messages at once; a peer with more is trying to exhaust memory.
    static let maxPartial = 16
    /// The maximum number of parts of one message: 2 KiB on average for the largest message.
    static let maxParts = 1024
    /// The maximum number of bytes of all incomplete messages; a worker is allowed one message's worth.
    static let partialBytes = 4 * Limits.messageBytes
    /// The maximum number of requests in flight from one client, and from a manager, which forwards for many clients.
    package static let requestsOfOne = 256
    package static let requestsOfManager = 4096
    /// The maximum credit that a peer may grant on one stream; no correct peer comes near it.
    static let maxCredit = 1 << 30
    /// After `quiet` of silence the peer is pinged; after `dead` it is given up.
    package static let quiet = Duration.seconds(5)
    package static let dead = Duration.seconds(15)

    /// Whether the queue has reached `fullBytes`. Frames that only wait for a stalled stream's credit do not count.
    package var isFull: Bool { queuedBytes - creditlessBytes >= Self.fullBytes }
    /// The bytes that this channel holds: unsent frames and incomplete messages.
    package var heldBytes: Int { queuedBytes + partialBytes + reader.heldBytes }

    /// The requests and programs that the peer has under way.
    package var openRequests: Int { streams.requests }

    package mutating func openStream() -> UInt32 { streams.openLocalStream() }
    /// Whether this end has nearly run out of stream numbers: the channel must be replaced by a new one.
    package var isUsedUp: Bool { streams.isUsedUp }

    /// Forgets a stream that ended.
    package mutating func closeStream(_ stream: UInt32) {
        streams.removeStream(stream)
        if var window = windows.removeValue(forKey: stream) {
            window.dropHeldFrames { part in
                queuedBytes -= part.wireBytes
                creditlessBytes -= part.wireBytes
                part.wipe()
            }
        }
        for key in partial.keys where key >> 16 == UInt64(stream) { dropPartial(key) }
    }

    mutating func dropPartial(_ key: UInt64) {
        guard let gone = partial.removeValue(forKey: key) else { return }
        partialBytes -= gone.count
        for part in gone.parts { part.wipe() }
    }

    /// Wipes and drops all queued frames and incomplete messages, when the channel has ended.
    package mutating func discardBuffers() {
        for queue in queues.indices {
            for part in queues[queue][heads[queue]...] { part.wipe() }
        }
        for stream in windows.keys { windows[stream]?.dropHeldFrames { $0.wipe() } }
        for message in partial.values {
            for part in message.parts { part.wipe() }
        }
        queues = [[], [], []]
        heads = [0, 0, 0]
        queuedBytes = 0
        creditlessBytes = 0
        windows = [:]
        partial = [:]
        partialBytes = 0
        reader.discard()
    }
}

extension Multiplexer.Queued {
    var wireBytes: Int { body.count + FrameHeader.byteCount }

    /// Wipes the secret body of a queued frame that will not be sent.
    func wipe() {
        if type.isSecret { body.wipe() }
    }
}

// MARK: - Keepalive

extension Multiplexer {
    /// Checks the clock: pings a silent peer, and gives up on one that stays silent or does not read.
    ///
    /// - Throws: `LinkError.silent`, or `failure`.
    package mutating func checkKeepalive(at now: Moment) throws(LinkError) {
        idleSince = streams.isEmpty ? (streams.wasUsed ? now : idleSince ?? now) : nil
        streams.wasUsed = false
        if let failure { throw failure }
        let silence = now - heardAt
        if silence >= silenceLimit { throw .silent }
        if silence >= Self.quiet, pingedAt == nil {
            pings += 1
            pingedAt = now
            queueMessage(.ping, stream: 0, Ping { $0.number = pings }.encoded())
        }
    }

    /// For how long no stream has been open, counted from the first tick without one.
    package func idleTime(at now: Moment) -> Duration { streams.wasUsed ? .zero : idleSince.map { now - $0 } ?? .zero }

    /// Restarts the idle time, because a stream is about to be opened.
    package mutating func resetIdle() { idleSince = nil }
}
