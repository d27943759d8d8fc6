import Compose
import Provisioning
import Testing

/// What stops an upgrade before it changes anything, and what it does first for the sake of older nodes.
struct UpgradeChecksTests {
    private func expectRefusal(
        _ cluster: OlderCluster, _ words: String, sourceLocation: SourceLocation = #_sourceLocation
    ) {
        var cluster = cluster
        let steps = cluster.run().filter { !$0.hasPrefix("tryKey") }
        #expect(
            steps.count == 1 && steps[0].hasPrefix("refuse") && steps[0].contains(words), "\(steps)",
            sourceLocation: sourceLocation)
    }

    @Test(arguments: ["0.10.0-1", "0.11.0-1"], ["m3", "w1"])
    func `an old hold-level is named with its host, file and line`(package: String, name: String) throws {
        var cluster = try OlderCluster(package)
        cluster[name].facts = "holds=/etc/a.conf:3:13, /etc/b.conf:41:12,"
        expectRefusal(cluster, "which is set on \(name) in /etc/b.conf:41")
    }

    @Test func `a manager that still holds a level that was deleted is restarted before any upgrade`() throws {
        var cluster = try OlderCluster("0.11.0-1")
        cluster["m1"].held = 12
        cluster["m3"].held = 12
        cluster["w2"].package = "0.9.0-1"
        #expect(cluster.run().prefix(4) == ["restart m1", "restart m3", "upgrade w2", "upgrade m2"])
    }

    @Test func `old workers are upgraded before the managers, and the others as ever`() throws {
        var cluster = try OlderCluster("0.11.0-1")
        cluster["w2"].package = "0.9.0-1"
        cluster["w3"].package = "0.10.0-1"
        #expect(cluster.run() == ["w2", "w3", "m2", "m3", "w1", "m1"].map { "upgrade \($0)" })
    }

    @Test func `a worker that is refused already is upgraded without a wait for its health`() throws {
        var cluster = try OlderCluster("0.12.0-1")
        cluster["w2"].package = "0.9.0-1"
        #expect(cluster.run() == ["upgrade w2"])
    }

    @Test(arguments: ["0.10.0-1", "0.11.0-1"])
    func `a worker may be missing from the file, unless it is old`(package: String) throws {
        var cluster = try OlderCluster(package)
        cluster.file.hosts.removeLast()
        cluster["w3"].package = "0.10.0-1"
        expectRefusal(cluster, "not in the hosts file: w3")
        cluster["w3"].package = "0.11.0-1"
        #expect(!cluster.run().contains { $0.hasPrefix("refuse") })
        #expect(cluster["m1"].package == "0.12.0-1")
    }

    @Test func `every manager must be among the file's managers`() throws {
        var cluster = try OlderCluster()
        cluster.file.hosts[2].isManager = false
        expectRefusal(cluster, "m3 is not among the file's managers")
    }

    @Test func `nothing is stopped while a host can't be reached`() throws {
        var cluster = try OlderCluster("0.11.0-1")
        cluster.level = 12
        cluster["m3"].isReachable = false
        #expect(cluster.run() == [#"wait("m3 to answer over ssh")"#])
    }

    @Test func `without a leader, managers are stopped only by force`() throws {
        var cluster = try OlderCluster()
        for name in ["m1", "m2"] { cluster[name].isRunning = false }
        expectRefusal(cluster, "the cluster has no leader")
        #expect(cluster.run(.upgrade(isForced: true)).last == "resume m1,m2,m3")
    }

    @Test(arguments: [
        ("room=200000000", "w3 has no room for a copy of /s"), ("identity=", "it is not in /s"),
        ("unpackaged=yes\noptions=1", "w3 has options in /etc/default/conclaved"),
    ])
    func `a host that could not be copied or started is found first`(facts: String, words: String) throws {
        var cluster = try OlderCluster()
        cluster["w3"].facts = facts
        expectRefusal(cluster, words)
    }

    @Test func `locked managers are stopped only with a key that opens them`() throws {
        var cluster = try OlderCluster()
        cluster.trial = .noKey
        expectRefusal(cluster, "only the unlock key opens m1")
        cluster.trial = .fails("it was rotated")
        expectRefusal(cluster, "does not open m1: it was rotated")
    }

    @Test func `a worker that lies about its level does not get the managers stopped`() throws {
        var cluster = try OlderCluster("0.11.0-1")
        cluster["w1"].facts = "identity=8 1\nmarks=paused"
        #expect(!cluster.run(maxSteps: 6).contains { $0.hasPrefix("pause m") })
    }
}
