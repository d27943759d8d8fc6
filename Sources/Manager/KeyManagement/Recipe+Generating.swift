import Bytes
import Cryptography
import Model
import Text

extension Recipe {
    /// A new value, which exists in locked memory alone, and the public half of a key pair; empty for text.
    package func generateValue(from generator: inout SecureGenerator) -> (value: SecretBox, publicKey: Bytes) {
        if case .text(let length, let alphabet) = self {
            let text = unsafe SecretBytes(count: length) { buffer in
                for index in 0..<length {
                    unsafe buffer[index] = alphabet[Int.random(in: alphabet.indices, using: &generator)]
                }
            }
            return (SecretBox(text), Bytes())
        }
        if case .base64(let count, let isForURLs) = self {
            return (Self.base64(ofRandomBytes: count, isForURLs: isForURLs, from: &generator), Bytes())
        }
        let seed = SecretBox(Random.secret(32, from: &generator))
        let publicKey =
            self == .ed25519 ? SigningKey(seed: seed).publicKey.bytes : AgreementKey(secret: seed).publicKey.bytes
        return (pem(of: seed), publicKey)
    }

    /// Draws the digits themselves, six bits each, so that the bytes never exist. The last digit's spare bits are zero,
    /// as strict decoders demand.
    private static func base64(ofRandomBytes count: Int, isForURLs: Bool, from generator: inout SecureGenerator)
        -> SecretBox
    {
        let digits = (isForURLs ? Base64.Alphabet.url : .standard).digits
        let length = (count + 2) / 3 * 4
        let text = unsafe SecretBytes(count: length) { buffer in
            for index in 0..<length {
                let bits = min(6, 8 * count - 6 * index)
                unsafe buffer[index] =
                    bits <= 0
                    ? Base64.padding : digits[Int.random(in: 0..<1 << bits, using: &generator) << (6 - bits)]
            }
        }
        return SecretBox(text)
    }

    /// RFC 8410 §7: 16 fixed bytes and the 32 of the key are one line of base 64.
    private func pem(of seed: SecretBox) -> SecretBox {
        let head: [UInt8] = [
            0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, self == .ed25519 ? 0x70 : 0x6e, 4, 0x22, 4, 0x20,
        ]
        let key = SecretBox.written { put in
            head.forEach(put)
            unsafe seed.borrow { unsafe $0.forEach(put) }
        }
        return .written { put in
            "-----BEGIN PRIVATE KEY-----\n".utf8.forEach(put)
            unsafe key.borrow { unsafe Base64.write($0, to: put) }
            "\n-----END PRIVATE KEY-----\n".utf8.forEach(put)
        }
    }
}
