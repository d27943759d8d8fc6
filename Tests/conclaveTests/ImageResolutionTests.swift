import DockerJSON
import Model
import Registries
import Testing
import Wire

@testable import conclave

@Suite struct ImageResolutionTests {
    /// The spec that a cluster at `level` stores, for a service that had `app:1` with the digest `pin` and lookup 4.
    private func deployed(
        _ mode: ImageResolution.Mode?, _ image: String, _ outcome: TagLookup.Outcome, pin: String = "old",
        level: UInt32 = FeatureLevel.returns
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
        task.keepOneOffRequests(of: held.spec?.task, level: level)
        return task.container
    }

    @Test func `an unchanged name is looked up only by always, and only if its tag may have moved`() throws {
        #expect(try deployed(.always, "app:1", .digest("new"))?.lookup == 5)
        #expect(try deployed(.always, "app:1", .unknown(""))?.lookup == 5)
        #expect(try deployed(.always, "app:1", .digest("old"))?.lookup == 4)
        #expect(try deployed(.always, "app:1", .refused(.rateLimit))?.lookup == 4)
        #expect(try deployed(.always, "app:1", .unknown(""), pin: "")?.lookup == 4)
        #expect(try deployed(.always, "app:1", .digest("new"), level: FeatureLevel.networks)?.lookup == 4)
        let kept = ContainerSpec { ($0.image, $0.lookup) = ("app:1", 4) }
        for mode in [nil, .changed, .never] as [ImageResolution.Mode?] {
            #expect(try deployed(mode, "app:1", .digest("new")) == kept)
        }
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
        let lookup = TagLookup(image: ImageName("r.test/team/app:2"), login: login) { (options) throws(Failure) in
            sent.append(TagLookup.configuration(options))
            return RegistryResponse(parsing: responses.removeFirst())
        }
        #expect(lookup.resolveTag() == .digest(digest))
        #expect(sent[0].hasPrefix("url = \"https://r.test/v2/team/app/manifests/2\"\nproto = \"=https\""))
        #expect(sent[1].hasPrefix("url = \"https://a.test/t\"\nproto = \"=https\""))
        #expect(sent[1].contains(hasUser ? "ann:s3" : "refresh_token=s3"))
        #expect(sent[2] == sent[0] + #"oauth2-bearer = "t\"output=x""# + "\n")
    }
}
