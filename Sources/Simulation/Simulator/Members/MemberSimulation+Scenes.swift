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
        try chaseSnapshots(by: world.pick(members), times: 3)
        try loseEnd(of: world.pick(members))
        try cutPowerWhileReserving()
        try forgetOtherVoters()
        if seed.isMultiple(of: 8) { try loseAllSnapshots() }
        if members.count == 1 { try loseCopyAndThenSnapshot(of: members[0]) }
        if seed % 4 == 1 { try abandonTransfers(at: world.pick(members)) }
    }

    /// The leader stores an entry that its successor truncates; then its log is damaged, and its recovery is killed at
    /// every stage.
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
        let goal = acknowledged + 300
        let last = world.now + 60_000_000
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
    private func chaseSnapshots(by node: SimulatedMember, times: Int) throws(ClusterSimulation.Failure) {
        guard mayLose(node), snapshotEntries < 100 else { return }
        for member in members { member.host.diskDelay = 5000 + world.below(member === node ? 100_000 : 20_000) }
        for round in 0..<20 * times {
            if round % 20 == 0 { isolate(node) }
            if round % 20 == 8 { world.cuts = [] }
            if let leader { for _ in 0..<15 { proposeChange(at: leader) } }
            try pass(milliseconds: 100)
        }
        heal()
        try settle()
    }

    /// A member abandons a transfer for another, and learns only afterwards that the first has failed.
    private func abandonTransfers(at node: SimulatedMember) throws(ClusterSimulation.Failure) {
        noteInStory("\(node.host.name) has slow threads, and gets spoilt transfers")
        node.host.threadDelay = 20_000
        node.getsSpoiltTransfers = true
        try chaseSnapshots(by: node, times: 1)
        node.host.threadDelay = 0
        node.getsSpoiltTransfers = false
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

    /// Writes arrive faster than spare segments are made, so a member reserves one; then its power fails, before or after
    /// the first records are in that space.
    private func cutPowerWhileReserving() throws(ClusterSimulation.Failure) {
        let candidates = members.filter(\.host.files.canReserve)
        guard !candidates.isEmpty else { return }
        let node = world.pick(candidates)
        // A start drops the spares that a busy log has kept.
        node.kill()
        heal()
        try settle()
        noteInStory("\(node.host.name) will lose its power after it has reserved a segment")
        node.host.failDisk(afterReserving: Int(world.pick([0, 0, 1, 2, 3, 5, 8])), .power)
        for _ in 0..<3 where node.host.diskFault != nil {
            if let leader { for _ in 0..<100 { proposeChange(at: leader) } }
            try pass(milliseconds: 100)
        }
        if node.host.diskFault == nil { cutReservations += 1 }
        heal()
        try settle()
    }

    /// The leader is the only voter for a while, and then gets peers. It loses every record of them, and must not start.
    private func forgetOtherVoters() throws(ClusterSimulation.Failure) {
        guard members.count >= 3, let first = leader else { return }
        let others = members.filter { $0 !== first }.map(\.id)
        first.changeMembers(others.map { .addLearner($0) })
        try pass(milliseconds: 1000)
        guard first.member?.consensus.configuration.isOnlyVoter(first.id) == true else { return }
        let ordinal = first.lastOrdinal
        first.changeMembers(others.map { .makeVoter($0) })
        try pass(milliseconds: 1000)
        guard mayLose(first) else { return }
        damages += 1
        noteInStory("\(first.host.name) loses its tail, and the records that made the others voters")
        first.damageTailAndRecords(after: ordinal)
        heal()
        try settle()
    }

    /// Damages every snapshot of an idle cluster, and restarts all members some minutes later.
    private func loseAllSnapshots() throws(ClusterSimulation.Failure) {
        try pass(milliseconds: 1000)
        noteInStory("all snapshots are damaged")
        for node in members { node.damageSnapshots(endingIn: [".csnap", ".copy"]) }
        try awaitNewSnapshots()
        for node in members { node.kill() }
        heal()
        try settle()
    }

    /// A lone member's second copy is damaged, and some minutes later the snapshot that it would have to replace.
    private func loseCopyAndThenSnapshot(of node: SimulatedMember) throws(ClusterSimulation.Failure) {
        try pass(milliseconds: 1000)
        noteInStory("the snapshot's copy is damaged")
        node.damageSnapshots(endingIn: [".copy"])
        try awaitNewSnapshots()
        node.kill()
        noteInStory("the snapshot is damaged")
        node.damageSnapshots(endingIn: [".csnap"])
        heal()
        try settle()
    }

    /// Waits for a scrub, allowing for the longest backoff that a full disk may have caused.
    private func awaitNewSnapshots() throws(ClusterSimulation.Failure) {
        let damaged = members.compactMap { $0.member?.persistence.named }
        for _ in 0..<8 where members.contains(where: { $0.member?.persistence.named.map(damaged.contains) == true }) {
            try pass(milliseconds: 40_000)
        }
    }
}
