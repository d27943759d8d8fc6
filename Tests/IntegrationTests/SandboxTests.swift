import Foundation
import TestTraits
import Testing

/// A task's access to its host: disk, keys, mounts, groups and system calls.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "sandboxes and mounts need root"))
struct SandboxTests {
    private static let sleep = ["--process", "--", "/bin/sleep", "1000000"]

    /// A launcher that starts a daemon like a login session with a key in its session keyring.
    private static let login = [
        "/usr/bin/python3", "-c",
        """
        import ctypes, os, sys
        call, number = ctypes.CDLL(None).syscall, ctypes.CDLL("libseccomp.so.2").seccomp_syscall_resolve_name
        call(number(b"keyctl"), 1, None)
        call(number(b"add_key"), b"user", b"of-the-login", b"x", ctypes.c_long(1), -3)
        os.execv(sys.argv[1], sys.argv[1:])
        """,
    ]

    private func create(_ name: String, _ words: [String], in cluster: TestCluster) throws {
        let made = try cluster.conclave("m1", arguments: ["service", "create", "--detach", "--name", name] + words)
        try #require(made.code == 0, "\(made.all)")
    }

    /// Waits until a task of `service` runs or has failed, and returns what `service ps` says then.
    private func outcome(of service: String, in cluster: TestCluster) throws -> String {
        var shown = ""
        _ = try eventually {
            shown = try cluster.must(
                "m1", "service", "ps", "--no-trunc", "--format", "{{.CurrentState}} {{.Error}}", service)
            return ["Running", "Rejected", "Failed", "the disk is full"].contains { shown.contains($0) }
        }
        return shown
    }

    /// Makes the folder `etc` with a few accounts, and returns a launcher for which that folder is `/etc`.
    private func makeAccounts(in cluster: TestCluster) throws -> [String] {
        try cluster.shell(
            #"""
            umask 022; mkdir etc; cp /etc/ld.so.cache etc; touch etc/hosts
            printf 'root:x:0:0::/root:\nann:x:1000:100:Ann\351:/home/ann:\nhalt:x:7:0::/:' >etc/passwd
            printf 'root:x:0:\nshadow:x:42:ann\nvideo:x:44:\nusers:x:100:\n' >etc/group
            printf 'ann:100000:65536\nbob:165536:65536\n' >etc/subuid
            printf 'hex:0x100000:0xa\r\noctal:010000000:10\nblank: +3000000: 10\n' >>etc/subuid
            printf 'eve:500000:10\n' >etc/subgid
            """#)
        return [
            "/usr/bin/unshare", "-m", "sh", "-c", "mount --bind \(cluster.base.path)/etc /etc && exec \"$@\"", "sh",
        ]
    }

    @Test(arguments: [[], ["--user", "0"]])
    func `neither a task, its health check nor exec can escape the sandbox`(user: [String]) throws {
        let cluster = try TestCluster("doors", below: "/var/tmp")
        defer { cluster.tearDown() }
        try cluster.shell("mkdir srv; mount -t tmpfs srv srv; mount --make-shared srv; mkdir srv/late")
        try sandboxProbe.write(to: cluster.base.appending(path: "probe"), atomically: false, encoding: .utf8)
        try cluster.start("m1", ["--allow-root-tasks"], through: Self.login)
        try cluster.form(managers: ["m1"])
        func probe(_ report: String) -> String {
            "/usr/bin/python3 \(cluster.base.path)/probe /tmp/\(report) \(cluster.base.path)/srv/late"
        }
        let health = ["--health-interval", "300ms", "--health-cmd", "[ ! -e /tmp/go ] || \(probe("health"))"]
        try create(
            "web", user + health + ["--process", "--", "sh", "-c", "\(probe("task")); sleep 1000000"], in: cluster)
        try cluster.waitRunning("m1", "web", 1)
        try cluster.shell("mount -t tmpfs late srv/late; touch srv/late/file")
        try cluster.must("m1", "exec", "web.1", "sh", "-c", "touch /tmp/go; \(probe("exec"))")
        for report in ["task", "health", "exec"] {
            var lines: [String] = []
            _ = try eventually(within: 60) {
                lines = try cluster.conclave("m1", "exec", "web.1", "cat", "/tmp/\(report)").lines
                return lines.last == "done"
            }
            #expect(lines == ["done"], "\(report)")
        }
        // Exec may not run the helper as the task's own program, or the helper's owner could modify it.
        #expect(try cluster.conclave("m1", "exec", "--user", "0", "web.1", "/proc/self/exe").code == 126)
    }

    @Test func `a task's log stays within its bound while the daemon is dead`() throws {
        let cluster = try TestCluster("flood", below: "/var/tmp")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        let script = """
            until [ -e \(cluster.base.path)/go ]; do sleep 0.05; done
            yes 123456789 | head -c 60000000; echo last; sleep 1000000
            """
        try create("web", ["--process", "--", "sh", "-c", script], in: cluster)
        try cluster.waitRunning("m1", "web", 1)
        let task = try cluster.must("m1", "service", "ps", "-q", "--no-trunc", "web")
        cluster.kill("m1")
        try cluster.shell("touch go")
        let log = cluster.folder("m1").appending(path: "state/logs/\(task).log").path
        var facts = stat()
        let isWritten = eventually(within: 60) { unsafe stat(log, &facts) == 0 && facts.st_size == 60_000_005 }
        #expect(isWritten && facts.st_blocks * 512 < 26 << 20)
        try cluster.start("m1")
        let isRead = try eventually {
            try cluster.conclave("m1", "service", "logs", "--raw", "--tail", "2", "web").lines == ["123456789", "last"]
        }
        #expect(isRead)
    }

    @Test func `a group of the host is refused unless it is the account's own or the node allows it`() throws {
        let cluster = try TestCluster("groups")
        defer { cluster.tearDown() }
        try cluster.start("m1", ["--allow-task-group", "video"], through: makeAccounts(in: cluster))
        try cluster.form(managers: ["m1"])
        try create("web", ["--group", "44"] + Self.sleep, in: cluster)
        try cluster.waitRunning("m1", "web", 1)
        for user in ["1000:0", "1000:42", "ann:shadow", "42", "halt", "5000:100"] {
            let tried = try cluster.conclave("m1", "exec", "--user", user, "web.1", "id")
            #expect(tried.errors.contains("is not allowed on this node (--allow-"), "\(user): \(tried.all)")
        }
        for (user, group) in [("ann", "100"), ("1000", "100"), ("ann:video", "44"), ("5000:5001", "5001")] {
            #expect(try cluster.must("m1", "exec", "--user", user, "web.1", "id", "-G") == group)
        }
        for (number, words) in [["--user", "1000:0"], ["--user", "1000:42"], ["--group", "shadow"]].enumerated() {
            try create("s\(number)", words + Self.sleep, in: cluster)
            #expect(try outcome(of: "s\(number)", in: cluster).contains("is not allowed on this node"), "\(words)")
        }
    }

    @Test(arguments: [
        ("200000-265535", "/etc/subuid gives some of them to bob"), ("500009-600000", "/etc/subgid"),
        ("900-1000", "/etc/passwd"), ("44-44", "/etc/group"), ("1048585-1048590", "to hex"),
        ("2097152-2097152", "to octal"), ("3000009-3000010", "to blank"),
    ])
    func `a daemon does not start with task user IDs that are already allocated`(range: String, reason: String) throws {
        let cluster = try TestCluster("range")
        defer { cluster.tearDown() }
        let launcher = try makeAccounts(in: cluster)
        try #require(throws: TestFailure.self) { try cluster.start("m1", ["--task-uids", range], through: launcher) }
        #expect(try cluster.end("m1") == 2)
        #expect(cluster.log("m1").contains(reason))
    }

    @Test func `a task keeps its account and its hosts when the host replaces its own files`() throws {
        let cluster = try TestCluster("accounts")
        defer { cluster.tearDown() }
        try cluster.start("m1", through: makeAccounts(in: cluster))
        try cluster.form(managers: ["m1"])
        try create("web", ["--add-host", "db:10.0.0.1"] + Self.sleep, in: cluster)
        try cluster.waitRunning("m1", "web", 1)
        #expect(try Int(cluster.must("m1", "exec", "web.1", "id", "-u")) ?? 0 >= 1_900_000_000)
        #expect(try cluster.conclave("m1", "exec", "--user", "ann", "web.1", "printenv", "HOME").lines == ["/home/ann"])
        func shown() throws -> [String] {
            try cluster.conclave("m1", "exec", "web.1", "sh", "-c", "id -un; id -gn; echo $HOME; cat /etc/hosts").lines
        }
        let expected = ["conclave-task", "conclave-task", "/tmp", "10.0.0.1 db"]
        try #require(try shown() == expected)
        try cluster.shell("cd etc; for file in passwd group hosts; do cp $file new; mv new $file; done")
        #expect(try eventually { try shown() == expected })
    }

    @Test func `no procfs of the host is visible, through a mount or at its own path`() throws {
        let cluster = try TestCluster("procfs", below: "/var/tmp")
        defer { cluster.tearDown() }
        try cluster.shell("umask 022; mkdir -p jail/proc; ln -s /proc link")
        let jail = "\(cluster.base.path)/jail"
        let script = "mount -t proc proc \(jail)/proc && exec \"$@\""
        try cluster.start("m1", through: ["/usr/bin/unshare", "-m", "sh", "-c", script, "sh"])
        try cluster.form(managers: ["m1"])
        for source in ["/proc", "/proc/self/root/usr"] {
            let refused = try cluster.ask(
                "service create -d --name no --mount type=bind,src=\(source),dst=/mnt --process -- true")
            #expect(refused.code == 2 && refused.errors.contains("the host's processes"), "\(refused.all)")
        }
        // Only the node can tell where these lead.
        let link = "\(cluster.base.path)/link"
        for (number, source) in [link, "/usr/../proc", jail, "\(jail)/proc/1"].enumerated() {
            try create("s\(number)", ["--mount", "type=bind,source=\(source),target=/mnt"] + Self.sleep, in: cluster)
            #expect(try outcome(of: "s\(number)", in: cluster).contains("the host's processes"), "\(source)")
        }
        try create("web", Self.sleep, in: cluster)
        try cluster.waitRunning("m1", "web", 1)
        #expect(try cluster.must("m1", "exec", "web.1", "ls", "\(jail)/proc") == "")
    }

    @Test func `the logs of removed tasks are deleted when the disk is nearly full`() throws {
        let cluster = try TestCluster("room")
        defer { cluster.tearDown() }
        try cluster.shell("mkdir -p w1/state; mount -t tmpfs -o size=8m,mode=700 state w1/state")
        try cluster.form(managers: ["m1"], workers: ["w1"])
        let logs = cluster.folder("w1").appending(path: "state/logs").path
        func sizes() throws -> [Int] {
            try FileManager.default.contentsOfDirectory(atPath: logs).filter { $0.hasSuffix(".log") }
                .compactMap { FileManager.default.contents(atPath: "\(logs)/\($0)")?.count }
        }
        let loud = ["--process", "--", "sh", "-c", "yes | head -c 1500000; exec sleep 1000000"]
        try create("web", ["--constraint", "node.role==worker", "--replicas", "4"] + loud, in: cluster)
        try #require(try eventually { try sizes().reduce(0, +) == 6_000_000 })
        try cluster.must("m1", "service", "rm", "web")
        try #require(try eventually { try sizes().count == 1 })
        try cluster.shell("! cat /dev/zero >w1/state/fill")
        #expect(try eventually { try sizes().isEmpty })
    }

    @Test func `a task start that hits a full disk at any of its files says so, and leaves no process`() throws {
        let cluster = try TestCluster("nearly-full")
        defer { cluster.tearDown() }
        try cluster.shell("mkdir -p w1/state; mount -t tmpfs -o size=1m,mode=700 state w1/state")
        try cluster.form(managers: ["m1"], workers: ["w1"])
        var (shown, blocks) = ("", 1)
        for _ in 1...24 where blocks <= 12 && !shown.contains("Running") {
            try cluster.shell("cd w1/state; ! cat /dev/zero >fill; truncate -s -\(4 * blocks)K fill")
            try create("web", ["--constraint=node.role==worker", "--restart-condition=none"] + Self.sleep, in: cluster)
            shown = try outcome(of: "web", in: cluster)
            // The last round's fault can reach the leader late, and keep this task off the node. Then the round is repeated.
            if !shown.contains("no suitable node (the disk is full") {
                #expect(shown.contains("Running") || shown.contains("No space left"), "\(blocks) blocks: \(shown)")
                blocks += 1
            }
            try cluster.shell("rm w1/state/fill")
            try cluster.must("m1", "service", "rm", "web")
            let tasks = cluster.folder("w1").appending(path: "state/tasks").path
            try #require(try eventually { try FileManager.default.contentsOfDirectory(atPath: tasks).isEmpty })
            // The worker gets no task until it has found room again.
            try cluster.waitUntil("w1 has room") { try cluster.conclave("m1", "status", "--check").code == 0 }
        }
        #expect(shown.contains("Running"))
        #expect(eventually { cluster.sandboxes().count == cluster.daemons.count })
    }

    @Test func `a worker that starts with a full disk says so, and runs programs once there is room`() throws {
        let cluster = try TestCluster("full")
        defer { cluster.tearDown() }
        try cluster.shell("mkdir -p w1/state; mount -t tmpfs -o size=1m,nr_inodes=100,mode=700 state w1/state")
        try cluster.form(managers: ["m1"])
        try cluster.start("w1")
        // A join that fails on a full disk leaves no row, whose name would block the next join.
        let token = try #require(try cluster.conclave("m1", "swarm", "join-token", "-q", "worker").lines.first)
        try cluster.fillDisk(of: "w1")
        #expect(
            try cluster.conclave("w1", "swarm", "join", "--token", token, cluster.address("m1")).errors.contains(
                "No space left"))
        try cluster.shell("rm w1/state/fill")
        try cluster.must("w1", "swarm", "join", "--token", token, cluster.address("m1"))
        cluster.stop("w1")
        // Without inodes no folder can be made, as on a disk without blocks.
        try cluster.shell(
            "cd w1/state; mkdir fill; ! cat /dev/zero >fill/0; cd fill; touch $(seq 100) || true")
        try cluster.start("w1")
        try create("web", ["--constraint", "node.role==worker", "--restart-delay", "200ms"] + Self.sleep, in: cluster)
        let shown = try outcome(of: "web", in: cluster)
        #expect(shown.contains("No space left on device"))
        try cluster.shell("rm -r w1/state/fill")
        try cluster.waitRunning("m1", "web", 1)
    }
}
