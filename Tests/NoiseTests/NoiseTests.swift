import Bytes
import Cryptography
import Noise
import Testing

@Test func `a changed or truncated handshake message is refused, and so is every later one`() throws {
    var random = SecureGenerator()
    let (one, two) = (AgreementKey(random: &random), AgreementKey(random: &random))
    let (first, second) = (AgreementKey(random: &random), AgreementKey(random: &random))
    let shared = SecretBox(Random.secret(32, from: &random))
    func side(_ part: Handshake.Part, _ prologue: String = "p") -> Handshake {
        Handshake(
            .link, as: part, prologue: Bytes(utf8: prologue), local: part == .initiator ? one : two,
            ephemeral: part == .initiator ? first : second, sharedKey: shared)
    }
    var initiator = side(.initiator)
    let opening = try initiator.writeMessage(Bytes())
    for place in 0..<opening.count {
        var array = opening.array
        array[place] ^= 0x10
        #expect(throws: NoiseError.self) {
            var responder = side(.responder)
            _ = try responder.readMessage(Bytes(array))
        }
        #expect(throws: NoiseError.self) {
            var responder = side(.responder)
            _ = try responder.readMessage(opening.slice(0..<place))
        }
    }
    #expect(throws: NoiseError.forged) {
        var responder = side(.responder, "other")
        _ = try responder.readMessage(opening)
    }
    var responder = side(.responder)
    _ = try responder.readMessage(opening)
    let answer = try responder.writeMessage(Bytes(utf8: "payload"))
    for place in 0..<answer.count {
        var array = answer.array
        array[place] ^= 0x80
        var copy = initiator
        // X25519 ignores the high bit of a public key, but the handshake hash covers it.
        #expect(throws: NoiseError.self) { _ = try copy.readMessage(Bytes(array)) }
        #expect(throws: NoiseError.self) { _ = try copy.readMessage(answer) }
    }
}

@Test func `both ends rekey after 65,536 records, and an end that missed a rekey refuses the record`() throws {
    var random = SecureGenerator()
    let key = SecretBox(Random.secret(32, from: &random))
    var send = TransportCipher(key: key, counter: 65_534)
    var receive = TransportCipher(key: key, counter: 65_534)
    for number in 0..<4 {
        let record = try sealed(Bytes(utf8: "record \(number)"), &send)
        #expect(try opened(record, &receive) == Bytes(utf8: "record \(number)"))
    }
    var late = TransportCipher(key: key, counter: 65_536)
    var rekeyed = TransportCipher(key: key, counter: 65_535)
    _ = try sealed(Bytes(), &rekeyed)
    let record = try sealed(Bytes(utf8: "after"), &rekeyed)
    #expect(throws: NoiseError.forged) { _ = try opened(record, &late) }
}

@Test func `the last counter is never used`() throws {
    var random = SecureGenerator()
    var cipher = TransportCipher(key: SecretBox(Random.secret(32, from: &random)), counter: .max - 2)
    _ = try sealed(Bytes(), &cipher)
    _ = try sealed(Bytes(), &cipher)
    #expect(throws: NoiseError.exhausted) { _ = try sealed(Bytes(), &cipher) }
}
