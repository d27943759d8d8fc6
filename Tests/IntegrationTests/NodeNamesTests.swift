import Foundation
import TestTraits
import Testing

@Suite(.ownProcess, .enabled(if: isRoot, "daemons need root"))
struct NodeNamesTests {
    @Test func `a second worker with the same name joins only once the first one's row is removed`() throws {
        let cluster = try TestCluster("names")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        let token = try cluster.must("m1", "swarm", "join-token", "-q", "worker")
        let join = ["swarm", "join", "--token", token, cluster.address("m1")]
        let hosts = ["db1", "DB1"]
        for host in hosts { try cluster.start(host) }
        let program = productsFolder.appending(path: "conclave").path
        let joins = try hosts.map { try Running(program, ["--host", "unix://\(cluster.socket($0))"] + join) }
        let codes = joins.map { $0.wait().code }
        try #require(codes.sorted() == [0, 5])
        let (first, second) = codes[0] == 0 ? (hosts[0], hosts[1]) : (hosts[1], hosts[0])

        try cluster.must(first, "swarm", "leave")
        let id = try cluster.must("m1", "node", "inspect", "--format", "{{.ID}}", "db1")
        let refused = try cluster.conclave(second, arguments: join)
        #expect(refused.code == 5 && refused.errors.contains("conclave node rm --force \(id)"), "\(refused.all)")
        try cluster.must("m1", "node", "rm", "--force", id)
        #expect(try cluster.conclave(second, arguments: join).code == 0)
    }
}
