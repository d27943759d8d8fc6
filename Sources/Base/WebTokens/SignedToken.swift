import Text

/// A JSON Web Token in its compact form (RFC 7519), signed with RS256. Nothing in it is trusted before that is verified.
package struct SignedToken {
    /// Why a text is not such a token.
    package struct Fault: Error { package let why: String }

    package let keyID: String
    /// The bytes that the signature covers.
    package let signed: [UInt8]
    package let signature: [UInt8]
    private let claims: JSON

    /// The claims that the leader reads.
    private static let names = [
        "iss", "aud", "exp", "nbf", "jti", "repository_id", "ref", "event_name", "environment", "run_id", "actor",
        "project_id",
        "ref_path", "ref_protected", "pipeline_source", "job_id", "user_login",
        "sub", "azp", "iat", "groups",
    ]
    private static let limits = JSONLimits(bytes: 16 << 10, depth: 8)

    package init(_ text: [UInt8]) throws(Fault) {
        let parts = text.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        let decoded = parts.compactMap { Self.bytes(String(decoding: $0, as: UTF8.self)) }
        guard parts.count == 3, decoded.count == 3, let header = try? JSON.read(decoded[0], limits: Self.limits),
            let claims = try? JSON.read(decoded[1], limits: Self.limits), claims.object != nil
        else { throw Fault(why: "it is not a JSON Web Token") }
        // The token must not choose how it is verified.
        guard header["alg"]?.string == "RS256", header["crit"] == nil else {
            throw Fault(why: "it is not signed with RS256")
        }
        keyID = header["kid"]?.string ?? ""
        signature = decoded[2]
        self.claims = claims
        signed = Array(text[..<parts[1].endIndex])
    }

    package var issuer: String { claims["iss"]?.string ?? "" }
    package var subject: String { claims["sub"]?.string ?? "" }

    /// A line `NAME=VALUE` for each claim, and for each element of a list.
    package var claimLines: String {
        Self.names.flatMap { name in
            (claims[name].map { $0.array ?? [$0] } ?? []).filter { $0 != .null }.map {
                "\(name)=\(($0.string ?? $0.text).printable)\n"
            }
        }.joined()
    }

    /// Reads base64url without padding.
    static func bytes(_ text: String) -> [UInt8]? {
        text.utf8.contains(Base64.padding) ? nil : Base64.bytes(text, in: .url)
    }
}
