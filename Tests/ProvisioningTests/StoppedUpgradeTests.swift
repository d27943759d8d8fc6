import Compose
import Provisioning
import Testing

struct StoppedUpgradeTests {
    private static let steps = [
        "tryKey m1,m2,m3", "stage m1,m2,m3,w1,w2,w3", "pause m1,m2,m3", "copy m1,m2,m3",
        "pause w1", "copy w1", "install w1", "resume w1", "pause w2,w3", "copy w2,w3", "install w2,w3", "resume w2,w3",
        "install m1,m2,m3", "resume m1,m2,m3", "unlock m1",
    ]
    private let all = OlderCluster.managers + OlderCluster.workers

    private func locked(_ package: String = "0.10.0-1") throws -> OlderCluster {
        var cluster = try OlderCluster(package)
        cluster.trial = .opens
        return cluster
    }

    @Test(arguments: ["0.2.0-1", "0.10.0-1"])
    func `an older cluster's managers are stopped and copied, and start after the workers`(package: String) throws {
        var cluster = try locked(package)
        #expect(cluster.run() == Self.steps)
        #expect(cluster.run() == [])
    }

    @Test func `the store's level decides, and not the package`() throws {
        var cluster = try locked("0.11.0-1")
        cluster.level = 12
        #expect(cluster.run() == Self.steps)
    }

    @Test(arguments: 0..<steps.count)
    func `a run that is interrupted after any step is finished by the next, with one copy of each old state`(count: Int)
        throws
    {
        var cluster = try locked()
        let taken = cluster.run(maxSteps: count) + cluster.run()
        #expect(taken.filter { !$0.hasPrefix("tryKey") } == Array(Self.steps.dropFirst()))
        #expect(all.allSatisfy { cluster[$0].copies == ["0.10.0-1"] })
    }

    @Test(arguments: [(2, .pause), (3, .copy), (12, .install), (13, .resume)] as [(Int, StoppedUpgrade.Step)])
    func `a step that has reached only one manager is finished on the others`(count: Int, step: StoppedUpgrade.Step)
        throws
    {
        var cluster = try locked()
        _ = cluster.run(maxSteps: count)
        cluster.take(step, on: "m2")
        let rest = cluster.run()
        #expect(rest.prefix(2) == ["tryKey m1,m2,m3", "\(step) m1,m3"] && rest.last == "unlock m1")
        #expect(all.allSatisfy { cluster[$0].copies == ["0.10.0-1"] })
    }

    @Test func `a manager that has run since its copy is copied again`() throws {
        var cluster = try locked()
        _ = cluster.run(maxSteps: 4)
        cluster["m2"].isRunning = true
        #expect(cluster.run().prefix(3) == ["tryKey m1,m2,m3", "pause m2", "copy m2"])
    }

    @Test func `a daemon that does not start stops the upgrade at one worker, in the next run too`() throws {
        var cluster = try locked()
        cluster.isPackageBroken = true
        #expect(cluster.run() == Self.steps.prefix(8) + ["failed"])
        #expect(cluster.run() == ["tryKey m1,m2,m3", "resume w1", "failed"])
    }

    @Test func `after a failure the paused hosts start again, unless a manager has the package`() throws {
        var cluster = try locked()
        _ = cluster.run(maxSteps: 11)
        #expect(cluster.upgrade.hostsToRevive.map(\.name) == ["m1", "m2", "m3", "w2", "w3"])
        #expect(cluster.upgrade.hostsWithNeedlessCopy.map(\.name) == ["m1", "m2", "m3"])
        cluster["m3"].facts = "package=half-installed 0.12.0-1"
        #expect(cluster.upgrade.hostsToRevive == [])
        cluster.take(.install, on: "m3")
        #expect(cluster.upgrade.hostsToRevive == [] && cluster.upgrade.hostsWithNeedlessCopy == [])
        #expect(cluster.upgrade.noteOnFailure.hasPrefix("conclaved stays stopped on m1, m2, m3, w2, w3 until"))
    }

    @Test func `a worker that was upgraded before a failure is named, and either package mends it`() throws {
        var cluster = try locked()
        _ = cluster.run(maxSteps: 8)
        for host in cluster.upgrade.hostsToRevive {
            cluster.take(.resume, on: host.name)
            cluster[host.name].isLocked = false
        }
        #expect(cluster.upgrade.noteOnFailure.hasPrefix("w1 will not work with the earlier managers"))
        var back = cluster
        back.file.packages[0].version = "0.10.0-1"
        #expect(back.run() == ["upgrade w1"])
        #expect(cluster.run().last == "unlock m1")
    }

    @Test func `the earlier package ends a pause too`() throws {
        var cluster = try locked()
        _ = cluster.run(maxSteps: 4)
        cluster.file.packages[0].version = "0.10.0-1"
        #expect(cluster.run() == ["tryKey m1,m2,m3", "resume m1,m2,m3", "unlock m1"])
    }

    @Test func `a package that still works beside the cluster is installed one host at a time`() throws {
        var cluster = try OlderCluster()
        cluster.file.packages[0].version = "0.11.0-1"
        cluster["m1"].facts = "holds=/etc/c.conf:3:12,"
        #expect(cluster.run() == ["m2", "m3", "w1", "w2", "w3", "m1"].map { "upgrade \($0)" })
    }

    @Test func `a host of the release without a package is upgraded in a pause, also if it has the package`() throws {
        var cluster = try OlderCluster("0.12.0-1")
        cluster["w2"].facts = "unpackaged=yes"
        #expect(cluster.run() == ["stage w2", "pause w2", "copy w2", "install w2", "resume w2"])
    }

    @Test func `without --upgrade, an older or paused cluster is left alone`() throws {
        var cluster = try locked()
        #expect(cluster.run(.up) == ["refuse the cluster is too old to run beside 0.12.0-1"])
        _ = cluster.run(maxSteps: 13)
        #expect(cluster.run(.up) == ["refuse m1 waits for an upgrade"])
    }

    @Test func `the user is told what stops, and afterwards where the copies are`() throws {
        var cluster = try locked()
        let plan = cluster.upgrade.announcement(stopping: ["db.1 on w2"])
        #expect(plan.contains("stop all managers (m1, m2, m3)") && plan.contains("--on-partition stop: db.1 on w2."))
        #expect(cluster.upgrade.noteOnCopies == "")
        _ = cluster.run()
        let note = cluster.upgrade.noteOnCopies
        #expect(["keys", "Delete", "m2: /s.copy-of-0.10.0-1\n", "To go back"].allSatisfy { note.contains($0) })
    }
}
