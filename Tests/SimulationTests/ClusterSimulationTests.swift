import Model
import Simulator
import TestSupport
import Testing

/// Real daemons, with users and faults; longer ones by `Tools/simulate --cluster`.
@Test(arguments: Effort.seeds(3...4))
func `a cluster under faults keeps acknowledged changes, sends values only where needed, and settles`(
    seed: Int
) throws {
    let simulation = ClusterSimulation(seed: UInt64(seed))
    try simulation.run(seconds: 8)
    #expect(simulation.acknowledged > 0)
}

/// Under updates of services and secrets; in simulated time. More seeds by `Tools/simulate --lost-node`.
@Test(arguments: Effort.seeds(1...2))
func `a lost node's tasks run elsewhere within the lease and a second, and none runs twice after it returns`(
    seed: Int
) throws {
    let simulation = ClusterSimulation(seed: UInt64(seed))
    try simulation.loseNode()
    #expect(simulation.started > 0)
}

/// More seeds by `Tools/simulate --networks`.
@Test(arguments: Effort.seeds(1...2))
func `no address or port is given twice, and every node's plan comes to agree with the store`(seed: Int) throws {
    #expect(try ClusterSimulation(seed: UInt64(seed), managers: 3).runNetworks(seconds: 8) > 0)
}

/// More seeds by `Tools/simulate --grants`.
@Test(arguments: Effort.seeds(1...1))
func `a value is only where a grant needs it, and consumers keep files and credentials`(seed: Int) throws {
    let seen = try ClusterSimulation(seed: UInt64(seed), managers: 3).runGrants(seconds: 12)
    #expect(seen.starts > 0 && seen.reloads > 0 && seen.retirements > 0)
}

/// More seeds by `Tools/simulate --absence`.
@Test(arguments: Effort.seeds(1...2))
func `a manager that was away while all others were replaced finds the new ones`(seed: Int) throws {
    let simulation = ClusterSimulation(seed: UInt64(seed), managers: 5)
    try simulation.replaceOthers()
    #expect(simulation.replaced == 4)
}

@Test(arguments: Effort.seeds([77]))
func `a seed reproduces a whole cluster run, event for event`(seed: Int) throws {
    let first = ClusterSimulation(seed: UInt64(seed))
    let second = ClusterSimulation(seed: UInt64(seed))
    try first.run(seconds: 5)
    try second.run(seconds: 5)
    #expect(first.events == second.events)
    #expect(first.digest == second.digest)
}

/// The seed picks the kind of loss. More by `Tools/simulate --lost-leader`.
@Test(arguments: Effort.seeds([2, 3, 4]))
func `no other node loses its lease when the leader is lost`(seed: Int) throws {
    let simulation = ClusterSimulation(seed: UInt64(seed), managers: 3)
    #expect(throws: Never.self) { try simulation.loseLeader() }
}

/// More seeds by `Tools/simulate --slow-disks`.
@Test(arguments: Effort.seeds(1...3))
func `managers whose disks take seconds for a write elect a leader and keep it`(seed: Int) throws {
    let simulation = ClusterSimulation(seed: UInt64(seed), managers: 3)
    try simulation.electOnSlowDisks()
    #expect(simulation.replaced == 1)
}

/// The seed picks the news: a death, a worker's join, or a manager's. More by `Tools/simulate --refusals`.
@Test(arguments: Array(zip(Effort.seeds([0, 1, 3, 2, 8]), [1, 1, 3, 3, 3])))
func `news of a node that full disks refused is committed once there is room`(seed: Int, managers: Int) throws {
    let simulation = ClusterSimulation(seed: UInt64(seed), managers: managers)
    try simulation.refuseNews()
    #expect(simulation.started > 0)
}

/// More by `Tools/simulate --greed`.
@Test(arguments: Effort.seeds(1...2))
func `a greedy user and a hostile worker crash no daemon and harm no other user`(seed: Int) throws {
    let simulation = ClusterSimulation(seed: UInt64(seed), managers: 3)
    try simulation.runGreedScenario(requests: 30)
    #expect(simulation.acknowledged > 0)
}

@Test(arguments: [WorkItem.Kind.planning, .assigning, .sending, .listening, .running, .saving], Effort.seeds([1]))
func `daemons that crash on one object start in safe mode, report it, and allow its removal`(
    kind: WorkItem.Kind, seed: Int
)
    throws
{
    let simulation = ClusterSimulation(seed: UInt64(seed), managers: 3)
    try simulation.survive(faultIn: kind)
    #expect(simulation.crashes > 0)
}

/// More by `Tools/simulate --years`.
@Test(arguments: Effort.seeds(1...3))
func `a cluster outlives absences, wrong clocks, moves and key rotations, with nothing done but unlocking`(
    seed: Int
) throws {
    let simulation = ClusterSimulation(seed: UInt64(seed))
    try simulation.liveForYears(episodes: 4)
    #expect(simulation.started > 0)
}

/// Seed 0 kills the leader, and seed 3 cuts a follower's power. More by `Tools/simulate --key-crash`.
@Test(arguments: Effort.seeds([0, 3]))
func `all keys are rotated under load, whichever step a manager crashes after`(seed: Int) throws {
    let beyondLast = try Effort.cases(1...100).first { step in
        let simulation = ClusterSimulation(seed: UInt64(seed), managers: 3)
        try simulation.rotateKeys(crashingAt: step)
        return simulation.crashes == 0
    }
    // At the least, each of the five keys writes both copies of the keyring.
    #expect(try #require(beyondLast) > 10)
}

/// More by `Tools/simulate --volumes`.
@Test(arguments: Effort.seeds(1...2))
func `tasks stay with their volumes, write alone, keep their order and return to what worked`(seed: Int) {
    #expect(throws: Never.self) { try ClusterSimulation(seed: UInt64(seed), managers: 1).keepDataThroughTrouble() }
}

/// More by `Tools/simulate --team`.
@Test(arguments: Effort.seeds(1...2))
func `nobody outside who-can gets a canary`(seed: Int) throws {
    let simulation = ClusterSimulation(seed: UInt64(seed), managers: seed == 1 ? 1 : 3)
    let tokens = try simulation.tryForCanaries(rounds: 2)
    #expect(tokens > 0)
    #expect(simulation.acknowledged > 0)
}

/// More by `Tools/simulate --signing-keys`.
@Test(arguments: Effort.seeds(1...4))
func `whatever any task signs with, every running task accepts`(seed: Int) {
    #expect(throws: Never.self) { try ClusterSimulation(seed: UInt64(seed)).rotateSigningKeys(seconds: 40) }
}

/// More by `Tools/simulate --sick-nodes`.
@Test(arguments: Effort.seeds(1...2))
func `dead engines and full disks roll back no good change`(seed: Int) {
    #expect(throws: Never.self) { try ClusterSimulation(seed: UInt64(seed), managers: 1).changeUnderSickNodes() }
}

/// In this seed the manager holds the cluster at the previous release's level.
@Test func `updates end while the cluster is still at the previous level`() {
    #expect(throws: Never.self) { try ClusterSimulation(seed: 864_861_377, managers: 1).changeUnderSickNodes() }
}

@Test(arguments: Effort.seeds(1...3))
func `rollouts keep to their batches, come back whole and outlive their leaders`(seed: Int) throws {
    let simulation = ClusterSimulation(seed: UInt64(seed))
    try simulation.rotateSecrets(seconds: 15)
    #expect(
        simulation.rolloutEnds["rolled back", default: 0] >= 2 && simulation.rolloutEnds["completed", default: 0] >= 3)
    let cases: Set = [
        "changes in a starting task", "completions with a finished job", "completions with a regular end",
        "kept credentials", "notices for a whole service", "sets taken back", "verifications after the swap",
        "verifications before a restart",
    ]
    #expect(Set(simulation.rolloutCases.keys) == cases)
}
