import Model
import Raft

/// One member in one state: the core, its disk, and the data for the checks.
struct ExploredMember {
    var core: Consensus
    var disk: SimulatedLog
    /// For each index from 0 a hash of the log up to it, on the disk and in memory.
    private(set) var chain: [UInt64] = []
    private(set) var print: UInt64 = 0
    private(set) var halt: Consensus.Halt?

    /// Timeouts are separate events here: a timer that fires has run for longer than any random timeout.
    static let settings = {
        var settings = Consensus.Settings()
        settings.electionTicks = 8
        settings.heartbeatTicks = 1
        return settings
    }()

    init(_ id: MemberID, _ configuration: Configuration) {
        disk = SimulatedLog(mark: SnapshotMark(index: .zero, term: .zero, configuration: configuration))
        core = Self.makeCore(id, disk)
        checkAndFingerprint()
    }

    private static func makeCore(_ id: MemberID, _ disk: SimulatedLog) -> Consensus {
        Consensus(
            id: id, settings: settings, hardState: disk.hardState, snapshot: disk.mark, entries: disk.entries,
            life: disk.life, seed: id.rawValue)
    }

    /// Steps an event, applies committed entries, and returns the messages sent; a slow disk leaves its writes queued.
    mutating func stepEvent(_ event: Consensus.Event, isDiskSlow: Bool) -> [RaftMessage] {
        var said: [RaftMessage] = []
        stepUntilIdle([event], &said, isDiskSlow: isDiskSlow)
        checkAndFingerprint()
        return said
    }

    /// Fires the timer: a follower campaigns, a leader finds that its quorum is silent.
    mutating func timeOut() -> [RaftMessage] {
        var effects: [Consensus.Effect] = []
        let role = core.role
        for _ in 0..<2 * Self.settings.electionTicks {
            core.step(.tick, effects: &effects)
            if core.role != role || effects.contains(where: Self.isCandidacy) { break }
        }
        // A leader's messages during those ticks are lost.
        var said: [RaftMessage] = []
        if role != .leader { carryOut(effects, &said) }
        stepUntilIdle([], &said, isDiskSlow: false)
        checkAndFingerprint()
        return said
    }

    private static func isCandidacy(_ effect: Consensus.Effect) -> Bool {
        if case .send(let message) = effect { message.kind == .preVote } else { false }
    }

    /// Completes all queued writes.
    mutating func synchronise() -> [RaftMessage] {
        var said: [RaftMessage] = []
        stepUntilIdle([], &said, isDiskSlow: false)
        checkAndFingerprint()
        return said
    }

    /// Cuts the power, which loses the queued writes, and restarts the member.
    mutating func crash() {
        disk = disk.copy
        disk.countStart()
        core = Self.makeCore(core.id, disk)
        checkAndFingerprint()
    }

    private mutating func stepUntilIdle(_ events: [Consensus.Event], _ said: inout [RaftMessage], isDiskSlow: Bool) {
        var events = events
        repeat {
            var effects: [Consensus.Effect] = []
            if !events.isEmpty { core.step(events.removeFirst(), effects: &effects) }
            core.step(.endTurn, effects: &effects)
            events += carryOut(effects, &said)
            while !isDiskSlow, case .done(let batch) = disk.synchronise() {
                said += batch.messages
                events.append(.persisted(batch.id))
            }
        } while !events.isEmpty
    }

    @discardableResult
    private mutating func carryOut(_ effects: [Consensus.Effect], _ said: inout [RaftMessage]) -> [Consensus.Event] {
        var events: [Consensus.Event] = []
        for effect in effects {
            switch effect {
            case .send(let message): said.append(message)
            case .persist(let batch): disk.write(batch)
            case .apply(let entries): events.append(.applied(entries[entries.count - 1].index, stateHash: 0))
            case .halt(let reason): halt = reason
            default: break
            }
        }
        return events
    }

    private mutating func checkAndFingerprint() {
        core.checkInvariants()
        var fingerprint = Fingerprint()
        core.mix(into: &fingerprint)
        fingerprint.mix(disk.hardState.term.rawValue)
        fingerprint.mix(disk.hardState.vote.rawValue)
        fingerprint.mix(disk.hardState.commit.rawValue)
        for entry in disk.entries { fingerprint.mix(entry.term.rawValue) }
        for batch in disk.queue { fingerprint.mix(batch) }
        print = fingerprint.value
        chain.removeAll(keepingCapacity: true)
        var running = Fingerprint()
        chain.append(running.value)
        var index = core.first
        while index <= core.last {
            running.mix(core.entry(at: index)!)
            chain.append(running.value)
            index = index.next
        }
    }
}
