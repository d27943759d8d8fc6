import Foundation
import TestTraits
import Testing

@Suite(.ownProcess, .enabled(if: isRoot, "sandboxes and mounts need root"))
struct ReturnTests {
    @Test func `a daemon that was down keeps its task, and a job that finished meanwhile is done`() throws {
        let cluster = try TestCluster("return")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1"], workers: ["w1"])
        let service = try PinnedService("db", on: "w1", in: cluster, through: "m1")
        try cluster.shell("mkdir -m 777 shared")
        try cluster.must(
            "m1", "service", "create", "-d", "--name", "job", "--mode", "replicated-job", "--constraint",
            "node.hostname==w1", "--mount", "type=bind,src=\(cluster.base.path)/shared,dst=/mnt", "--process", "--",
            "sh",
            "-c", "echo before; until [ -e /mnt/go ]; do sleep 0.2; done; echo after")
        try cluster.waitRunning("m1", "job", 1)
        func states(_ name: String) throws -> [String] {
            try cluster.ask("service ps --format {{.CurrentState}} \(name)").lines.map {
                String($0.prefix { $0 != " " })
            }
        }
        let log = cluster.base.appending(path: "followed")
        let follower = try Running(
            "/bin/sh",
            [
                "-c", "exec $0 --host unix://$1 service logs --follow --raw job >$2",
                productsFolder.appending(path: "conclave").path, cluster.socket("m1"), log.path,
            ])
        defer { kill(follower.pid, SIGTERM) }
        func followed() -> String? { try? String(contentsOf: log, encoding: .utf8) }
        try cluster.waitUntil("the job is followed") { followed() == "before\n" }
        let before = service.processes
        cluster.stop("w1")
        try cluster.shell("touch shared/go")
        try cluster.waitUntil("both tasks are given up") { try (states("db") + states("job")).count == 4 }
        try cluster.must("m1", "secret", "update", "db", "-", input: "newer")

        try cluster.start("w1")
        try cluster.waitUntil("both are taken back") { try states("db") + states("job") == ["Running", "Complete"] }
        try cluster.waitUntil("the new value arrives") {
            try cluster.ask("exec db.1 cat /run/secrets/db").output == "newer"
        }
        try cluster.waitUntil("the follower goes on") { followed() == "before\nafter\n" }
        #expect(service.processes == before)
    }
}
