import Bytes
import Cryptography
import Model
import Sealing

/// The text form of backup keys: `CNCLB-1-p-…` is public, `CNCLB-1-s-…` opens backups. `proto/README.md`, "Backup".
package enum BackupKey {
    package static let textBytes = KeyText.textBytes

    package static func text(of key: PublicKey) -> String {
        unsafe key.withUnsafeBytes { key in
            unsafe KeyText.encode(key, "CNCLB-1-p-").borrow { unsafe String(decoding: $0, as: UTF8.self) }
        }
    }

    /// The private half's text, which is as secret as the key.
    package static func text(of key: AgreementKey) -> SecretBytes {
        unsafe key.secret.borrow { unsafe KeyText.encode($0, "CNCLB-1-s-") }
    }

    /// The public key that `text` spells.
    ///
    /// - Throws: `BackupError.key` with a sentence for the person who typed it.
    package static func readPublic(_ text: String) throws(BackupError) -> PublicKey {
        guard !isSecret(text) else {
            throw .key("that is the private key, which other users of this host may now have seen; generate a new pair")
        }
        let bytes = Array(text.utf8)
        let key = try unsafe bytes.span.withUnsafeBytes { (text) throws(BackupError) in
            try unsafe decodeKeyText(text, "CNCLB-1-P-", "a public key begins with CNCLB-1-p-")
        }
        return unsafe key.borrow { unsafe PublicKey(bytes: $0) }
    }

    /// Whether `text` begins as a private key does.
    package static func isSecret(_ text: String) -> Bool {
        ["CNCLB-1-S-", RecoveryKeyText.head.uppercased()].contains(where: text.uppercased().hasPrefix)
    }

    /// The recovery key or private key that `text` spells, ignoring surrounding white space.
    ///
    /// - Throws: `BackupError.key`.
    package static func readSecret(_ text: borrowing SecretBytes) throws(BackupError) -> AgreementKey {
        let key = try unsafe text.borrow { (text: UnsafeRawBufferPointer) throws(BackupError) in
            let head = unsafe RecoveryKeyText.isMeant(by: text) ? RecoveryKeyText.head.uppercased() : "CNCLB-1-S-"
            return try unsafe decodeKeyText(
                text, head, "a private key file begins with CNCLB-1-s-, and a recovery key with \(RecoveryKeyText.head)"
            )
        }
        return AgreementKey(secret: key)
    }

    private static func decodeKeyText(
        _ text: UnsafeRawBufferPointer, _ head: String, _ otherwise: String
    ) throws(BackupError) -> SecretBytes {
        do throws(KeyText.Mistake) { return try unsafe KeyText.decode(text, head, otherwise) } catch {
            throw .key(error.why)
        }
    }
}

extension BackupRecipient {
    /// The recipient that holds the private half of `key`.
    package init(_ key: PublicKey) {
        self.init()
        self.key = key.bytes
    }

    package init(_ recovery: RecoveryKey) {
        self.init()
        key = recovery.key
    }

    /// A recipient that is protected by a passphrase, and its private key.
    ///
    /// By default each attempt takes a third of a second and 256 MiB, so never call this on an event loop.
    ///
    /// - Throws: `BackupError.memory`.
    package static func makeWithKey(
        from passphrase: borrowing SecretBytes, passes: UInt32 = 3, memoryKiB: UInt32 = 256 << 10,
        random generator: inout some RandomNumberGenerator
    ) throws(BackupError) -> (BackupRecipient, AgreementKey) {
        var recipient = BackupRecipient()
        recipient.salt = Random.bytes(Passphrase.saltBytes, from: &generator)
        recipient.passes = passes
        recipient.memoryKiB = memoryKiB
        let key = try recipient.derivePrivateKey(from: passphrase)
        recipient.key = key.publicKey.bytes
        return (recipient, key)
    }

    /// The private key that `passphrase` gives; `needsPassphrase` must hold.
    ///
    /// - Throws: `BackupError.otherKey` for another passphrase, `memory`.
    package func unlockKey(with passphrase: borrowing SecretBytes) throws(BackupError) -> AgreementKey {
        let derived = try derivePrivateKey(from: passphrase)
        guard derived.publicKey.bytes == key else { throw .otherKey }
        return derived
    }

    package var needsPassphrase: Bool { !salt.isEmpty }

    private func derivePrivateKey(from passphrase: borrowing SecretBytes) throws(BackupError) -> AgreementKey {
        guard
            let key = Passphrase.key(from: passphrase, salt: salt, passes: Int(passes), memoryKiB: Int(memoryKiB))
        else { throw .memory(kib: memoryKiB) }
        return AgreementKey(secret: key)
    }
}
