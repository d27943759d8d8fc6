import Bytes
import Model
import Primitives

/// The text form of backup keys: `CNCLB-1-p-…` is public, `CNCLB-1-s-…` opens backups. `proto/README.md`, "Backup".
package enum BackupKey {
    private static let headBytes = 10
    package static let textBytes = 68

    package static func text(of key: PublicKey) -> String {
        unsafe key.withUnsafeBytes { key in
            unsafe encodeKeyText(key, "CNCLB-1-p-").borrow { unsafe String(decoding: $0, as: UTF8.self) }
        }
    }

    /// The private half's text, which is as secret as the key.
    package static func text(of key: AgreementKey) -> SecretBytes {
        unsafe key.secret.borrow { unsafe encodeKeyText($0, "CNCLB-1-s-") }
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
    package static func isSecret(_ text: String) -> Bool { text.uppercased().hasPrefix("CNCLB-1-S-") }

    /// The private key that `text` spells, ignoring surrounding white space.
    ///
    /// - Throws: `BackupError.key`.
    package static func readSecret(_ text: borrowing SecretBytes) throws(BackupError) -> AgreementKey {
        let key = try unsafe text.borrow { (text: UnsafeRawBufferPointer) throws(BackupError) in
            try unsafe decodeKeyText(text, "CNCLB-1-S-", "a private key file begins with CNCLB-1-s-")
        }
        return AgreementKey(secret: key)
    }

    private static func encodeKeyText(_ key: UnsafeRawBufferPointer, _ head: String) -> SecretBytes {
        let content = unsafe SecretBytes(count: 36) { content in
            unsafe content.copyMemory(from: key)
            unsafe checksum(key).withUnsafeBytes { check in
                unsafe UnsafeMutableRawBufferPointer(rebasing: content[32...]).copyMemory(from: check)
            }
        }
        return unsafe SecretBytes(count: textBytes) { text in
            unsafe text.copyBytes(from: Array(head.utf8))
            unsafe content.borrow {
                unsafe Base32.encode($0, into: UnsafeMutableRawBufferPointer(rebasing: text[headBytes...]))
            }
        }
    }

    private static func decodeKeyText(
        _ text: UnsafeRawBufferPointer, _ head: String, _ otherwise: String
    ) throws(BackupError) -> SecretBytes {
        var range = 0..<text.count
        while let first = range.first, unsafe text[first] <= 0x20 { range.removeFirst() }
        while let last = range.last, unsafe text[last] <= 0x20 { range.removeLast() }
        let text = unsafe UnsafeRawBufferPointer(rebasing: text[range])
        guard unsafe String(decoding: text.prefix(headBytes), as: UTF8.self).uppercased() == head else {
            throw .key(otherwise)
        }
        guard text.count == textBytes else {
            throw .key("a key has \(textBytes) characters, this one \(text.count)")
        }
        let content: SecretBytes
        do throws(PrimitivesError) {
            content = try unsafe SecretBytes(count: 36) {
                (output: UnsafeMutableRawBufferPointer) throws(PrimitivesError) in
                try unsafe Base32.decode(UnsafeRawBufferPointer(rebasing: text[headBytes...]), into: output)
            }
        } catch {
            throw .key("the key contains an invalid character")
        }
        let key: SecretBytes? = unsafe content.borrow { content in
            let key = unsafe UnsafeRawBufferPointer(rebasing: content[..<32])
            let isRight = unsafe checksum(key).withUnsafeBytes {
                unsafe ConstantTime.equal($0, UnsafeRawBufferPointer(rebasing: content[32...]))
            }
            return isRight ? unsafe SecretBytes(copying: key) : nil
        }
        guard let key else { throw .key("the key is mistyped: its checksum does not match") }
        return key
    }

    private static func checksum(_ key: UnsafeRawBufferPointer) -> Bytes {
        unsafe BLAKE2b.digest(key, personal: "cnclb-check").bytes.slice(0..<4)
    }
}

extension BackupRecipient {
    /// The recipient that holds the private half of `key`.
    package init(_ key: PublicKey) {
        self.init()
        self.key = key.bytes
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
