import Foundation
import TestSupport
import TestTraits
import Testing

/// This version keeps the interface of each release, as `Tools/interface` has recorded it.
@Suite(.ownProcess) struct InterfaceTests {
    private static let releases = Repository.root.appending(path: "Tests/IntegrationTests/Releases")

    private func recordedText(_ release: String) throws -> String {
        try String(contentsOf: Self.releases.appending(path: "\(release)/interface.txt"), encoding: .utf8)
    }

    @Test(.enabled(if: isRoot, "daemons need root"))
    func `nothing that a release offered is dropped or changed`() throws {
        let ran = try run(Repository.root.appending(path: "Tools/interface").path, [productsFolder.path])
        try #require(ran.code == 0, "\(ran.errors)")
        // The promise begins with 0.2.0.
        for release in try FileManager.default.contentsOfDirectory(atPath: Self.releases.path)
        where release != "level-1" && release.compare("0.2.0", options: .numeric) != .orderedAscending {
            let broken = InterfaceRecord(try recordedText(release)).broken(by: InterfaceRecord(ran.output))
            #expect(broken.count == 0, "of \(release), this build lacks:\n\(broken.joined(separator: "\n"))")
        }
    }

    @Test(arguments: [
        ("command conclave secret usage", "command conclave secret use"),
        ("alias conclave secret ls: conclave secret list", ""),
        ("flag conclave secret ls --quiet: is also -q", "flag conclave secret ls --quiet: is also -Q"),
        ("flag conclave secret update --wait: takes no value", "flag conclave secret update --wait: takes a value"),
        ("exit conclave, a damaged backup: 9", "exit conclave, a damaged backup: 90"),
        ("exit conclave, a service update is paused: 1", "exit conclave, a service update is paused: 10"),
        ("json secret ls: .CurrentVersion number", "json secret ls: .CurrentVersion string"),
        ("table stack ls: NAME | SERVICES", "table stack ls: NAME | AGE | SERVICES"),
        ("table stack ls: NAME | SERVICES", "table stack ls: SERVICES | NAME"),
        ("table stack ls: NAME | SERVICES", "table stack ls: NAME | SERVICES UP"),
        ("table stack ls: NAME | SERVICES", "table stack ls: NAME"),
        ("metric conclave_node_ready: gauge {id,node}", "metric conclave_node_ready: gauge {id,name}"),
        ("metric conclave_requests_total: counter {}", "metric conclave_requests_total: gauge {}"),
        ("route GET /healthz: 200 text/plain", "route GET /healthz: 404 text/plain"),
        ("name Model.Heartbeat.applied: var applied: UInt64", "name Model.Heartbeat.applied: var applied: UInt32"),
    ])
    func `a dropped or changed line is found`(recorded: String, changed: String) throws {
        let text = try recordedText("0.2.0")
        let later = InterfaceRecord(text.replacingOccurrences(of: recorded + "\n", with: changed + "\n"))
        #expect(InterfaceRecord(text).broken(by: later) == [recorded])
    }

    @Test func `new lines and new last columns break nothing`() {
        let later = InterfaceRecord("command conclave new\ncommand conclave ps\ntable ps: ID | NAME | AGE\n")
        #expect(InterfaceRecord("command conclave ps\ntable ps: ID | NAME\n").broken(by: later).isEmpty)
    }
}
