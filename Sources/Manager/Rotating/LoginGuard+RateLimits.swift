import Bytes
import Model

// A store counts the requests of all secrets with one login together. When it asks one of them for a pause, all must keep
// it. A user's request, such as a deploy, is then delayed instead of failed, unless the pauses add up to more than an hour.

extension LoginGuard {
    /// The pauses that a store has asked for in a row.
    struct Limit {
        let since: Moment
        var count = 0
        /// The log's index at the latest pause. A request with `--force` after this entry ignores the pause.
        var index = Index.zero
        var until = Moment.zero

        /// Whether another pause would belong to this row. The time is longer than the rest between two failed runs.
        func isRecent(at now: Moment) -> Bool { now < until + .seconds(900) }
    }

    /// How a run's end is treated if the store answers it with a rate limit.
    struct Patience: Sendable {
        /// The pause to keep if the store names none.
        var pauseSeconds: UInt64 = 1
        /// The longest pause that only delays a user's request. A longer one fails it.
        var leftSeconds: UInt64 = 0
    }

    /// Some quotas are counted by the hour.
    private static let longestDelaySeconds: UInt64 = 3600
    /// If the store names no pause, this gives ours, in seconds.
    private static let backoff = Backoff<UInt64>(from: 1, upTo: 64)

    func patience(for run: DriverOrHookRun, at now: Moment) -> Patience {
        guard let limit = run.login.flatMap({ logins[$0]?.limit }), limit.isRecent(at: now) else {
            return Patience(leftSeconds: Self.longestDelaySeconds)
        }
        let spent = min(Self.seconds(from: limit.since, to: now), Self.longestDelaySeconds)
        return Patience(
            pauseSeconds: Self.backoff.doubled(times: limit.count).pause,
            leftSeconds: Self.longestDelaySeconds - spent)
    }

    /// Judges a run that is due during a store's pause. Most runs simply wait. A run that a user has asked for fails once
    /// without being started, so that the waiting command can say why it waits. The user's request stays open.
    func judgeLimited(_ run: DriverOrHookRun, by limit: Limit, at now: Moment) -> Verdict {
        let seconds = Self.seconds(from: now, to: limit.until)
        let isTold = run.isDelayed && seconds <= patience(for: run, at: now).leftSeconds
        guard run.isAsked, !isTold else { return .wait }
        let fault = Fault(text: "not tried, since the store limits the rate of requests for another \(seconds) s")
        return .fail(Obstacle(fault: fault, restSeconds: seconds))
    }

    /// The seconds between two moments, rounded up.
    private static func seconds(from start: Moment, to end: Moment) -> UInt64 {
        UInt64(((end - start) / .seconds(1)).rounded(.up))
    }
}
