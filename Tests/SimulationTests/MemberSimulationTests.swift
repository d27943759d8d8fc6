import Simulator
import TestSupport
import Testing

/// Real logs, snapshots and stores, on disks that fail in every way; more by `Tools/simulate --members`.
@Test(arguments: Effort.seeds(1...8))
func `managers agree on their stores, and acknowledged changes survive every disk fault`(
    seed: Int
) throws {
    let simulation = MemberSimulation(seed: UInt64(seed))
    try simulation.run(seconds: 10)
    #expect(simulation.acknowledged > 0)
}
