import Bytes
import Meanings
import Model
import Queries
import Reporting
import Store
import TestSupport
import Testing
import Wire

@testable import ClientAPI
@testable import RequestSupport

/// How a person gets a key by single sign-on, and that such a person gets none in any other way.
@Suite struct SignOnRuleTests {
    private let team: Team
    private static let issuer = "https://id.example"

    init() throws {
        team = try Team()
        try team.must(Self.demand(invitation: 1))
    }

    private static func bytes(_ byte: UInt8) -> Bytes { Bytes([UInt8](repeating: byte, count: 32)) }
    private static func secret(_ bytes: Bytes) -> SecretBox { SecretBox(SecretBytes(copying: bytes)) }

    private static func change(_ name: String = "ann", _ edit: (inout ChangeUser) -> Void) -> Operation {
        var change = ChangeUser { $0.name = name }
        edit(&change)
        return .changeUser(change)
    }

    private static func invitation(_ byte: UInt8) -> OpenInvitation {
        OpenInvitation { $0.hash = OpenInvitation.hash(of: secret(bytes(byte))) }
    }

    private static func demand(
        of name: String = "ann", invitation byte: UInt8, _ edit: (inout SignOn) -> Void = { _ in }
    )
        -> Operation
    {
        var signOn = SignOn()
        signOn.provider = SignOnProvider {
            $0.issuer = issuer
            $0.clientID = "live"
        }
        edit(&signOn)
        return change(name) {
            $0.signOn = signOn
            $0.invitation = invitation(byte)
        }
    }

    private var now: UInt64 { team.bench.manager.wallClock.seconds }
    private var ann: User { team.store.user(named: "ann") ?? User() }

    /// Sends a login whose token is its own for each key, up to the verification.
    private func begin(key: UInt8, invitation: UInt8? = nil, token: String? = nil) -> [RequestBench.Step] {
        let login = LogIn {
            $0.user = "ann"
            $0.proof = Self.secret(Bytes(utf8: token ?? "header.claims\(key).signature"))
            $0.invitation = invitation.map { Self.secret(Self.bytes($0)) }
        }
        return team.bench.ask(.logIn(login), by: .stranger(key: Self.bytes(key), host: "192.0.2.9"))
    }

    /// - Parameter changed: an empty value leaves the claim out, and spaces separate the elements of a list.
    private func verify(_ changed: [String: String] = [:]) -> [RequestBench.Step] {
        let usual = ["iss": Self.issuer, "aud": "live", "sub": "a1", "iat": "\(now)", "exp": "\(now + 3600)"]
        let lines = usual.merging(changed) { $1 }.flatMap { name, value in
            value.split(separator: " ").map { "\(name)=\($0)\n" }
        }
        return team.bench.step(.tokenVerified(team.bench.number, .success(TokenClaims(lines: lines.joined()))))
    }

    private func signIn(key: UInt8, invitation: UInt8? = nil, token: String? = nil, _ claims: [String: String] = [:])
        -> Failure?
    {
        let steps = begin(key: key, invitation: invitation, token: token)
        return team.finish(steps == [.verifyToken] ? verify(claims) : steps).failure
    }

    private func isAdmitted(_ key: UInt8) -> Bool {
        team.store.user(withKey: Self.bytes(key), at: team.bench.manager.wallClock)?.user.name == "ann"
    }

    @Test func `the first sign-in needs the invitation, and ties the user to its account`() throws {
        #expect(signIn(key: 1)?.message == "user ann needs an invitation to sign in")
        #expect(signIn(key: 1, invitation: 9) == .invitationUnknown)
        #expect(signIn(key: 1, invitation: 1) == nil)
        #expect(ann.signOn?.subject == "a1")
        #expect(signIn(key: 2, invitation: 1) == .invitationUnknown)
        #expect(signIn(key: 2, ["sub": "A1"])?.why.hasPrefix("its claim sub is") == true)
        try team.must(Self.change { $0.invitation = Self.invitation(2) })
        #expect(signIn(key: 2, invitation: 2, ["sub": "b2"])?.why.hasPrefix("its claim sub is") == true)
        #expect(!isAdmitted(2))
        #expect(signIn(key: 2) == nil)
        #expect(signIn(key: 3, invitation: 2) == nil)
    }

    @Test func `a key lasts twelve hours`() {
        #expect(signIn(key: 1, invitation: 1) == nil)
        team.bench.manager.advance(by: .seconds(12 * 3600 - 1))
        #expect(isAdmitted(1))
        team.bench.manager.advance(by: .seconds(1))
        #expect(!isAdmitted(1))
    }

    @Test func `a token works once for as long as it is fresh, however its signature is spelt`() throws {
        let issued = ["iat": "\(now)"]
        #expect(signIn(key: 1, invitation: 1, token: "h.c.one", issued) == nil)
        team.bench.manager.advance(by: .seconds(598))
        #expect(signIn(key: 2, token: "h.c.two", issued)?.message == "the token was used before")
        try team.must(Self.demand(invitation: 2))
        #expect(signIn(key: 2, invitation: 2, token: "h.c.one", issued)?.message == "the token was used before")
    }

    @Test func `a wrong or missing claim is refused by its name, and uses up nothing`() {
        let wrong = [
            ("iss", "https://other"), ("iss", ""), ("aud", "test"), ("aud", "live test"), ("aud", ""), ("azp", "test"),
            ("exp", "\(now)"), ("exp", ""), ("nbf", "\(now + 90)"), ("iat", "\(now + 90)"), ("iat", "\(now - 600)"),
            ("iat", "\(UInt64.max)"), ("iat", ""), ("sub", ""), ("sub", "a b"),
            ("sub", String(repeating: "a", count: 256)),
        ]
        for (name, value) in wrong {
            let failure = signIn(key: 1, invitation: 1, [name: value])
            #expect(failure?.why.hasPrefix("its claim \(name) is") == true, "\(name)=\(value)")
        }
        #expect(signIn(key: 1, invitation: 1, ["iat": "\(now - 330)", "nbf": "\(now - 330)", "azp": "live"]) == nil)
    }

    @Test func `a group is a condition of each sign-in, and gives no role`() throws {
        let permits = ann.permits
        try team.must(Self.demand(invitation: 2) { $0.group = "ops" })
        #expect(signIn(key: 1, invitation: 2, ["groups": "admin ops"]) == nil)
        #expect(ann.permits == permits)
        for groups in ["", "ops2 admin"] {
            #expect(signIn(key: 2, ["groups": groups])?.why.hasPrefix("its claim groups is") == true)
        }
    }

    @Test func `a demand or its withdrawal ends the keys, the invitations and the tie`() throws {
        #expect(ann.keys.isEmpty)
        #expect(signIn(key: 1, invitation: 1) == nil)
        try team.must(Self.change { $0.invitation = Self.invitation(2) })
        try team.must(Self.demand(invitation: 3) { $0.subject = "a1" })
        #expect(!isAdmitted(1))
        #expect(signIn(key: 2)?.message == "user ann needs an invitation to sign in")
        #expect(signIn(key: 2, invitation: 2) == .invitationUnknown)
        #expect(signIn(key: 2, invitation: 3, ["sub": "b2"]) == nil)

        try team.must(Self.change { $0.invitation = Self.invitation(4) })
        try team.must(Self.change { $0.endsSignOn = true })
        #expect(ann.keys.isEmpty && ann.invitations.isEmpty)
        #expect(signIn(key: 3)?.message == "user ann accepts no tokens")
        #expect(team.refusal(Self.change { $0.endsSignOn = true }, as: nil)?.code == .conflict)
    }

    @Test func `no other way leads around the provider`() {
        let login = LogIn { $0.proof = Self.secret(Self.bytes(1)) }
        let steps = team.bench.ask(.logIn(login), by: .stranger(key: Self.bytes(1), host: "192.0.2.9"))
        #expect(team.finish(steps).failure?.message == "user ann must sign in at the firm's provider")

        var trust = TokenTrust { $0.kind = .gitlab }
        trust.issuer = Self.issuer
        trust.project = "42"
        trust.refs = ["refs/heads/main"]
        #expect(team.refusal(Self.change { $0.trust = trust }, as: nil)?.code == .conflict)
        #expect(team.refusal(Self.change { $0.key = UserKey { $0.key = Self.bytes(7) } }, as: nil)?.code == .conflict)
        #expect(team.refusal(Self.change("vic") { $0.trust = trust }, as: nil) == nil)
        #expect(team.refusal(Self.demand(of: "vic", invitation: 2), as: nil)?.code == .conflict)
        var lasting = Self.invitation(3)
        lasting.keyExpires = Timestamp(seconds: now + 86_400)
        #expect(team.refusal(Self.change { $0.invitation = lasting }, as: nil)?.code == .invalid)
    }

    @Test func `a demand needs an issuer with TLS, and a client`() throws {
        let edits: [(inout SignOn) -> Void] = [
            { $0.provider = nil }, { $0.provider?.issuer = "http://id.example" }, { $0.provider?.clientID = "" },
            { $0.provider?.clientSecret = "a\nb" }, { $0.group = "a\nb" },
        ]
        for edit in edits { #expect(team.refusal(Self.demand(invitation: 2, edit), as: nil)?.code == .invalid) }
    }

    @Test func `apply refuses a sign-in that a new demand has overtaken`() throws {
        #expect(signIn(key: 1, invitation: 1) == nil)
        #expect(begin(key: 2) == [.verifyToken])
        #expect(verify() == [.propose])
        guard case .changeUser(let demand) = Self.demand(invitation: 2) else { throw Failure.unexpected }
        team.bench.manager.commit(.changeUser(demand))
        #expect(team.finish([.propose]).failure?.message == "user ann was changed during the login")
    }

    @Test func `a leader refuses a token only once it knows that its store is current`() throws {
        #expect(begin(key: 1, invitation: 2) == [.verifyToken])
        #expect(verify(["aud": "new"]) == [.confirm])
        guard case .changeUser(let demand) = Self.demand(invitation: 2, { $0.provider?.clientID = "new" }) else {
            throw Failure.unexpected
        }
        team.bench.manager.commit(.changeUser(demand))
        #expect(team.bench.confirm() == [.verifyToken])
        #expect(team.finish(verify(["aud": "new"])).failure == nil)
    }

    @Test func `a removed user is refused`() throws {
        #expect(signIn(key: 1, invitation: 1) == nil)
        try team.removeUser("ann")
        #expect(signIn(key: 2)?.message == "user ann accepts no tokens")
    }

    private func report(as user: String? = nil) throws -> SecretReport {
        guard case .report(let report)? = try team.must(.reportSecrets(ListObjects()), as: user).result else {
            throw Failure.unexpected
        }
        return report
    }

    @Test func `after 30 days without a sign-in a user is flagged, and is still a reader`() throws {
        try team.must(Self.demand(of: "vic", invitation: 2))
        #expect(signIn(key: 1, invitation: 1) == nil)
        team.bench.manager.advance(by: .seconds(30 * 86_400 - 1))
        #expect(try report().idleUsers == [])
        team.bench.manager.advance(by: .seconds(1))
        let late = try report()
        #expect(late.idleUsers == ["ann", "vic"])
        let flagged = late.secrets.filter { $0.findings.contains("idle-reader") }
        #expect(flagged.map(\.name) == ["shop_key"])
        #expect(flagged.first?.idleReaders == ["ann"])
        #expect(try team.readers(of: "shop_key")["ann"]?.isPast == false)
        let limited = try report(as: "olga")
        #expect(limited.idleUsers.isEmpty && limited.secrets.allSatisfy(\.idleReaders.isEmpty))

        #expect(signIn(key: 2) == nil)
        try team.must(Self.demand(of: "vic", invitation: 3))
        #expect(try report().idleUsers == ["vic"])
    }
}
