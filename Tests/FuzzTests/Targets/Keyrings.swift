import Bytes
import Cryptography
import Model
import Sealing
import Wire

extension FuzzTarget {
    /// A locked keyring: the input is the text that an operator types, and then the file.
    ///
    /// Only one of the keyring's secrets opens it, and it opens only to its own content.
    static let keyring = FuzzTarget(
        name: "keyring",
        variants: 3,
        seeds: { Locked.fixture.texts.map { Bytes(Input.piece($0) + Locked.fixture.file.array) } },
        run: { (input) throws(Broken) in
            var input = unsafe Input(input)
            let text = input.piece()
            // A slot may ask for a gigabyte, which would only slow the search down.
            guard let file = try? SealedKeyring.decode(input.remainder()),
                file.slots.allSatisfy({ $0.recipient?.memoryKiB ?? 0 <= 64 }),
                let key = try? KeySlot.findKey(for: SecretBox(SecretBytes(copying: text)), among: file.slots),
                let opened = try? file.open(slotKey: key)
            else { return }
            try Broken.unless(opened == Locked.fixture.keyring, "a forged keyring opens")
            try Broken.unless(Locked.fixture.texts.map(plain).contains(plain(text)), "a wrong text opens the keyring")
        })

    /// A text without the differences that an unlock key may have.
    private static func plain(_ text: Bytes) -> String {
        String(
            String(decoding: text, as: UTF8.self).uppercased().unicodeScalars.filter {
                $0 > " " && !"0O1IL".unicodeScalars.contains($0)
            })
    }
}

/// A keyring with a slot of every kind, the same in every run.
private struct Locked {
    static let fixture = Locked()

    var keyring = Keyring()
    let file: Bytes
    /// The unlock key, the unlock file and the passphrase.
    let texts: [Bytes]

    private init() {
        var random = Generator(seed: 1)
        let keys = ClusterKeyring([.unlock], epoch: 1, random: &random)
        let (content, phrase) = (Bytes(Array(repeating: 65, count: 40)), Bytes(utf8: "open sesame"))
        let salt = Bytes(Array(repeating: 1, count: 16))
        guard let unlock = keys.unlockKeys.key(of: 1).map(UnlockKey.init),
            let fileKey = KeySlot.fileKey(of: SecretBox(SecretBytes(copying: content))),
            let derived = Passphrase.key(from: SecretBytes(copying: phrase), salt: salt, passes: 1, memoryKiB: 8)
        else { preconditionFailure("the seed can't be locked") }
        var lock = LockPolicy { ($0.autolock, $0.epoch) = (true, 1) }
        let key = AgreementKey(secret: derived).publicKey.bytes
        lock.passphrase = BackupRecipient { ($0.key, $0.salt, $0.passes, $0.memoryKiB) = (key, salt, 1, 8) }
        (keyring.cluster, keyring.lock, keyring.fileKey) = (keys, lock, fileKey.publicKey.bytes)
        file = SealedKeyring(locking: keyring, random: &random).encoded()
        texts = [unsafe unlock.text.borrow { unsafe Bytes($0) }, content, phrase]
    }
}
