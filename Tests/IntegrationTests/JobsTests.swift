import Foundation
import TestTraits
import Testing

/// Jobs on real daemons.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "sandboxes and mounts need root"))
struct JobsTests {
    @Test func `the page on jobs works`() throws {
        let hosts = try WholeHosts(1)
        defer { hosts.tearDown() }
        try Tour.jobs.followPages(on: hosts)
    }

    @Test func `the loss of the leader repeats no migration, and neither skips nor doubles a scheduled run`() throws {
        let cluster = try TestCluster("jobs")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"])
        let leader = try #require(try cluster.leader("m1"))
        let other = leader == "m1" ? "m2" : "m1"
        func create(_ name: String, on node: String, _ options: [String] = []) throws -> Finished {
            try cluster.conclave(
                other,
                arguments: ["service", "create", "--name", name, "--mode", "replicated-job"] + options
                    + ["--constraint", "node.hostname==\(node)", "--process", "--", "/bin/true"])
        }
        func states(_ name: String) throws -> [String] {
            try cluster.conclave(other, "service", "ps", name, "--format", "{{.CurrentState}}").lines
                .map { String($0.prefix { $0 != " " }) }
        }
        let migration = try create("migrate", on: leader)
        try #require(migration.code == 0, "\(migration.all)")
        let refused = try create("lost", on: other, ["--schedule", "@daily", "--time-zone", "Mars/Olympus"])
        #expect(refused.code == 2 && refused.errors.contains("unknown time zone \"Mars/Olympus\""), "\(refused.all)")

        // One second of each day, which passes while there is no leader. Kolkata is 5:30 ahead of UTC.
        let due = Int(Date().timeIntervalSince1970) + 4
        let local = (due + 19_800) % 86_400
        let schedule = "\(local % 60) \(local / 60 % 60) \(local / 3600) * * *"
        let daily = try create("daily", on: other, ["--schedule", schedule, "--time-zone", "Asia/Kolkata"])
        try #require(daily.code == 0, "\(daily.all)")
        #expect(try states("daily").isEmpty || Date().timeIntervalSince1970 >= Double(due))
        Thread.sleep(until: Date(timeIntervalSince1970: Double(due) - 0.2))
        cluster.kill(leader)
        try #require(try eventually(within: 20) { try states("daily") == ["Complete"] })

        // A third leader finds both jobs finished, and runs a job that is due every second.
        try cluster.start(leader)
        try cluster.waitReady(other, ["m1", "m2", "m3"])
        let second = try #require(try cluster.leader(other))
        cluster.kill(second)
        try cluster.start(second)
        try #require(
            try eventually(within: 20) { try create("often", on: other, ["--schedule", "@every 1s"]).code == 0 })
        #expect(try eventually(within: 20) { try states("often").count { $0 == "Complete" } >= 2 })
        #expect(try states("daily") == ["Complete"] && states("migrate") == ["Complete"])
    }
}
