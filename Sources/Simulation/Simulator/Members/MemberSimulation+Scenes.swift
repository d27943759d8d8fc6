import Managing
import Raft
import SimulatedDisks
import Storage

// MARK: - Scenes

extension MemberSimulation {
    /// Plays sequences of faults that chance alone seldom produces. Each begins and ends with members that agree.
    func playScenes() throws(ClusterSimulation.Failure) {
        try overruleLeader()
        try checkProgressWithout(world.pick(members))
        try chaseSnapshots(by: world.pick(members))
        try loseEnd(of: world.pick(members))
        if seed.isMultiple(of: 8) { try loseAllSnapshots() }
    }

    /// The leader stores an entry that its successor truncates; then its log is damaged, and its recovery is killed at
    /// every step.
    private func overruleLeader() throws(ClusterSimulation.Failure) {
        guard let old = leader, mayLose(old) else { return }
        isolate(old)
        proposeChange(at: old)
        try pass(milliseconds: 3000)
        heal()
        try settle()
        if let leader { for _ in 0...world.below(60) { proposeChange(at: leader) } }
        try settle()
        guard mayLose(old) else { return }
        damageMemberLog(old)
        old.bootThroughKills()
        try settle()
    }

    /// Checks that clients are answered again; a majority must not need a member that is down or has a full disk.
    private func checkProgressWithout(_ node: SimulatedMember) throws(ClusterSimulation.Failure) {
        if leader?.member?.consensus.configuration.voteResult(of: { $0 != node.id }) == .won {
            let disk = node.host.files.disk
            noteInStory("the others go on without \(node.host.name)")
            if world.below(2) == 0 { node.kill() } else { disk.capacity = .max - disk.freeBytes }
        }
        let (goal, last) = (acknowledged + 300, world.now + 60_000_000)
        var next = world.now
        while acknowledged < goal {
            guard world.now < last else { throw failure("clients get no answers without \(node.host.name)") }
            if world.now >= next, let leader {
                proposeChange(at: leader)
                next = world.now + 20_000
            }
            try advance()
        }
        heal()
        try settle()
    }

    /// A member falls behind again and again, and is sent snapshots while slow disks take and name newer ones.
    private func chaseSnapshots(by node: SimulatedMember) throws(ClusterSimulation.Failure) {
        guard mayLose(node), snapshotEntries < 100 else { return }
        for member in members { member.host.diskDelay = 5000 + world.below(member === node ? 100_000 : 20_000) }
        for step in 0..<60 {
            if step % 20 == 0 { isolate(node) }
            if step % 20 == 8 { world.cuts = [] }
            if let leader { for _ in 0..<15 { proposeChange(at: leader) } }
            try pass(milliseconds: 100)
        }
        heal()
        try settle()
    }

    /// A member that has been idle long enough to synchronise its tail loses its power, and the end of its log.
    private func loseEnd(of node: SimulatedMember) throws(ClusterSimulation.Failure) {
        try pass(milliseconds: 1000)
        guard mayLose(node) else { return }
        damages += 1
        noteInStory("\(node.host.name) loses its power, and the end of its log")
        node.damageEndAfterPowerCut()
        heal()
        try settle()
    }

    /// Damages every snapshot of an idle cluster, and restarts all members some minutes later.
    private func loseAllSnapshots() throws(ClusterSimulation.Failure) {
        try pass(milliseconds: 1000)
        noteInStory("all snapshots are damaged")
        let damaged = members.compactMap { $0.member?.persistence.named }
        for node in members { node.damageSnapshots() }
        // Waits for a scrub, allowing for the longest backoff that a full disk may have caused.
        for _ in 0..<8 where members.contains(where: { $0.member?.persistence.named.map(damaged.contains) == true }) {
            try pass(milliseconds: 40_000)
        }
        for node in members { node.kill() }
        heal()
        try settle()
    }
}
