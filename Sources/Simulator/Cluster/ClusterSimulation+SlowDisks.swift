import Drivers
import Raft

// MARK: - An election on slow disks

extension ClusterSimulation {
    /// Ends the leader while some or all managers' disks take longer for a write than an election's timeout.
    ///
    /// Another leader commits an entry after a few writes, and stays.
    package func electOnSlowDisks() throws(Failure) {
        thinking = 4_000_000
        try begin("--slow-disks --seed \(seed)")
        try pass(2)
        let seconds = 1 + world.below(3)
        for node in managers where world.below(4) > 0 { node.host.diskDelay = seconds * 1_000_000 }
        note("the leader ends; disks take \(managers.map(\.host.diskDelay)) us")
        managers[0].kill()
        if world.below(2) == 0 { boot(managers[0]) }
        try advance(
            for: 5 + 20 * seconds, until: { managers.contains { $0.daemon?.consensus?.hasCommittedOwnTerm == true } },
            else: { "no leader commits an entry" })
        let terms = leaders.count
        try pass(5 * seconds)
        guard leaders.count == terms else { throw failure("the new leader has lost its term") }
        heal()
        try settle()
    }
}
