import Bytes
import Model

/// Decides when a manager replaces its automatic backup.
///
/// A backup writes the whole state, so changes in a row share one, and backups take at most a tenth of the time. A value
/// can't be made again, so it is backed up within seconds. Anything else, such as the state of tasks, may wait for an hour.
package struct AutomaticBackupPacer {
    package enum Urgency {
        case soon
        case withinHour
    }

    /// The rest after a backup, in multiples of the time that it took.
    package static let restFactor = 9
    private static let shortestRest = Duration.seconds(10)
    /// Lets the entries of one command arrive.
    private static let delay = Duration.seconds(1)
    /// Leaves time for the backup itself.
    private static let longDelay = Duration.seconds(3000)

    /// `nil`: the backup is current. A manager that has just started can't know that.
    private var due: Moment? = Moment.zero
    private var restsUntil = Moment.zero
    private var begun: Moment?
    private var backoff = Backoff<Duration>(from: shortestRest, upTo: .seconds(300))

    package init() {}

    package var isWriting: Bool { begun != nil }

    package mutating func noteChange(_ urgency: Urgency, at now: Moment) {
        let wanted = now + (urgency == .soon ? Self.delay : Self.longDelay)
        due = min(due ?? wanted, wanted)
    }

    package func isDue(at now: Moment) -> Bool { !isWriting && due.map { max($0, restsUntil) <= now } == true }

    /// The state has been read. Later changes need another backup.
    package mutating func noteStart(at now: Moment) {
        begun = now
        due = nil
    }

    package mutating func noteEnd(isStored: Bool, at now: Moment) {
        let rest = (now - (begun.take() ?? now)) * Self.restFactor
        if isStored { backoff.reset() } else { due = now }
        restsUntil = now + max(rest, isStored ? Self.shortestRest : backoff.takePause())
    }
}
