import Foundation
import TestTraits
import Testing

/// Joins that are slow or cut short.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct JoiningTests {
    @Test func `a manager whose disk takes a second for each sync joins, and the command shows progress`() throws {
        let cluster = try TestCluster("slow-join")
        defer { cluster.tearDown() }
        let disks = try Preload.slowDisks(for: cluster)
        try cluster.form(managers: ["m1"])
        try cluster.start("m2")
        let token = try cluster.must("m1", "swarm", "join-token", "-q", "manager")
        try disks.store(1000, for: "m2")
        let joined = try cluster.conclave("m2", "swarm", "join", "--token", token, cluster.address("m1"))
        try disks.store(0, for: "m2")
        #expect(joined.code == 0 && joined.errors.contains("its disk may be slow"), "\(joined.all)")
        try cluster.waitVoters(["m1", "m2"])
    }

    @Test func `a host that was killed while it joined goes on with its row, which no other host gets`() throws {
        let cluster = try TestCluster("cut-join")
        defer { cluster.tearDown() }
        let crashes = try Preload.crashes(for: cluster)
        try cluster.form(managers: ["m1"])
        try cluster.start("other")
        let standing = try cluster.must("m1", "swarm", "join-token", "-q", "worker")
        for (node, role) in [("w1", "worker"), ("m2", "manager")] {
            try cluster.start(node)
            let token = try cluster.must("m1", "swarm", "join-token", "-q", "--uses", "1", role)
            let join = ["swarm", "join", "--token", token, cluster.address("m1")]
            // The first rename is that of the check for space, the second that of the keyring.
            try crashes.store(2, for: node)
            #expect(try cluster.conclave(node, arguments: join).code != 0)
            _ = try cluster.end(node)
            let id = try cluster.must("m1", "node", "inspect", "--format", "{{.ID}}", node)
            let refused = try cluster.conclave(
                "other", "swarm", "join", "--name", node, "--advertise-addr", cluster.address(node), "--token",
                standing, cluster.address("m1"))
            #expect(refused.errors.contains("already has a node named"), "\(refused.all)")

            try cluster.start(node)
            try cluster.must(node, arguments: join)
            try cluster.waitReady("m1", [node])
            #expect(try cluster.must("m1", "node", "inspect", "--format", "{{.ID}}", node) == id)
            #expect(!cluster.stateFiles(node).contains("joining"))
        }
        try cluster.waitVoters(["m1", "m2"])
    }
}
