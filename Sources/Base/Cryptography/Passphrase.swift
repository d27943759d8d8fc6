import Bytes
import CSodium

/// Argon2id: each guess at a passphrase costs memory and time.
package enum Passphrase {
    package static let saltBytes = 16

    /// Derives 32 bytes from `passphrase`. Slow by design, so never call it on an event loop.
    ///
    /// Precondition: a salt of 16 bytes, at least one pass and at least 8 KiB.
    ///
    /// - Returns: `nil` if that much memory is not available.
    package static func key(
        from passphrase: borrowing SecretBytes, salt: Bytes, passes: Int, memoryKiB: Int
    ) -> SecretBytes? {
        Sodium.ensureInitialized()
        precondition(salt.count == saltBytes, "a salt of \(salt.count) bytes")
        precondition(passes >= 1 && memoryKiB >= 8, "\(passes) passes over \(memoryKiB) KiB")
        var answer: Int32 = 0
        let key = unsafe SecretBytes(count: 32) { output in
            unsafe passphrase.borrow { passphrase in
                unsafe salt.withUnsafeBytes { salt in
                    unsafe passphrase.withMemoryRebound(to: CChar.self) { passphrase in
                        answer = unsafe crypto_pwhash(
                            output.octets, 32, passphrase.baseAddress!, UInt64(passphrase.count), salt.octets,
                            UInt64(passes), memoryKiB << 10, crypto_pwhash_ALG_ARGON2ID13)
                    }
                }
            }
        }
        if answer != 0 { return nil }
        return key
    }
}
