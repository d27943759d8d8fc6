import Simulator
import TestSupport
import Testing

/// What real daemons send, in simulated time. `Tests/Hosts/run quiet-hour` spends a real hour on real hosts.
struct NotificationSimulationTests {
    /// An hour takes half a minute of CPU time. So the first seed, which every run has, gets only enough time for each
    /// problem to open and be sent. More seeds by `Tools/simulate --quiet`.
    @Test(arguments: Effort.seeds(UInt64(1)...2))
    func `a sound cluster sends nothing but heartbeats through an hour of deploys, rotations, drains and reboots`(
        seed: UInt64
    ) throws {
        let minutes: UInt64 = seed == 1 ? 20 : 60
        let rounds = try ClusterSimulation(seed: seed, managers: 3, workers: 1).stayQuiet(minutes: minutes)
        #expect(rounds >= minutes / 5)
    }

    /// More seeds by `Tools/simulate --lost-messages`.
    @Test(arguments: Effort.seeds(UInt64(1)...2))
    func `no heartbeat goes out while messages fail, under any leader`(seed: UInt64) {
        #expect(throws: Never.self) { try ClusterSimulation(seed: seed, managers: 3, workers: 1).loseMessages() }
    }
}
