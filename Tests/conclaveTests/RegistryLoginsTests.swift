import Bytes
import DockerJSON
import Meanings
import Model
import Testing
import Text

@testable import Registries
@testable import conclave

@Suite struct RegistryLoginsTests {
    @Test func `a long registry's secret has a name of its own that fits`() {
        let names = ["eu-central-1", "eu-central-2"].map {
            RegistrySecret.secretName("123456789012.dkr.ecr.\($0).example.test", stack: "production")
        }
        #expect(names[0] != names[1] && names.allSatisfy { $0.count <= 64 })
        #expect(RegistrySecret.secretName("r.test:5000", stack: "s") == "s_registry-r.test-5000")
    }

    @Test func `a login replaces the stored one only if it has resolved an image, and waits without a verdict`() {
        let (works, refused) = (TagLookup.Outcome.digest("sha256:1"), TagLookup.Outcome.refused(.login))
        let missing = TagLookup.Outcome.missingTag
        let cases: [([TagLookup.Outcome], LoginVerdict.Fate)] = [
            ([works], .stored), ([refused], .dropped), ([refused, works], .stored), ([.unknown("no route")], .waiting),
            ([missing, refused], .dropped), ([refused, .refused(.rateLimit)], .dropped), ([missing, works], .stored),
            ([missing], .waiting), ([.refused(.rateLimit)], .waiting), ([.away("status 503")], .waiting),
            ([], .waiting),
        ]
        for (answers, fate) in cases {
            var left = answers[...]
            let verdict = LoginVerdict(trying: answers.map { _ in ImageName("r.test/app") }) { _ in left.removeFirst() }
            #expect(verdict.fate(hasStored: true) == fate, "\(answers)")
            #expect(verdict.fate(hasStored: false) == .stored)
            #expect((verdict.warning(about: "login", fate) == nil) == (fate == .stored))
        }
    }

    private func logins(_ text: String) throws(Failure) -> RegistryLogins {
        try RegistryLogins(Array(text.utf8), path: "config.json")
    }

    /// The credentials as an engine decodes them.
    private func credentials(_ text: String, _ registry: String) throws -> JSON? {
        guard let box = try logins(text).login(for: registry, warn: { Issue.record("\($0)") })?.engineHeader else {
            return nil
        }
        let header = unsafe box.borrow { unsafe String(decoding: $0, as: UTF8.self) }
        #expect(
            header.utf8.allSatisfy { (0x21...0x7e).contains($0) && $0 != UInt8(ascii: "+") && $0 != UInt8(ascii: "/") })
        let standard = header.map { $0 == "-" ? "+" : $0 == "_" ? "/" : $0 }
        return try JSON.read(try #require(Base64.bytes(String(standard))))
    }

    @Test func `a login may be written as a user name and a password`() throws {
        let text = #"{"auths": {"r.test": {"username": "ann", "password": "a:b"}, "s.test": {"username": "bob"}}}"#
        let expected: JSON = ["serveraddress": "r.test", "username": "ann", "password": "a:b"]
        #expect(try credentials(text, "r.test") == expected)
        #expect(try credentials(text, "s.test") == nil)
    }

    @Test func `a login is found by its registry, however the registry is written`() throws {
        let text = """
            {"auths": {
                "https://index.docker.io/v1/": {"auth": "YW5uOnBhc3M6d29yZA=="},
                "127.0.0.1:5000": {"auth": "Ym9iOj8+Pz4AAA=="},
                "https://quay.io/v2/": {"auth": "", "identitytoken": "t"},
                "empty.example": {}}}
            """
        let docker: JSON = [
            "serveraddress": "https://index.docker.io/v1/", "username": "ann", "password": "pass:word",
        ]
        #expect(try credentials(text, "docker.io") == docker)
        #expect(try credentials(text, "index." + ImageName.usualRegistry) == docker)
        #expect(try credentials(#"{"credsStore": ""}"#, "a.b") == nil)
        let local: JSON = ["serveraddress": "127.0.0.1:5000", "username": "bob", "password": "?>?>"]
        #expect(try credentials(text, "127.0.0.1:5000") == local)
        #expect(try credentials(text, "quay.io") == ["serveraddress": "https://quay.io/v2/", "identitytoken": "t"])
        for registry in ["127.0.0.1", "empty.example", "other.example"] {
            #expect(try credentials(text, registry) == nil)
        }
        #expect(try credentials("{}", "docker.io") == nil)
    }

    @Test(arguments: [
        #"{"auths": {"a.b": {}}, "credsStore": "absent"}"#, #"{"credHelpers": {"https://a.b/x": "absent"}}"#,
    ])
    func `a login in a missing credential helper is reported, not ignored`(_ text: String) throws {
        let failure = #expect(throws: Failure.self) { try logins(text).login(for: "a.b") { _ in } }
        #expect(failure?.message.contains("docker-credential-absent") == true)
        if text.contains("credHelpers") { #expect(try credentials(text, "docker.io") == nil) }
    }

    @Test func `a public image needs no working helper`() throws {
        var warnings: [String] = []
        let login = try logins(#"{"credsStore": "absent"}"#).login(for: "a.b") { warnings.append($0) }
        #expect(login == nil)
        #expect(warnings == ["docker-credential-absent did not give the login to a.b: it is not in PATH"])
    }

    @Test func `a registry's own helper goes before the store`() throws {
        var all = try logins(#"{"credsStore": "store", "credHelpers": {"a.b": "own", "c.d": ""}}"#)
        all.askHelper = { (name, server) throws(Failure) in RegistryLogin(server: server, user: name, secret: "s") }
        let users = try ["a.b", "c.d", "e.f"].map { registry in try all.login(for: registry) { _ in }?.user }
        #expect(users == ["own", nil, "store"])
    }

    @Test func `invalid JSON is refused without being quoted`() {
        let failure = #expect(throws: Failure.self) { try logins(#"{"auths": "Canary1" x"#) }
        #expect(failure.map { "\($0.message) \($0.why)".contains("Canary1") } == false)
    }
}
