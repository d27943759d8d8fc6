import Foundation
import TestSupport
import TestTraits
import Testing

/// The real programs at the limits of a request, of an input and of the kernel.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "sandboxes and namespaces need root"))
struct EdgesTests {
    private let conclave = productsFolder.path + "/conclave"

    @Test func `a task at every limit runs, and one step beyond is refused while it runs on`() throws {
        let cluster = try TestCluster("edge")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        var variables = ["PATH=/usr/bin:/bin", "HOSTNAME=h", "HOME=/", "BIG=" + String(repeating: "x", count: 131_067)]
        variables += (1...4091).map { "A\($0)=1" }
        let used = variables.reduce(0) { $0 + $1.utf8.count + 1 }
        variables.append("REST=" + String(repeating: "x", count: 262_143 - used - 6))
        let file = cluster.base.path + "/variables"
        try variables.joined(separator: "\n").write(toFile: file, atomically: false, encoding: .utf8)
        var create = ["service", "create", "-d", "--name", "full", "--env-file", file]
        create += (50_001...50_032).map { "--group=\($0)" }
        create += ["--process", "--", "sleep"] + Array(repeating: "9", count: 8191)
        try cluster.must("m1", arguments: create)
        try cluster.waitRunning("m1", "full", 1)
        let before = try cluster.must("m1", "service", "ps", "-q", "full")
        let beyond = [
            "--env-add A1=12": "262144 bytes", "--env-add B=": "4097 variables", "--group-add 50033": "33 groups",
            "--limit-pids 4194305": "processes", "--mount-add type=tmpfs,dst=/dev/shm": "reserves /dev",
        ]
        for (change, reason) in beyond {
            let refused = try cluster.ask("service update -d \(change) full")
            #expect(refused.code == 2 && refused.errors.contains(reason), "\(refused.all)")
        }
        #expect(try cluster.must("m1", "service", "ps", "-q", "full") == before)

        try ("BIG=" + String(repeating: "x", count: 140_000)).write(toFile: file, atomically: false, encoding: .utf8)
        for refused in [
            try cluster.ask("service create -d --name big --env-file \(file) --process -- sleep 9"),
            try cluster.ask("stack deploy -c - big", input: "services: {web: {image: nginx, env_file: \(file)}}"),
        ] {
            #expect(refused.code == 2 && refused.errors.contains("variable \"BIG\""), "\(refused.all)")
        }
    }

    @Test func `a new service gets neither a removed service's user nor a running one's`() throws {
        let cluster = try TestCluster("heir")
        defer { cluster.tearDown() }
        cluster.flags = ["--task-uids", "1800000000-1800000002"]
        try cluster.form(managers: ["m1"])
        var users: [String] = []
        for name in ["stays", "a", "b", "c"] {
            try cluster.must("m1", "service", "create", "-d", "--name", name, "--process", "--", "sleep", "1000")
            try cluster.waitRunning("m1", name, 1)
            users.append(try cluster.must("m1", "exec", "\(name).1", "id", "-u"))
            guard name != "stays" else { continue }
            try cluster.must("m1", "service", "rm", name)
            try cluster.waitUntil("its task is gone") { try cluster.ask("node ps -q m1").lines.count == 1 }
        }
        #expect(users == ["1800000000", "1800000001", "1800000002", "1800000001"])
    }

    @Test(arguments: [("/dev/zero", "not an audit trail"), ("/dev/urandom", "not the audit trail")])
    func `an input without end is no audit trail`(path: String, verdict: String) throws {
        let ended = try run("/usr/bin/timeout", ["\(scaled(20))", conclave, "audit", "verify", "--offline", path])
        #expect(ended.code == 9 && ended.errors.contains(verdict), "\(ended.all)")
    }

    @Test func `config check refuses a misspelt variable`() throws {
        let ended = try run(
            conclave + "d", ["config", "check", "--config", "/dev/null"], environment: ["CONCLAVED_BACKUP_DIRR": "/x"])
        #expect(ended.code == 2 && ended.errors.contains("try: CONCLAVED_BACKUP_DIR\n"), "\(ended.all)")
    }

    @Test(.enabled(if: FileManager.default.fileExists(atPath: "/proc/self/timens_offsets"), "needs time namespaces"))
    func `a timed wait ends although a suspend has moved the clocks apart`() throws {
        let cluster = try TestCluster("woken")
        defer { cluster.tearDown() }
        let script = """
            import ctypes, pathlib, subprocess, sys
            CLONE_NEWTIME = 0x80
            assert ctypes.CDLL(None).unshare(CLONE_NEWTIME) == 0
            pathlib.Path("/proc/self/timens_offsets").write_text("boottime 0 500000")
            pathlib.Path(sys.argv[-1] + ".stopped").touch()
            clients = [subprocess.Popen([*sys.argv[1:], "secret", "ls"]) for _ in range(16)]
            print({client.wait() for client in clients})
            """
        let client = ["timeout", "\(scaled(20))", conclave, "--timeout", "8s", "--host", cluster.base.path + "/x.sock"]
        let ended = try run("/usr/bin/python3", ["-c", script] + client)
        #expect(ended.lines == ["{6}"], "\(ended.all)")
    }

    @Test func `at the kernel's limit of watches a daemon drops connections, and lives on`() throws {
        let cluster = try TestCluster("watches")
        defer { cluster.tearDown() }
        // 1: no new watch, but for libuv's own trial of a descriptor. 2: none in the sets after libuv's.
        let limit = try Preload(
            """
            #include <errno.h>
            #include <sys/epoll.h>
            int epoll_ctl(int set, int operation, int file, struct epoll_event *event) {
                static int first;
                if (!first) first = set;
                int code = syscall(SYS_epoll_ctl, set, operation, file, event);
                if (code != 0 || operation != EPOLL_CTL_ADD || event->data.fd < 0) return code;
                if (numbers[host] == 0 || (numbers[host] == 2 && set == first)) return 0;
                syscall(SYS_epoll_ctl, set, EPOLL_CTL_DEL, file, event);
                write(2, "no watch left\\n", 14);
                errno = ENOSPC;
                return -1;
            }
            """, for: cluster)
        try cluster.form(managers: ["m1"], workers: ["w1"])
        cluster.kill("w1")
        try limit.store(2, for: "m1")
        try cluster.start("w1")
        try cluster.waitUntil("the worker is dropped") { cluster.log("m1").contains("no watch left") }
        try limit.store(1, for: "m1")
        let dropped = try run(conclave, ["--host", cluster.socket("m1"), "--timeout", "1s", "node", "ls"])
        #expect(dropped.code == 6 && cluster.isAlive("m1"), "\(dropped.all)")
        try limit.store(0, for: "m1")
        _ = try cluster.ask("service create -d --name back --constraint node.hostname==w1 --process -- sleep 1000")
        try cluster.waitRunning("m1", "back", 1)
    }
}
