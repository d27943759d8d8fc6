import Bytes
import Model

/// A hash for state-space searches: values that behave alike share it, and other values almost never do.
package struct Fingerprint: Equatable, Sendable {
    package private(set) var value: UInt64 = 0x9e37_79b9_7f4a_7c15

    package init() {}

    package mutating func mix(_ number: UInt64) {
        value = (value ^ number) &* 0xff51_afd7_ed55_8ccd
        value ^= value >> 32
    }

    package mutating func mix(_ number: Int) { mix(UInt64(truncatingIfNeeded: number)) }
    package mutating func mix(_ flag: Bool) { mix(flag ? 1 : 2 as UInt64) }
    package mutating func mix(_ position: LogPosition?) {
        mix(position?.term.rawValue ?? .max)
        mix(position?.index.rawValue ?? .max)
    }

    package mutating func mix(_ members: [MemberID]) {
        mix(members.count)
        for member in members { mix(member.rawValue) }
    }

    package mutating func mix(_ configuration: Configuration) {
        for list in [configuration.voters, configuration.outgoing, configuration.learners, configuration.learnersNext] {
            mix(list)
        }
        mix(configuration.autoLeave)
    }

    package mutating func mix(_ entry: Entry) {
        mix(entry.term.rawValue)
        mix(entry.index.rawValue)
        mix(UInt64(bitPattern: Int64(entry.kind.rawValue)))
        mix(entry.body.count)
        for byte in entry.body { mix(UInt64(byte)) }
    }

    package mutating func mix(_ message: RaftMessage) {
        for number in [
            UInt64(bitPattern: Int64(message.kind.rawValue)), message.from.rawValue, message.to.rawValue,
            message.term.rawValue, message.index.rawValue, message.logTerm.rawValue, message.commit.rawValue,
            message.hint.rawValue, message.hintTerm.rawValue, message.round, message.life,
        ] { mix(number) }
        mix(message.refused)
        mix(message.transfer)
        mix(message.full)
        mix(message.entries.count)
        for entry in message.entries { mix(entry) }
        for reported in message.positions { mix(reported.position) }
    }

    package mutating func mix(_ batch: Consensus.Batch) {
        mix(batch.hardState?.term.rawValue ?? .max)
        mix(batch.hardState?.vote.rawValue ?? .max)
        mix(batch.hardState?.commit.rawValue ?? .max)
        mix(batch.hardState?.doubt)
        mix(batch.snapshot?.index.rawValue ?? .max)
        mix(batch.truncateAfter?.rawValue ?? .max)
        mix(batch.entries.count)
        for entry in batch.entries { mix(entry) }
        mix(batch.messages.count)
        for message in batch.messages { mix(message) }
    }
}

extension Consensus {
    /// Mixes in all state that decides what this member does next, except time and chance: elapsed ticks, the next
    /// random timeout, and the numbers of batches and reads are left out.
    ///
    /// - Precondition: no read waits.
    package func mix(into print: inout Fingerprint) {
        precondition(reads.count == 0, "a fingerprint with reads under way")
        for number in [
            id.rawValue, term.rawValue, vote.rawValue, leader.rawValue, commit.rawValue, applied.rawValue,
            handed.rawValue,
            opening.rawValue, storedCommit.rawValue, issued.rawValue, durableTerm.rawValue, life, log.base.rawValue,
            log.baseTerm.rawValue, successor?.member.rawValue ?? 0, led.rawValue,
        ] { print.mix(number) }
        switch role {
        case .follower: print.mix(0)
        case .preCandidate: print.mix(1)
        case .candidate: print.mix(2)
        case .leader: print.mix(3)
        }
        for flag in [hearsLeader, isHalted, hasRoom, isReceivingSnapshot, isHardStateDirty] { print.mix(flag) }
        print.mix(durablePosition)
        print.mix(doubt)
        var index = log.first
        while index <= log.last {
            print.mix(log[index])
            index = index.next
        }
        print.mix(configurations[0].value)
        print.mix(votes.count)
        for (member, yes) in votes + shelvedVotes {
            print.mix(member.rawValue)
            print.mix(yes)
        }
        for (member, position) in known {
            print.mix(member.rawValue)
            print.mix(position)
        }
        for member in progress { member.mix(into: &print) }
        print.mix(pending)
        for ticket in tickets {
            print.mix(ticket.term.rawValue)
            print.mix(ticket.last)
        }
    }
}

extension Progress {
    fileprivate func mix(into print: inout Fingerprint) {
        for number in [id.rawValue, match.rawValue, next.rawValue, sentCommit.rawValue, life, snapshotBase.rawValue] {
            print.mix(number)
        }
        print.mix(flow == .probe ? 0 : flow == .replicate ? 1 : 2)
        for flag in [isPaused, isDue, hasRoom] { print.mix(flag) }
        print.mix(window.count)
        print.mix(window.bytes)
    }
}
