import Foundation
import Linux
import Model
import Platform
import TestSupport
import TestTraits
import Testing

/// Requests whose parts add up to a large size, and a daemon that has crashed on a service.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct SizesTests {
    @Test func `an assignment that is larger than a connection's queue arrives, and oversized requests are refused`()
        throws
    {
        let cluster = try TestCluster("sizes")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: ["w1"])
        func create(_ name: String, _ flags: [String]) throws -> Finished {
            try cluster.conclave(
                "m1",
                arguments: ["service", "create", "-d", "--name", name] + flags + [
                    "--process", "--", "/bin/sleep", "1000",
                ], input: nil)
        }
        func variables(_ count: Int) throws -> [String] {
            let file = cluster.folder("m1").appending(path: "env")
            try Data((0..<count).map { "V\($0)=\(String(repeating: "x", count: 30_000))\n" }.joined().utf8).write(
                to: file)
            return ["--env-file", file.path]
        }
        var flags = try variables(3) + ["--constraint", "node.hostname==w1", "--replicas", "10"]
        for number in 1...14 {
            try cluster.must("m1", "secret", "create", "s\(number)", "-", input: "v")
            flags += ["--secret", "s\(number)"]
        }
        #expect(try create("web", flags).code == 0)
        try cluster.waitRunning("m1", "web", 10)

        // The values outgrow the tasks' file systems, and a new session is sent all of them at once.
        for number in 1...14 {
            try cluster.must("m1", "secret", "update", "s\(number)", "-", input: String(repeating: "v", count: 500_000))
        }
        func isDelivered() throws -> Bool {
            try eventually(within: 120) {
                try cluster.conclave("m1", "secret", "ls").lines.count { $0.contains("10/10") } == 14
            }
        }
        #expect(try isDelivered())
        let options = try cluster.must("m1", "exec", "web.1", "grep", " /run/secrets ", "/proc/self/mountinfo")
        #expect(options.contains("noexec") && (options.contains("noswap") || options.contains("ramfs")), "\(options)")
        cluster.stop("w1")
        try cluster.must("m1", "secret", "update", "s1", "-", input: "last")
        try cluster.start("w1")
        #expect(try isDelivered())

        let refusals = [
            (try create("many", variables(1) + ["--replicas", "100000"]), "no room for service many"),
            (try create("lines", ["--add-host", "a\nb:1.2.3.4"]), "must be one line"),
            (
                try create(
                    "huge",
                    (0..<30).flatMap { ["--env", "E\($0)=" + String(repeating: "x", count: 50_000)] } + variables(25)),
                "the request has"
            ),
            (
                try create("long", (1...9).flatMap { ["--placement-pref", "spread=node.labels.l\($0)"] }),
                "9 placement preferences"
            ),
        ]
        for (finished, text) in refusals {
            #expect(finished.code == 2 && finished.errors.contains(text), "\(finished.all)")
        }
    }

    @Test func `a manager that crashed three times on a service says so, backs up the rest, and lets it be removed`()
        async throws
    {
        let cluster = try TestCluster("safe")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        try cluster.must("m1", "secret", "create", "db", "-", input: "v")
        try cluster.must("m1", "service", "create", "-d", "--name", "web", "--process", "--", "/bin/sleep", "1000")
        let words = try cluster.conclave("m1", "service", "inspect", "-f", "{{.ID}}\n{{.Version.Index}}", "web").lines
        cluster.kill("m1")
        let path = cluster.folder("m1").appending(path: "run/crashes").path
        for _ in 0..<CrashQuarantine.crashes {
            await #expect(processExitsWith: .failure) { [path = path as String, words = words as [String]] in
                let workItem = WorkItem(
                    .saving, try #require(ServiceID(words[0])), UInt64(words[1]).map { Revision($0) })
                let (quarantine, loop) = (try CrashFile(path).startRecording(), Loop())
                // On a separate thread, as when a snapshot is written.
                let thread = loop.makeSerial("snapshots", bound: 1)
                thread.submit({ quarantine.during(workItem) { _ = words[words.count] } }, done: {})
                _ = loop.run(until: { thread.pending == 0 }, limit: scaled(.seconds(20)))
            }
        }
        try cluster.start("m1")
        try cluster.must("m1", "secret", "update", "db", "-", input: "w")
        #expect(try cluster.must("m1", "status").contains("m1 crashed 3 times while saving service web"))
        #expect(cluster.log("m1").contains("starting in safe mode"))

        let (key, file) = (
            cluster.folder("m1").appending(path: "key").path, cluster.folder("m1").appending(path: "backup").path
        )
        let recipient = try #require(try cluster.conclave("m1", "backup", "keygen", key).lines.first)
        let backup = try cluster.conclave("m1", "backup", "create", "--to", recipient, file)
        #expect(backup.code == 0 && backup.errors.contains("crashed on: web"), "\(backup.all)")
        try cluster.must("m1", "backup", "verify", "--key", key, file)

        try cluster.must("m1", "service", "rm", "web")
        #expect(try eventually { try !cluster.must("m1", "status").contains("Safe mode") })
        cluster.stop("m1")
        #expect(!FileManager.default.fileExists(atPath: path))
    }
}
