import Meanings
import Model

/// A running task's health, derived from checks that the driver carries out.
///
///     starting ──success──▶ healthy ──failures in a row──▶ unhealthy
///         └──failures in a row, past the start period──────────▲
///
/// One check is under way at a time. The next one is due an interval after the last one's end, so that slow checks
/// do not pile up.
///
/// A starting task may also get early checks between those, whose failures don't count. So it is found healthy sooner, and
/// unhealthy no sooner.
package struct HealthWatch: Sendable {
    package enum Result: Equatable, Sendable {
        case passed
        /// The reason for the failure, in one line.
        case failed(Fault)
        /// The check could not be carried out, which is not the task's fault.
        case unknown(Fault)
    }

    enum Verdict: Equatable {
        case unchanged
        case healthy
        case unhealthy(Fault)
    }

    let check: HealthCheck
    /// The end of the start period, during which failures do not count.
    private let startEnds: Moment
    private(set) var isHealthy: Bool
    /// When the next check is due; `nil`: one is under way.
    private(set) var due: Moment?
    private var number: UInt64 = 0
    private var failures: UInt32 = 0
    private var isHurried = false
    private let started: Moment
    /// When the next check that counts is due, while there are early ones.
    private var regularDue: Moment?
    /// Whether the check that is under way, or was last, is an early one.
    private var isEarly = false
    /// Whether a regular check has passed, which ends the start period.
    private var hasPassed: Bool

    /// The pause before an early check is a third of the task's age, within these bounds.
    private static let earlyPauses = Duration.milliseconds(50)...Duration.seconds(5)

    /// - Parameters:
    ///   - isHealthy: whether an earlier agent found the task healthy.
    ///   - isCheckedEarly: has no effect if the check states its own interval for the start.
    init(_ check: HealthCheck, started: Moment, isHealthy: Bool = false, isCheckedEarly: Bool = false) {
        self.check = check
        self.started = started
        self.isHealthy = isHealthy
        hasPassed = isHealthy
        startEnds = started + .milliseconds(isHealthy ? 0 : check.startPeriodMilliseconds)
        if isCheckedEarly, !isHealthy, check.startIntervalMilliseconds == 0 { regularDue = started }
        scheduleCheck(at: started)
    }

    /// Makes a check due now, or right after the one that is under way; returns its number.
    mutating func checkSoon(at now: Moment) -> UInt64 {
        if due == nil { isHurried = true } else { due = now }
        return number + 1
    }

    /// Begins the check that is due.
    ///
    /// - Returns: the check's number; `nil`: no check is due.
    mutating func beginCheck(at now: Moment) -> UInt64? {
        guard let due, due <= now else { return nil }
        self.due = nil
        isEarly = regularDue.map { now < $0 } == true
        number += 1
        return number
    }

    mutating func checkFinished(_ number: UInt64, _ result: Result, at now: Moment) -> Verdict {
        guard number == self.number, due == nil else { return .unchanged }
        defer {
            scheduleCheck(at: now)
            if isHurried { due = now }
            isHurried = false
        }
        switch result {
        case .unknown: return .unchanged
        case .passed:
            failures = 0
            regularDue = nil
            hasPassed = hasPassed || !isEarly
            guard !isHealthy else { return .unchanged }
            isHealthy = true
            return .healthy
        case .failed(let why):
            guard !isEarly, hasPassed || now >= startEnds else { return .unchanged }
            failures += 1
            return failures >= check.effectiveRetries ? .unhealthy(why) : .unchanged
        }
    }

    private mutating func scheduleCheck(at now: Moment) {
        guard var regular = regularDue else { return due = now + checkInterval(at: now) }
        if !isEarly { regular = now + checkInterval(at: now) }
        regularDue = regular
        let pause = min(max((now - started) / 3, Self.earlyPauses.lowerBound), Self.earlyPauses.upperBound)
        due = min(regular, now + pause)
    }

    private func checkInterval(at now: Moment) -> Duration {
        let isStarting = !isHealthy && now < startEnds
        return .milliseconds(
            isStarting ? check.effectiveStartIntervalMilliseconds : check.effectiveIntervalMilliseconds)
    }
}
