import Simulator
import Testing

/// A hundred seeds at night; here a few, each with its own faults.
@Test(arguments: 1...12)
func `a cluster stays safe under faults and agrees once they end`(seed: Int) throws {
    var simulation = ConsensusSimulation(seed: UInt64(seed))
    try simulation.run(steps: 6000)
    #expect(simulation.committed.count > 5)
}

@Test func `a seed reproduces a run, step for step`() throws {
    var first = ConsensusSimulation(seed: 77)
    var second = ConsensusSimulation(seed: 77)
    try first.run(steps: 2000)
    try second.run(steps: 2000)
    #expect(first.steps == second.steps)
    #expect(first.committed.map(\.hash) == second.committed.map(\.hash))
}

@Test func `a few seeds cover every kind of fault`() throws {
    var counts = ConsensusSimulation.Counts()
    for seed in 97...120 as ClosedRange<UInt64> {
        var simulation = ConsensusSimulation(seed: seed)
        try simulation.run(steps: 6000)
        counts += simulation.counts
    }
    #expect(counts.changes > 0 && counts.installs > 0 && counts.crashes > 0 && counts.reads > 0)
    #expect(counts.joint > 0 && counts.exchanges > 0 && counts.removals > 0 && counts.torn > 0)
    #expect(counts.deposed > 0 && counts.fullDisks > 0 && counts.damages > 0 && counts.oldCopies > 0)
}

@Test(arguments: Exploration.Bounds.all.indices)
func `three members reach no state that breaks an invariant`(search: Int) throws {
    var exploration = try Exploration(bounds: Exploration.Bounds.all[search].bounds)
    // The first search has a little of everything.
    let states = search == 0 ? 100_000 : 25_000
    try exploration.run(states: states)
    #expect(exploration.stateCount >= states)
    #expect(exploration.commitCount > 0)
}
