import Model
import Simulator
import Testing

/// Real daemons, with users and faults; longer ones by `Tools/simulate --cluster`.
@Test(arguments: 1...4)
func `a cluster under faults keeps what it acknowledged, sends values to those that need them, and comes to rest`(
    seed: Int
) throws {
    let simulation = ClusterSimulation(seed: UInt64(seed))
    try simulation.run(seconds: 8)
    #expect(simulation.acknowledged > 0)
}

/// Under updates of services and secrets; in the world's time. More seeds by `Tools/simulate --lost-node`.
@Test(arguments: 1...4)
func `what ran on a lost node runs elsewhere within the lease and a second, and nothing twice when the node returns`(
    seed: Int
) throws {
    try ClusterSimulation(seed: UInt64(seed)).loseNode()
}

/// More seeds by `Tools/simulate --absence`.
@Test(arguments: 1...2)
func `a manager that was away while all others were replaced finds the new ones`(seed: Int) throws {
    try ClusterSimulation(seed: UInt64(seed), managers: 5).replaceOthers()
}

@Test func `a seed repeats a whole cluster to the event`() throws {
    let first = ClusterSimulation(seed: 77)
    let second = ClusterSimulation(seed: 77)
    try first.run(seconds: 5)
    try second.run(seconds: 5)
    #expect(first.events == second.events)
    #expect(first.digest == second.digest)
}

/// More seeds by `Tools/simulate --slow-disks`.
@Test(arguments: 1...3)
func `managers whose disks take seconds for a write elect a leader and keep it`(seed: Int) throws {
    try ClusterSimulation(seed: UInt64(seed), managers: 3).electOnSlowDisks()
}

/// More by `Tools/simulate --greed`.
@Test(arguments: 1...2)
func `a greedy user and a hostile worker end no daemon and harm no other user`(seed: Int) throws {
    try ClusterSimulation(seed: UInt64(seed), managers: 3).bearGreed(requests: 30)
}

@Test(arguments: [Duty.Kind.planning, .assigning, .sending, .listening, .running, .saving])
func `daemons that crash on one object start careful, say so, and let it be removed`(kind: Duty.Kind) throws {
    try ClusterSimulation(seed: 1, managers: 3).survive(faultIn: kind)
}
