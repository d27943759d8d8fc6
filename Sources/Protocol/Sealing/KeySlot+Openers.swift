import Bytes
import Cryptography
import Model
import Wire

// The default lock. `proto/README.md` §8.1.
//
// A manager's *openers* are its TPM and its *holders*: other nodes, each with one half of a key. Either opens the keyring
// after a boot without a person, and neither is on the manager's disk.

extension Keyring {
    /// The last surviving disk and a stolen one are the same bytes, so a person must hold another key before it is locked.
    package var wantsOpeners: Bool { lock?.recoveryKey != nil && lock?.noDefaultLock != true && autolockSlots.isEmpty }

    /// This outlasts `wantsOpeners`, until the openers are removed.
    package var isLockedByOpeners: Bool {
        openers.contains(where: \.isOpener) && lock?.recoveryKey != nil && autolockSlots.isEmpty
    }

    var defaultSlots: [KeySlot] { [KeySlot(.recovery, lock?.recoveryKey?.key ?? Bytes())] + openers }
}

extension KeySlot {
    /// Whether it opens the keyring after a boot, without a person.
    package var isOpener: Bool { kind == .holder || kind == .tpm }

    /// The slot of a new pair.
    package init(
        holder: Node, with theirs: HolderHalf, at index: Index, random generator: inout some RandomNumberGenerator
    ) {
        let own = Random.bytes(32, from: &generator)
        self.init(.holder, theirs.slotKey(with: own).publicKey.bytes)
        self.holder = holder.id
        holderName = holder.name
        half = own
        pairedAt = index
        proof = unsafe theirs.proof.borrow { unsafe Bytes($0) }
    }

    /// The name of a holder's slot in a hello.
    package var pair: Handle { HolderHalf.pair(of: proof) }

    package var sharedKey: SecretBox { SecretBox(SecretBytes(copying: proof)) }

    /// The private key of a holder's slot; `nil`: that is not its other half.
    package func key(with theirs: SecretBox?) -> AgreementKey? {
        guard let key = HolderHalf(theirs)?.slotKey(with: half), isOpened(by: key) else { return nil }
        return key
    }
}

extension [KeySlot] {
    package var holders: [KeySlot] { filter { $0.kind == .holder && $0.proof.count == 32 } }
    package var tpm: KeySlot? { first { $0.kind == .tpm } }
}

/// A holder's half of a key, and what derives from it. The manager keeps no copy.
package struct HolderHalf: Equatable {
    package let secret: SecretBox

    /// `nil`: it does not have 32 bytes.
    package init?(_ secret: SecretBox?) {
        guard let secret, secret.count == 32 else { return nil }
        self.secret = secret
    }

    package init(random generator: inout some RandomNumberGenerator) {
        secret = SecretBox(Random.secret(32, from: &generator))
    }

    /// The pre-shared key of the pair's connection.
    package var proof: SecretBox { derive(Context("proof")) }

    package var pair: Handle { Self.pair(of: unsafe proof.borrow { unsafe Bytes($0) }) }

    fileprivate static func pair(of proof: Bytes) -> Handle {
        unsafe BLAKE2b.digest(proof).bytes.slice(0..<16).withUnsafeBytes { unsafe Handle(bytes: $0) }
    }

    fileprivate func slotKey(with managersHalf: Bytes) -> AgreementKey {
        AgreementKey(secret: derive(Context("slot").with(managersHalf)))
    }

    private func derive(_ input: Context) -> SecretBox {
        SecretBox(secret.lend { BLAKE2b.derive(from: $0, input: input.bytes, personal: "cncl-half") })
    }
}
