import Bytes
import Cryptography
import Logging
import Model
import Platform
import Sealing

extension TPM {
    /// Finds the key of the TPM's slot.
    func openSlot(_ slot: KeySlot, done: @escaping (AgreementKey?, Fault?) -> Void) {
        openCredential(slot.credential) { output in
            switch output {
            case .failure(let fault): done(nil, fault)
            case .text(let text):
                let key = KeySlot.fileKey(of: text).flatMap { slot.isOpened(by: $0) ? $0 : nil }
                done(key, key == nil ? "it gives another secret" : nil)
            }
        }
    }

    /// Makes a slot for a new secret, and tries it.
    func makeSlot(_ generator: SecureGenerator, done: @escaping (KeySlot?, Fault?) -> Void) {
        var generator = generator
        let text = UnlockKey(SecretBox(Random.secret(32, from: &generator))).text
        sealText(text) { [self] output in
            switch output {
            case .failure(let fault): done(nil, fault)
            case .text(let credential):
                var slot = KeySlot(.tpm, KeySlot.fileKey(of: text)?.publicKey.bytes ?? Bytes())
                slot.credential = unsafe credential.borrow { unsafe Bytes($0) }
                openSlot(slot) { key, fault in done(key == nil ? nil : slot, fault) }
            }
        }
    }
}

extension BootMemory {
    /// The key that opens the keyring until the next boot; `nil`: there is none.
    var bootKey: AgreementKey? { recallKey().map { AgreementKey(secret: $0) } }

    /// The slot of that key, which is made if there is none.
    fileprivate func makeSlot(_ generator: SecureGenerator) throws(SystemError) -> KeySlot {
        if let bootKey { return KeySlot(.boot, bootKey.publicKey.bytes) }
        var generator = generator
        let key = AgreementKey(random: &generator)
        try keepKey(key.secret)
        return KeySlot(.boot, key.publicKey.bytes)
    }
}

extension HostKeys {
    /// `nil`: the host can't keep a key in memory.
    func bootSlot(_ environment: any Environment, _ logger: Logger) -> KeySlot? {
        do throws(SystemError) { return try memory?.makeSlot(environment.makeGenerator()) } catch {
            logger.warning("this manager will need an opener at each restart: \(error)")
            return nil
        }
    }
}
