import Bytes
import Cryptography

/// The public key, which a certificate and its private key have in common.
enum PublicHalf: Hashable {
    case rsa(modulus: [UInt8])
    /// A point of an elliptic curve, in the form that a compressed point has too (SEC 1 §2.3.3).
    case point(x: [UInt8], isYOdd: Bool)
    case ed25519([UInt8])

    enum Algorithm {
        case rsa, ellipticCurve, ed25519, other

        /// Takes an `AlgorithmIdentifier`: RFC 8017 §A.1 and §A.2.3, RFC 5480 §2.1.1, RFC 8410 §3.
        init?(taking reader: inout DERReader) {
            guard var fields = reader.enter(.sequence), let name = fields.take(.identifier) else { return nil }
            let pkcs1: [UInt8] = [0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 1, 1]
            if name.equals(pkcs1 + [1]) || name.equals(pkcs1 + [10]) {
                self = .rsa
            } else if name.equals([0x2a, 0x86, 0x48, 0xce, 0x3d, 2, 1]) {
                self = .ellipticCurve
            } else {
                self = name.equals([0x2b, 0x65, 0x70]) ? .ed25519 : .other
            }
        }
    }

    /// Reads the fields of a certificate's `SubjectPublicKeyInfo`; `nil`: its algorithm is not known here.
    init?(subjectKey fields: DERReader) {
        var fields = fields
        guard let algorithm = Algorithm(taking: &fields), let bits = fields.take(.bits) else { return nil }
        switch algorithm {
        case .rsa:
            var key = DERReader(bits.part(from: 1))
            guard var numbers = key.enter(.sequence), let modulus = numbers.take(.integer) else { return nil }
            self.init(modulus: modulus)
        case .ellipticCurve: self.init(pointBits: bits)
        case .ed25519: self = .ed25519(bits.part(from: 1).publicCopy)
        case .other: return nil
        }
    }

    init(modulus: ByteWindow) { self = .rsa(modulus: Array(modulus.publicCopy.drop { $0 == 0 })) }

    /// - Parameter bits: the content of a bit string, whose first byte counts the unused bits.
    init?(pointBits bits: ByteWindow) {
        guard let form = bits[1], let last = bits[bits.count - 1], bits.count > 2 else { return nil }
        let numbers = bits.part(from: 2)
        switch form {
        case 2, 3: self = .point(x: numbers.publicCopy, isYOdd: form == 3)
        case 4, 6, 7:
            self = .point(x: numbers.part(from: 0, limit: numbers.count / 2).publicCopy, isYOdd: last & 1 == 1)
        default: return nil
        }
    }

    init?(ed25519Seed seed: ByteWindow) {
        guard seed.count == 32 else { return nil }
        self = .ed25519(SigningKey(seed: seed.lockedCopy).publicKey.bytes.array)
    }
}
