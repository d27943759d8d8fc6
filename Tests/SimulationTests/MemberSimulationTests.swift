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

/// Each run ends with these two scenes, where its hosts allow them.
@Test func `the faults reach a reserved segment, and a former sole voter that must join again`() throws {
    let simulation = MemberSimulation(seed: 1)
    try simulation.run(seconds: 1)
    #expect(simulation.cutReservations > 0)
    #expect(simulation.rejoined > 0)
}
