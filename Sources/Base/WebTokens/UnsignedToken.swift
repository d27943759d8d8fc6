import Bytes
import Text

/// A JSON Web Token that waits for its RS256 signature. It only arranges the parts (RFC 7515); OpenSSL signs them.
package struct UnsignedToken {
    /// The text that the signature must cover.
    package let signedPart: String

    /// - Parameter claims: a JSON object, which is taken byte for byte.
    package init(keyID: String, claims: String) {
        let header: JSON = ["alg": "RS256", "typ": "JWT", "kid": JSON(keyID)]
        signedPart = [header.text, claims].map { Self.base64URL(Array($0.utf8)) }.joined(separator: ".")
    }

    /// The compact form.
    package func text(withSignature signature: [UInt8]) -> String { signedPart + "." + Self.base64URL(signature) }

    /// Writes base64url without padding.
    static func base64URL(_ bytes: [UInt8]) -> String {
        Base64.text(Bytes(bytes), in: .url, ending: .unpadded)
    }
}
