import Bytes
import Cryptography
import Foundation
import Noise
import TestSupport

/// Known answers for the Noise Protocol Framework.
enum Vectors {
    static let published = VectorFolder(external: "noise-vectors")

    /// The handshakes of cacophony and flynn/noise.
    static func handshakes() throws -> [String: Any] { try json("noise-25519-chachapoly-blake2b.json", in: published) }

    /// Our own vectors for rekeying, key derivation and keys that must be refused.
    static func extras() throws -> [String: Any] {
        try json("extra-rekey-hkdf-smallorder.json", in: VectorFolder("Tests/NoiseTests/Vectors"))
    }

    private static func json(_ file: String, in folder: VectorFolder) throws -> [String: Any] {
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
