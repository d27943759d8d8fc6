import Bytes
import Meanings
import Model
import Wire

extension Multiplexer {
    /// Accepts received bytes and returns the messages that are now complete.
    ///
    /// - Throws: `LinkError` when the peer broke the framing; the channel can't go on.
    package mutating func receiveBytes(_ bytes: Bytes, at now: Moment) throws(LinkError) -> [FramedMessage] {
        heardAt = max(heardAt, now)
        pingedAt = nil
        var messages: [FramedMessage] = []
        reader.append(bytes)
        while let frame = try nextFrame() {
            if let message = try receiveFrame(frame) { messages.append(message) }
        }
        if let failure { throw failure }
        return messages
    }

    private mutating func nextFrame() throws(LinkError) -> Frame? {
        do {
            return try reader.nextFrame()
        } catch {
            switch error {
            case .tooLarge: throw .exceeded(.frameBytes(frameBytes))
            case .malformed(let what): throw .malformed(what)
            }
        }
    }

    private mutating func receiveFrame(_ frame: Frame) throws(LinkError) -> FramedMessage? {
        let type = FrameType(number: frame.header.type)
        let stream = frame.header.stream
        guard carries(type) else { throw .malformed("a frame of type \(type.rawValue) on the other connection") }
        switch type {
        case .credit where stream != 0:
            guard let credit = try? Credit.decode(frame.body) else { throw .malformed("a Credit that does not decode") }
            try receiveCredit(Int(credit.bytes), to: stream)
            return nil
        case .ping where stream == 0:
            guard let ping = try? Ping.decode(frame.body) else { throw .malformed("a Ping that does not decode") }
            // A peer with this much to read gets signs of life without a pong.
            if isFull { return nil }
            queueMessage(.pong, stream: 0, Pong { $0.number = ping.number }.encoded())
            return nil
        case .pong where stream == 0: return nil
        default: break
        }
        guard try admitFrame(frame, type) else {
            if type.isSecret { frame.body.wipe() }
            return nil
        }
        guard let body = try reassembleMessage(frame, type) else { return nil }
        if frame.header.flags.contains(.end) { streams.receivedEnd(type, stream) }
        return FramedMessage(type: type, stream: stream, flags: frame.header.flags, body: body)
    }

    /// Checks a frame against the open streams; `false`: the frame is late or exceeds the request limit, and is
    /// dropped.
    private mutating func admitFrame(_ frame: Frame, _ type: FrameType) throws(LinkError) -> Bool {
        let stream = frame.header.stream
        let goesOn = frame.header.flags.contains(.more)
        if type.isOpening, refused.contains(stream) {
            if !goesOn { refused.remove(stream) }
            return false
        }
        if type.isOpening, partial[partialKey(stream, type)] == nil {
            switch try streams.acceptPeerStream(type, stream, maxRequests: isFull ? 0 : maxRequests) {
            case .open: break
            case .busy:
                refuseAsBusy(type, stream)
                guard refused.count < Self.maxPartial else { throw .exceeded(.unfinishedMessages(Self.maxPartial)) }
                if goesOn { refused.insert(stream) }
                return false
            }
        }
        guard type.isStreamed else { return true }
        // Credit is returned only for consumed data, so half a message could wait for ever.
        guard !goesOn else { throw .malformed("a streamed message in parts") }
        guard frame.body.count <= Limits.sentFrameBytes else { throw .exceeded(.streamedBytes(Limits.sentFrameBytes)) }
        return try streams.chargePeerCredit(frame.body.count, of: stream, window: window)
    }

    private mutating func refuseAsBusy(_ type: FrameType, _ stream: UInt32) {
        let why = isFull ? "\(Self.fullBytes) bytes of answers are unread" : "at most \(maxRequests) are allowed"
        let failure = Failure(
            .unavailable, "too many requests are under way on this connection", why: why, try: "again in a second")
        if type == .request {
            var reply = Reply()
            reply.failure = failure
            // A manager retries by itself: its clients are not to blame for this connection's load.
            if maxRequests == Self.requestsOfManager { reply.failure?.code = .notLeader }
            queueMessage(.reply, stream: stream, flags: [.end, .response], reply.encoded())
        } else {
            queueMessage(.failure, stream: stream, flags: [.end, .error, .response], failure.encoded())
        }
    }

    private func partialKey(_ stream: UInt32, _ type: FrameType) -> UInt64 {
        UInt64(stream) << 16 | UInt64(type.rawValue)
    }

    /// The message that a frame completes, if any. Messages of different types may interleave on one stream, since
    /// consensus overtakes the others.
    private mutating func reassembleMessage(_ frame: Frame, _ type: FrameType) throws(LinkError) -> Bytes? {
        let key = partialKey(frame.header.stream, type)
        let goesOn = frame.header.flags.contains(.more)
        let begun = partial[key]
        guard goesOn || begun != nil else { return frame.body }
        guard !goesOn || !frame.body.isEmpty else { throw .malformed("an empty part of a message") }
        guard (begun?.parts.count ?? 0) < Self.maxParts else { throw .exceeded(.messageParts(Self.maxParts)) }
        guard begun != nil || partial.count < Self.maxPartial else {
            throw .exceeded(.unfinishedMessages(Self.maxPartial))
        }
        let total = (begun?.count ?? 0) + frame.body.count
        guard total <= Limits.messageBytes else { throw .exceeded(.messageBytes(Limits.messageBytes)) }
        if goesOn {
            partialBytes += frame.body.count
            guard partialBytes <= maxPartialBytes else { throw .exceeded(.unfinishedBytes(maxPartialBytes)) }
            partial[key, default: Partial()].parts.append(ownedCopy(frame.body, type))
            partial[key, default: Partial()].count = total
            return nil
        }
        // Assembled once: a growing array would leave copies in freed memory.
        var whole: [UInt8] = []
        whole.reserveCapacity(total)
        for part in (begun?.parts ?? []) + [frame.body] {
            unsafe part.withUnsafeBytes { unsafe whole.append(contentsOf: $0) }
        }
        if type.isSecret { frame.body.wipe() }
        let body = Bytes(whole)
        dropPartial(key)
        return body
    }

    /// A copy of `part` in its own buffer: a small view would keep the whole received piece alive.
    private func ownedCopy(_ part: Bytes, _ type: FrameType) -> Bytes {
        let own = part.copied()
        if type.isSecret, own.owner.count != part.owner.count { part.wipe() }
        return own
    }

    /// Gives the peer credit for consumed data of a stream, at least half a window at a time.
    package mutating func returnCredit(_ bytes: Int, of stream: UInt32) {
        guard let owed = streams.accrueCredit(bytes, of: stream, atLeast: window / 2) else { return }
        queueMessage(.credit, stream: stream, Credit { $0.bytes = UInt32(owed) }.encoded())
    }

    /// The bytes of the stream that wait for credit; its producer must pace itself by them.
    package func heldBytes(of stream: UInt32) -> Int {
        windows[stream]?.heldBytes ?? 0
    }
}
