import Bytes
import Foundation
import TestSupport
import TestTraits
import Testing

/// Real kills: acknowledged changes survive them.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct CrashTests {
    @Test(arguments: Effort.seeds([1] as [UInt64]))
    func `every acknowledged secret survives the death of all managers, time after time`(seed: UInt64) throws {
        let cluster = try TestCluster("crash")
        defer { cluster.tearDown() }
        let managers = ["m1", "m2", "m3"]
        try cluster.form(managers: managers)
        var acknowledged: Set<String> = []
        var generator = SplitMix(seed: seed)
        let rounds = 20
        for round in 0..<rounds {
            // A client at each manager creates secrets until its manager dies.
            let clients = try managers.map { node in
                try Running(
                    "/bin/bash",
                    [
                        "-c",
                        """
                        for i in $(seq 1000); do
                            echo value | "$0" --host "unix://$1" --timeout \(Int(scaled(2)))s secret create "r$2-$3-$i" - >/dev/null \
                                2>&1 && echo "r$2-$3-$i" || exit 0
                        done
                        """,
                        productsFolder.appending(path: "conclave").path, cluster.socket(node), "\(round)", node,
                    ])
            }
            let isLoaded = eventually { clients.map { $0.output.split(separator: "\n").count }.reduce(0, +) >= 5 }
            #expect(isLoaded, "round \(round): no client got through")
            usleep(UInt32.random(in: 0...100_000, using: &generator))  // A random moment, not a wait.
            for node in managers.shuffled(using: &generator) { cluster.kill(node) }
            for client in clients {
                for line in client.wait().lines { acknowledged.insert(line) }
            }
            for node in managers { try cluster.start(node) }
            let names = try self.names(cluster)
            #expect(acknowledged.isSubset(of: names), "round \(round): lost \(acknowledged.subtracting(names))")
        }
        #expect(acknowledged.count >= 5 * rounds)
    }

    @Test func `a lone manager that was suspended gives up no task`() throws {
        let cluster = try TestCluster("still")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"])
        try cluster.must(
            "m1", "service", "create", "--detach", "--name", "web", "--process", "--", "/bin/sleep", "1000000")
        try cluster.waitRunning("m1", "web", 1)
        let format = "{{.ID}} {{.DesiredState}}"
        let before = try cluster.must("m1", "service", "ps", "web", "--format", format)
        let daemon = try #require(cluster.daemons["m1"])
        kill(daemon.pid, SIGSTOP)
        // Longer than any lease.
        sleep(8)
        kill(daemon.pid, SIGCONT)
        // Waits until the manager's own node has a session again, at most as long as a node without one is waited for.
        let isBack = try eventually {
            try cluster.conclave("m1", "exec", "web.1", "true").code == 0
        }
        #expect(isBack)
        #expect(try cluster.must("m1", "service", "ps", "web", "--format", format) == before)
    }

    private func names(_ cluster: TestCluster) throws -> Set<String> {
        var listed: Finished?
        _ = try eventually(within: 30) {
            let finished = try cluster.conclave("m1", "secret", "ls", "--format", "{{.Name}}")
            listed = finished.code == 0 ? finished : nil
            return finished.code == 0
        }
        return Set(try #require(listed, "no leader came back").lines)
    }

    @Test func `a manager whose directory is gone comes back only as a new member`() throws {
        let cluster = try TestCluster("wiped")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"])
        try cluster.must("m1", "secret", "create", "s", "-", input: "v")
        cluster.kill("m3")
        try FileManager.default.removeItem(at: cluster.folder("m3").appending(path: "state"))
        try cluster.start("m3")
        #expect(try cluster.conclave("m3", "secret", "ls").code == 4)
        let token = try cluster.must("m1", "swarm", "join-token", "-q", "manager")
        try cluster.must("m3", "swarm", "join", "--token", token, cluster.address("m1"))
        let isBack = try eventually { try cluster.conclave("m3", "secret", "ls", "-q").lines.count == 1 }
        #expect(isBack)
        let members = try cluster.must("m1", "status", "--format", "{{range .Members}}{{.Member}} {{end}}")
        #expect(members.split(separator: " ").contains("4"), "members \(members)")
    }

    @Test func `a manager whose disk fails exits so that systemd restarts it, and recovers with the disk`() throws {
        let cluster = try TestCluster("disk")
        defer { cluster.tearDown() }
        let state = cluster.folder("m1").appending(path: "state").path
        try FileManager.default.createDirectory(atPath: state, withIntermediateDirectories: true)
        let disk = try ScratchDisk(at: state)
        try cluster.form(managers: ["m1"])
        try cluster.must("m1", "secret", "create", "before", "-", input: "v")
        try disk.fail()
        _ = try cluster.conclave("m1", "--timeout", "1s", "secret", "create", "after", "-", input: "v")
        #expect(try Self.restarts(after: cluster.end("m1")), "\(cluster.log("m1"))")

        try disk.unmount()
        try disk.mount(readOnly: true)
        #expect(throws: TestFailure.self) { try cluster.start("m1") }
        #expect(try Self.restarts(after: cluster.end("m1")))
        #expect(cluster.log("m1").contains("state/LOCK: Read-only file system"))

        try disk.unmount()
        try disk.mount()
        try cluster.start("m1")
        #expect(try names(cluster).contains("before"))
    }

    /// Whether our unit makes systemd restart a daemon that exited with `code`.
    private static func restarts(after code: Int32) throws -> Bool {
        let unit = try String(
            contentsOf: Repository.root.appending(path: "Tools/Packaging/systemd/conclaved.service"), encoding: .utf8)
        let final = try #require(unit.split(separator: "\n").first { $0.hasPrefix("RestartPreventExitStatus=") })
        return code != 0 && !final.split(whereSeparator: { " =".contains($0) }).contains("\(code)")
    }
}
