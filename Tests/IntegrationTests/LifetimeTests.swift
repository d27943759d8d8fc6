import Foundation
import TestTraits
import Testing

/// A cluster's life of years, on real daemons whose wall clocks jump.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct LifetimeTests {
    private let managers = ["m1", "m2", "m3"]

    @Test func `a cluster lives through renewals, long absences and a year without power`() throws {
        let cluster = try TestCluster("years")
        defer { cluster.tearDown() }
        let clocks = try ShiftedClocks(cluster)
        let nodes = managers + ["w1", "w2"]
        try cluster.form(managers: managers, workers: ["w1", "w2"])
        try cluster.must("m1", "swarm", "recovery-key", "--save", cluster.base.path + "/recovery.key")
        let service = try PinnedService("web", on: "w1", in: cluster, through: "m1")
        let processes = service.processes

        // Six days are past the latest moment for a renewal. The issuing certificate ends on the way.
        for _ in 1...6 {
            try clocks.advance(days: 6)
            try waitRenewed(nodes, cluster, clocks)
        }
        try waitNoWarning(nodes, cluster)
        #expect(!cluster.log("w1").contains("no leader"), "\(cluster.log("w1"))")
        try joinAndReplace("m3", cluster)
        #expect(service.processes == processes)

        for (days, away, lost) in [(8, "m3", "m2"), (31, "m1", "m3"), (400, "m2", "m1")] {
            for node in [away, "w2"] { cluster.kill(node) }
            let others = nodes.filter { $0 != away && $0 != "w2" }
            try cluster.waitReady(others[0], others)
            // The last step is long enough to end the certificates of the nodes that stay, too.
            for step in [6, days - 6] {
                try clocks.advance(days: Int64(step))
                try waitRenewed(others, cluster, clocks)
            }
            for node in [away, "w2"] { try cluster.start(node) }
            try waitRenewed(nodes, cluster, clocks)
            try cluster.waitReady(away, nodes)
            try joinAndReplace(lost, cluster)
            try service.waitReadable(through: away)
            #expect(service.processes == processes, "after an absence of \(days) days")
        }

        cluster.cutPower()
        try cluster.waitUntil("the task has ended") { service.processes.isEmpty }
        try clocks.advance(days: 365)
        for node in nodes.reversed() { try cluster.start(node) }
        try waitRenewed(nodes, cluster, clocks)
        try cluster.waitReady("m1", nodes)
        try service.waitReadable(through: "m1")
        try joinAndReplace("m2", cluster)
        try waitNoWarning(nodes, cluster)
    }

    @Test func `a worker's wrong clock is named on both sides, and setting it is enough`() throws {
        let cluster = try TestCluster("skew")
        defer { cluster.tearDown() }
        let clocks = try ShiftedClocks(cluster)
        try cluster.form(managers: ["m1"], workers: ["w1"])
        for (days, direction) in [(30, "ahead of"), (-30, "behind")] {
            cluster.stop("w1")
            try clocks.skew("w1", days: Int64(days))
            try cluster.start("w1")
            func isNamed(_ text: String) -> Bool {
                text.range(of: "clock of w1 is (29|30) days \(direction) the clock of m1", options: .regularExpression)
                    != nil
            }
            try cluster.waitUntil("both sides say that w1 is \(direction) m1") {
                try ["w1", "m1"].allSatisfy { try isNamed(cluster.conclave($0, "status").output) }
                    && isNamed(cluster.conclave("m1", "node", "ls").errors)
                    && isNamed(cluster.log("w1")) && isNamed(cluster.log("m1"))
            }
            try clocks.skew("w1", days: 0)
            try cluster.waitReady("m1", ["w1"])
            try waitNoWarning(["m1", "w1"], cluster)
        }
    }

    @Test func `a worker stops naming the clocks once the manager's has been set`() throws {
        let cluster = try TestCluster("corrected")
        defer { cluster.tearDown() }
        let clocks = try ShiftedClocks(cluster)
        try cluster.form(managers: ["m1"], workers: ["w1"])
        // No certificate is due or invalid after one day, so the link opens and stays open.
        cluster.stop("w1")
        try clocks.skew("m1", days: 1)
        try cluster.start("w1")
        try cluster.waitUntil("both sides name the clocks") {
            try ["m1", "w1"].allSatisfy { try cluster.conclave($0, "status").output.contains("behind the clock of m1") }
        }
        try clocks.skew("m1", days: 0)
        try waitNoWarning(["m1", "w1"], cluster)
    }

    @Test func `a leader whose clock is wrong hands over, and issues nothing`() throws {
        let cluster = try TestCluster("outvoted")
        defer { cluster.tearDown() }
        let clocks = try ShiftedClocks(cluster)
        try cluster.form(managers: managers, workers: ["w1"])
        let leader = try #require(try cluster.leader("m1"))
        let end = try cluster.status("w1", "{{.CertificateEnd}}")
        try clocks.skew(leader, days: 30)
        try cluster.waitUntil("another manager leads") { try ![nil, leader].contains(cluster.leader("m1")) }
        try cluster.waitUntil("the clock is named") {
            try cluster.conclave("m1", "status").output.contains("the clock of \(leader) is")
        }
        #expect(try cluster.status("w1", "{{.CertificateEnd}}") == end)
        try clocks.skew(leader, days: 0)
        try cluster.waitReady("m1", managers + ["w1"])
        try waitNoWarning(managers + ["w1"], cluster)
    }

    @Test func `a node whose certificate is overdue is warned of, with the reason, until it is renewed`() throws {
        let cluster = try TestCluster("overdue")
        defer { cluster.tearDown() }
        let clocks = try ShiftedClocks(cluster)
        try cluster.form(managers: ["m1"], workers: ["w1"])
        cluster.cutPower()
        try clocks.advance(seconds: 6 * ShiftedClocks.day + 3600)
        try cluster.start("m1")
        try cluster.waitUntil("the manager warns of w1") {
            try [cluster.conclave("m1", "status").output, cluster.conclave("m1", "node", "ls").errors]
                .allSatisfy { $0.contains("w1: its certificate expires in 22 hours: it has no link to the leader") }
                && cluster.log("m1").contains("node w1: its certificate expires in")
        }

        cluster.kill("m1")
        try clocks.advance(days: 3)
        try cluster.start("w1")
        try cluster.waitUntil("the worker warns of itself") {
            try [cluster.conclave("w1", "status").output, cluster.log("w1")]
                .allSatisfy { $0.contains("its certificate expired 2 days ago: it has no leader") }
        }

        try cluster.start("m1")
        try waitRenewed(["m1", "w1"], cluster, clocks)
        try waitNoWarning(["m1", "w1"], cluster)
    }

    // MARK: - Parts

    /// Waits until each node holds a certificate that is not yet overdue.
    private func waitRenewed(
        _ nodes: [String], _ cluster: TestCluster, _ clocks: ShiftedClocks,
        sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let least = (clocks.now + Double(2 * ShiftedClocks.day)).ISO8601Format()
        try cluster.waitUntil("\(nodes) have certificates beyond \(least)", sourceLocation: sourceLocation) {
            try nodes.allSatisfy { try cluster.ownStatus($0, "{{.CertificateEnd}}") > least }
        }
    }

    private func waitNoWarning(
        _ nodes: [String], _ cluster: TestCluster, sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        try cluster.waitUntil("no warning is left", sourceLocation: sourceLocation) {
            try nodes.allSatisfy { try !cluster.conclave($0, "status").output.contains("Warning") }
        }
    }

    /// Joins a worker for a moment, then loses a manager with its disk and replaces it.
    private func joinAndReplace(_ lost: String, _ cluster: TestCluster) throws {
        let asked = lost == "m1" ? "m2" : "m1"
        try cluster.join("guest", as: "worker", through: asked)
        try cluster.waitReady(asked, ["guest"])
        try cluster.must("guest", "swarm", "leave")
        try cluster.must(asked, "node", "rm", "--force", "guest")

        cluster.kill(lost)
        try FileManager.default.removeItem(at: cluster.state(lost))
        try cluster.must(asked, "node", "rm", "--force", lost)
        try cluster.join(lost, as: "manager", through: asked)
        try cluster.waitVoters(managers)
    }
}
