import Foundation
import Sealing
import TestTraits
import Testing

/// Promotion, demotion and removal, on real daemons.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct RolesTests {
    @Test func `nodes are promoted and demoted while their tasks run, down to the last manager`() throws {
        let cluster = try TestCluster("roles")
        defer { cluster.tearDown() }
        var managers = ["a", "b", "c", "d"]
        try cluster.form(managers: ["a"], workers: ["b", "c", "d"])
        let services = try managers.map { try PinnedService("on-\($0)", on: $0, in: cluster, through: "a") }
        let processes = services.map(\.processes)

        try cluster.must("a", "node", "promote", "b", "c")
        try cluster.must("b", "node", "update", "--role", "manager", "d")
        try cluster.waitVoters(managers)
        #expect(services.map(\.processes) == processes)

        for (isLeader, isSelf) in [(false, false), (true, false), (true, true)] {
            let leader = try cluster.leader(managers[0])
            let demoted = try #require(managers.first { ($0 == leader) == isLeader })
            managers.removeAll { $0 == demoted }
            try cluster.must(isSelf ? demoted : managers[0], "node", "demote", demoted)
            try cluster.waitVoters(managers)
            try waitWorker(demoted, cluster)
            for service in services { try service.waitReadable(through: managers[0]) }
            #expect(services.map(\.processes) == processes, "after the demotion of \(demoted)")
        }

        let last = managers[0]
        let refused = try cluster.conclave(last, "node", "demote", last)
        #expect(refused.code == 5 && refused.errors.contains("the last manager"), "\(refused.all)")

        // A former manager gets a new log, and a follower can demote itself.
        let former = last == "a" ? "b" : "a"
        try cluster.must(last, "node", "promote", former)
        try cluster.waitVoters([last, former])
        try cluster.must(former, "node", "demote", former)
        try waitWorker(former, cluster)
        try cluster.waitKeysSettled(last)
        #expect(services.map(\.processes) == processes)
    }

    @Test func `a node whose disk is slow keeps its task through a promotion and a demotion`() throws {
        let cluster = try TestCluster("slow-role")
        defer { cluster.tearDown() }
        let delays = try Preload.slowDisks(for: cluster)
        try cluster.form(managers: ["m1", "m2"], workers: ["slow"])
        let service = try PinnedService("web", on: "slow", in: cluster, through: "m1")
        let processes = service.processes
        try delays.store(300, for: "slow")
        try cluster.must("m1", "node", "promote", "slow")
        try cluster.waitVoters(["m1", "m2", "slow"])
        try service.waitReadable(through: "m1")
        #expect(service.processes == processes)
        try cluster.must("m1", "swarm", "ca", "--rotate", "-q")
        try cluster.must("slow", "node", "demote", "slow")
        try waitWorker("slow", cluster)
        try service.waitReadable(through: "m1")
        #expect(service.processes == processes)
    }

    @Test func `a manager that was down follows a leader that it knew as a worker`() throws {
        let cluster = try TestCluster("missed")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"], workers: ["w1", "w2"])
        cluster.stop("m3")
        try cluster.must("m1", "node", "promote", "w1", "w2")
        try cluster.must("w1", "node", "demote", "m1", "m2")
        try cluster.start("m3")
        try cluster.waitVoters(["m3", "w1", "w2"])
    }

    @Test func `a demotion that would cost the quorum is refused and names the missing manager`() throws {
        let cluster = try TestCluster("quorum")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3"])
        cluster.kill("m3")
        try cluster.waitUntil("m3 is missed") { try cluster.status("m1", "{{.SurvivableFailures}}") == "0" }
        for command in [["demote", "m2"], ["demote", "m1"], ["rm", "--force", "m2"]] {
            let refused = try cluster.conclave("m1", arguments: ["node"] + command)
            #expect(refused.code == 5 && refused.errors.contains("loss of quorum"), "\(refused.all)")
            #expect(refused.errors.contains("m3 (\(cluster.address("m3")))"), "\(refused.all)")
        }

        // The missing one can be demoted, and learns of it when it returns.
        try cluster.must("m1", "node", "demote", "m3")
        try cluster.waitVoters(["m1", "m2"])
        try cluster.start("m3")
        try waitWorker("m3", cluster)
        try cluster.waitReady("m1", ["m3"])
    }

    @Test(arguments: [["demote"], ["rm", "--force"]])
    func `a former manager's old state is useless, also towards a manager that was down`(command: [String]) throws {
        let cluster = try TestCluster("former")
        defer { cluster.tearDown() }
        try cluster.form(managers: ["m1", "m2", "m3", "m4"])
        let token = try cluster.must("m1", "swarm", "join-token", "-q", "manager")
        cluster.stop("m4")
        try cluster.copyState(of: "m4", to: "thief")
        try cluster.start("m4")
        try cluster.waitVoters(["m1", "m2", "m3", "m4"])
        cluster.stop("m3")
        try cluster.must("m1", arguments: ["node"] + command + ["m4"])
        if command == ["demote"] { try waitWorker("m4", cluster) }
        // A demoted node's old key asks for the worker's certificate, and ends once the node has confirmed that one.
        let port = try #require(cluster.address("m1").split(separator: ":").last.flatMap { Int($0) })
        let dialler = try Dialler(state: cluster.state("thief").path, port: port)
        try cluster.waitUntil("the old key opens no channel") { try !dialler.knock().isIn }
        cluster.stop("m4")
        try cluster.waitUntil("the payload key has rotated") {
            try cluster.status("m1", "{{.Keys.PayloadEpoch}}") > "1"
        }
        try cluster.must("m1", "secret", "create", "later", "-", input: "v")

        // The manager that was down still takes the thief for a member, until it has heard from the others.
        for node in ["m1", "m2"] { cluster.stop(node) }
        for node in ["m3", "thief"] { try cluster.start(node) }
        try cluster.waitUntil("m3 has a link to the thief") {
            try cluster.status("m3", "{{range .Members}}{{.Name}} {{.Reachable}},{{end}}").contains("m4 true")
        }
        for node in ["m1", "m2"] { try cluster.start(node) }
        try cluster.waitVoters(["m1", "m2", "m3"])
        try cluster.waitUntil("the thief is turned away by all") {
            let members = try cluster.status("thief", "{{range .Members}}{{.Name}} {{.Reachable}},{{end}}")
            return ["m1", "m2", "m3"].allSatisfy { members.contains("\($0) false") }
        }
        let listed = try cluster.conclave("thief", "--stale", "secret", "ls")
        #expect(!listed.output.contains("later"), "\(listed.all)")
        #expect(try cluster.conclave("thief", "--timeout", "1s", "secret", "create", "x", "-", input: "v").code != 0)
        #expect(try DiskCopy(of: "thief", in: cluster).keyring.cluster?.payloadKeys.map(\.epoch) == [1])

        try cluster.start("late")
        let refused = try cluster.conclave("late", "swarm", "join", "--token", token, cluster.address("m3"))
        #expect(refused.code == 4 && refused.errors.contains("was rotated"), "\(refused.all)")
    }

    /// Waits until a former manager is a worker, and expects that its log and the cluster's keys are gone.
    private func waitWorker(
        _ node: String, _ cluster: TestCluster, sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        try cluster.waitUntil("\(node) is a worker without a log", sourceLocation: sourceLocation) {
            try cluster.status(node, "{{.Role}} {{.State}}").hasPrefix("worker active")
                && (cluster.stateFiles(node, in: "log") + cluster.stateFiles(node, in: "snapshots")).isEmpty
        }
        let keyring = try DiskCopy(of: node, in: cluster).keyring
        let hasKeys = keyring.cluster != nil || !keyring.logKeys.isEmpty
        #expect(!hasKeys, sourceLocation: sourceLocation)
        #expect(try cluster.conclave(node, "secret", "ls").code == 4, sourceLocation: sourceLocation)
    }
}
