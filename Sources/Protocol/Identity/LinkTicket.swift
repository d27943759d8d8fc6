import Bytes
import Cryptography
import Model

/// The ticket that, with the certificate, opens a link: a handle that is sent in the clear, and a secret key.
package struct LinkTicket: Sendable {
    /// 32 bytes; the pre-shared key of the handshake.
    package let key: SecretBox

    /// The ticket for `handle` under one epoch's link key; managers recompute it and keep no table.
    package init(handle: Handle, linkKey: borrowing SecretBytes) {
        var input = Array("conclave ticket v1".utf8)
        unsafe handle.withUnsafeBytes { unsafe input.append(contentsOf: $0) }
        key = SecretBox(BLAKE2b.derive(from: linkKey, input: Bytes(input), personal: ""))
    }
}
