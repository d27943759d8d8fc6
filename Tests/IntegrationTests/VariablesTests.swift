import Foundation
import TestTraits
import Testing

/// Commands that judge `$DB_PASSWORD` without a shell.
private let healthScript = #"BEGIN { exit ENVIRON["DB_PASSWORD"] !~ /^good-/ }"#
private let verifyScript = #"""
    BEGIN { getline file <"/run/secrets/copy"; v = ENVIRON["DB_PASSWORD"]; print v; exit v != file || v ~ /^refused-/ }
    """#

extension RealEngine {
    /// Adds the image `bare`, which has no shell, and its own entry point, command, user, variable and health check.
    fileprivate func loadBareImage() throws {
        let health: [String: Any] = ["Test": ["CMD", "awk", healthScript], "Interval": 1_000_000_000, "Retries": 1]
        let configuration: [String: Any] = [
            "Entrypoint": ["env", "FROM=entry point"], "Cmd": ["sleep", "1000000"], "User": "1234:1234",
            "Env": ["PATH=/bin", "DB_PASSWORD=image"], "Healthcheck": health,
        ]
        let script = #"""
            mkdir -p "$1/bare/root/bin"; cd "$1/bare"; cp /bin/busybox root/bin/env; chmod -R a+rX root
            for name in awk cat id sleep; do ln -s env root/bin/$name; done
            tar -C root -cf layer.tar .
            printf '{"architecture":"%s","os":"linux","config":%s,"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
                "$(dpkg --print-architecture)" "$2" "$(sha256sum <layer.tar | cut -c-64)" >config.json
            echo '[{"Config":"config.json","RepoTags":["docker.io/library/bare:latest"],"Layers":["layer.tar"]}]' >manifest.json
            tar -c layer.tar *.json | curl -sf --unix-socket ../engine.sock -H 'Content-Type: application/x-tar' \
                --data-binary @- http://engine/v1.41/images/load
            """#
        let text = String(decoding: try JSONSerialization.data(withJSONObject: configuration), as: UTF8.self)
        let loaded = try run("/bin/sh", ["-ec", script, "sh", folder, text])
        try #require(loaded.code == 0, "\(loaded.all)")
    }
}

extension TestCluster {
    fileprivate func runningTasks() throws -> Set<String> {
        Set(try conclave("m1", "service", "ps", "-q", "--filter=desired-state=running", "web").lines)
    }

    fileprivate func rotate(to value: String) throws -> Finished {
        try conclave("m1", "secret", "update", "--wait", "--canary=1", "--monitor=0s", "db", "-", input: value)
    }

    /// The words of a file in `/proc`, for the process `pid` of a task.
    fileprivate func words(_ file: String, of pid: Int, in task: String) throws -> [String] {
        try conclave("m1", "exec", task, "cat", "/proc/\(pid)/\(file)").output.split(separator: "\0").map(String.init)
    }
}

@Suite(.ownProcess, .serialized, .enabled(if: RealEngine.canRun, "needs root, docker.io, podman and busybox-static"))
struct VariablesTests {
    @Test(arguments: ["process"] + RealEngine.kinds)
    func `an unchanged program gets a variable, is rotated in stages, and leaves the value on no disk`(kind: String)
        throws
    {
        let engine = kind == "process" ? nil : try RealEngine(kind)
        defer { engine?.stop() }
        let cluster = try TestCluster("variables")
        defer { cluster.tearDown() }
        try engine?.loadBareImage()
        try cluster.start("m1", engine.map { ["--engine", $0.address] } ?? [])
        try cluster.form(managers: ["m1"])
        if engine != nil { try cluster.waitEngines("m1", ["m1"]) }
        let mark = Canary().mark
        func expectVariable(_ value: String) throws {
            for task in ["web.1", "web.2"] {
                let words = try cluster.words("environ", of: engine == nil ? 2 : 1, in: task)
                #expect(words.filter { $0.hasPrefix("DB_PASSWORD=") } == ["DB_PASSWORD=\(value)"])
            }
        }

        let first = "good-\(mark) '\"$(x) é=\n"
        try cluster.must("m1", "secret", "create", "db", "-", input: first + "\n")
        let ofHost = [
            "--health-cmd=awk '\(healthScript)'", "--health-interval=300ms", "--health-retries=1", "--process", "--",
            "sleep", "1000000",
        ]
        let usual = [
            "service", "create", "--name=web", "--replicas=2", "--stop-grace-period=0s", "--update-monitor=1ms",
            "--secret=source=db,env=DB_PASSWORD,target=copy", "--verify=awk '\(verifyScript)'",
        ]
        try cluster.must("m1", arguments: usual + (engine == nil ? ofHost : ["--network=none", "--read-only", "bare"]))
        try expectVariable(first)
        #expect(try cluster.conclave("m1", "exec", "web.1", "env").output.contains("DB_PASSWORD=\(first)\n"))
        #expect(
            try cluster.conclave("m1", "exec", "-e", "DB_PASSWORD=x", "web.1", "env").lines.contains("DB_PASSWORD=x"))
        #expect(try cluster.conclave("m1", "exec", "web.1", "nonesuch").code == 127)
        if engine != nil {
            #expect(try cluster.words("cmdline", of: 1, in: "web.1") == ["sleep", "1000000"])
            #expect(try cluster.words("environ", of: 1, in: "web.1").contains("FROM=entry point"))
            #expect(try cluster.words("status", of: 1, in: "web.1").joined().contains("Uid:\t1234"))
        }

        let old = try cluster.runningTasks()
        let impossible = try cluster.rotate(to: "good-\0")
        #expect(impossible.code == 2 && impossible.errors.contains("it has a zero byte"), "\(impossible.all)")
        let refused = try cluster.rotate(to: "refused-\(mark)")
        #expect(refused.code == 11 && refused.errors.contains("verify failed: exit code 1: ***"), "\(refused.all)")
        #expect(try cluster.runningTasks() == old)

        let unhealthy = try cluster.rotate(to: "unhealthy-\(mark)")
        #expect(unhealthy.code == 11 && unhealthy.errors.contains("unhealthy"), "\(unhealthy.all)")
        try cluster.waitRunning("m1", "web", 2)
        #expect(try cluster.runningTasks().intersection(old).count == 1)
        try expectVariable(first)

        let good = try cluster.rotate(to: "good-\(mark)")
        try #require(good.code == 0, "\(good.all)")
        try expectVariable("good-\(mark)")
        #expect(try !cluster.isOnDisk(mark) && engine?.holds(mark) != true)
        #expect(try engine?.holds("variable=DB_PASSWORD") != false)
        let described = try cluster.must("m1", "service", "inspect", "--pretty", "web")
        #expect(described.contains("Variable:\tDB_PASSWORD") && !described.contains(mark))
    }
}
