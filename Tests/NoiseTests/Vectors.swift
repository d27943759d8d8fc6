import Bytes
import Cryptography
import Foundation
import Noise
import TestSupport

/// The published handshake vectors and the other files in their folder.
enum Vectors {
    static let handshakes = "noise-25519-chachapoly-blake2b.json"
    /// Vectors for rekeying, key derivation and keys that must be refused.
    static let extras = "extra-rekey-hkdf-smallorder.json"

    static let folder = VectorFolder("Tests/NoiseTests/Vectors")

    static func json(_ file: String) throws -> [String: Any] {
        try JSONSerialization.jsonObject(with: folder.data(file)) as? [String: Any] ?? [:]
    }
}

func bytes(_ hex: Any?) -> Bytes { Bytes(hex: hex as? String ?? "") }

func box(_ bytes: Bytes) -> SecretBox { SecretBox(SecretBytes(copying: bytes)) }

func key(_ hex: Any?) -> AgreementKey? { hex == nil ? nil : AgreementKey(secret: box(bytes(hex))) }

func sealed(_ text: Bytes, _ cipher: inout TransportCipher) throws -> Bytes {
    var output = [UInt8](repeating: 0, count: text.count + 16)
    try unsafe output.withUnsafeMutableBytes { output in
        try unsafe text.withUnsafeBytes { try unsafe cipher.seal($0, into: output) }
    }
    return Bytes(output)
}

func opened(_ text: Bytes, _ cipher: inout TransportCipher) throws -> Bytes {
    var output = [UInt8](repeating: 0, count: text.count - 16)
    try unsafe output.withUnsafeMutableBytes { output in
        try unsafe text.withUnsafeBytes { try unsafe cipher.open($0, into: output) }
    }
    return Bytes(output)
}
