import Foundation
import TestTraits
import Testing

@Suite(.ownProcess, .enabled(if: isRoot, "daemons need root"))
struct LongListsTests {
    @Test func `lists larger than a message are answered by leader and follower`() throws {
        let cluster = try TestCluster("pages")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2"])
        let ballast = "ballast=" + String(repeating: "x", count: 60_000)
        let secrets = (1...40).map { "s\($0)" }
        for name in secrets { try cluster.must("m1", "secret", "create", "--label", ballast, name, "-", input: "v") }
        try cluster.must(
            "m1", "service", "create", "--detach", "--name", "web", "--replicas", "40", "--env", ballast, "--label",
            "conclave.stack.namespace=shop", "--constraint", "node.labels.no==where", "--process", "--", "/bin/true")
        let arePlanned = try eventually { try cluster.conclave("m1", "service", "ps", "-q", "web").lines.count == 40 }
        try #require(arePlanned)
        for node in ["m1", "m2"] {
            #expect(try cluster.conclave(node, "secret", "ls", "--format", "{{.Name}}").lines == secrets)
            let tasks = try cluster.conclave(node, "stack", "ps", "--format", "{{.Name}}", "shop")
            #expect(tasks.lines == (1...40).map { "web.\($0)" }, "\(tasks.errors)")
        }
    }
}
