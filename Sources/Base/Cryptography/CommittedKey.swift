import Bytes

/// A key for one ciphertext or file, derived together with a commitment to it.
///
/// ChaCha20-Poly1305 alone lets one ciphertext open under two keys. A reader compares the stored commitment first and
/// never tries keys.
package struct CommittedKey: ~Copyable {
    /// The key that actually seals; 32 bytes.
    package let key: SecretBytes
    /// 32 bytes, public; stored beside the ciphertext.
    package let commitment: Digest

    /// Derives from `key` (at most 64 bytes), for the purpose that `personal` (at most 16 bytes) names. `input` is a
    /// context with the nonce or the file ID, and must be unique wherever the key must be.
    package init(from key: borrowing SecretBytes, input: Bytes, personal: StaticString) {
        let both = BLAKE2b.derive(64, from: key, input: input, personal: personal)
        self.key = unsafe both.borrow { both in
            unsafe SecretBytes(copying: UnsafeRawBufferPointer(rebasing: both[..<32]))
        }
        commitment = unsafe both.borrow { both in
            unsafe Digest(bytes: UnsafeRawBufferPointer(rebasing: both[32...]))
        }
    }

    /// - Throws: `forged` unless `stored` is this key's commitment.
    package borrowing func checkCommitment(_ stored: Digest) throws(CryptographyError) {
        guard commitment.matches(stored) else { throw .forged }
    }

    package borrowing func checkCommitment(_ stored: Bytes) throws(CryptographyError) {
        guard let stored = Digest(stored) else { throw .forged }
        try checkCommitment(stored)
    }
}
