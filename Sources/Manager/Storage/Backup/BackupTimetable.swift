import Bytes
import Model

/// Decides when a manager takes its scheduled backups, and keeps the cluster's record of the last outcome true.
///
///     resting ──wake──▶ checking ──due──▶ reading ──read──▶ storing ──stored or failed──▶ resting
///        ▲──not due────────┘                 │
///        └──────────────unreadable───────────┘
///
/// The folder says when a backup is due, so managers that share one take turns.
package struct BackupTimetable {
    package enum Event {
        /// The first event, and the answer to `wakeAt`.
        case wake
        /// The cluster has new keys, or the date was set, so the folder is checked again at once.
        case outdated
        /// The answer to `checkFolder`: the time until the folder needs a new backup.
        case dueIn(Duration)
        /// The answers to `readState`. The driver stores a state that it has read, and then reports the outcome.
        case stateRead
        case stateUnreadable(String)
        case stored(index: Index, through: Timestamp = .zero, isBesideState: Bool = false)
        case failed(String)
        /// The cluster did not record the outcome with this number.
        case recordRefused(number: Int, String)
    }

    package enum Effect: Equatable {
        case checkFolder, readState
        case record(NoteBackup, number: Int)
        case logFailure(String)
        case logRefusal(String)
        case wakeAt(Moment)
    }

    private enum State {
        case resting(until: Moment)
        case checking, reading, storing
    }

    /// The newest outcome; older ones are never sent again.
    private struct Outcome {
        var note: NoteBackup
        var number: Int
        var wasRefused = false
        var retry: Moment?
    }

    /// The delay after a failure, unless backups are due more often. It doubles with each further failure, up to an
    /// hour: a backup that does not fit fills the disk for a while.
    private static let backoff = Backoff<Duration>(from: .seconds(300), upTo: .seconds(3600))
    /// Seconds without a leader that do not count as a failure: a cluster needs time to start or to elect a leader.
    private static let maxMissed = 60
    /// The wait before an outcome that the cluster did not record is sent again.
    private static let recordPause = Duration.seconds(10)
    /// The longest wait for a timer, since none runs while the host is suspended.
    private static let longestSleep = Duration.seconds(600)

    private let every: Duration
    private let nodeName: String
    private var state = State.resting(until: .zero)
    private var outcome: Outcome?
    /// Consecutive failures.
    private var failures = 0
    /// Consecutive attempts at a due backup that found no leader, or no complete state.
    private var missed = 0
    /// Whether keys have rotated since the state was read for the backup that is being stored.
    private var isOvertaken = false

    package init(every: Duration, nodeName: String) {
        self.every = every
        self.nodeName = nodeName
    }

    package var isRestingAfterFailure: Bool { if case .resting = state { failures > 0 } else { false } }

    /// Takes one event at `now`, which never goes back, and returns what the driver must do, in order.
    package mutating func step(_ event: Event, at now: Moment) -> [Effect] {
        let effects = handleEvent(event, at: now)
        var moments = [outcome?.retry].compactMap(\.self)
        if case .resting(let until) = state { moments.append(until) }
        guard let next = moments.min() else { return effects }
        return effects + [.wakeAt(min(next, now + Self.longestSleep))]
    }

    private mutating func handleEvent(_ event: Event, at now: Moment) -> [Effect] {
        switch (state, event) {
        case (.resting(let until), .wake) where until <= now:
            state = .checking
            return resendOutcome(at: now) + [.checkFolder]
        case (_, .wake): return resendOutcome(at: now)
        case (.resting, .outdated):
            state = .checking
            return [.checkFolder]
        case (_, .outdated):
            isOvertaken = true
            return []
        case (.checking, .dueIn(let left)):
            state = left > .zero ? .resting(until: now + min(left, Self.longestSleep)) : .reading
            return left > .zero ? [] : [.readState]
        case (.reading, .stateRead):
            state = .storing
            missed = 0
            isOvertaken = false
            return []
        case (.reading, .stateUnreadable(let why)):
            missed = (missed + 1) % Self.maxMissed
            guard missed > 0 else { return backupFailed(why, at: now) }
            state = .resting(until: now + .seconds(1))
            return []
        case (.storing, .stored(let index, let through, let isBesideState)):
            state = .resting(until: isOvertaken ? now : now + min(every, Self.longestSleep))
            failures = 0
            var note = NoteBackup(.stored, index: index)
            note.through = through
            note.isBesideState = isBesideState
            return [recordOutcome(note)]
        case (.storing, .failed(let why)): return backupFailed(why, at: now)
        case (_, .recordRefused(let number, let why)):
            guard let refused = outcome, refused.number == number else { return [] }
            outcome = Outcome(note: refused.note, number: number, wasRefused: true, retry: now + Self.recordPause)
            return refused.wasRefused ? [] : [.logRefusal(why)]
        case (_, .dueIn), (_, .stateRead), (_, .stateUnreadable), (_, .stored), (_, .failed):
            preconditionFailure("the backups' driver is out of step")
        }
    }

    private mutating func backupFailed(_ why: String, at now: Moment) -> [Effect] {
        state = .resting(until: now + min(every, Self.backoff.doubled(times: failures).pause))
        failures += 1
        return [.logFailure(why), recordOutcome(NoteBackup(.failed, reason: "\(nodeName): \(why)"))]
    }

    private mutating func recordOutcome(_ note: NoteBackup) -> Effect {
        let number = (outcome?.number ?? 0) + 1
        outcome = Outcome(note: note, number: number)
        return .record(note, number: number)
    }

    private mutating func resendOutcome(at now: Moment) -> [Effect] {
        guard let due = outcome, let retry = due.retry, retry <= now else { return [] }
        outcome?.retry = nil
        return [.record(due.note, number: due.number)]
    }
}
