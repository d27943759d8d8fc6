import Foundation
import TestTraits
import Testing

/// The answers that a client gets from a manager whose disk is full.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "mounts need root"))
struct FullManagerTests {
    private func mountDisk(of node: String, megabytes: Int, in cluster: TestCluster) throws {
        try cluster.shell("mkdir -p \(node)/state; mount -t tmpfs -o size=\(megabytes)m,mode=700 state \(node)/state")
    }

    @Test func `a change that waits for the disk is answered in time, with an unknown outcome`() throws {
        let cluster = try TestCluster("full-leader")
        defer { cluster.tearDown() }
        try mountDisk(of: "m1", megabytes: 60, in: cluster)
        try cluster.form(managers: ["m1"])
        try cluster.fillDisk(of: "m1")
        let value = String(repeating: "v", count: 500_000)
        var (count, last) = (0, Finished(code: 0, output: "", errors: ""))
        while last.code == 0, count < 200 {
            count += 1
            last = try cluster.conclave("m1", "--timeout=5s", "secret", "create", "s\(count)", "-", input: value)
        }
        #expect(last.errors.contains("it is not known") && last.errors.contains("disk is full"), "\(last.all)")
        try cluster.shell("rm m1/state/fill")
        #expect(try eventually { try cluster.conclave("m1", "secret", "inspect", "s\(count)").code == 0 })
    }

    @Test func `a rotation and a new leader name the full disk that they wait for`() throws {
        let cluster = try TestCluster("full-follower")
        defer { cluster.tearDown() }
        try mountDisk(of: "m3", megabytes: 60, in: cluster)
        try cluster.form(managers: ["m1", "m2", "m3"])
        try cluster.fillDisk(of: "m3")
        func expectNamed(by command: String, on node: String) throws {
            try cluster.waitUntil("\(command) on \(node) names the disk") {
                let failed = try cluster.ask("--timeout=2s " + command, on: node)
                return failed.code != 0 && failed.errors.contains("the disk is full on m3")
            }
        }
        try expectNamed(by: "swarm rotate-keys -q", on: "m1")

        // A rotation compacts the others' logs, so m3 will need a snapshot, for which it has no space.
        cluster.stop("m3")
        try cluster.must("m1", "secret", "create", "missed", "-", input: String(repeating: "v", count: 500_000))
        try cluster.must("m1", "swarm", "rotate-keys", "--log")
        // A running manager would still have the entries in its memory.
        for node in ["m1", "m2"] { cluster.kill(node) }
        try cluster.start("m3")
        try cluster.fillDisk(of: "m3")
        try cluster.start("m2")
        for node in ["m2", "m3"] {
            for command in ["secret ls", "node update --label-add a=b m1"] { try expectNamed(by: command, on: node) }
        }
        try cluster.shell("rm m3/state/fill")
        try cluster.waitUntil("no disk is full") {
            try cluster.status("m2", "{{range .Members}}{{.Full}},{{end}}") == "false,false,false,"
        }
    }

    @Test func `a manager without room for a log is not added to the node table`() throws {
        let cluster = try TestCluster("full-joiner")
        defer { cluster.tearDown() }
        try mountDisk(of: "m2", megabytes: 2, in: cluster)
        try cluster.form(managers: ["m1"])
        try cluster.start("m2")
        let token = try cluster.must("m1", "swarm", "join-token", "-q", "manager")
        let refused = try cluster.conclave("m2", "swarm", "join", "--token", token, cluster.address("m1"))
        #expect(refused.errors.contains("No space left"), "\(refused.all)")
        #expect(try cluster.must("m1", "node", "ls", "--format", "{{.Hostname}}") == "m1")
    }
}
