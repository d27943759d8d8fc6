import Bytes
import CSodium
import Synchronization

/// An X25519 key: the private half in locked memory, the public half beside it.
package final class AgreementKey: Sendable {
    /// 32 bytes.
    package let secret: SecretBox
    package let publicKey: PublicKey
    /// The secrets shared with static keys. They follow from the private half, and are wiped with it.
    private let agreed = Mutex([PublicKey: SecretBox]())

    /// More than a cluster has nodes; about a megabyte of locked memory.
    private static let maxAgreed = 20_000

    /// The key whose private half is `secret`, 32 bytes; computes the public half (25 µs).
    package init(secret: SecretBox) {
        Sodium.ensureInitialized()
        precondition(secret.count == 32, "a private key of \(secret.count) bytes")
        self.secret = secret
        publicKey = unsafe PublicKey { (output: UnsafeMutableRawBufferPointer) in
            _ = unsafe secret.borrow { unsafe crypto_scalarmult_base(output.octets, $0.octets) }
        }
    }

    package convenience init(secret: consuming SecretBytes) {
        self.init(secret: SecretBox(secret))
    }

    /// A new key.
    package convenience init(random generator: inout some RandomNumberGenerator) {
        self.init(secret: Random.secret(32, from: &generator))
    }

    /// Like `agree`, but computed once for each peer. Never for an ephemeral key, whose secrets must end with it.
    package func agree(withStatic peer: PublicKey) throws(CryptographyError) -> SecretBox {
        if let known = agreed.withLock({ $0[peer] }) { return known }
        let shared = SecretBox(try agree(with: peer))
        agreed.withLock { agreed in
            if agreed.count >= Self.maxAgreed { agreed = [:] }
            agreed[peer] = shared
        }
        return shared
    }

    /// The shared secret of this key and `peer`: 32 bytes, to be hashed before use.
    ///
    /// - Throws: `weakKey` when `peer` is of small order.
    package func agree(with peer: PublicKey) throws(CryptographyError) -> SecretBytes {
        var isWeak = false
        let shared = unsafe SecretBytes(count: 32) { output in
            unsafe secret.borrow { secret in
                unsafe peer.withUnsafeBytes { peer in
                    isWeak = unsafe crypto_scalarmult(output.octets, secret.octets, peer.octets) != 0
                }
            }
        }
        if isWeak { throw .weakKey }
        return shared
    }
}
