import Bytes
import Meanings
import Model
import TestSupport
import Testing
import Wire

@testable import Link

@Suite struct PipeTests {
    @Test(arguments: [UInt64(1), 2, 3])
    func `a conversation arrives whole and in order, in small frames`(seed: UInt64) throws {
        var pipe = PipeSimulation(seed: seed)
        let isTrue = try pipe.run(rounds: 2_000)
        #expect(isTrue)
        for (from, to) in [(pipe.dialler, pipe.acceptor), (pipe.acceptor, pipe.dialler)] {
            for (type, sent) in from.sent {
                let isWhole = to.got[type] == sent.map(\.number)
                #expect(isWhole, "type \(type): \(to.got[type]?.count ?? 0) of \(sent.count)")
            }
            #expect(from.sent.values.reduce(0) { $0 + $1.count } > 100)
            #expect(from.largestFrame == 24)
            #expect(from.multiplexer.heldBytes == 0)
        }
    }

    @Test func `a connection cut at any byte delivers only the messages that were complete by then`() throws {
        let rounds = 55
        var whole = PipeSimulation(seed: 7)
        #expect(try whole.run(rounds: rounds))
        for (toAcceptor, total) in [(true, whole.dialler.left), (false, whole.acceptor.left)] {
            #expect(total > 800)
            for offset in Effort.cases(0..<total) {
                var pipe = PipeSimulation(seed: 7, cut: .init(toAcceptor: toAcceptor, after: offset))
                let isTrue = try pipe.run(rounds: rounds)
                try #require(isTrue && pipe.isCut, "cut at \(offset), to the acceptor: \(toAcceptor)")
                var (from, to) = toAcceptor ? (pipe.dialler, pipe.acceptor) : (pipe.acceptor, pipe.dialler)
                for (type, count) in from.carried where from.sent[type] != nil {
                    try #require(to.got[type]?.count ?? 0 == count, "type \(type), cut at \(offset)")
                }
                // No goodbye was sent, so no stream ended: every unanswered request is still open.
                #expect(pipe.unanswered.allSatisfy { pipe.dialler.multiplexer.streams.isOpen($0) })
                from.multiplexer.discardBuffers()
                to.multiplexer.discardBuffers()
                #expect(from.multiplexer.heldBytes == 0 && to.multiplexer.heldBytes == 0)
            }
        }
    }

    @Test func `a peer that never reads is answered busy, then ended, and consensus still goes first`() throws {
        var end = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: .zero)
        var stream: UInt32 = 1
        func ask() throws(LinkError) -> Bool {
            defer { stream += 2 }
            return try !end.receiveBytes(frame(.request, stream: stream, flags: .end, body: filled(1)), at: .zero)
                .isEmpty
        }
        while !end.isFull {
            let isTaken = try ask()
            try #require(isTaken)
            end.queueMessage(.reply, stream: stream - 2, flags: [.end, .response], filled(100_000))
        }
        let full = end.queuedBytes
        #expect(full < Multiplexer.fullBytes + 100_012)
        for _ in 0..<100 {
            let isTaken = try ask()
            #expect(!isTaken)
        }
        // A request costs an answer of some 100 bytes, a ping nothing.
        let busy = end.queuedBytes - full
        #expect(busy > 0 && busy < 100 * 200)
        _ = try end.receiveBytes(frame(.ping, stream: 0, body: Ping().encoded()), at: .zero)
        #expect(end.queuedBytes == full + busy)
        end.queueMessage(.raft, stream: 0, filled(9))
        let first = end.takeFrames(1)
        #expect(first.map(\.bytes.count) == [12, 9] && first[0].bytes[4] == UInt8(FrameType.raft.rawValue))
        // A sender that ignores `isFull` is bounded too.
        for _ in 0..<100 { end.queueMessage(.assignment, stream: 0, filled(Limits.messageBytes / 2)) }
        #expect(end.queuedBytes <= Multiplexer.maxQueuedBytes + Limits.frameBytes)
        #expect(throws: LinkError.unread) { try end.checkKeepalive(at: .zero) }
        #expect(throws: LinkError.unread) { try ask() }
        end.discardBuffers()
        #expect(end.heldBytes == 0)
    }

    @Test func `a peer that gives no credit holds up only that stream`() throws {
        var end = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: .zero)
        let (one, other, third) = (end.openStream(), end.openStream(), end.openStream())
        for _ in 0..<20 { end.queueMessage(.snapshotChunk, stream: one, filled(100_000)) }
        let left = joined(end.takeFrames(.max)).count
        #expect(left >= Limits.initialCredit && left < Limits.initialCredit + 100_000 + 12 * 12)
        // A peer that stalls one stream does not count as one that does not read.
        for _ in 0..<40 { end.queueMessage(.snapshotChunk, stream: third, filled(100_000)) }
        _ = end.takeFrames(.max)
        #expect(end.queuedBytes > Multiplexer.fullBytes && !end.isFull)
        end.closeStream(third)
        #expect(end.heldBytes(of: one) == 2_000_000 - (left - left / 100_000 * 12))
        end.queueMessage(.execInput, stream: other, filled(10))
        end.queueMessage(.raft, stream: 0, filled(10))
        #expect(joined(end.takeFrames(.max)).count == 2 * 22)
        #expect(end.queuedBytes > 0)
        end.closeStream(one)
        #expect(end.queuedBytes == 0 && end.heldBytes(of: one) == 0)
    }

    @Test func `consensus waits only behind bytes already handed over, however much is queued`() throws {
        var random = SplitMix(seed: 5)
        var end = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: .zero)
        for _ in 0..<50 {
            while !end.isFull {
                end.queueMessage(.assignment, stream: 0, filled(Int.random(in: 1...1_500_000, using: &random)))
            }
            // Hands over as much as `Peer` does while the kernel accepts nothing.
            var ahead = 0
            while ahead < Multiplexer.aheadBytes {
                ahead += joined(end.takeFrames(Multiplexer.aheadBytes - ahead)).count
            }
            #expect(ahead <= Multiplexer.aheadBytes + Limits.sentFrameBytes + FrameHeader.byteCount)
            end.queueMessage(.raft, stream: 0, filled(50))
            #expect(end.takeFrames(1).first?.bytes[4] == UInt8(FrameType.raft.rawValue))
        }
    }

    @Test func `bulk of one class is taken after consensus and requests, in the order of sending`() throws {
        var end = Multiplexer(.dialler, lane: .bulk, frameBytes: Limits.frameBytes, at: .zero)
        let (snapshot, program) = (end.openStream(), end.openStream())
        for number in 1...3 { end.queueMessage(.snapshotChunk, stream: snapshot, filled(10, UInt8(number))) }
        end.queueMessage(.execInput, stream: program, filled(10, 9))
        #expect(end.takeFrames(.max).filter { $0.bytes.count == 10 }.map { $0.bytes[0] } == [9, 1, 2, 3])
    }

    @Test func `each type travels on its own connection, and ends the other one if it arrives there`() throws {
        let control: [FrameType] = [
            .welcome, .enrolAnswer, .clusterKeys, .clusterKeysStored, .raft, .register, .assignment,
            .reportTasksAnswer, .request, .reply,
        ]
        let bulk: [FrameType] = [
            .snapshotOffer, .snapshotChunk, .execStart, .execInput, .execOutput, .execExit, .logsStart,
            .logsSource, .logsChunk, .logsEnd, .getUsage, .taskUsage, .checkPaths, .pathReport, .surveyEngine,
            .engineSurvey, .getLastOutput, .lastOutput,
        ]
        let both: [FrameType] = [.dialBulk, .goodbye, .pong, .failure, FrameType.unknown]
        for (lane, taken, refused) in [(FrameType.Lane.control, control, bulk), (.bulk, bulk, control)] {
            for type in taken + both {
                var end = Multiplexer(.acceptor, lane: lane, frameBytes: Limits.frameBytes, at: .zero)
                #expect(throws: Never.self) { try end.receiveBytes(frame(type, stream: 1, body: filled(1)), at: .zero) }
            }
            for type in refused {
                var end = Multiplexer(.acceptor, lane: lane, frameBytes: Limits.frameBytes, at: .zero)
                #expect(throws: LinkError.self, "\(type)") {
                    try end.receiveBytes(frame(type, stream: 1, body: filled(1)), at: .zero)
                }
            }
        }
    }

    @Test func `a stream between two ticks ends the idle time`() throws {
        var end = Multiplexer(.dialler, lane: .bulk, frameBytes: Limits.frameBytes, at: .zero)
        try end.checkKeepalive(at: .zero)
        let stream = end.openStream()
        #expect(end.idleTime(at: Moment(milliseconds: 500)) == .zero)
        end.closeStream(stream)
        try end.checkKeepalive(at: Moment(milliseconds: 1000))
        #expect(end.idleTime(at: Moment(milliseconds: 3000)) == .seconds(2))
    }

    @Test func `a channel is idle from the first tick without an open stream`() throws {
        var pair = (
            dialler: Multiplexer(.dialler, lane: .bulk, frameBytes: Limits.frameBytes, at: .zero),
            acceptor: Multiplexer(.acceptor, lane: .bulk, frameBytes: Limits.frameBytes, at: .zero)
        )
        var taken = 0
        func tick(_ seconds: Int64) throws(LinkError) -> [Duration] {
            let now = Moment(milliseconds: UInt64(seconds) * 1000)
            _ = try pair.acceptor.receiveBytes(joined(pair.dialler.takeFrames(.max)), at: now)
            for message in try pair.dialler.receiveBytes(joined(pair.acceptor.takeFrames(.max)), at: now)
            where message.type.isStreamed {
                taken += message.body.count
                pair.dialler.returnCredit(message.body.count, of: message.stream)
            }
            try pair.dialler.checkKeepalive(at: now)
            try pair.acceptor.checkKeepalive(at: now)
            return [pair.dialler.idleTime(at: now), pair.acceptor.idleTime(at: now)]
        }
        #expect(try tick(1) == [.zero, .zero])
        #expect(try tick(3) == [.seconds(2), .seconds(2)])
        let stream = pair.dialler.openStream()
        pair.dialler.queueMessage(.execStart, stream: stream, filled(1))
        #expect(try tick(4) == [.zero, .zero])
        pair.acceptor.queueMessage(.execExit, stream: stream, flags: [.end, .response], filled(1))
        // The stream ends at the acceptor when it sends its last frame, and at the dialler when that frame arrives.
        #expect(try tick(5) == [.zero, .zero])
        #expect(try tick(9) == [.seconds(4), .seconds(4)])
        let other = pair.dialler.openStream()
        pair.dialler.queueMessage(.snapshotOffer, stream: other, filled(1))
        #expect(try tick(10) == [.zero, .zero])
        pair.dialler.queueMessage(.failure, stream: other, flags: [.end, .error], Failure().encoded())
        #expect(try tick(11) == [.zero, .zero])
        #expect(try tick(12) == [.seconds(1), .seconds(1)])
        // A reader that follows a silent log keeps the connection in use until it hangs up.
        let reader = pair.dialler.openStream()
        pair.dialler.queueMessage(.logsStart, stream: reader, filled(1))
        #expect(try tick(13) == [.zero, .zero])
        #expect(try tick(16) == [.zero, .zero])
        // So does a flood of log data, more and more of which waits for credit.
        for second in 17...Int64(100) {
            for _ in 0..<20 { pair.acceptor.queueMessage(.logsChunk, stream: reader, flags: .response, filled(20_000)) }
            #expect(try tick(second) == [.zero, .zero])
        }
        #expect(taken > 80 * 200_000 && pair.acceptor.heldBytes(of: reader) > 0, "\(taken) bytes were taken")
        pair.dialler.queueMessage(.logsEnd, stream: reader, flags: .end, LogsEnd().encoded())
        #expect(try tick(101) == [.zero, .zero])
        pair.acceptor.closeStream(reader)
        #expect(try tick(102) == [.seconds(1), .zero])
    }
}
