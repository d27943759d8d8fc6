import Foundation
import TestSupport
import TestTraits
import Testing

extension TestCluster {
    /// Creates a service of programs that sleep, and waits until they run.
    func startSleepers(_ name: String, _ replicas: Int = 1, _ flags: String...) throws {
        let create = ["service", "create", "-d", "--name", name, "--replicas=\(replicas)", "--stop-grace-period=0s"]
        try must("m1", arguments: create + flags + ["--process", "--", "sleep", "1000"])
        try waitRunning("m1", name, replicas)
    }

    /// Runs a command line at a terminal of 80 columns.
    fileprivate func type(_ line: String, answering keys: String = "") throws -> Finished {
        let command = "stty cols 80 rows 24; \(productsFolder.path)/conclave --host unix://\(socket("m1")) \(line)"
        return try run("/usr/bin/script", ["-qec", command, "/dev/null"], input: Data(keys.utf8))
    }
}

@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct WayBackTests {
    @Test func `a completed set goes back as a set, and one member's failed rollback says so`() throws {
        let cluster = try TestCluster("sets")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        let folder = cluster.base.path
        for object in ["secret create cert", "secret create key", "config create site"] {
            #expect(try cluster.ask("\(object) -", input: "1").code == 0)
        }
        try cluster.startSleepers(
            "web", 1, "--secret=cert", "--secret=key", "--config=site",
            "--verify=cmp /run/secrets/cert /run/secrets/key", "--on-change=exec:printf x >> /tmp/told")
        func held() throws -> String {
            let files = ["/run/secrets/cert", "/run/secrets/key", "/run/configs/site", "/tmp/told"]
            return try cluster.must("m1", arguments: ["exec", "web.1", "cat"] + files)
        }
        try cluster.shell(
            "cd \(folder); printf 2 >2; printf 'secrets: {cert: ./2, key: ./2}\\nconfigs: {site: ./2}\\n' >set.yaml")
        #expect(try cluster.ask("secret update --wait --monitor 0s -f \(folder)/set.yaml").code == 0)
        #expect(try held() == "222x")

        let alone = try cluster.ask("secret rollback --wait cert")
        #expect(alone.code == 11 && alone.errors.contains("changed together with key, site"), "\(alone.all)")
        #expect(alone.errors.contains("the rollback of cert failed; v2 stays"), "\(alone.all)")
        #expect(try cluster.ask("secret rollback --set cert@1").code == 2)
        #expect(try cluster.ask("config rollback --set --dry-run site").lines.count { $0.hasSuffix("v2 → v1") } == 3)
        let together = try cluster.ask("secret rollback --set --wait --monitor 0s key")
        #expect(try together.code == 0 && held() == "111xx", "\(together.all)")
        let named = try cluster.ask("secret rollback --wait --monitor 0s cert@2 key@2")
        #expect(try named.code == 0 && held() == "221xxx", "\(named.all)")

        let audit = try cluster.ask("audit").lines.filter { $0.contains("\"rollout.") }
        #expect(audit.contains { $0.contains("cert v2 → v1; task web.1 on m1: verify") }, "\(audit)")
        #expect(audit.contains { $0.contains("rollout.complete") && $0.contains("key v1 → v2") }, "\(audit)")
        let table = try cluster.type("secret rollout ls").output
        #expect(table.contains("rolled back") && table.contains("completed"), "\(table)")

        // A paused rollout whose service is gone.
        #expect(try cluster.ask("secret update --wait --failure-action pause key", input: "3").code == 10)
        #expect(try cluster.ask("status").all.contains("web.1 holds v2, refused v3"))
        try cluster.must("m1", "service", "rm", "web")
        #expect(try eventually { try !cluster.ask("status").all.contains("web.1") })
        #expect(try cluster.ask("status").all.contains("secret rollout abort"))
    }

    @Test
    func `a credential stays for a program that is not told, is retired on request, and is not reused once exposed`()
        throws
    {
        let cluster = try TestCluster("untold")
        defer { cluster.tearDown() }
        let (hooks, database) = ("\(cluster.base.path)/hooks", "\(cluster.base.path)/database")
        try cluster.shell(
            """
            chmod 755 \(cluster.base.path); mkdir -p -m 755 \(hooks) \(hooks)/files; mkdir -m 777 \(database); cd \(hooks)/files
            printf '#!/bin/sh\\ntouch \(database)/$CONCLAVE_SECRET$CONCLAVE_VERSION\\n' >prepare
            printf '#!/bin/sh\\ntest ! -e \(hooks)/down && rm -f \(database)/$CONCLAVE_SECRET$CONCLAVE_VERSION\\n' >retire
            chmod 755 prepare retire
            """)
        cluster.flags = ["--hook-dir", hooks]
        func credentials() throws -> [String] { try FileManager.default.contentsOfDirectory(atPath: database).sorted() }
        try cluster.form(managers: ["m1"], workers: ["w1"])
        try cluster.must("m1", "secret", "create", "--generate", "password", "--hook", "files", "db")
        #expect(try cluster.ask("secret inspect --pretty db").output.contains(/Hook:\s+files/))
        try cluster.startSleepers("once", 1, "--secret=db", "--constraint=node.hostname==w1")

        for flag in ["--dry-run", "--wait"] {
            let update = try cluster.ask("secret update --generate password --monitor 0s \(flag) db")
            #expect(update.errors.contains("no on-change action notifies service once"), "\(update.all)")
        }
        #expect(try eventually { try cluster.ask("status").all.contains("an old credential of db stays valid") })
        #expect(try credentials() == ["db1", "db2"])
        try cluster.must("m1", "service", "update", "-d", "--force", "once")
        #expect(try eventually { try credentials() == ["db2"] })
        try cluster.waitRunning("m1", "once", 1)
        #expect(try cluster.ask("secret update --generate password --monitor 0s --overlap 0s --wait db").code == 0)
        #expect(try eventually { try credentials() == ["db3"] })
        #expect(try cluster.ask("secret rm --retire db").code == 5 && credentials() == ["db3"])

        #expect(try cluster.ask("node compromised --monitor 0s w1").code == 0)
        #expect(try cluster.ask("secret rollout resume --wait db").code == 0)
        let exposed = try cluster.ask("secret history db --format {{.Number}}:{{.Exposed}}").lines
        #expect(exposed == ["4:false", "3:true", "2:true", "1:true"])
        let refused = try cluster.ask("secret rollback db")
        #expect(refused.code == 5 && refused.errors.contains("--force"), "\(refused.all)")
        #expect(try cluster.ask("secret rollback --force --wait --monitor 0s db").code == 0)
        #expect(try eventually { try credentials() == ["db3"] })

        try cluster.must("m1", "service", "rm", "once")
        try cluster.shell("touch \(hooks)/down")
        let stuck = try cluster.ask("secret rm --retire db")
        #expect(stuck.code == 5 && stuck.errors.contains("retire hook of version 3 failed"), "\(stuck.all)")
        #expect(try cluster.ask("service create -d --name late --secret db --process -- true").code == 5)
        try cluster.shell("rm \(hooks)/down")
        #expect(try cluster.ask("secret rm --retire db").code == 0 && credentials().isEmpty)

        for name in ["a", "b", "c"] {
            try cluster.must("m1", "secret", "create", "--generate=password", "--hook=files", name)
        }
        #expect(try cluster.ask("secret rm a").errors.contains("is still valid"))
        #expect(try cluster.type("secret rm b", answering: "y\n").output.contains("Retire it?"))
        #expect(try cluster.type("secret rm c", answering: "\n").output.contains("is still valid"))
        #expect(try credentials() == ["a1", "c1"] && cluster.ask("secret ls -q").lines.isEmpty)
    }
}
