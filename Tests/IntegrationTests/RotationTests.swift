import Foundation
import TestTraits
import Testing

/// A program that prints its secret `db` when it starts and on HUP, and fails if that begins with `fatal`.
private let reader = """
    show() { cat /run/secrets/db; echo; grep -q ^fatal /run/secrets/db && exit 3; }; \
    trap show HUP; show; while :; do sleep 0.05; done
    """
private let verified = #"verify=sh -c "cat $CONCLAVE_SECRETS/db; ! grep -q ^bad $CONCLAVE_SECRETS/db""#

extension TestCluster {
    fileprivate func serve(_ name: String, _ replicas: Int, _ flags: String...) throws {
        try must(
            "m1",
            arguments: [
                "service", "create", "-d", "--name", name, "--replicas", "\(replicas)", "--restart-delay", "100ms",
                "--stop-grace-period", "0s",
            ]
                + flags + ["--process", "--", "/bin/sh", "-c", reader])
        try waitRunning("m1", name, replicas)
        try waitUntil("\(name) has no handler yet") { try said(name).count >= replicas }
    }

    fileprivate func said(_ service: String) throws -> [String] { try ask("service logs --raw \(service)").lines }
    /// A task that has ended is listed, with its PID, for as long as its replacement waits.
    fileprivate func pids() throws -> Set<String> {
        Set(try ask("ps --format {{.State}}:{{.Pid}}").lines.filter { $0.hasPrefix("running:") })
    }
    fileprivate func ledger(_ name: String = "db") throws -> [String] {
        try ask("secret usage \(name) --format {{.Shown}}:{{.Stage}}").lines
    }
}

@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct RotationTests {
    @Test func `a good value is verified and signalled, a bad one costs nothing, and a fatal one comes back`() throws {
        let cluster = try TestCluster("rotation")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: ["w1"])
        try cluster.must("m1", "secret", "create", "db", "-", input: "first-value")
        try cluster.serve("web", 3, "--secret", "source=db,on-change=signal:HUP,\(verified)")
        let pids = try cluster.pids()

        let plan = try cluster.ask("secret update --dry-run db", input: "second-value")
        #expect(plan.code == 10 && plan.lines.count { $0.hasSuffix("verify, swap, signal:HUP") } == 3, "\(plan.all)")
        #expect(try cluster.ask("secret update --dry-run db", input: "first-value").code == 0)
        let good = try cluster.ask("secret update --wait --monitor 100ms --note planned db", input: "second-value")
        #expect(good.code == 0 && good.lines.last?.contains(#""State":"completed""#) == true, "\(good.all)")
        #expect(try cluster.ask("secret wait db --level notified").code == 0)
        #expect(try eventually { try cluster.said("web").count { $0 == "second-value" } == 3 })

        let bad = try cluster.ask("secret create --or-update --wait db", input: "bad-canary-4711")
        #expect(bad.code == 11 && bad.errors.contains("verify failed: exit code 1: ***"), "\(bad.all)")
        #expect(try cluster.ask("secret wait db").code == 11)
        #expect(try cluster.said("web").count == 6 && cluster.pids() == pids)
        #expect(
            try !cluster.isOnDisk("canary-4711")
                && !cluster.ask("secret rollout inspect db").all.contains("canary-4711"))

        let fatal = try cluster.ask("secret update --wait --canary 1 db", input: "fatal-value")
        #expect(fatal.code == 11 && fatal.errors.contains("non-zero exit (3)"), "\(fatal.all)")
        #expect(try cluster.pids().intersection(pids).count == 2)
        #expect(
            try cluster.ask("secret history db --format {{.Number}}:{{.State}}:{{.Note}}").lines == [
                "4:rolled back:", "3:rolled back:", "2:current:planned", "1:previous:",
            ])
        #expect(try cluster.ask("secret rollback --wait --monitor 0s db").code == 0)
        #expect(try cluster.must("m1", "exec", "web.3", "cat", "/run/secrets/db") == "first-value")
    }

    @Test func `a task that starts in the middle of a rollout verifies its version too`() throws {
        let cluster = try TestCluster("trial")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: [])
        try cluster.must("m1", "secret", "create", "db", "-", input: "first-value")
        try cluster.serve("web", 1, "--secret", "source=db,on-change=signal:HUP,\(verified)")
        #expect(try cluster.ask("secret update --wait --failure-action pause db", input: "bad-value").code == 10)
        try cluster.must("m1", "service", "update", "--force", "web")
        let resumed = try cluster.ask("secret rollout resume --wait db")
        #expect(resumed.code == 10 && resumed.errors.contains("verify failed after the start"), "\(resumed.all)")
        #expect(try cluster.ask("secret rollout abort --wait db").code == 0)
        #expect(try cluster.must("m1", "exec", "web.1", "cat", "/run/secrets/db") == "first-value")
    }

    @Test func `a service and its file that are deployed together go together, or the file comes back`() throws {
        let cluster = try TestCluster("joint")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: [])
        func deploy(expecting word: String, value: String, _ flag: String = "--wait", fails: Bool = true) throws
            -> Finished
        {
            // A program that fails has run for a moment, and without a delay the update would go on to the next task.
            let delay = word == value ? "0s" : "1h"
            let stack = """
                services:
                  w:
                    x-conclave-process: true
                    command: [sh, -c, "grep -q \(word) /run/secrets/k \(fails ? "&&" : ";") exec sleep 1000"]
                    stop_grace_period: 0s
                    deploy: {replicas: 2, update_config: {delay: \(delay), monitor: 3s, failure_action: rollback}}
                    secrets: [{source: k, x-verify: "grep -q \(word) $$CONCLAVE_SECRETS/k"}]
                secrets: {k: {file: k.txt}}
                """
            try Data(stack.utf8).write(to: cluster.base.appending(path: "stack.yml"))
            try Data(value.utf8).write(to: cluster.base.appending(path: "k.txt"))
            return try cluster.ask("stack deploy \(flag) -c \(cluster.base.path)/stack.yml s")
        }
        #expect(try deploy(expecting: "old", value: "old").code == 0)
        let plan = try deploy(expecting: "new", value: "new", "--dry-run")
        #expect(
            plan.lines.filter { $0.contains("s_w.") }.map { $0.hasSuffix("replace") } == [true, true], "\(plan.all)")
        #expect(plan.errors.contains("the new tasks of s_w start with the changed files"), "\(plan.all)")
        let good = try deploy(expecting: "new", value: "new")
        #expect(try good.code == 0 && cluster.ledger("s_k").allSatisfy { $0.hasPrefix("2:") }, "\(good.all)")

        // A program that does not fail leaves the refusal to its verification.
        for fails in [true, false] {
            let pids = try cluster.pids()
            let bad = try deploy(expecting: "newer", value: "wrong \(fails)", fails: fails)
            #expect(bad.code == 11, "\(bad.all)")
            #expect(try eventually { try cluster.ask("service inspect s_w").all.contains("rollback_completed") })
            let after = try cluster.pids()
            #expect(after.count == 2 && after.intersection(pids).count == 1, "\(pids) \(after)")
        }
        // The task that was to be replaced takes the next version in place again.
        let survivors = try cluster.pids()
        #expect(try cluster.ask("secret update --wait --monitor 0s s_k", input: "new again").code == 0)
        #expect(try cluster.pids() == survivors)
    }

    @Test func `an on-change that quotes the old value does not show it`() throws {
        let cluster = try TestCluster("quoting")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: [])
        try cluster.must("m1", "secret", "create", "db", "-", input: "first-value")
        try cluster.serve("web", 1, "--secret", #"source=db,on-change=exec:sh -c "echo first-value; false""#)
        let failed = try cluster.ask("secret update --wait db", input: "another-one")
        #expect(failed.code == 11 && failed.all.contains("***") && !failed.all.contains("first-"), "\(failed.all)")
    }

    @Test func `a program that HUP ends is told apart from a bad value`() throws {
        let cluster = try TestCluster("hangup")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: [])
        try cluster.must("m1", "secret", "create", "db", "-", input: "first-value")
        // As the runtimes of Go and Java do, it catches the signal only to end.
        try cluster.must(
            "m1", "service", "create", "--name=web", "--secret=source=db,on-change=signal:HUP", "--process", "--",
            "/bin/sh", "-c", "trap 'exit 129' HUP; while :; do sleep 0.05; done")
        let failed = try cluster.ask("secret update --wait db", input: "another-one")
        #expect(failed.code == 11 && failed.errors.contains("without a handler for HUP"), "\(failed.all)")
        #expect(try cluster.ask("secret update --keep 0 db").errors.contains("give 1 or more"))
        #expect(try cluster.ask("secret update --expires 2001-01-01 db").errors.contains("not in the future"))
    }

    @Test func `a leader that is killed in the middle changes nothing`() throws {
        let cluster = try TestCluster("rotation")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"])
        try cluster.must("m1", "secret", "create", "db", "-", input: "one")
        try cluster.serve("web", 3, "--secret", "source=db,on-change=exec:echo done")
        let pids = try cluster.pids()
        #expect(try cluster.ask("secret update --stage --delay 1s --monitor 0s db", input: "two").code == 0)
        #expect(try cluster.ask("secret wait db@2 --timeout 300ms").code == 8)
        try cluster.must("m1", "secret", "rollout", "resume", "db")
        try cluster.waitUntil("no task has the version") { try cluster.ledger().contains("2:notified") }
        let leader = try #require(try cluster.leader("m1"))
        cluster.kill(leader)
        try cluster.start(leader)
        let ended = try cluster.ask("secret rollout inspect --wait db", on: "m2")
        #expect(ended.code == 0, "\(ended.all)")
        #expect(try eventually { try cluster.ledger() == ["2:notified", "2:notified", "2:notified"] })
        #expect(try cluster.pids() == pids)
    }

    @Test func `a set changes together, a pin stays, and a restart follows the service's policy`() throws {
        let cluster = try TestCluster("rotation")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        let folder = cluster.base.path
        try cluster.shell(
            """
            cd \(folder); echo two >db; printf 'secrets: {db: db}\\nconfigs: {cert: cert}\\n' >set.yaml
            openssl req -x509 -newkey ed25519 -nodes -keyout key -out cert -subj /CN=a -days 2 2>/dev/null
            """)
        try cluster.must("m1", "secret", "create", "db", "-", input: "one")
        try cluster.must("m1", "config", "create", "cert", "-", input: "old")
        try cluster.serve(
            "live", 1, "--secret", "db", "--config", "source=cert,verify=grep -q two $CONCLAVE_SECRETS/db")
        try cluster.serve("restarts", 1, "--secret", "db", "--config", "source=cert,on-change=restart")
        try cluster.serve("pinned", 1, "--secret", "db@1", "--config", "cert@1")
        let pids = try cluster.pids()
        let update = try cluster.ask("secret update --wait --monitor 0s -f \(folder)/set.yaml")
        #expect(update.code == 0, "\(update.all)")
        for (task, value) in [("live.1", "two"), ("restarts.1", "two"), ("pinned.1", "one")] {
            #expect(try cluster.must("m1", "exec", task, "cat", "/run/secrets/db") == value)
        }
        #expect(try cluster.pids().intersection(pids).count == 2)
        #expect(try cluster.ask("secret update --dry-run -f \(folder)/set.yaml").code == 0)
        #expect(try cluster.ask("config inspect --pretty cert@1").lines.last == "old")

        let end = try run(
            "/bin/sh",
            ["-c", "date -u -d \"$(openssl x509 -in \(folder)/cert -noout -enddate | cut -d= -f2)\" +%FT%TZ"])
        try cluster.must("m1", "secret", "create", "pem", "\(folder)/cert")
        for line in ["config inspect cert@2", "secret inspect pem@1"] {
            #expect(try cluster.ask("\(line) -f {{.SelectedVersion.ExpiresAt}}").lines == end.lines)
        }
        #expect(try cluster.ask("secret update --expires 2020-01-01 db").code == 0)
        #expect(
            try cluster.ask("status").all.contains("secret db expired on 2020-01-01")
                && cluster.ask("secret ls").output.contains("(expired)"))
        let scaled = try cluster.ask("service update --dry-run --replicas 2 --env-add A=b live")
        #expect(
            scaled.code == 10 && scaled.lines.suffix(2).map { $0.split(separator: " ").last } == ["replace", "start"],
            "\(scaled.all)")
    }

    @Test func `hooks make and retire credentials as a user of their own, but never under a task that is behind`()
        throws
    {
        let cluster = try TestCluster("rotation")
        defer { cluster.tearDown() }
        let (hooks, database) = ("\(cluster.base.path)/hooks", "\(cluster.base.path)/database")
        try cluster.shell(
            """
            chmod 755 \(cluster.base.path); mkdir -p -m 755 \(hooks) \(hooks)/files; mkdir -m 777 \(database); cd \(hooks)/files
            cat >prepare <<'END'
            #!/bin/sh
            value=$(cat)
            case $value in slow*) echo "no use for $value"; sleep 100 & wait ;; esac
            id -u >\(database)/$CONCLAVE_VERSION
            END
            printf '#!/bin/sh\\nrm -f \(database)/$CONCLAVE_VERSION\\n' >retire; chmod 755 prepare retire
            """)
        cluster.flags = ["--hook-dir", hooks, "--hook-timeout", "2s"]
        func credentials() throws -> [String] { try FileManager.default.contentsOfDirectory(atPath: database).sorted() }
        try cluster.form(managers: ["m1"], workers: ["w1"])
        try cluster.must("m1", "secret", "create", "--generate", "password:20", "--hook", "files", "db")
        #expect(try String(contentsOfFile: "\(database)/1", encoding: .utf8) == "1900065536\n")
        try cluster.serve(
            "web", 1, "--constraint", "node.hostname==w1", "--secret",
            "source=db,on-change=exec:wc -c /run/secrets/db.previous /run/secrets/db")
        let first = try cluster.must("m1", "exec", "web.1", "cat", "/run/secrets/db")

        // Without an overlap the notice fails, so the task is behind although the rollout completes.
        try cluster.serve("other", 1, "--constraint", "node.hostname==w1", "--secret", "source=db,on-change=signal:HUP")
        #expect(
            try cluster.ask("secret update --generate hex:8 --wait --monitor 0s --failure-action continue db").code == 0
        )
        #expect(try cluster.ask("secret wait db --timeout 1s").code == 8 && credentials() == ["1", "2"])
        let second = try cluster.must("m1", "exec", "web.1", "cat", "/run/secrets/db")
        #expect(first.count == 20 && second.count == 16)
        #expect(try cluster.ask("secret update --generate password --wait --monitor 0s --overlap 4s db").code == 0)
        #expect(try cluster.must("m1", "exec", "web.1", "cat", "/run/secrets/db.previous") == second)
        #expect(try eventually { try credentials() == ["3"] })
        #expect(try eventually { try cluster.must("m1", "exec", "web.1", "ls", "/run/secrets") == "db" })

        let slow = try cluster.ask("secret update --wait db", input: "slow-canary")
        #expect(slow.code == 11 && slow.errors.contains("it took over 2000 ms: no use for ***"), "\(slow.all)")

        try cluster.must("m1", "secret", "create", "unseen", "-", input: "value")
        try cluster.must("m1", "node", "rm", "--force", "w1")
        let staged = try cluster.ask("node compromised w1")
        #expect(staged.code == 0 && staged.lines.count == 2 && staged.output.contains("staged v5"), "\(staged.all)")
        #expect(try cluster.ask("secret usage --nodes db --format {{.Node}}:{{.Versions}}").lines == ["w1:v1-v3"])
        #expect(try cluster.ask("service create -d --name fixed --secret db@3 --process -- /bin/true").code == 0)
        let pinned = try cluster.ask("node compromised w1")
        #expect(pinned.code == 10 && pinned.errors.contains("service fixed is pinned to db@3"), "\(pinned.all)")
    }

    @Test(arguments: ["ed25519", "x25519"])
    func `a generated key is one that OpenSSL reads, and its public half is shown`(kind: String) throws {
        let cluster = try TestCluster("rotation")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        for _ in 0..<2 { try cluster.must("m1", "secret", "create", "--or-update", "--generate", kind, "db") }
        #expect(try cluster.ask("audit").lines.count { $0.contains("secret.create") } == 1)
        try cluster.serve("web", 1, "--secret", "db")
        let derived = try cluster.ask("exec web.1 openssl pkey -in /run/secrets/db -pubout")
        #expect(
            try derived.lines.dropFirst().first
                == cluster.ask("secret inspect db@1 -f {{.SelectedVersion.PublicKey}}").lines.first, "\(derived.all)")
    }

    @Test func `labels that are added at the same time all arrive`() throws {
        let cluster = try TestCluster("rotation")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        try cluster.must("m1", "secret", "create", "db", input: "value")
        let update = "\(productsFolder.path)/conclave --host \(cluster.socket("m1")) secret update"
        for round in 1...4 { try cluster.shell("seq 8 | xargs -P 8 -I % \(update) --label-add \(round).%=raced db") }
        #expect(try cluster.must("m1", "secret", "inspect", "db").ranges(of: "raced").count == 32)
        #expect(try cluster.ask("secret update --revision 1 --label-add a=b db").code == 5)
    }

    @Test func `the same value makes no version, even after the payload key has rotated`() throws {
        let cluster = try TestCluster("rotation")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        try cluster.must("m1", "secret", "create", "db", "-", input: "one")
        for _ in 0..<2 {
            #expect(try cluster.ask("secret update db", input: "one").errors.contains("version 1: unchanged"))
            try cluster.must("m1", "swarm", "rotate-keys")
        }
    }
}
