import Foundation
import TestSupport
import Testing

/// Every command of the README and of the pages for newcomers, run as it is printed.
@Suite(.serialized, .enabled(if: isRoot, "hosts need root"))
struct PagesTests {
    private static let manual = "Sources/Manual.docc"

    @Test func `the README's main job works on two hosts, with the join command pasted`() throws {
        let hosts = try WholeHosts(2)
        defer { hosts.tearDown() }
        let page = try Page("README.md")
        #expect(page.steps.count > 10)
        try page.follow(on: hosts)
    }

    @Test(arguments: ["Applications", "HostPrograms", "Rotation", "Scripts"])
    func `a page works from top to bottom`(name: String) throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        let page = try Page("\(Self.manual)/\(name).md")
        #expect(page.steps.count > 10)
        try page.follow(on: hosts)
    }

    @Test(.enabled(if: RealEngine.canRun, "Docker is needed"))
    func `a stack moves over from a real Swarm`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        defer {
            _ = try? hosts.run(
                1, "conclave swarm leave -f; docker swarm leave -f; \(hosts.tools(1))/engine stop ~/engine")
        }
        try hosts.must(
            1, "\(hosts.tools(1))/engine start swarm ~/engine && ln -s ~/engine/engine.sock /run/docker.sock")
        // Conclave recognises an engine's bridge by its default name, which this bridge does not have.
        try hosts.must(1, "docker tag centos busybox && ip -4 address flush label 'cce*'")
        let page = try Page("\(Self.manual)/FromSwarm.md")
        #expect(page.steps.count > 10)
        try page.follow(on: hosts)
    }

    @Test func `a page that differs from the real output is caught`() {
        #expect(Page.matches("ab12  web.1   host1 ", "… web.1 host1"))
        #expect(!Page.matches("ab12 web.12 host1", "… web.1 host1"))
        #expect(!Page.matches("hello again", "hello"))
    }

    @Test func `every link between pages leads to a file`() throws {
        let names = try FileManager.default.contentsOfDirectory(
            atPath: Repository.root.appending(path: Self.manual).path)
        var checked = 0
        for path in ["README.md"] + names.map({ "\(Self.manual)/\($0)" }) {
            let page = Repository.root.appending(path: path)
            for link in try String(contentsOf: page, encoding: .utf8).matches(of: /\]\(([^):#]+)(?:#[^)]*)?\)/) {
                let target = page.deletingLastPathComponent().appending(path: link.1).standardized
                #expect(FileManager.default.fileExists(atPath: target.path), "\(path): \(link.1)")
                checked += 1
            }
        }
        #expect(checked > 0)
    }
}
