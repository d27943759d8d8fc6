import Foundation
import TestTraits
import Testing

/// Managers that leave: the membership afterwards, and cases in which leaving would end the cluster.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct LeavingTests {
    @Test func `a manager that leaves hands over and is no longer counted, and the last one needs force`() throws {
        let cluster = try TestCluster("leaving")
        defer { cluster.tearDown() }
        var nodes = ["m1", "m2", "m3"]
        try cluster.form(managers: nodes)
        try cluster.must("m1", "secret", "create", "kept", "-", input: "v")

        // The leader first, then a follower: if a departed manager still counted, the last one would have no majority.
        for leavesAsLeader in [true, false] {
            let leader = try #require(try cluster.leader(nodes[0]))
            let leaving = try #require(nodes.first { ($0 == leader) == leavesAsLeader })
            try cluster.must(leaving, "swarm", "leave")
            nodes.removeAll { $0 == leaving }
            try cluster.must(nodes[0], "secret", "create", "after-\(nodes.count)", "-", input: "v")
            let status = try cluster.must(nodes[0], "status")
            #expect(status.contains("of \(nodes.count) managers"), "\(status)")
            let left = try cluster.conclave(leaving, "secret", "ls")
            #expect(left.code == 4, "\(left.all)")
            // The manager's row stays until it is removed, like that of a worker that is down.
            let rows = try cluster.must(
                nodes[0], "node", "ls", "--format", "{{.Hostname}} [{{.ManagerStatus}}]")
            #expect(rows.contains("\(leaving) []"), "\(rows)")
        }

        let last = nodes[0]
        let refused = try cluster.conclave(last, "swarm", "leave")
        #expect(refused.code == 5, "\(refused.all)")
        #expect(refused.errors.contains("Removing the last manager erases all current state of the swarm"))
        try cluster.must(last, "secret", "inspect", "kept")
        try cluster.must(last, "swarm", "leave", "--force")
        #expect(try cluster.conclave(last, "secret", "ls").code == 4)
    }

    @Test func `a removed node says so, serves nothing, and knows no valid token`() throws {
        let cluster = try TestCluster("removed")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"], workers: ["w1"])
        let token = try cluster.must("m3", "swarm", "join-token", "-q", "worker")
        let key = try cluster.must("m1", "backup", "keygen", cluster.base.path + "/key")
        try cluster.must("m1", "node", "rm", "--force", "m3", "w1")
        for node in ["m3", "w1"] {
            try cluster.waitUntil("\(node) knows") { try cluster.status(node, "{{.State}}").contains("was removed") }
        }
        cluster.stop("m3")
        try cluster.start("m3")
        for command in ["status", "swarm join-token worker", "backup create --to \(key) \(cluster.base.path)/backup"] {
            let refused = try cluster.ask("--stale " + command, on: "m3")
            #expect(
                refused.code == 6 && refused.errors.contains("was removed") && !refused.all.contains("--peer"),
                "\(refused.all)")
        }
        try cluster.must("m3", "swarm", "leave")
        let late = try cluster.conclave("m3", "swarm", "join", "--token", token, cluster.address("m1"))
        #expect(late.errors.contains("the join token was rotated"), "\(late.all)")
        try cluster.join("m3", as: "worker", through: "m1")
    }

    @Test func `a manager that the others could not dial does not join`() throws {
        let cluster = try TestCluster("unreachable")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        try cluster.start("m2")
        let token = try cluster.must("m1", "swarm", "join-token", "-q", "manager")
        let refused = try cluster.conclave(
            "m2", "swarm", "join", "--token", token, "--advertise-addr", "127.0.0.1:1", cluster.address("m1"))
        #expect(refused.code != 0, "\(refused.all)")
        #expect(refused.errors.contains("can't reach the new manager at 127.0.0.1:1"), "\(refused.all)")
        #expect(try cluster.must("m1", "node", "ls", "--format", "{{.Hostname}}") == "m1")
        try cluster.must("m2", "swarm", "join", "--token", token, cluster.address("m1"))
    }

    @Test func `a manager whose majority is gone stays, unless it is forced`() throws {
        let cluster = try TestCluster("stuck")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"])
        cluster.kill("m2")
        cluster.kill("m3")
        let refused = try cluster.conclave("m1", "swarm", "leave")
        #expect(refused.code == 5, "\(refused.all)")
        #expect(refused.errors.contains("--force"), "\(refused.all)")
        try cluster.must("m1", "swarm", "leave", "--force")
        #expect(try cluster.conclave("m1", "secret", "ls").code == 4)
    }

    @Test func `a node that was down while the managers were replaced finds the new ones`() throws {
        let cluster = try TestCluster("replaced")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"], workers: ["w1"])
        cluster.stop("w1")
        cluster.stop("m1")
        for node in ["m4", "m5"] { try cluster.join(node, as: "manager", through: "m2") }
        try cluster.waitUntil("the new managers vote") {
            try cluster.status("m2", "{{range .Members}}{{.Voter}},{{end}}") == "true,true,true,true,true,"
        }
        // m1 knows the address of no manager that is left, and lacks the link keys that replace the leavers'.
        for node in ["m2", "m3"] { try cluster.must(node, "swarm", "leave") }
        try cluster.must("m4", "swarm", "rotate-keys", "--link")
        try cluster.must("m4", "secret", "create", "later", "-", input: "v")
        try cluster.start("m1")
        let isThere = try eventually(within: 30) {
            try cluster.conclave("m1", "secret", "inspect", "later").code == 0
        }
        #expect(isThere, "\(cluster.log("m1"))")

        try replace("m1", through: "m4", in: cluster)
        try cluster.start("w1")
        let isBack = try eventually(within: 60) {
            try cluster.must("m1", "node", "ls", "--format", "{{.Hostname}} {{.Status}}").contains("w1 Ready")
        }
        #expect(isBack, "\(cluster.log("w1"))")
    }

    @Test func `a cluster's first manager that starts from an early copy of its state does not take over`() throws {
        let cluster = try TestCluster("founder")
        defer { cluster.tearDown() }
        try cluster.start("m1")
        try cluster.must("m1", "swarm", "init")
        cluster.stop("m1")
        let state = cluster.folder("m1").appending(path: "state")
        let copy = cluster.folder("m1").appending(path: "copy")
        try FileManager.default.copyItem(at: state, to: copy)
        try cluster.start("m1")
        let token = try cluster.must("m1", "swarm", "join-token", "-q", "manager")
        for node in ["m2", "m3"] {
            try cluster.start(node)
            try cluster.must(node, "swarm", "join", "--token", token, cluster.address("m1"))
        }
        let areVoters = try eventually(within: 30) {
            let voters = try cluster.conclave("m2", "status", "--format", "{{range .Members}}{{.Voter}} {{end}}")
            return voters.output.components(separatedBy: "true").count - 1 == 3
        }
        #expect(areVoters, "\(cluster.log("m2"))")
        cluster.stop("m1")
        try cluster.must("m2", "secret", "create", "later", "-", input: "v")
        try FileManager.default.removeItem(at: state)
        try FileManager.default.moveItem(at: copy, to: state)
        // The copy has a single member, so m1 leads at once; it may hear of the others before any client's request.
        try? cluster.start("m1")
        let isKnown = try eventually(within: 30) {
            try !cluster.isAlive("m1") || cluster.conclave("m1", "secret", "inspect", "later").code == 0
        }
        #expect(isKnown, "\(cluster.log("m1"))\n\(cluster.log("m2"))")
        try cluster.must("m2", "secret", "inspect", "later")
        #expect(cluster.isAlive("m2") && cluster.isAlive("m3"))
    }

    /// Replaces a manager with a new node on the same host and address.
    private func replace(_ manager: String, through other: String, in cluster: TestCluster) throws {
        try cluster.must(manager, "swarm", "leave")
        let token = try cluster.must(other, "swarm", "join-token", "-q", "manager")
        try cluster.must(manager, "swarm", "join", "--token", token, cluster.address(other))
        let isVoter = try eventually(within: 30) {
            let voters = try cluster.conclave(other, "status", "--format", "{{range .Members}}{{.Voter}} {{end}}")
            return voters.output.components(separatedBy: "true").count - 1 == 3
        }
        #expect(isVoter, "\(cluster.log(other))")
    }
}
