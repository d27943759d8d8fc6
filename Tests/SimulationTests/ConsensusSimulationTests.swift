import Simulator
import TestSupport
import Testing

/// Each seed has its own faults; more by `Tools/simulate`.
@Test(arguments: Effort.seeds(1...12))
func `a cluster stays safe under faults and agrees once they end`(seed: Int) throws {
    var simulation = ConsensusSimulation(seed: UInt64(seed))
    try simulation.run(steps: 6000)
    #expect(simulation.committed.count > 5)
}

@Test(arguments: Effort.seeds([77]))
func `a seed reproduces a run, step for step`(seed: Int) throws {
    var first = ConsensusSimulation(seed: UInt64(seed))
    var second = ConsensusSimulation(seed: UInt64(seed))
    try first.run(steps: 2000)
    try second.run(steps: 2000)
    #expect(first.steps == second.steps)
    #expect(first.committed.map(\.hash) == second.committed.map(\.hash))
}

@Test(arguments: Effort.seeds([97]))
func `the seeds cover every kind of fault`(firstSeed: Int) throws {
    var unseen: [String: KeyPath<ConsensusSimulation.Counts, Int>] = [
        "changes": \.changes, "installs": \.installs, "crashes": \.crashes, "reads": \.reads, "joint": \.joint,
        "exchanges": \.exchanges, "removals": \.removals, "torn": \.torn, "deposed": \.deposed,
        "fullDisks": \.fullDisks, "damages": \.damages, "oldCopies": \.oldCopies,
    ]
    for seed in firstSeed..<firstSeed + 300 where !unseen.isEmpty {
        var simulation = ConsensusSimulation(seed: UInt64(seed))
        try simulation.run(steps: 6000)
        unseen = unseen.filter { simulation.counts[keyPath: $0.value] == 0 }
    }
    #expect(unseen.keys.sorted() == [])
}

@Test(arguments: Exploration.Bounds.all.indices)
func `three members reach no state that breaks an invariant`(search: Int) throws {
    var exploration = try Exploration(bounds: Exploration.Bounds.all[search].bounds)
    // The first search has a little of everything.
    let states = search == 0 && Effort.current != .quick ? 100_000 : 25_000
    try exploration.run(states: states)
    #expect(exploration.stateCount >= states)
    #expect(exploration.commitCount > 0)
}
