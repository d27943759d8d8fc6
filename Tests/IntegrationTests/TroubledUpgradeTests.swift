import Bytes
import Foundation
import Model
import TestSupport
import TestTraits
import Testing
import Wire

/// Each release's state opens also if its managers were not stopped in step, one of them is dead, and the others crash.
@Suite(.ownProcess, .serialized, .enabled(if: isRoot, "daemons need root"))
struct TroubledUpgradeTests {
    private func config(_ name: String, _ number: UInt64) -> Command {
        var create = CreateConfig { $0.id = ConfigID(high: number, low: number) }
        create.spec = ConfigSpec { $0.name = name }
        create.data = Bytes(utf8: name)
        return .createConfig(create)
    }

    /// Gives two managers uncommitted entries of the old level, and the third a later snapshot than theirs.
    ///
    /// - Returns: the manager whose entries will be committed, the one with the snapshot, and the one whose entries are lost.
    private func disturb(_ cluster: TestCluster) throws -> (ahead: String, saved: String, dead: String) {
        let logs = try FrozenCluster.managers.map { try StoppedManager($0, of: cluster) }.sorted { $0.end > $1.end }
        let term = try #require(logs.map(\.term).max())
        let raise = Command.raiseLevel(RaiseLevel { $0.level = FeatureLevel.previous })
        try logs[2].appendUncommitted([config("lost", 1), raise], in: Term(term.rawValue + 1))
        try logs[1].takeSnapshot(at: logs[1].end.1)
        try logs[0].appendUncommitted([config("kept", 2)], in: Term(term.rawValue + 2))
        return (logs[0].name, logs[1].name, logs[2].name)
    }

    @Test(arguments: FrozenState.small + FrozenState.rich)
    func `a state opens with uncommitted entries, unequal snapshots, a dead manager and crashes while its level rises`(
        state: FrozenState
    ) throws {
        let frozen = try FrozenCluster(state)
        defer { frozen.tearDown() }
        let cluster = frozen.cluster
        let (ahead, saved, dead) = try disturb(cluster)
        let living = [ahead, saved]
        try cluster.shell("cp \(saved)/state/identity earlier-identity")

        for node in living { try cluster.start(node) }
        // The leader proposes the entry that raises the level within milliseconds of this line.
        let deadline = ContinuousClock.now + .seconds(scaled(20))
        while !cluster.log(ahead).contains("leads term"), ContinuousClock.now < deadline { usleep(500) }
        for node in living { cluster.kill(node) }
        for node in living { try cluster.start(node) }
        try frozen.waitForLevel(FeatureLevel.previous, on: living)

        // A crash between applying that entry and recording the new format leaves the earlier identity.
        cluster.kill(saved)
        try cluster.shell("for name in identity identity.copy; do cp earlier-identity \(saved)/state/$name; done")
        for node in [saved, "w1"] { try cluster.start(node) }
        try cluster.waitReady(ahead, living + ["w1"])
        for node in living { try frozen.waitForValues(state.values, on: node) }
        try cluster.must(saved, "secret", "create", "new", "-", input: "value")
        let waiting = "\(FeatureLevel.previous); level \(FeatureLevel.own) waits for \(dead)"
        #expect(try cluster.must(ahead, "status").contains(waiting))

        try cluster.start(dead)
        try frozen.waitForLevel(FeatureLevel.own, on: FrozenCluster.managers)
        // In the state of level 1, that manager is drained.
        if state.level > 1 { try frozen.waitForValues(state.values, on: dead) }
        // Followers compare their state hash with the leader's at each heartbeat, and would have halted.
        for node in FrozenCluster.managers {
            let configs = try cluster.conclave(node, "config", "ls", "--stale", "--format", "{{.Name}}").lines
            #expect(configs.contains("kept") && !configs.contains("lost"), "\(node): \(configs)")
            #expect(!cluster.log(node).contains("damaged"), "\(cluster.log(node))")
        }
    }

    @Test(arguments: FrozenState.withBackup)
    func `a release's backup is restored, and runs its service`(state: FrozenState) throws {
        let frozen = try FrozenCluster(state)
        defer { frozen.tearDown() }
        let cluster = frozen.cluster
        try cluster.shell("rm -r m1/state")
        try cluster.start("m1")
        try cluster.must("m1", arguments: ["backup", "restore"] + frozen.backup)
        try frozen.waitForLevel(FeatureLevel.own, on: ["m1"])
        try frozen.waitForValues(state.values, on: "m1")
    }

    @Test(arguments: [FrozenState.small[0], FrozenState.rich[0]])
    func `the last manager of an older release's cluster is recovered, and runs its service`(state: FrozenState) throws
    {
        let frozen = try FrozenCluster(state)
        defer { frozen.tearDown() }
        let cluster = frozen.cluster
        let daemon = productsFolder.appending(path: "conclaved").path
        try cluster.shell("\(daemon) recover --force-new-cluster --yes --state-dir \(cluster.state("m2").path)")
        try cluster.start("m2")
        try frozen.waitForLevel(FeatureLevel.own, on: ["m2"])
        try frozen.waitForValues(state.values, on: "m2")
    }
}
