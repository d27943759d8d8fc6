import Bytes
import Identity
import Meanings
import Model
import Text
import WebTokens
import Wire

@testable import Queries
@testable import Store

extension FuzzTarget {
    /// An invitation, a credential, a context's file or a cluster's value. The first byte selects the form, and whether
    /// the input is the text, or the content of a text with the right checksum.
    static let context = FuzzTarget(
        name: "context", variants: 3,
        seeds: {
            var context = UserContext {
                ($0.clusterID, $0.user, $0.addresses) = (ClusterID(high: 1, low: 2), "ann", ["m1:7377", "[fd00::1]:1"])
                $0.rootDigest = Bytes([UInt8](repeating: 3, count: 32))
                $0.secret = SecretBox(SecretBytes(copying: $0.rootDigest))
            }
            context.provider = SignOnProvider {
                $0.issuer = "https://i"
                $0.clientID = "c"
            }
            return UserContext.Form.allCases.enumerated().flatMap { place, form in
                [
                    Bytes([UInt8(place)] + context.text(as: form).utf8),
                    Bytes([UInt8(place + 3)] + context.encoded().array),
                ]
            }
        },
        run: { (input) throws(Broken) in
            var input = unsafe Input(input)
            let (kind, bytes) = (Int(input.byte() % 6), input.remainder())
            let form = UserContext.Form.allCases[kind % 3]
            let text = kind < 3 ? bytes.array : Array(((try? UserContext.decode(bytes))?.text(as: form) ?? "").utf8)
            guard let context = try? UserContext(parsing: text, as: form) else { return }
            let provider = context.provider ?? SignOnProvider()
            let shown = context.user + context.addresses.joined() + provider.issuer + provider.clientID
            try Broken.unless(shown == shown.printable, "a context has text that is not safe to show")
            try Broken.unless(
                (try? UserContext(parsing: Array(context.text(as: form).utf8), as: form))?.encoded()
                    == context.encoded(),
                "a context is not read again")
        })

    /// A CI job's token, on its way from the verifying program to the leader's decision. The first byte says whether the
    /// input is the token, its claims, or an issuer's keys.
    static let webToken = FuzzTarget(
        name: "web-token", variants: 3,
        seeds: {
            let claims = """
                {"iss":"https://i","aud":["\(Job.cluster.audience)"],"exp":2000,"nbf":900,"jti":"1","repository_id":"42",\
                "ref":"refs/heads/main","event_name":"push","actor":"a\\nref=b"}
                """
            let keys = #"{"keys":[{"kid":"k","kty":"RSA","e":"AQAB","n":"\#(String(repeating: "_", count: 344))"}]}"#
            return [Bytes([0] + unsignedToken(Array(claims.utf8))), Bytes([1] + claims.utf8), Bytes([2] + keys.utf8)]
        },
        run: { (input) throws(Broken) in
            var input = unsafe Input(input)
            let (kind, bytes) = (input.byte() % 3, input.remainder().array)
            guard kind < 2 else {
                guard let der = (try? JSON.read(bytes)).flatMap({ IssuerKey("k", in: $0) })?.der else { return }
                return try Broken.unless(Int(der[2]) << 8 + Int(der[3]) == der.count - 4, "a key has a wrong length")
            }
            guard let token = try? SignedToken(kind == 0 ? bytes : unsignedToken(bytes)) else { return }
            let claims = TokenClaims(lines: token.claimLines)
            let time = Timestamp(seconds: 1000)
            guard (try? claims.admission(of: LogIn(), as: Job.user, in: Job.cluster, at: time)) != nil, kind == 1 else {
                return
            }
            let ref = (try? JSON.read(bytes))?["ref"]
            try Broken.unless(
                ref == "refs/heads/main" || ref?.array?.contains("refs/heads/main") == true, "one claim has set another"
            )
        })

    /// The source of a bind mount, as a deployer writes it.
    static let bindPath = FuzzTarget(
        name: "bind-path", variants: 7,
        seeds: {
            ["/srv/a/./b:ro", "/srv/db{{.Task.Slot}}", "//var//lib/../x", "/etc/localtime:ro"].map { Bytes(utf8: $0) }
        },
        run: { (input) throws(Broken) in
            guard let path = BindPath(unsafe String(decoding: input, as: UTF8.self)) else { return }
            try Broken.unless(BindPath(path.text) == path && path.allows(path), "a path is not read again")
            let bytes = Array((path.path + "/").utf8)
            try Broken.unless(bytes.firstRange(of: "/../".utf8) == nil, "a path leads upwards")
            let isOfSystem =
                bytes == [0x2f, 0x2f] || ["/run/", "/var/lib/", "/proc/"].contains { bytes.starts(with: $0.utf8) }
            try Broken.unless(!isOfSystem || path.isOfSystem, "a path of the system is not recognised")
        })
}

private enum Job {
    static let cluster = ClusterID(high: 1, low: 2)
    static let user = User {
        $0.trust = TokenTrust {
            ($0.kind, $0.issuer, $0.project, $0.refs) = (.github, "https://i", "42", ["refs/heads/main"])
        }
    }
}

/// A token with these claims, and a signature that nothing verifies.
func unsignedToken(_ claims: [UInt8]) -> [UInt8] {
    let parts = [Array(#"{"alg":"RS256","kid":"k"}"#.utf8), claims, [1]].map { (part: [UInt8]) in
        Base64.text(Bytes(part)).replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
    }
    return Array(parts.joined(separator: ".").utf8)
}
