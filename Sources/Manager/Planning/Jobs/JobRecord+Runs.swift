import Model
import Queries
import Store

// A scheduled job can fail quietly: a nightly backup may hang, so that every later run is skipped. A job's `JobRecord`
// remembers enough about its earlier runs to report that as a problem, and to run nothing twice after a clock was set back.

extension JobRecord {
    /// A run for which later runs were skipped counts as stuck once it has lasted this long, and three times as long as
    /// the last run that succeeded.
    private static let stuckMilliseconds: UInt64 = 3_600_000

    /// Records the end of a run.
    ///
    /// - Parameter milliseconds: how long the run took; `nil`: it has failed.
    mutating func noteEnd(succeededAfter milliseconds: UInt64?, at time: Timestamp) {
        cutOff = 0
        skipped = 0
        failedSince = milliseconds == nil ? failedSince.unlessZero ?? time : .zero
        if let milliseconds {
            successMilliseconds = milliseconds
            stuckSince = .zero
        }
    }

    /// Records that a run became due while the previous one was still active. Either the new run was skipped, or the
    /// previous one was cut off. If that keeps happening, the job is marked as stuck.
    mutating func noteOverrun(isSkipped: Bool, lasted milliseconds: UInt64, at time: Timestamp) {
        cutOff = isSkipped ? 0 : min(cutOff, .max - 1) + 1
        skipped = isSkipped ? min(skipped, .max - 1) + 1 : 0
        let hangs = skipped >= 2 && milliseconds >= Self.stuckMilliseconds && milliseconds / 3 >= successMilliseconds
        let isStuck = cutOff >= 2 || hangs
        if isStuck, stuckSince == .zero { stuckSince = time }
    }

    /// After a clock was set back, a run that has already taken place can become due again, and must be skipped.
    ///
    /// - Returns: the time from which the schedule then continues; `nil`: the run that is due has not taken place.
    func servedTime(after scheduled: Timestamp, _ timetable: Timetable, at time: Timestamp) -> Timestamp? {
        guard scheduled < lastDue, let next = timetable.nextRun(after: lastDue), time < next else { return nil }
        return lastDue <= time ? lastDue : timetable.nextRun(after: time) == next ? time : nil
    }
}
