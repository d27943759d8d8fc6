import Simulator
import TestSupport
import Testing

/// More by `Tools/simulate --schedules`.
@Suite struct ScheduleSimulationTests {
    @Test(arguments: Effort.seeds(UInt64(2)...2))
    func `in a year of schedules no credential is retired in use, and none is forgotten`(seed: UInt64) throws {
        let simulation = ScheduleSimulation(seed: seed)
        try simulation.run(days: 365)
        #expect(simulation.situations[.rotated, default: 0] > 100)
        #expect(simulation.situations[.caughtUp] == 1)
        if seed == 2 { #expect(Set(simulation.situations.keys) == Set(ScheduleSimulation.Situation.allCases)) }
    }
}
