import Bytes
import Noise
import Testing

@testable import Link

private func pair() throws -> Ends { try #require(try Opening().run()) }

@Test func `records of any size arrive intact, however the stream is cut`() throws {
    var ends = try pair()
    for count in [1, 2, 16_383, 16_384, 16_385, 50_000] {
        let plain = Bytes((0..<count).map { UInt8(truncatingIfNeeded: $0 &* 31) })
        let sealed = try ends.dialler.seal([
            Bytes(), plain.slice(0..<count / 2), Bytes(), plain.slice(count / 2..<count),
        ])
        let records = (count + 16_383) / 16_384
        #expect(sealed.count == count + records * 18)
        var got: [UInt8] = []
        var offset = 0
        for step in [1, 1, 7, 1000, 16_400, 100_000] where offset < sealed.count {
            let end = min(sealed.count, offset + step)
            got += try ends.acceptor.open(sealed.slice(offset..<end)).array
            offset = end
        }
        #expect(Bytes(got) == plain)
    }
}

@Test func `a record that was changed, dropped, repeated, reordered or reflected is refused`() throws {
    let clean = try pair()
    var sender = clean.dialler
    let one = try sender.seal([Bytes(utf8: "one")])
    let two = try sender.seal([Bytes(utf8: "two")])
    for offset in 0..<one.count {
        var receiver = clean.acceptor
        var bytes = one.array
        bytes[offset] ^= 1 << UInt8(offset % 8)
        let opened = Result { () throws(LinkError) in try receiver.open(Bytes(bytes)) }
        // An increased length waits for more bytes, and would fail when they arrive.
        if case .success(let plain) = opened { #expect(plain.isEmpty && offset < 2) }
    }
    var dropped = clean.acceptor
    #expect(throws: LinkError.damaged) { try dropped.open(two) }
    var repeated = clean.acceptor
    _ = try repeated.open(one)
    #expect(throws: LinkError.damaged) { try repeated.open(one) }
    var mirrored = clean.dialler
    #expect(throws: LinkError.damaged) { try mirrored.open(one) }
    var ordered = clean.acceptor
    #expect(try ordered.open(one) == Bytes(utf8: "one"))
    #expect(try ordered.open(two) == Bytes(utf8: "two"))
}

@Test func `an impossible record length is refused before its bytes arrive`() throws {
    for length: [UInt8] in [[0, 0], [0, 16], [0x40, 0x11], [0xff, 0xff]] {
        var ends = try pair()
        #expect(throws: LinkError.exceeded(.recordBytes(16_384))) { try ends.acceptor.open(Bytes(length)) }
    }
}

@Test func `both ends rekey at the same record, number 65,536`() throws {
    let key = SecretBox(Opening.random32())
    let last = TransportCipher.recordsPerKey - 2
    var sender = Records(
        send: TransportCipher(key: key, counter: last), receive: TransportCipher(key: key))
    var receiver = Records(
        send: TransportCipher(key: key), receive: TransportCipher(key: key, counter: last))
    for number in 0..<5 {
        let plain = Bytes(utf8: "record \(number)")
        let sealed = try sender.seal([plain])
        #expect(try receiver.open(sealed) == plain)
    }
    // An end that did not rekey can't open any further record.
    var stale = Records(
        send: TransportCipher(key: key),
        receive: TransportCipher(key: key, counter: TransportCipher.recordsPerKey + 3))
    let sealed = try sender.seal([Bytes(utf8: "after")])
    #expect(throws: LinkError.damaged) { try stale.open(sealed) }
}
