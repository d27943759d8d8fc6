import Bytes
import Meanings
import Model
import Testing
import Wire

@testable import Link

/// Two ends with a wire between them.
private struct Pair {
    var dialler = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: .zero)
    var acceptor = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: .zero)

    /// Delivers everything queued at the dialler and returns the messages that the acceptor received.
    mutating func forth() throws(LinkError) -> [FramedMessage] {
        try acceptor.receiveBytes(joined(dialler.takeFrames(.max)), at: .zero)
    }

    mutating func back() throws(LinkError) -> [FramedMessage] {
        try dialler.receiveBytes(joined(acceptor.takeFrames(.max)), at: .zero)
    }
}

@Test func `messages come out whole, wherever the stream is cut`() throws {
    var sender = Multiplexer(.dialler, frameBytes: Limits.frameBytes, at: .zero)
    sender.sentFrameBytes = 10
    let stream = sender.openStream()
    sender.queueMessage(.request, stream: stream, flags: .end, Bytes((0..<35).map { UInt8($0) }))
    sender.queueMessage(.heartbeat, stream: 0, Bytes())
    sender.queueMessage(.register, stream: 0, filled(7))
    let bytes = joined(sender.takeFrames(.max))
    for first in 0...bytes.count {
        for second in stride(from: first, through: bytes.count, by: 5) {
            var receiver = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: .zero)
            var messages: [FramedMessage] = []
            // Copies: the receiver wipes what it is given.
            for range in [0..<first, first..<second, second..<bytes.count] {
                messages += try receiver.receiveBytes(Bytes(bytes.slice(range).map { $0 }), at: .zero)
            }
            try #require(messages.map(\.type) == [.request, .heartbeat, .register])
            #expect(messages[0].body == Bytes((0..<35).map { UInt8($0) }))
            #expect(messages[0].flags == .end && messages[0].stream == stream)
            #expect(messages[2].body == filled(7))
        }
    }
}

@Test func `parts of messages of different types interleave on one stream`() throws {
    var receiver = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: .zero)
    var messages: [FramedMessage] = []
    for piece in [
        frame(.assignment, stream: 0, flags: .more, body: filled(3, 1)),
        frame(.raft, stream: 0, flags: .more, body: filled(4, 2)),
        frame(.assignment, stream: 0, body: filled(2, 1)),
        frame(.raft, stream: 0, body: filled(1, 2)),
    ] { messages += try receiver.receiveBytes(piece, at: .zero) }
    #expect(messages.map(\.type) == [.assignment, .raft])
    #expect(messages.map(\.body) == [filled(5, 1), filled(5, 2)])
}

@Test func `consensus goes first, bulk last`() throws {
    var pair = Pair()
    let stream = pair.dialler.openStream()
    pair.dialler.queueMessage(.snapshotOffer, stream: stream, filled(1))
    pair.dialler.queueMessage(.assignment, stream: 0, filled(2))
    pair.dialler.queueMessage(.raft, stream: 0, filled(3))
    #expect(try pair.forth().map(\.type) == [.raft, .assignment, .snapshotOffer])
    // The class in a header is not trusted: the type decides.
    #expect(FrameType.raft.priority == 0 && FrameType.snapshotChunk.priority == 2)
}

@Test func `data stops at its credit, later frames wait behind it, and new credit releases them in order`() throws {
    var pair = Pair()
    let stream = pair.dialler.openStream()
    pair.dialler.queueMessage(.execStart, stream: stream, filled(1))
    for number in 0..<10 { pair.dialler.queueMessage(.execInput, stream: stream, filled(60_000, UInt8(number))) }
    pair.dialler.queueMessage(.execSignal, stream: stream, filled(9))
    var got = try pair.forth()
    // The window is overdrawn by the one frame that reaches it.
    #expect(got.count == 1 + 5)
    #expect(pair.dialler.heldBytes(of: stream) == 5 * 60_000 + 9)
    // Another stream is not held up.
    let other = pair.dialler.openStream()
    pair.dialler.queueMessage(.request, stream: other, flags: .end, filled(1))
    #expect(try pair.forth().map(\.type) == [.request])
    while got.count < 12 {
        let before = got.count
        pair.acceptor.returnCredit(180_000, of: stream)
        _ = try pair.back()
        got += try pair.forth()
        try #require(got.count > before)
    }
    #expect(got.dropFirst().prefix(10).map { $0.body[0] } == (0..<10).map { UInt8($0) })
    #expect(got.last?.type == .execSignal)
    #expect(pair.dialler.heldBytes(of: stream) == 0 && pair.dialler.queuedBytes == 0)
}

@Test func `many small frames wait for credit in order, and sent or dropped frames are released`() throws {
    var pair = Pair()
    let stream = pair.dialler.openStream()
    pair.dialler.queueMessage(.logsStart, stream: stream, filled(1))
    let count = 30_000
    for number in 0..<count { pair.dialler.queueMessage(.execInput, stream: stream, filled(100, UInt8(number % 251))) }
    var got = try pair.forth().dropFirst().map { $0.body[0] }
    #expect(pair.dialler.heldBytes(of: stream) == (count - got.count) * 100)
    while got.count < count / 2 {
        pair.acceptor.returnCredit(180_000, of: stream)
        _ = try pair.back()
        let more = try pair.forth().map { $0.body[0] }
        try #require(!more.isEmpty)
        got += more
        #expect(pair.dialler.heldBytes(of: stream) == (count - got.count) * 100)
    }
    #expect(got == (0..<got.count).map { UInt8($0 % 251) })
    pair.dialler.closeStream(stream)
    #expect(pair.dialler.heldBytes(of: stream) == 0 && pair.dialler.queuedBytes == 0)
}

@Test func `two ends that hold data of one stream both get their credit`() throws {
    var pair = Pair()
    let stream = pair.dialler.openStream()
    pair.dialler.queueMessage(.execStart, stream: stream, filled(1))
    _ = try pair.forth()
    for _ in 0..<10 {
        pair.dialler.queueMessage(.execInput, stream: stream, filled(60_000))
        pair.acceptor.queueMessage(.execOutput, stream: stream, flags: .response, filled(60_000))
    }
    var (input, output) = (try pair.forth().count, try pair.back().count)
    #expect(input == 5 && output == 5)
    while input < 10 || output < 10 {
        pair.acceptor.returnCredit(input * 60_000, of: stream)
        pair.dialler.returnCredit(output * 60_000, of: stream)
        let (forth, back) = (try pair.forth().count, try pair.back().count)
        try #require(forth + back > 0)
        input += forth
        output += back
    }
}

@Test func `data beyond its credit, or excessive credit, closes the connection`() throws {
    var pair = Pair()
    let stream = pair.dialler.openStream()
    pair.dialler.queueMessage(.execStart, stream: stream, filled(1))
    _ = try pair.forth()
    let limit = Limits.initialCredit / 65_536
    for _ in 0..<limit {
        _ = try pair.acceptor.receiveBytes(frame(.execInput, stream: stream, body: filled(65_536)), at: .zero)
    }
    #expect(throws: LinkError.self) {
        try pair.acceptor.receiveBytes(frame(.execInput, stream: stream, body: filled(1)), at: .zero)
    }
    let credit = Credit { $0.bytes = .max }
    pair.dialler.queueMessage(.execInput, stream: stream, filled(1))
    #expect(throws: LinkError.self) {
        try pair.dialler.receiveBytes(frame(.credit, stream: stream, body: credit.encoded()), at: .zero)
    }
}

@Test func `a data message must be a single frame within the sender's limit`() throws {
    for (size, flags): (Int, FrameFlags) in [(1, .more), (Limits.sentFrameBytes + 1, [])] {
        var pair = Pair()
        let stream = pair.dialler.openStream()
        pair.dialler.queueMessage(.execStart, stream: stream, filled(1))
        _ = try pair.forth()
        #expect(throws: LinkError.self) {
            try pair.acceptor.receiveBytes(
                frame(.execInput, stream: stream, flags: flags, body: filled(size)), at: .zero)
        }
    }
}

@Test func `data of a stream that is not open is dropped`() throws {
    var pair = Pair()
    #expect(try pair.acceptor.receiveBytes(frame(.execInput, stream: 5, body: filled(9)), at: .zero).isEmpty)
    let stream = pair.dialler.openStream()
    pair.dialler.queueMessage(.execStart, stream: stream, filled(1))
    _ = try pair.forth()
    pair.acceptor.queueMessage(.execExit, stream: stream, flags: [.end, .response], filled(1))
    pair.dialler.queueMessage(.execInput, stream: stream, filled(1))
    #expect(try pair.forth().isEmpty)
    #expect(try pair.back().map(\.type) == [.execExit])
}

@Test func `one request too many is answered busy, and an answer makes room`() throws {
    var pair = Pair()
    let limit = Multiplexer.requestsOfOne
    for _ in 0..<limit {
        pair.dialler.queueMessage(.request, stream: pair.dialler.openStream(), flags: .end, filled(1))
    }
    #expect(try pair.forth().count == limit)
    // A request in several parts counts once.
    pair.dialler.sentFrameBytes = 4
    pair.dialler.queueMessage(.request, stream: pair.dialler.openStream(), flags: .end, filled(9))
    #expect(try pair.forth().isEmpty)
    let refusals = try pair.back()
    #expect(refusals.map(\.type) == [.reply] && refusals[0].isLast)
    #expect(try Reply.decode(refusals[0].body).failure?.code == .unavailable)
    #expect(try Reply.decode(refusals[0].body).failure?.why == "at most \(pair.acceptor.maxRequests) are allowed")
    pair.acceptor.queueMessage(.reply, stream: 1, flags: [.response, .end], filled(1))
    pair.dialler.queueMessage(.request, stream: pair.dialler.openStream(), flags: .end, filled(9))
    #expect(try pair.forth().map(\.body.count) == [9])
}

@Test func `a stream is opened only once, and only by the end that owns its number`() throws {
    for (stream, times): (UInt32, Int) in [(0, 1), (2, 1), (1, 2)] {
        var acceptor = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: .zero)
        for _ in 1..<times { _ = try acceptor.receiveBytes(frame(.request, stream: stream, flags: .end), at: .zero) }
        #expect(throws: LinkError.self, "stream \(stream)") {
            try acceptor.receiveBytes(frame(.request, stream: stream, flags: .end), at: .zero)
        }
    }
}

@Test func `a length beyond the role's limit closes the connection before its bytes arrive`() throws {
    for limit in [Limits.workerFrameBytes, Limits.frameBytes] {
        var receiver = Multiplexer(.acceptor, frameBytes: limit, at: .zero)
        #expect(
            try receiver.receiveBytes(frame(.register, stream: 0, length: limit, body: filled(limit)), at: .zero).count
                == 1)
        #expect(throws: LinkError.exceeded(.frameBytes(limit))) {
            try receiver.receiveBytes(frame(.register, stream: 0, length: limit + 1), at: .zero)
        }
    }
}

@Test func `unknown flags close the connection, and unknown types are passed up to be answered`() throws {
    for bit in 4..<8 {
        var receiver = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: .zero)
        #expect(throws: LinkError.self) {
            try receiver.receiveBytes(
                frame(.register, stream: 0, flags: FrameFlags(rawValue: 1 << UInt8(bit))), at: .zero)
        }
    }
    var receiver = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: .zero)
    let newer = FrameHeader(length: 0, type: 999, flags: [], priority: 1, stream: 3).encoded()
    #expect(try receiver.receiveBytes(newer, at: .zero).map(\.type) == [.unknown])
}

@Test func `a message in parts has at most 2 MiB, and a peer may have only a few at once`() throws {
    var receiver = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: .zero)
    let part = filled(Limits.frameBytes)
    for _ in 0..<2 { _ = try receiver.receiveBytes(frame(.raft, stream: 0, flags: .more, body: part), at: .zero) }
    #expect(throws: LinkError.exceeded(.messageBytes(2 << 20))) {
        try receiver.receiveBytes(frame(.raft, stream: 0, body: filled(1)), at: .zero)
    }
    var many = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: .zero)
    for stream in 0..<UInt32(Multiplexer.maxPartial) {
        _ = try many.receiveBytes(frame(.failure, stream: stream, flags: .more, body: filled(1)), at: .zero)
    }
    #expect(throws: LinkError.exceeded(.unfinishedMessages(16))) {
        try many.receiveBytes(frame(.failure, stream: 99, flags: .more, body: filled(1)), at: .zero)
    }
    // A hostile worker's unfinished messages together hold no more memory than one message may.
    var worker = Multiplexer(.acceptor, frameBytes: Limits.workerFrameBytes, at: .zero)
    let small = filled(Limits.workerFrameBytes)
    var taken = 0
    #expect(throws: LinkError.exceeded(.unfinishedBytes(2 << 20))) {
        while taken < 100 * small.count {
            let type: FrameType = taken.isMultiple(of: 2 * small.count) ? .register : .reportTasks
            _ = try worker.receiveBytes(frame(type, stream: 0, flags: .more, body: small), at: .zero)
            taken += small.count
        }
    }
    #expect(taken == Limits.messageBytes)
    var empty = Multiplexer(.acceptor, frameBytes: Limits.frameBytes, at: .zero)
    #expect(throws: LinkError.self) { try empty.receiveBytes(frame(.raft, stream: 0, flags: .more), at: .zero) }
}

@Test func `a silent peer is pinged after 5 s and given up after 15 s`() throws {
    var pair = Pair()
    try pair.dialler.checkKeepalive(at: Moment(milliseconds: 4_999))
    #expect(pair.dialler.queuedBytes == 0)
    try pair.dialler.checkKeepalive(at: Moment(milliseconds: 5_000))
    try pair.dialler.checkKeepalive(at: Moment(milliseconds: 6_000))
    // One ping, however many ticks pass; neither ping nor pong is passed up as a message.
    #expect(try pair.forth().isEmpty)
    #expect(pair.acceptor.queuedBytes > 0)
    _ = try pair.dialler.receiveBytes(joined(pair.acceptor.takeFrames(.max)), at: Moment(milliseconds: 6_500))
    try pair.dialler.checkKeepalive(at: Moment(milliseconds: 21_000))
    #expect(throws: LinkError.silent) { try pair.dialler.checkKeepalive(at: Moment(milliseconds: 21_500)) }
}

@Test(arguments: [(FrameType.logsEnd, Limits.messageBytes + 1), (.logsChunk, Limits.sentFrameBytes + 1), (.reply, 1)])
func `a message that can't be sent ends its channel with an error that names it`(type: FrameType, bytes: Int) {
    var multiplexer = Multiplexer(.dialler, lane: .bulk, frameBytes: Limits.frameBytes, at: .zero)
    multiplexer.queueMessage(type, stream: 1, Bytes([UInt8](repeating: 0, count: bytes)))
    #expect(multiplexer.queuedBytes == 0)
    #expect(throws: LinkError.unsendable(type: type.rawValue, bytes: bytes)) {
        try multiplexer.checkKeepalive(at: .zero)
    }
}
