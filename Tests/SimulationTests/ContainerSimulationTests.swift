import Simulator
import TestSupport
import Testing

/// The cores of containers against a model engine; more by `Tools/simulate --containers`.
@Suite struct ContainerSimulationTests {
    @Test(arguments: Effort.seeds(UInt64(101)...124))
    func `containers keep their invariants under faults, and leave nothing behind`(seed: UInt64) throws {
        let simulation = ContainerSimulation(seed: seed)
        try simulation.run(seconds: 60)
        #expect(simulation.situations[.exitCodeReported, default: 0] > 0)
    }

    @Test func `a few seeds meet every fault and situation of containers`() throws {
        var faults = Set(ContainerSimulation.Fault.allCases)
        var situations = Set(ContainerSimulation.Situation.allCases)
        for seed in UInt64(1)...100 where !faults.isEmpty || !situations.isEmpty {
            let simulation = ContainerSimulation(seed: seed)
            try simulation.run(seconds: 60)
            faults.subtract(simulation.struck.keys)
            situations.subtract(simulation.situations.keys)
        }
        #expect(faults == [])
        #expect(situations == [])
    }

    @Test func `a seed repeats its run of containers`() throws {
        let runs = [ContainerSimulation(seed: 7), ContainerSimulation(seed: 7)]
        for simulation in runs { try simulation.run(seconds: 20) }
        #expect(runs[0].events == runs[1].events)
        #expect(runs[0].struck == runs[1].struck)
        #expect(runs[0].situations == runs[1].situations)
    }
}
