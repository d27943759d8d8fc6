import Bytes
import Meanings
import Model
import TestSupport
import TestTraits
import Testing
import Wire

@testable import Link

@Suite(.ownProcess, .serialized) struct TraceMemoryTests {
    private static func traces(of canary: MaskedCanary) throws -> Int {
        let found = try canary.count()
        return found.locked + found.elsewhere
    }

    @Test func `the memory search finds a canary until it is wiped`() throws {
        let canary = MaskedCanary()
        let body = canary.repeated(3)
        #expect(try Self.traces(of: canary) >= 3)
        body.wipe()
        #expect(try Self.traces(of: canary) == 0)
    }

    @Test(arguments: [1, 300, 12_000])
    func `a sealed, split and reassembled request or reply leaves no trace of a value`(repeated: Int) throws {
        var ends = try #require(try Opening().run())
        let canary = MaskedCanary()
        var dialler = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: .zero)
        var acceptor = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: .zero)
        let stream = dialler.openStream()
        for isAnswer in [false, true] {
            var wire: [UInt8] = []
            if isAnswer {
                acceptor.queueMessage(.reply, stream: stream, flags: [.end, .response], canary.repeated(repeated))
                while case let pieces = acceptor.takeFrames(100_000), !pieces.isEmpty {
                    wire += try ends.acceptor.seal(pieces).array
                }
            } else {
                dialler.queueMessage(.request, stream: stream, flags: .end, canary.repeated(repeated))
                while case let pieces = dialler.takeFrames(100_000), !pieces.isEmpty {
                    wire += try ends.dialler.seal(pieces).array
                }
            }
            #expect(try Self.traces(of: canary) == 0)
            var messages: [FramedMessage] = []
            for start in stride(from: 0, to: wire.count, by: 40_000) {
                let piece = Bytes(wire[start..<min(start + 40_000, wire.count)])
                if isAnswer {
                    messages += try dialler.receiveBytes(try ends.dialler.open(piece), at: .zero)
                } else {
                    messages += try acceptor.receiveBytes(try ends.acceptor.open(piece), at: .zero)
                }
            }
            try #require(messages.count == 1 && messages[0].body.count == MaskedCanary.byteCount * repeated)
            #expect(try Self.traces(of: canary) >= repeated)
            // Wipes the body, as `decode(wiping:)` does.
            messages[0].body.wipe()
            #expect(try Self.traces(of: canary) == 0)
        }
    }

    @Test func `unsent and partly received messages are wiped with their channel`() throws {
        let canary = MaskedCanary()
        var dialler = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: .zero)
        var acceptor = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: .zero)
        dialler.queueMessage(.request, stream: dialler.openStream(), flags: .end, canary.repeated(5000))
        for piece in dialler.takeFrames(1) {
            // A header and the first part, each without its last byte.
            _ = try acceptor.receiveBytes(Bytes(piece.bytes.dropLast().map { $0 }), at: .zero)
            if piece.isSecret { piece.bytes.wipe() }
        }
        #expect(try Self.traces(of: canary) > 0)
        dialler.discardBuffers()
        acceptor.discardBuffers()
        #expect(try Self.traces(of: canary) == 0)
    }
}
