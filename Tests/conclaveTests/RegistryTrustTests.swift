import CurlProgram
import DockerJSON
import HTTP
import Model
import Testing
import Text

@testable import Registries

@Suite struct RegistryTrustTests {
    private static let digest = "sha256:" + String(repeating: "9", count: 64)

    /// Looks a tag up at a registry that wants a login, and answers only the requests whose options have `needed`.
    private func ask(_ image: String, _ trust: RegistryTrust, needing needed: String) -> (works: Bool, sent: [String]) {
        var sent: [String] = []
        let login = RegistryLogin(server: "", user: "ann", secret: "s3")
        let lookup = TagLookup(image: ImageName(image), login: login, trust: trust) { (request) throws(Failure) in
            let text = Curl.configuration(of: request)
            sent.append(text)
            guard text.contains(needed) else { throw Failure(.unavailable, "curl: (60) SSL certificate problem") }
            let head = text.contains("ann:s3") ? "200\r\ndocker-content-digest: \(Self.digest)" : "401"
            var response = WebResponse(parsing: "HTTP/2 \(head)\r\n\r\n".utf8)
            if text.contains("remote_ip") { response.address = "10.1.2.3" }
            return response
        }
        let works = lookup.resolveTag() == .digest(Self.digest)
        return (works, sent)
    }

    @Test func `the files of both engines are found, and each authority is tried`() {
        let folders = [
            "/etc/docker/certs.d/r.test:5000": ["a.crt", "own.cert", "own.key", "lone.cert", "notes.txt"],
            "/home/ann/.config/containers/certs.d/r.test:5000": ["b.crt"],
        ]
        let found = RegistryCertificates(of: "r.test:5000", home: "/home/ann") { folders[$0] ?? [] }
        #expect(found.authorities.count == 2 && found.clients.map(\.key) == ["/etc/docker/certs.d/r.test:5000/own.key"])
        let (works, sent) = ask("r.test:5000/app", RegistryTrust(certificates: found), needing: "b.crt")
        #expect(works && sent.allSatisfy { $0.contains(#"cert = "/etc/docker/certs.d/r.test\\:5000/own.cert""#) })
        #expect(RegistryCertificates(of: "..", home: nil) { _ in ["a.crt"] } == RegistryCertificates())
    }

    @Test(
        arguments: [
            ("r.test:5000/app", "r.test:5000", true), ("r.test:5000/app", "r.test", false),
            ("r.test.example/app", "r.test", false), ("r.test/team/app", "r.test/team", true),
            ("r.test/teams/app", "r.test/team", false), ("a.r.test:1/app", "*.r.test", true),
            ("our.test/app", "*.r.test", false), ("10.1.2.3:5000/app", "10.1.0.0/16", true),
            ("10.2.2.3:5000/app", "10.1.0.0/16", false), ("r.test/app", "10.1.0.0/16", true),
            ("r.test/app", "127.0.0.0/8", false),
        ], ["insecure\n", "http://"])
    func `a login goes unprotected only to an insecure registry`(_ row: (String, String, Bool), needed: String) {
        let (image, listed, isInsecure) = row
        let (works, sent) = ask(image, RegistryTrust { [listed] }, needing: needed)
        #expect(works == isInsecure && sent.contains { $0.contains("ann:s3") } == isInsecure)
    }

    @Test func `an engine's insecure registries are read from its settings`() {
        let indexes: JSON = ["a.test": ["Secure": true], "b.test:5000": ["Secure": false], "c d": ["Secure": false]]
        let info: JSON = ["RegistryConfig": ["IndexConfigs": indexes, "InsecureRegistryCIDRs": ["10.0.0.0/8"]]]
        #expect(EngineInfo(dockerJSON: info).insecureRegistries == ["b.test:5000", "10.0.0.0/8"])
    }
}
