import Bytes
import Cryptography

/// The text form of a recovery key's private half: `CNCLR-1-k-…`. `proto/README.md` §8.1.
package enum RecoveryKeyText {
    package static let head = "CNCLR-1-k-"

    package static func text(of key: AgreementKey) -> SecretBox {
        SecretBox(unsafe key.secret.borrow { unsafe KeyText.encode($0, head) })
    }

    /// Whether a saved text begins as a recovery key does, so that a mistake in the rest is worth naming.
    package static func isMeant(by text: UnsafeRawBufferPointer) -> Bool {
        unsafe KeyText.hasHead(text, head.uppercased())
    }

    package static func readKey(_ text: UnsafeRawBufferPointer) throws(KeyText.Mistake) -> AgreementKey {
        AgreementKey(secret: try unsafe KeyText.decode(text, head.uppercased(), "a recovery key begins with \(head)"))
    }
}
