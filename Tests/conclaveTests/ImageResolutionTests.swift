import CurlProgram
import DockerJSON
import HTTP
import Model
import Registries
import Testing
import Wire

@testable import conclave

@Suite struct ImageResolutionTests {
    /// The spec that a cluster at `level` stores, for a service that had `app:1` with the digest `pin` and lookup 4.
    private func deployed(
        _ mode: ImageResolution.Mode?, _ image: String, _ outcome: TagLookup.Outcome, pin: String = "old",
        level: UInt32 = FeatureLevel.own
    ) throws -> ContainerSpec? {
        var task = TaskSpec()
        task.container = ContainerSpec { ($0.image, $0.lookup) = ("app:1", 4) }
        var held = Service()
        held.spec = ServiceSpec { $0.task = task }
        held.imageDigest = pin
        var resolution = ImageResolution(mode) { (_) throws(Failure) in outcome }
        var container = ContainerSpec { $0.image = image }
        try resolution.applyMode(to: &container, held: held)
        task.container = container
        task.keepOneOffRequests(of: held.spec?.task, earlier: EarlierRules(level: level))
        return task.container
    }

    /// The service `web`, with lookup 4.
    private static func service(_ image: String, digest: String) -> Service {
        var container = ContainerSpec()
        container.image = image
        container.lookup = 4
        var spec = ServiceSpec()
        spec.name = "web"
        spec.task = TaskSpec { $0.container = container }
        var service = Service()
        service.spec = spec
        service.imageDigest = digest
        return service
    }

    @Test func `an unchanged name is looked up only by always, and only if its tag may have moved`() throws {
        #expect(try deployed(.always, "app:1", .digest("new"))?.lookup == 5)
        #expect(try deployed(.always, "app:1", .unknown(""))?.lookup == 5)
        #expect(try deployed(.always, "app:1", .digest("old"))?.lookup == 4)
        #expect(try deployed(.always, "app:1", .refused(.rateLimit))?.lookup == 4)
        #expect(try deployed(.always, "app:1", .unknown(""), pin: "")?.lookup == 4)
        #expect(try deployed(.always, "app:1", .digest("new"), level: 7)?.lookup == 4)
        let kept = ContainerSpec { ($0.image, $0.lookup) = ("app:1", 4) }
        for mode in [nil, .changed, .never] as [ImageResolution.Mode?] {
            #expect(try deployed(mode, "app:1", .digest("new")) == kept)
        }
    }

    @Test func `a deploy keeps the digest of a tag that is not resolved, and warns`() throws {
        try expectKeptDigest(after: .away("no route"))
        try expectKeptDigest(after: .missingTag)
        try expectKeptDigest(after: .refused(.login))
    }

    private func expectKeptDigest(after outcome: TagLookup.Outcome) throws {
        let digest = "sha256:" + String(repeating: "9", count: 64)
        let pinned = [
            Self.service("app:1", digest: digest), Self.service("docker.io/library/app:1", digest: digest),
            Self.service("app:1@\(digest)", digest: ""),
        ]
        for held in pinned {
            for mode in [ImageResolution.Mode.always, .changed] {
                var resolution = ImageResolution(mode) { (_) throws(Failure) in outcome }
                var container = ContainerSpec { $0.image = "app:1" }
                try resolution.applyMode(to: &container, held: held)
                var task = TaskSpec { $0.container = container }
                task.keepOneOffRequests(of: held.spec?.task, earlier: .none)
                #expect(task == held.spec?.task)
                let isWarned = resolution.warnings.contains { $0.hasPrefix("service web keeps its digest") }
                #expect(isWarned == (mode == .always))
            }
        }
    }

    @Test func `a lookup after a rollback does not repeat the number of the release that was rolled back`() throws {
        var held = Self.service("app:1", digest: "old")
        held.meta = Meta { $0.specRevision = Index(70) }
        var resolution = ImageResolution(.always) { (_) throws(Failure) in .digest("new") }
        var container = ContainerSpec { $0.image = "app:1" }
        try resolution.applyMode(to: &container, held: held)
        #expect(container.lookup == 70)
    }

    @Test func `an update leaves a lookup to the nodes only if they may succeed and can fall back`() throws {
        let digest = "sha256:" + String(repeating: "9", count: 64)
        func updated(_ held: Service, _ outcome: TagLookup.Outcome) throws -> ContainerSpec {
            let pinned = try #require(PinnedTag(of: held, namedBy: "app:latest"))
            var container = ContainerSpec { $0.image = "app:latest" }
            _ = pinned.lookUpOrKeep(in: &container, after: outcome)
            return container
        }
        let resolved = Self.service("app", digest: digest)
        #expect(try updated(resolved, .away("no route")) == resolved.spec?.task?.container)
        #expect(try updated(resolved, .refused(.login)).lookup == 5)
        #expect(try updated(resolved, .refused(.login)).image == "app")
        let named = Self.service("app:latest@\(digest)", digest: "")
        #expect(try updated(named, .refused(.login)) == named.spec?.task?.container)
        #expect(try updated(named, .digest("new")).lookup == 5)
        #expect(try updated(named, .digest("new")).image == "app:latest")
    }

    @Test func `a registry is away only if it is silent or out of order`() {
        func outcome(_ send: @escaping (WebRequest) throws(Failure) -> WebResponse) -> TagLookup.Outcome {
            TagLookup(image: ImageName("r.test/app:2"), login: nil, send: send).resolveTag()
        }
        for said in ["curl: (7) Failed to connect", "curl: (6) Could not resolve host", "it took too long"] {
            let found = outcome { (_) throws(Failure) in throw Failure(.unavailable, said) }
            #expect(found == .away(said))
        }
        for said in ["curl: (60) SSL certificate problem", "curl: (35) wrong version number", "env: 'curl': No such"] {
            let found = outcome { (_) throws(Failure) in throw Failure(.unavailable, said) }
            #expect(found == .unknown(said))
        }
        let broken = outcome { (_) throws(Failure) in WebResponse(parsing: "HTTP/2 503\r\n\r\n".utf8) }
        #expect(broken == .away("the registry answers with status 503"))
    }

    @Test func `a new name is looked up by always and changed, and left unpinned by never`() throws {
        let modes: [ImageResolution.Mode?] = [.always, .changed, .never, nil]
        let specs = try modes.compactMap { try deployed($0, "app:2", .digest("new")) }
        #expect(specs.map(\.lookup) == [1, 1, 0, 0])
        #expect(specs.map(\.unpinned) == [false, false, true, false])
    }

    @Test(arguments: [true, false])
    func `a login is exchanged for a token, only over TLS`(hasUser: Bool) {
        let digest = "sha256:" + String(repeating: "9", count: 64)
        var responses = [
            "HTTP/2 401\r\nWww-Authenticate: Bearer scope=\"a,b\", realm=\"https://a.test/t\",service=r\r\n\r\n",
            "HTTP/2 200\r\n\r\n" + #"{"token":"t\"\noutput=x"}"#,
            "HTTP/1.1 307 Moved\r\n\r\nHTTP/2 200\r\ndocker-content-digest: \(digest)\r\n\r\n",
        ]
        var sent: [String] = []
        let login = RegistryLogin(server: "r.test", user: hasUser ? "ann" : nil, secret: "s3")
        let lookup = TagLookup(image: ImageName("r.test/team/app:2"), login: login) { (request) throws(Failure) in
            sent.append(Curl.configuration(of: request))
            return WebResponse(parsing: responses.removeFirst().utf8)
        }
        #expect(lookup.resolveTag() == .digest(digest))
        #expect(sent[0].hasPrefix("url = \"https://r.test/v2/team/app/manifests/2\"\nproto = \"=https\""))
        let query = hasUser ? "?service=r&scope=repository%3Ateam%2Fapp%3Apull" : ""
        #expect(sent[1].hasPrefix("url = \"https://a.test/t\(query)\"\nproto = \"=https\""))
        #expect(sent[1].contains(hasUser ? "ann:s3" : "refresh_token=s3"))
        #expect(sent[2] == sent[0] + #"oauth2-bearer = "t\"output=x""# + "\n")
    }
}
