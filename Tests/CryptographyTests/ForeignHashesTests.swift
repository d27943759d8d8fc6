import Bytes
import Cryptography
import Testing

/// The expected values are those of `sha1sum`, `sha256sum` and `openssl passwd -5`.
struct ForeignHashesTests {
    private func letters(_ count: Int) -> [UInt8] { Array(repeating: UInt8(ascii: "a"), count: count) }

    @Test func `SHA-1 is right on both sides of a block's end`() {
        #expect(Hex.text(ForeignHashes.sha1(letters(0))) == "da39a3ee5e6b4b0d3255bfef95601890afd80709")
        #expect(Hex.text(ForeignHashes.sha1(letters(55))) == "c1c8bbdc22796e28c0e15163d20899b65621d65a")
        #expect(Hex.text(ForeignHashes.sha1(letters(56))) == "c2db330f6083854c99d4b5bfb6e8f29f201be699")
    }

    @Test func `SHA-256 gives the known digest`() {
        let digest = Hex.text(ForeignHashes.sha256(letters(3)))
        #expect(digest == "9834876dcfb05cb167a5c24953eba58c4ac89b1adf57f28f2f9d09af107ee8f0")
    }

    @Test func `SHA-crypt is right for passwords shorter and longer than a digest`() {
        let salt = Array("pepper".utf8)
        #expect(ForeignHashes.sha256Crypt(letters(5), salt: salt) == "qokc3aV8ErM19gUnILYIIPvjYlK6BdxoWbXfF/sFeUB")
        #expect(ForeignHashes.sha256Crypt(letters(32), salt: salt) == "qFOVc8zWv.iuopUueLoPkS/BHvAb91QQgojm3Rvro0A")
        #expect(ForeignHashes.sha256Crypt(letters(56), salt: salt) == "NTdepmJ9z7L9VAXGNff8sicL0R7mKeLioo6G3TJzrS9")
    }
}
