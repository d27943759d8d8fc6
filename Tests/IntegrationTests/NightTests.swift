import Foundation
import TestTraits
import Testing

/// What the logs and the audit trail tell, and what clients see of a daemon that restarts or reloads.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct NightTests {
    @Test func `a follower's log tells the night, and the audit trail outlives a restart of all managers`() throws {
        let (cluster, canary) = (try TestCluster("night"), Canary())
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"], workers: ["w1"])
        func waitTold(_ node: String, _ lines: String...) throws {
            try cluster.waitUntil("\(node) tells \(lines)") { lines.allSatisfy(cluster.log(node).contains) }
        }
        let value = canary.value(bytes: 40).base64EncodedString()
        try cluster.must("m3", "secret", "create", "db", "-", input: value)
        try cluster.must(
            "m1", "service", "create", "--name", "web", "--secret", "db", "--constraint", "node.hostname==m1",
            "--process", "--", "sleep", "1000")
        try cluster.must(
            "m1", "service", "create", "-d", "--name", "sick", "--secret", "db", "--health-cmd",
            "rev /run/secrets/db; exit 3", "--health-interval", "100ms",
            "--health-retries", "1", "--restart-condition", "none", "--process", "--", "sleep", "1000")
        try waitTold("m2", "task sick.1 failed", "unhealthy: exit code 3")
        try cluster.must("m1", "service", "rm", "sick")
        try cluster.must("m3", "secret", "update", "--wait", "--monitor", "0s", "db", "-", input: "new")
        try cluster.must("m3", "exec", "web.1", "true", value)
        try cluster.must("m3", "exec", "web.1", String(repeating: "/", count: 2000) + "bin/echo")
        cluster.kill("w1")
        try waitTold(
            "m2", "node m3 joined with a token", "secret db was created  action=secret.create by=uid:0@m3",
            "secret db was updated", "rollout db is complete", "warning  node w1 is down")
        try cluster.start("w1")
        try cluster.start("w2")
        let token = try cluster.must("m1", "swarm", "join-token", "-q", "worker")
        try cluster.must("m1", "swarm", "join-token", "--rotate", "worker")
        #expect(try cluster.conclave("w2", "swarm", "join", "--token", token, cluster.address("m1")).code != 0)
        try waitTold(try #require(try cluster.leader("m1")), "a join was refused", "the join token was rotated")

        let file = cluster.base.path + "/audit.jsonl"
        let exported = try cluster.must("m2", "audit") + "\n"
        #expect(exported.contains(#""Actor":"uid:0@m3","Action":"task.exec","Name":"web.1","Detail":"true""#))
        #expect(exported.contains("//bin/echo"))
        for since in ["7d", "2020-01-01"] {
            #expect(try cluster.must("m2", "audit", "--since", since) + "\n" == exported)
        }
        for node in ["m1", "m3"] { cluster.kill(node) }
        try waitTold("m2", "manager m1 is unreachable", "error    the cluster has no leader")
        for node in ["m1", "m3"] { try cluster.start(node) }
        try waitTold("m2", "manager m1 is reachable again")
        cluster.stop("m2")
        try cluster.start("m2")
        try cluster.waitVoters(["m1", "m2", "m3"])
        #expect(cluster.log("m2").ranges(of: "secret db was created").count == 1)
        for text in [exported, cluster.log("m1"), cluster.log("m2")] {
            #expect(!text.contains(value) && !text.contains(String(value.reversed())))
        }

        #expect(try cluster.must("m3", "audit", "verify").contains("held by 3 of 3 managers"))
        let lines = exported.split(separator: "\n").map { $0 + "\n" }
        for (text, code) in [
            (exported, 0), (exported.replacing("uid:0@m3", with: "uid:1@m3"), 9), (lines.dropLast().joined(), 9),
            ((lines[..<2] + lines[3...]).joined(), 9),
        ] {
            try text.write(toFile: file, atomically: false, encoding: .utf8)
            #expect(try cluster.conclave("m1", "audit", "verify", file).code == code)
        }
    }

    @Test func `a leader that stops hands over, and its clients and followers of the audit trail lose nothing`() throws
    {
        let cluster = try TestCluster("restart")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"], options: ["--autolock"])
        try cluster.waitLockStored()
        let (program, leader) = (productsFolder.path + "/conclave", try #require(try cluster.leader("m1")))
        let other = leader == "m1" ? "m2" : "m1"
        let follower = try Running(program, ["--host", cluster.socket(leader), "audit", "--follow"])
        defer { kill(follower.pid, SIGKILL) }
        try cluster.waitUntil("the export has begun") { !follower.output.isEmpty }

        cluster.stop(leader)
        #expect(cluster.log(leader).contains("handing over leadership: this manager is stopping"))
        #expect(try cluster.conclave(leader, "status").code == 6)
        let waiting = try Running(
            program, ["--host", cluster.socket(leader), "secret", "create", "waited", "-"], input: Data([1]))
        let both = ["--host", cluster.socket(leader) + "," + cluster.socket(other)]
        #expect(try run(program, both + ["secret", "create", "next", "-"], input: Data([1])).code == 0)
        #expect(try run(program, both + ["swarm", "leave", "--force"]).code == 2)
        try cluster.start(leader)
        let waited = waiting.wait()
        #expect(waited.code == 0, "\(waited.all)")
        try cluster.waitUntil("the export has every record once") {
            try follower.output == cluster.must(other, "audit") + "\n"
        }
    }

    @Test func `a client waits while a locked manager asks its peers, but not once they are down`() throws {
        let cluster = try TestCluster("asking")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"], options: ["--autolock"])
        try cluster.waitLockStored()
        let asking = "why: this manager is asking the other managers to unlock it"
        // A kill leaves no mark of a stop, so only the daemon's answer can make the client wait.
        cluster.kill("m3")
        let waiting: Running
        do {
            for node in ["m1", "m2"] { cluster.signal(node, SIGSTOP) }
            defer { for node in ["m1", "m2"] { cluster.signal(node, SIGCONT) } }
            try cluster.start("m3")
            waiting = try Running(productsFolder.path + "/conclave", ["--host", cluster.socket("m3"), "secret", "ls"])
            let hasty = try cluster.conclave("m3", "--timeout", "1s", "secret", "ls")
            #expect(hasty.code == 7 && hasty.errors.contains(asking), "\(hasty.all)")
            #expect(waiting.isRunning)
        }
        let waited = waiting.wait()
        #expect(waited.code == 0, "\(waited.all)")

        cluster.cutPower()
        try cluster.start("m3")
        let refused = try cluster.conclave("m3", "--timeout", "10s", "secret", "ls")
        #expect(refused.code == 7 && !refused.errors.contains(asking), "\(refused.all)")
    }

    @Test func `a request whose answer was lost is sent again, and made once`() throws {
        let cluster = try TestCluster("resend")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        // Passes a request on, and hangs up when the reply comes.
        let script = """
            import select, socket, sys
            relay = socket.create_server(sys.argv[1], family=socket.AF_UNIX); print("up", flush=True)
            client, daemon = relay.accept()[0], socket.socket(socket.AF_UNIX); daemon.connect(sys.argv[2]); client.sendall(daemon.recv(999))
            while client in select.select([client, daemon], [], [])[0]: daemon.sendall(client.recv(9999))
            """
        let relay = try Running("/usr/bin/python3", ["-c", script, cluster.base.path + "/relay", cluster.socket("m1")])
        try cluster.waitUntil("the relay listens") { !relay.output.isEmpty }
        let made = try run(
            productsFolder.path + "/conclave",
            ["--host", cluster.base.path + "/relay," + cluster.socket("m1"), "secret", "create", "db", "-"],
            input: Data([1]))
        #expect(
            try made.code == 0 && relay.wait().code == 0
                && cluster.must("m1", "audit").ranges(of: "secret.create").count == 1, "\(made.all)")
    }

    @Test func `a node that has a new address and a full disk exits as unavailable, and starts once there is space`()
        throws
    {
        let cluster = try TestCluster("moved")
        defer { cluster.tearDown() }
        try cluster.shell("mkdir -p w1/state; mount -t tmpfs -o size=1m,mode=700 small w1/state")
        try cluster.form(managers: ["m1"], workers: ["w1"])
        cluster.stop("w1")
        cluster.move("w1")
        try cluster.shell("cat /dev/zero >w1/state/filler || true")
        try? cluster.start("w1")
        #expect(try cluster.end("w1") == 6)
        try cluster.shell("rm w1/state/filler")
        try cluster.start("w1")
        try cluster.waitReady("m1", ["w1"])
    }

    @Test func `a reload changes what it can, names what needs a restart, and survives a mistake`() throws {
        let cluster = try TestCluster("reload")
        defer { cluster.tearDown() }
        let file = cluster.base.path + "/conf"
        func reload(_ text: String, until line: String) throws {
            try text.write(toFile: file, atomically: true, encoding: .utf8)
            cluster.signal("m1", SIGHUP)
            try cluster.waitUntil("the log says \(line)") { cluster.log("m1").contains(line) }
        }
        try cluster.shell("touch conf; mkdir backups")
        try cluster.start("m1", ["--config", file])
        try cluster.form(managers: ["m1"])
        let key = try cluster.must("m1", "backup", "keygen", cluster.base.path + "/key")
        try reload("backup-dir = \(cluster.base.path)/backups\nbackup-key = \(key)", until: "backup stored")
        try cluster.shell("echo 'socket-group = nonesuch' >other")
        #expect(
            try run(productsFolder.path + "/conclaved", ["config", "check", "--config", cluster.base.path + "/other"])
                .code == 2)
        try reload("log-level = loud", until: "conf:1:13: invalid value")
        try reload(
            "log-format = json\nengine = none\nname = overruled",
            until: #""message":"these settings need a restart: engine"}"#)
        #expect(try cluster.conclave("m1", "status").code == 0)
    }
}
