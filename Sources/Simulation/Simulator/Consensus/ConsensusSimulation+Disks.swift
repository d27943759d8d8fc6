import Bytes
import Model
import Raft

// Disk faults: disks fill up and lose stored data. A majority may lose data at once, but never an entry's last copy:
// `hasSurvivingCopy` is checked before every loss.
extension ConsensusSimulation {
    mutating func synchronise(_ member: MemberID) throws(Failure) {
        let at = hostIndex(member)
        let kept = noteKept(by: member)
        switch hosts[at].disk.synchronise() {
        case .done(let batch):
            // The file beside the log, written with each batch.
            for known in hosts[at].core!.known { hosts[at].disk.recordPosition(known.member, at: known.position) }
            guard hosts[at].disk.holds(kept, term: settled[Int(kept.rawValue)]) else {
                throw fail("R6: \(member) acknowledged \(kept), which is committed, but its disk has lost it")
            }
            for message in batch.messages { try sendMessage(message) }
            try step(member, .persisted(batch.id))
        case .promised(let term, let messages):
            hosts[at].owed += 1
            for message in messages { try sendMessage(message) }
            try step(member, .promised(term))
        case .nothing: hosts[at].owed += 1
        }
        let commit = min(hosts[at].disk.hardState.commit, hosts[at].disk.position.index)
        guard hosts[at].disk.holds(commit, term: settled[Int(commit.rawValue)]) else {
            throw fail("R4: the disk of \(member) calls \(commit) committed, and has another entry there")
        }
    }

    mutating func fillDisk(of member: MemberID) throws(Failure) {
        let at = hostIndex(member)
        guard !hosts[at].disk.isFull else { return }
        counts.fullDisks += 1
        hosts[at].disk.isFull = true
        if isUp(member) { try step(member, .room(false)) }
        schedule.plan(at: schedule.now + 500 + random.next() % 8000, .room(member))
    }

    mutating func makeRoom(at member: MemberID) throws(Failure) {
        let at = hostIndex(member)
        guard hosts[at].disk.isFull, !isHealed || member != missing else { return }
        hosts[at].disk.isFull = false
        for _ in 0..<hosts[at].owed {
            schedule.plan(at: schedule.now + 1 + random.next() % 5, .synchronised(member, life: hosts[at].life))
        }
        hosts[at].owed = 0
        if isUp(member) { try step(member, .room(true)) }
    }

    /// Injects the final fault: one member restarts without a part of its log, under a stable leader.
    mutating func injectFinalLoss() throws(Failure) {
        guard let leader = hosts.compactMap(\.core).first(where: \.hasCommittedOwnTerm),
            let member = leader.configuration.members.last(where: { $0 != leader.id }), isUp(member)
        else { return }
        cutPower(of: member)
        damageDisk(of: member)
        try restart(member)
    }

    // MARK: - Losses

    mutating func cutPower(of member: MemberID) {
        hosts[hostIndex(member)].core = nil
        if hosts[hostIndex(member)].disk.crash(&random) { counts.torn += 1 }
    }

    /// Damages the most recently synchronised entries, or the snapshot and with it the whole log.
    mutating func damageDisk(of member: MemberID) {
        let disk = hosts[hostIndex(member)].disk
        let first = disk.entries.first { $0.index > disk.mark.index }?.index
        guard disk.position > LogPosition(), hasSurvivingCopy(disk.position, without: member) else { return }
        counts.damages += 1
        hosts[hostIndex(member)].lose()
        if let first, random.next() % 8 != 0 {
            let there = disk.position.index.rawValue - first.rawValue + 1
            let lost: UInt64 = 1 + random.next() % min(16 as UInt64, there)
            hosts[hostIndex(member)].disk.damage(after: disk.position.index - lost, of: member)
        } else {
            hosts[hostIndex(member)].disk.damage(after: nil, of: member)
        }
    }

    /// Replaces the disk with an older copy. Nothing on the disk reveals this, so a member that can reach it must know
    /// the lost log position and the term of the lost votes.
    ///
    /// - Returns: whether the disk was replaced.
    mutating func restoreBackup(of member: MemberID) -> Bool {
        let disk = hosts[hostIndex(member)].disk
        guard let backup = hosts[hostIndex(member)].backup, backup.position < disk.position,
            disk.hardState.doubt == nil,
            hasSurvivingCopy(disk.position, without: member)
        else { return false }
        let informedPeer = hosts.indices.first { other in
            guard let core = hosts[other].core, core.id != member, !isCut(core.id, member),
                hosts[other].pausedUntil <= schedule.now
            else { return false }
            return core.term >= disk.hardState.term
                && core.known.contains { $0.member == member && $0.position == disk.position }
        }
        guard informedPeer != nil else { return false }
        counts.oldCopies += 1
        hosts[hostIndex(member)].lose()
        hosts[hostIndex(member)].disk = backup
        // The member's messages may now carry an older term, until it is reminded.
        hosts[hostIndex(member)].termSaid = .zero
        return true
    }

    /// Whether some undamaged voter has all committed entries, and a log at least as long as any that was lost,
    /// including `lost`. Members in doubt can then elect that voter, if its own log tells it that it is one.
    private func hasSurvivingCopy(_ lost: LogPosition, without member: MemberID) -> Bool {
        let newest = Index(UInt64(settled.count - 1))
        var farthest = lost
        var configuration = (position: LogPosition(), value: Configuration())
        for host in hosts {
            farthest = max(farthest, host.disk.hardState.doubt ?? lost, host.core?.doubt ?? lost)
            let position = host.disk.position
            if position >= configuration.position { configuration = (position, host.disk.configuration) }
        }
        return hosts.indices.contains { at in
            let disk = hosts[at].disk
            let other = MemberID(UInt64(at + 1))
            return other != member && disk.hardState.doubt == nil && hosts[at].core?.doubt == nil
                && disk.position >= farthest && disk.holds(newest, term: settled[settled.count - 1])
                && configuration.value.voters.contains(other) && disk.configuration.voters.contains(other)
        }
    }
}
