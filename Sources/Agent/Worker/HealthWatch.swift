import Model

/// A running task's health, derived from checks that the driver carries out.
///
///     starting ──success──▶ healthy ──failures in a row──▶ unhealthy
///         └──failures in a row, past the start period──────────▲
///
/// One check is under way at a time. The next one is due an interval after the last one's end, so that slow checks
/// do not pile up.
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

    /// - Parameter isHealthy: whether an earlier agent found the task healthy.
    init(_ check: HealthCheck, started: Moment, isHealthy: Bool = false) {
        self.check = check
        self.isHealthy = isHealthy
        startEnds = started + .milliseconds(isHealthy ? 0 : check.startPeriodMilliseconds)
        due = started
        due = started + checkInterval(at: started)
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
        number += 1
        return number
    }

    mutating func checkFinished(_ number: UInt64, _ result: Result, at now: Moment) -> Verdict {
        guard number == self.number, due == nil else { return .unchanged }
        defer {
            due = isHurried ? now : now + checkInterval(at: now)
            isHurried = false
        }
        switch result {
        case .unknown: return .unchanged
        case .passed:
            failures = 0
            guard !isHealthy else { return .unchanged }
            isHealthy = true
            return .healthy
        case .failed(let why):
            // The first success ends the start period.
            guard isHealthy || now >= startEnds else { return .unchanged }
            failures += 1
            return failures >= check.effectiveRetries ? .unhealthy(why) : .unchanged
        }
    }

    private func checkInterval(at now: Moment) -> Duration {
        let isStarting = !isHealthy && now < startEnds
        return .milliseconds(
            isStarting ? check.effectiveStartIntervalMilliseconds : check.effectiveIntervalMilliseconds)
    }
}
