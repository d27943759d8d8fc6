import Bytes
import Cryptography
import TestSupport
import Testing

private func shown(_ secret: borrowing SecretBytes) -> Bytes { unsafe secret.borrow { unsafe Bytes($0) } }

@Test func `CRC-32C of the check string is the published one`() {
    #expect(CRC32C.of(Bytes(utf8: "123456789")) == 0xe306_9283)
    let zeros = Bytes([UInt8](repeating: 0, count: 32))
    #expect(CRC32C.of(zeros) == 0x8a91_36aa)
    var pieces = CRC32C()
    for byte in "123456789".utf8 { unsafe Bytes([byte]).withUnsafeBytes { unsafe pieces.update($0) } }
    #expect(pieces.value == 0xe306_9283)
}

@Test func `CRC-32C by the processor and by the tables agree at every length and alignment`() {
    let input = Bytes((0..<80).map { UInt8(truncatingIfNeeded: $0 * 167 + 13) })
    for start in 0..<8 {
        for end in start...input.count {
            var portable = CRC32C(portable: true)
            unsafe input.slice(start..<end).withUnsafeBytes { unsafe portable.update($0) }
            #expect(portable.value == CRC32C.of(input.slice(start..<end)))
        }
    }
}

@Test func `BLAKE2b in one call and in pieces agree, and a personal string changes it`() {
    let input = Bytes([UInt8](repeating: 7, count: 1000))
    var stream = HashStream()
    stream.update(input.slice(0..<3))
    stream.update(input.slice(3..<1000))
    #expect(stream.digest() == BLAKE2b.digest(input))
    #expect(BLAKE2b.digest(input) != BLAKE2b.digest(input, personal: "other"))
    let empty = Bytes(hex: "0e5751c026e543b2e8ab2eb06099daa1d1e5df47778f7787faab45cdf12fe3a8")
    #expect(BLAKE2b.digest(Bytes()).bytes == empty)
}

@Test func `XChaCha opens its own ciphertext and refuses a changed or truncated one`() throws {
    var random = SecureGenerator()
    let key = Random.secret(32, from: &random)
    let sealed = XChaCha.seal(Bytes(utf8: "hello"), associated: Bytes(utf8: "place"), key: key, random: &random)
    #expect(sealed.count == 24 + 5 + 16)
    #expect(try XChaCha.open(sealed, associated: Bytes(utf8: "place"), key: key) == Bytes(utf8: "hello"))
    #expect(shown(try XChaCha.openSecret(sealed, associated: Bytes(utf8: "place"), key: key)) == Bytes(utf8: "hello"))
    for offset in 0..<sealed.count {
        var array = sealed.array
        array[offset] ^= 1
        var isRefused = false
        do { _ = try XChaCha.open(Bytes(array), associated: Bytes(utf8: "place"), key: key) } catch { isRefused = true }
        #expect(isRefused, "byte \(offset)")
    }
    for count in 0..<sealed.count {
        var isRefused = false
        do {
            _ = try XChaCha.open(sealed.slice(0..<count), associated: Bytes(utf8: "place"), key: key)
        } catch { isRefused = true }
        #expect(isRefused, "\(count) bytes")
    }
}

@Test func `XChaCha gives the bytes of the draft's vector`() {
    let key = SecretBytes(copying: Bytes(hex: "808182838485868788898a8b8c8d8e8f909192939495969798999a9b9c9d9e9f"))
    let nonce = Bytes(hex: "404142434445464748494a4b4c4d4e4f5051525354555657")
    let text = Bytes(
        utf8: "Ladies and Gentlemen of the class of '99: If I could offer you only one tip for the future, "
            + "sunscreen would be it.")
    var output = [UInt8](repeating: 0, count: text.count + 16)
    let associated = Bytes(hex: "50515253c0c1c2c3c4c5c6c7")
    unsafe output.withUnsafeMutableBytes { output in
        unsafe text.withUnsafeBytes { text in
            unsafe nonce.withUnsafeBytes { nonce in
                unsafe associated.withUnsafeBytes {
                    unsafe XChaCha.seal(text, into: output, nonce: nonce, associated: $0, key: key)
                }
            }
        }
    }
    #expect(Hex.text(output[..<16]) == "bd6d179d3e83d43b9576579493c0e939")
    #expect(Hex.text(output.suffix(16)) == "c0875924c1c7987947deafd8780acf49")
}

@Test func `two keys agree, and a key of small order is refused`() throws {
    var random = SecureGenerator()
    let one = AgreementKey(random: &random)
    let two = AgreementKey(random: &random)
    #expect(try one.agree(with: two.publicKey).equals(try two.agree(with: one.publicKey)))
    #expect(throws: CryptographyError.weakKey) { _ = shown(try one.agree(with: .zero)) }
}

@Test func `a signature is valid only for its message and its prefix`() throws {
    var random = SecureGenerator()
    let key = SigningKey(random: &random)
    let signature = key.sign(Bytes(utf8: "text"), prefix: "one")
    try key.publicKey.verify(signature, of: Bytes(utf8: "text"), prefix: "one")
    #expect(throws: CryptographyError.forged) {
        try key.publicKey.verify(signature, of: Bytes(utf8: "text"), prefix: "two")
    }
    #expect(throws: CryptographyError.forged) {
        try key.publicKey.verify(signature, of: Bytes(utf8: "texu"), prefix: "one")
    }
}

@Test(arguments: [(0, 256), (255, 256), (256, 512), (4095, 4096), (4096, 4352), (5000, 5120), (512_000, 516_096)])
func `a length is padded to one of a few sizes`(count: Int, padded: Int) {
    #expect(Padding.paddedCount(count) == padded)
}

@Test func `unpadding restores the value and refuses invalid padding`() throws {
    // A power of two has the longest padding of its size.
    for count in (1...18).flatMap({ [1 << $0 - 1, 1 << $0] }) + [70_000, 511_999] {
        let value = SecretBytes(copying: Bytes([UInt8](repeating: 0x80, count: count)))
        let padded = Padding.pad(value)
        #expect(try Padding.unpad(padded).equals(value))
    }
    #expect(throws: CryptographyError.forged) {
        _ = shown(try Padding.unpad(SecretBytes(copying: Bytes([UInt8](repeating: 0, count: 256)))))
    }
}

@Test func `base32 decodes its own output in lower case too, and refuses invalid text`() throws {
    for count in 1...40 {
        let value = Bytes((0..<count).map { UInt8(truncatingIfNeeded: $0 &* 37 &+ 200) })
        var text = [UInt8](repeating: 0, count: Base32.textCount(count))
        unsafe text.withUnsafeMutableBytes { text in
            unsafe value.withUnsafeBytes { unsafe Base32.encode($0, into: text) }
        }
        let small = Bytes(Array(String(decoding: text, as: UTF8.self).lowercased().utf8))
        var back = [UInt8](repeating: 0, count: Base32.byteCount(text.count))
        try unsafe back.withUnsafeMutableBytes { back in
            try unsafe small.withUnsafeBytes { try unsafe Base32.decode($0, into: back) }
        }
        #expect(Bytes(back) == value)
    }
    for text in ["U0", "00-", "0", "01"] {
        let text = Bytes(utf8: text)
        #expect(throws: CryptographyError.text) {
            var back = [UInt8](repeating: 0, count: Base32.byteCount(text.count))
            try unsafe back.withUnsafeMutableBytes { back in
                try unsafe text.withUnsafeBytes { try unsafe Base32.decode($0, into: back) }
            }
        }
    }
}

@Test func `a committed key is refused under another commitment`() throws {
    var random = SecureGenerator()
    let key = Random.secret(32, from: &random)
    let one = CommittedKey(from: key, input: Bytes(utf8: "file 1"), personal: "test")
    let two = CommittedKey(from: key, input: Bytes(utf8: "file 2"), personal: "test")
    try one.checkCommitment(one.commitment)
    var isRefused = false
    do { try one.checkCommitment(two.commitment) } catch { isRefused = true }
    #expect(isRefused)
}

@Test func `copies of a generator never hand out the same prefetched bytes`() {
    var one = SecureGenerator()
    one.prefetch(100)
    var other = one
    let drawn = (0..<10).flatMap { _ in [Random.bytes(16, from: &one), Random.bytes(16, from: &other)] }
    #expect(Set(drawn).count == 20 && !drawn.contains { $0.suffix(8).allSatisfy { $0 == 0 } })
}

@Test func `a remembered agreement is the computed one, for each peer`() throws {
    var random = SplitMix(seed: 1)
    let keys = (0..<3).map { _ in AgreementKey(random: &random) }
    for peer in keys + keys {
        let computed = SecretBox(try peer.agree(with: keys[0].publicKey))
        #expect(try keys[0].agree(withStatic: peer.publicKey) == computed)
    }
    #expect(throws: CryptographyError.weakKey) { try keys[0].agree(withStatic: .zero) }
}
