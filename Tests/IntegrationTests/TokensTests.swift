import Foundation
import TestTraits
import Testing

/// Join tokens: each reason for a refusal, and approval.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct TokensTests {
    @Test func `each refusal of a token says which it was`() throws {
        let cluster = try TestCluster("tokens")
        defer { cluster.tearDown() }
        let clocks = try ShiftedClocks(cluster)
        try cluster.form(managers: ["m1", "m2"])
        for node in ["w1", "w2", "foreign"] { try cluster.start(node) }
        func token(_ options: String...) throws -> String {
            try cluster.must("m1", arguments: ["swarm", "join-token", "-q"] + options + ["worker"])
        }
        func expectRefusal(_ token: String, _ words: String, sourceLocation: SourceLocation = #_sourceLocation) throws {
            // Both the leader and a follower must know the reason.
            for manager in ["m1", "m2"] {
                let refused = try cluster.conclave("w2", "swarm", "join", "--token", token, cluster.address(manager))
                #expect(
                    refused.code == 4 && refused.errors.contains(words), "\(refused.all)",
                    sourceLocation: sourceLocation)
            }
        }

        try cluster.must("foreign", "swarm", "init")
        try expectRefusal(cluster.must("foreign", "swarm", "join-token", "-q", "worker"), "A valid join token")

        let (standing, limited) = (try token(), try token("--uses", "5"))
        let rotated = try token("--rotate")
        for old in [standing, limited] { try expectRefusal(old, "the join token was rotated") }

        let single = try token("--uses", "1")
        try cluster.must("w1", "swarm", "join", "--token", single, cluster.address("m2"))
        try expectRefusal(single, "the join token is spent")

        let brief = try token("--expires", "2m")
        try clocks.advance(seconds: 180)
        try expectRefusal(brief, "the join token has expired")

        for (days, direction) in [(30, "ahead of"), (-30, "behind")] {
            try clocks.skew("w2", days: Int64(days))
            try expectRefusal(rotated, "days \(direction) the clock of the manager")
            try cluster.waitUntil("the manager logs the joiner's clock") {
                cluster.log("m1").contains("days \(direction) the clock of this one")
            }
        }
        try clocks.skew("w2", days: 0)

        try cluster.must("m1", "swarm", "ca", "--rotate", "-q")
        try expectRefusal(rotated, "the join token was rotated")
        #expect(try cluster.must("m1", "node", "ls", "--format", "{{.Hostname}}") == "m1\nm2\nw1")
        try cluster.must("w2", "swarm", "join", "--token", token("--expires", "1h"), cluster.address("m2"))
    }

    @Test func `nodes with a token that needs approval get nothing until they are approved`() throws {
        let cluster = try TestCluster("approval")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        for (node, role) in [("w1", "worker"), ("m2", "manager"), ("stranger", "worker")] {
            try cluster.start(node)
            let token = try cluster.must("m1", "swarm", "join-token", "-q", "--approve", role)
            let said = try cluster.must(node, "swarm", "join", "--token", token, cluster.address("m1"))
            #expect(said.contains("waits for approval"), "\(said)")
            #expect(!cluster.stateFiles(node).contains("keyring"))
        }
        let pending = try cluster.must(
            "m1", "node", "ls", "--filter", "membership=pending", "--format", "{{.Hostname}} {{.Status}}")
        #expect(pending == "m2 Pending\nstranger Pending\nw1 Pending")
        try cluster.waitVoters(["m1"])

        // The requests outlast the manager that took them.
        cluster.kill("m1")
        try cluster.start("m1")
        try cluster.must("m1", "node", "approve", "w1", "m2")
        try cluster.waitReady("m1", ["w1", "m2"])
        try cluster.waitVoters(["m1", "m2"])

        try cluster.must("m1", "node", "rm", "stranger")
        try cluster.waitUntil("the stranger gives up") {
            try !cluster.conclave("stranger", "status").output.contains("waiting for approval")
        }
        #expect(try cluster.status("stranger", "{{.Role}}") == "none")
        #expect(try cluster.must("m1", "node", "ls", "--format", "{{.Hostname}}") == "m1\nm2\nw1")
    }
}
