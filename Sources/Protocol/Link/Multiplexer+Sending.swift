import Bytes
import Meanings
import Model
import Wire

extension Multiplexer {
    /// Queues a message. `flags` may hold END, RESPONSE and ERROR.
    ///
    /// The body of a secret type belongs to the channel from now on, which wipes it, so it must not be a literal. A
    /// message that the peer would have to refuse ends this channel (`failure`), never the process.
    package mutating func queueMessage(_ type: FrameType, stream: UInt32, flags: FrameFlags = [], _ body: Bytes) {
        guard carries(type), body.count <= (type.isStreamed ? sentFrameBytes : Limits.messageBytes) else {
            if type.isSecret { body.wipe() }
            failure = .unsendable(type: type.rawValue, bytes: body.count)
            return
        }
        var offset = 0
        repeat {
            let end = min(offset + sentFrameBytes, body.count)
            var part = Queued(type: type, stream: stream, flags: flags, body: body.slice(offset..<end))
            if end < body.count {
                part.flags.insert(.more)
                part.flags.remove(.end)
            }
            offset = end
            queueFrame(part)
        } while offset < body.count
        if flags.contains(.end) { streams.sentEnd(type, stream) }
    }

    /// Whether a type travels on this connection.
    func carries(_ type: FrameType) -> Bool { lane == nil || type.lane == nil || type.lane == lane }

    mutating func queueFrame(_ part: Queued) {
        guard queuedBytes + part.body.count <= Self.maxQueuedBytes else {
            failure = .unread
            return part.wipe()
        }
        queuedBytes += part.wireBytes
        // A frame behind a held one waits too, so a stream keeps its order. Credit frames are exempt: they serve the
        // other direction, and two ends that both hold data would deadlock.
        let waits = part.type.isStreamed || part.type != .credit && windows[part.stream]?.isHolding == true
        guard waits else {
            queues[Int(part.type.priority)].append(part)
            if part.flags.contains(.end) { windows[part.stream] = nil }
            return
        }
        if part.type.isStreamed, windows[part.stream, default: SendingWindow(credit: window)].spendCredit(part) {
            queues[Int(part.type.priority)].append(part)
            if part.flags.contains(.end) { windows[part.stream] = nil }
        } else {
            windows[part.stream]?.holdFrame(part)
            creditlessBytes += part.wireBytes
        }
    }

    /// - Throws: `LinkError.malformed` if the total credit would exceed `maxCredit`.
    mutating func receiveCredit(_ bytes: Int, to stream: UInt32) throws(LinkError) {
        guard let credit = windows[stream]?.credit else { return }
        guard credit + bytes <= Self.maxCredit else { throw .malformed("more credit than there is") }
        windows[stream]?.addCredit(bytes)
        while let part = windows[stream]?.nextSendableFrame() {
            creditlessBytes -= part.wireBytes
            queues[Int(part.type.priority)].append(part)
            // The window is kept until the last of its frames has left.
            if part.flags.contains(.end) { windows[stream] = nil }
        }
    }

    /// The next frames, about `budget` bytes of them, in the order in which they must be written.
    package mutating func takeFrames(_ budget: Int) -> [Piece] {
        var pieces: [Piece] = []
        var taken = 0
        for queue in queues.indices {
            while taken < budget, heads[queue] < queues[queue].count {
                let part = queues[queue][heads[queue]]
                heads[queue] += 1
                let header = FrameHeader(
                    length: UInt32(part.body.count), type: part.type.rawValue, flags: part.flags,
                    priority: part.type.priority, stream: part.stream)
                pieces.append(Piece(bytes: header.encoded(), isSecret: false))
                if !part.body.isEmpty { pieces.append(Piece(bytes: part.body, isSecret: part.type.isSecret)) }
                taken += part.body.count + FrameHeader.byteCount
            }
            if heads[queue] == queues[queue].count {
                // An idle channel keeps next to nothing, and there may be thousands.
                queues[queue].removeAll(keepingCapacity: queues[queue].capacity <= 16)
                heads[queue] = 0
            } else if heads[queue] > 1024 {
                queues[queue].removeFirst(heads[queue])
                heads[queue] = 0
            }
        }
        queuedBytes -= taken
        return pieces
    }
}
