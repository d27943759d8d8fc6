import Bytes
import Cryptography
import Model
import Noise
import Wire

/// The secret that opens a slot of a locked keyring.
package struct SlotKind: WireEnum {
    package var rawValue: Int32
    package init(rawValue: Int32) { self.rawValue = rawValue }
    package static var unspecified: SlotKind { SlotKind(rawValue: 0) }
    /// The cluster's unlock key.
    package static let key = SlotKind(rawValue: 1)
    /// The cluster's passphrase.
    package static let passphrase = SlotKind(rawValue: 2)
    /// This daemon's unlock file or systemd credential.
    package static let file = SlotKind(rawValue: 3)
    /// The part that the other managers hand over.
    package static let peers = SlotKind(rawValue: 4)
    /// The output of this daemon's unlock command.
    package static let command = SlotKind(rawValue: 5)
    /// The cluster's recovery key.
    package static let recovery = SlotKind(rawValue: 6)
    /// Two halves of a key: the manager's, and another node's.
    package static let holder = SlotKind(rawValue: 7)
    /// A secret that this host's TPM decrypts.
    package static let tpm = SlotKind(rawValue: 8)
    /// A key that this host keeps in memory until its next boot.
    package static let boot = SlotKind(rawValue: 9)
    package static let names: [(Int32, String)] = [
        (0, "SLOT_KIND_UNSPECIFIED"),
        (1, "SLOT_KIND_KEY"),
        (2, "SLOT_KIND_PASSPHRASE"),
        (3, "SLOT_KIND_FILE"),
        (4, "SLOT_KIND_PEERS"),
        (5, "SLOT_KIND_COMMAND"),
        (6, "SLOT_KIND_RECOVERY"),
        (7, "SLOT_KIND_HOLDER"),
        (8, "SLOT_KIND_TPM"),
        (9, "SLOT_KIND_BOOT"),
    ]
}

/// The key of a locked keyring, sealed to one way of unlocking it. `KeySlot` in `proto/sealing.proto`.
package struct KeySlot: Message {
    package var kind = SlotKind.unspecified
    package var recipient: BackupRecipient?
    /// A message of `Noise_X`.
    package var sealed = Bytes()
    /// For peers: the epoch of the unlock key from which the part and `proof` derive.
    package var epoch: UInt32 = 0
    /// For peers and for a holder: the pre-shared key with which the manager proves itself. It opens nothing; 32 bytes.
    package var proof = Bytes()
    /// For a holder: the node with the other half.
    package var holder = NodeID.none
    /// For a holder: the manager's half; 32 bytes.
    package var half = Bytes()
    /// For a holder: an entry at which the holder's row existed.
    package var pairedAt = Index.zero
    /// For the TPM: the secret of this slot, as `systemd-creds` has encrypted it.
    package var credential = Bytes()
    /// For a holder: its name, for people.
    package var holderName = ""
    package var unknown = UnknownFields()

    package init() {}

    package mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.enumeration(1, "kind", &kind)
        try coder.message(2, "recipient", &recipient)
        try coder.bytes(3, "sealed", &sealed)
        try coder.uint32(4, "epoch", &epoch)
        try coder.bytes(5, "proof", &proof)
        try coder.bytes(6, "holder", &holder)
        try coder.bytes(7, "half", &half)
        try coder.uint64(8, "paired_at", &pairedAt)
        try coder.bytes(9, "credential", &credential)
        try coder.string(10, "holder_name", &holderName)
        try coder.unknown(&unknown)
    }
}

/// The cluster's unlock key of one epoch, and the secrets that derive from it. `proto/README.md` §8.1.
package struct UnlockKey {
    private let secret: SecretBox

    /// - Parameter secret: 32 bytes.
    package init(_ secret: SecretBox) { self.secret = secret }

    /// `CNCLK-1-u-…`, which is as secret as the key.
    package var text: SecretBox { SecretBox(unsafe secret.borrow { unsafe KeyText.encode($0, "CNCLK-1-u-") }) }

    /// The private key of the slot of kind `key`.
    package var slotKey: AgreementKey { AgreementKey(secret: derive("slot", for: .none)) }

    /// The private key of one manager's slot of kind `peers`.
    package func part(of node: NodeID) -> SecretBox { derive("part", for: node) }

    /// The pre-shared key with which one manager asks for its part.
    package func requestKey(of node: NodeID) -> SecretBox { derive("proof", for: node) }

    private func derive(_ purpose: StaticString, for node: NodeID) -> SecretBox {
        let input = Context(purpose).with(node).bytes
        return SecretBox(secret.lend { BLAKE2b.derive(from: $0, input: input, personal: "cncl-lock") })
    }
}

extension KeySlot {
    package init(_ kind: SlotKind, _ publicKey: Bytes) {
        self.init()
        self.kind = kind
        recipient = BackupRecipient { $0.key = publicKey }
    }

    package func isOpened(by key: AgreementKey) -> Bool { recipient?.key == key.publicKey.bytes }

    /// An unlock file must be too long to guess: no Argon2id protects it.
    package static let leastFileBytes = 32

    /// The private key that the content of an unlock file stands for; `nil`: the content is too short.
    package static func fileKey(of content: SecretBox) -> AgreementKey? {
        guard let content = trimmed(content), content.count >= leastFileBytes else { return nil }
        let zeros = unsafe SecretBytes(count: 32) { unsafe $0.initializeMemory(as: UInt8.self, repeating: 0) }
        let input = unsafe content.borrow { unsafe Bytes($0) }
        defer { input.wipe() }
        return AgreementKey(secret: BLAKE2b.derive(from: zeros, input: input, personal: "cncl-lock-file"))
    }

    /// `text` without its last line break; `nil`: nothing is left.
    private static func trimmed(_ text: SecretBox) -> SecretBox? {
        unsafe text.borrow { bytes in
            var end = bytes.count
            if end > 0, unsafe bytes[end - 1] == UInt8(ascii: "\n") { end -= 1 }
            if end > 0, unsafe bytes[end - 1] == UInt8(ascii: "\r") { end -= 1 }
            return end == 0
                ? nil : SecretBox(unsafe SecretBytes(copying: UnsafeRawBufferPointer(rebasing: bytes[..<end])))
        }
    }

    /// The private key of the slot that `text` opens: a recovery key, an unlock key, an unlock file's content, or a passphrase.
    ///
    /// A passphrase takes a third of a second, so never call this on an event loop.
    ///
    /// - Throws: `denied` if it opens none.
    package static func findKey(for text: SecretBox, among slots: [KeySlot]) throws(Failure) -> AgreementKey {
        func opens(_ key: AgreementKey) -> Bool { slots.contains { $0.isOpened(by: key) } }
        var why =
            slots.contains(where: \.isOpener)
            ? "it is not a recovery key, which begins with CNCLR-"
            : "it is neither this manager's unlock key nor its passphrase"
        do throws(KeyText.Mistake) {
            if unsafe text.borrow(RecoveryKeyText.isMeant) {
                let key = try unsafe text.borrow(RecoveryKeyText.readKey)
                if opens(key) { return key }
                throw KeyText.Mistake(
                    why: "the recovery key was replaced or is another cluster's; a manager that missed a replacement "
                        + "needs the key before it")
            }
            let secret = try unsafe text.borrow { (text: UnsafeRawBufferPointer) throws(KeyText.Mistake) in
                try unsafe KeyText.decode(text, "CNCLK-1-U-", why)
            }
            let key = UnlockKey(SecretBox(secret)).slotKey
            if opens(key) { return key }
            why =
                "the key was rotated or is another cluster's; a manager that missed a rotation needs the key before it"
        } catch {
            why = error.why
        }
        if let key = fileKey(of: text), opens(key) { return key }
        if let wanted = slots.first(where: { $0.kind == .passphrase })?.recipient, wanted.isValid, !wanted.salt.isEmpty,
            let passphrase = trimmed(text)
        {
            let derived = passphrase.lend { passphrase -> AgreementKey? in
                guard
                    let key = Passphrase.key(
                        from: passphrase, salt: wanted.salt, passes: Int(wanted.passes),
                        memoryKiB: Int(wanted.memoryKiB))
                else { return nil }
                return AgreementKey(secret: key)
            }
            if let derived, opens(derived) { return derived }
            if derived == nil { why = "there is not enough memory to try it as a passphrase" }
        }
        throw Failure(.denied, "invalid key", why: why)
    }
}

extension Keyring {
    /// The slots that the keyring is written with, without their sealed keys; empty: it is not locked.
    package var wantedSlots: [KeySlot] { isLockedByOpeners ? defaultSlots : autolockSlots }

    /// The slots that autolock asks for; empty: it is not in force.
    package var autolockSlots: [KeySlot] {
        guard let lock, !lock.unseen, let secret = cluster?.unlockKeys.key(of: lock.epoch) else { return [] }
        let unlock = UnlockKey(secret)
        var slots = [
            KeySlot(.key, unlock.slotKey.publicKey.bytes), KeySlot(.key, lock.previousKey), KeySlot(.file, fileKey),
            KeySlot(.command, commandKey), KeySlot(.recovery, lock.recoveryKey?.key ?? Bytes()),
        ]
        slots.append(
            KeySlot {
                $0.kind = .passphrase
                $0.recipient = lock.passphrase
            })
        if !lock.noPeerUnlock {
            var peers = KeySlot(.peers, AgreementKey(secret: unlock.part(of: nodeID)).publicKey.bytes)
            peers.epoch = lock.epoch
            peers.proof = unsafe unlock.requestKey(of: nodeID).borrow { unsafe Bytes($0) }
            slots.append(peers)
        }
        return slots.filter { $0.recipient?.key.count == 32 }
    }
}

extension SealedKeyring {
    /// This key opens neither a keyring nor a link. It derives from the ticket, whose link key the managers keep while
    /// a row names it; the unlock key is retired soon after a demotion.
    package static func deriveReadmissionKey(from ticketKey: SecretBox) -> SecretBox {
        SecretBox(ticketKey.lend { BLAKE2b.derive(from: $0, input: Bytes(utf8: "readmission"), personal: "cncl-lock") })
    }

    /// Seals `keyring` under a new key that only its slots hold. A slot whose public key is unusable is left out.
    package init(locking keyring: Keyring, random generator: inout some RandomNumberGenerator) {
        let key = Random.secret(32, from: &generator)
        self.init(sealing: keyring, unlockKey: key, random: &generator)
        if let ticketKey = keyring.ticketKey {
            ticket = keyring.ticket
            readmissionProof = unsafe Self.deriveReadmissionKey(from: ticketKey).borrow { unsafe Bytes($0) }
        }
        for var slot in keyring.wantedSlots {
            var handshake = Handshake(
                .sealing, as: .initiator, prologue: context, local: AgreementKey(random: &generator),
                ephemeral: AgreementKey(random: &generator), remoteKey: slot.recipient.flatMap { PublicKey($0.key) })
            guard let sealed = try? handshake.writeMessage(secret: key) else { continue }
            slot.sealed = sealed
            slots.append(slot)
        }
    }

    /// - Throws: `refused` if `key` opens no slot, or the file was changed.
    package func open(slotKey key: AgreementKey) throws(SealingError) -> Keyring {
        guard let slot = slots.first(where: { $0.isOpened(by: key) }) else { throw .refused }
        var handshake = Handshake(.sealing, as: .responder, prologue: context, local: key, ephemeral: nil)
        let unlockKey: SecretBytes
        do throws(NoiseError) { unlockKey = try handshake.readSecret(slot.sealed) } catch { throw .refused }
        return try open(unlockKey: unlockKey)
    }
}
