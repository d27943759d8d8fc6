import Applying
import Bytes
import Meanings
import Model
import Queries
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// How a key comes to a user.
@Suite struct LoginTests {
    private let team: Team
    private let secret = SecretBox(SecretBytes(copying: Bytes([UInt8](repeating: 5, count: 32))))

    init() throws {
        team = try Team()
        for (name, kind) in [("hub", IssuerKind.github), ("lab", .gitlab)] {
            let trust = TokenTrust {
                ($0.kind, $0.issuer, $0.project, $0.refs) = (
                    kind, kind.usualIssuer, "42", ["refs/heads/main", "refs/tags/v*"]
                )
            }
            try team.must(.changeUser(ChangeUser { ($0.name, $0.creates, $0.trust) = (name, true, trust) }))
        }
    }

    private static func key(_ byte: UInt8) -> Bytes { Bytes([UInt8](repeating: byte, count: 32)) }

    private func logIn(_ user: String = "", key byte: UInt8, claims: [String: String] = [:]) -> Failure? {
        // The key in the request is not the handshake's, and must not count.
        let login = LogIn { ($0.proof, $0.user, $0.key) = (secret, user, Self.key(99)) }
        var steps = team.bench.ask(.logIn(login), by: .stranger(key: Self.key(byte), host: "192.0.2.9"))
        if steps == [.verifyToken] {
            let lines = claims.map { "\($0)=\($1)\n" }.joined()
            steps = team.bench.step(.tokenVerified(team.bench.number, .success(TokenClaims(lines: lines))))
        }
        return team.finish(steps).failure
    }

    private func owner(ofKey byte: UInt8) -> String? {
        team.store.user(withKey: Self.key(byte), at: team.bench.manager.wallClock)?.user.name
    }

    private func invite() throws {
        try team.must(
            .changeUser(
                ChangeUser {
                    ($0.name, $0.invitation) = ("ann", OpenInvitation { $0.hash = OpenInvitation.hash(of: secret) })
                }))
    }

    @Test func `an invitation adds the handshake's key, once, within a day`() throws {
        try invite()
        #expect(logIn(key: 1) == nil && logIn(key: 1) == nil && owner(ofKey: 1) == "ann" && owner(ofKey: 99) == nil)
        #expect(logIn(key: 2) == .invitationUnknown)
        try invite()
        team.bench.manager.advance(by: .seconds(86_400))
        #expect(logIn(key: 2) == .invitationUnknown && owner(ofKey: 2) == nil)
    }

    @Test func `a stranger can ask for nothing else`() {
        #expect(
            team.finish(team.bench.ask(.getStatus(GetStatus()), by: .stranger(key: Self.key(1), host: "h"))).failure
                == .keyUnknown)
    }

    private func claims(of user: String) -> [String: String] {
        let now = team.bench.manager.wallClock.seconds
        let own =
            user == "hub"
            ? [
                "iss": IssuerKind.github.usualIssuer, "repository_id": "42", "ref": "refs/heads/main",
                "event_name": "push",
            ]
            : [
                "iss": "https://gitlab.com", "project_id": "42", "ref_path": "refs/tags/v1", "ref_protected": "true",
                "pipeline_source": "push",
            ]
        return own.merging([
            "aud": team.bench.manager.identity.clusterID.audience, "exp": "\(now + 300)", "nbf": "\(now)", "jti": user,
        ]) { $1 }
    }

    @Test(arguments: ["hub", "lab"])
    func `a token gives a key for an hour, once, and each claim is demanded`(user: String) {
        for name in claims(of: user).keys {
            #expect(
                logIn(user, key: 1, claims: claims(of: user).filter { $0.key != name })?.why.hasPrefix(
                    "its claim \(name) is missing") == true)
        }
        #expect(logIn(user, key: 1, claims: claims(of: user)) == nil && owner(ofKey: 1) == user)
        #expect(logIn(user, key: 2, claims: claims(of: user))?.message == "the token was used before")
        team.bench.manager.advance(by: .seconds(3600))
        #expect(owner(ofKey: 1) == nil)
    }

    @Test(arguments: ["release", "schedule", "workflow_dispatch", "deployment"])
    func `an event that needs write access to the repository is accepted`(event: String) {
        #expect(logIn("hub", key: 1, claims: claims(of: "hub").merging(["event_name": event]) { $1 }) == nil)
    }

    @Test(arguments: [
        "hub iss https://gitlab.com", "hub aud conclave:other", "hub exp 1800000000", "hub nbf 1800000100",
        "hub exp 1e99",
        "hub repository_id 420", "hub ref refs/heads/main2", "hub ref refs/pull/1/merge",
        "hub event_name pull_request_target", "hub event_name repository_dispatch",
        "hub event_name workflow_run", "lab project_id 4", "lab ref_path refs/heads/v1", "lab ref_protected false",
        "lab pipeline_source merge_request_event", "lab pipeline_source external_pull_request_event",
    ])
    func `a wrong claim is refused by its name`(words: String) {
        let parts = words.split(separator: " ").map(String.init)
        let failure = logIn(parts[0], key: 1, claims: claims(of: parts[0]).merging([parts[1]: parts[2]]) { $1 })
        #expect(
            failure?.code == .denied && failure?.why.hasPrefix("its claim \(parts[1]) is") == true
                && owner(ofKey: 1) == nil)
    }

    @Test func `a user with tokens is never admin, and trusts a number and a branch of an issuer with TLS`() {
        #expect(
            team.refusal(.changeUser(ChangeUser { ($0.name, $0.permitsAdded) = ("hub", [Permit(.admin)]) }), as: nil)?
                .code == .invalid)
        let edits: [(inout TokenTrust) -> Void] = [
            { $0.project = "acme/shop" }, { $0.refs = [] }, { $0.refs = ["main"] }, { $0.refs = ["*"] },
            { $0.issuer = "http://ci.example" },
            { $0.issuer = "http://127.0.0.1@ci.example" },
        ]
        for edit in edits {
            var trust = team.store.user(named: "hub")?.trust ?? TokenTrust()
            edit(&trust)
            #expect(
                team.refusal(.changeUser(ChangeUser { ($0.name, $0.trust) = ("hub", trust) }), as: nil)?.code
                    == .invalid)
        }
    }
}
