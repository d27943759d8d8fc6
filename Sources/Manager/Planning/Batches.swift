import Meanings
import Model

/// Paces a change that goes through a service's tasks a few at a time, so that a bad change can't stop all of them at
/// once.
///
/// Both a service's update and a secret's rollout use it. The caller says at which `Stage` each position is, and learns
/// how many more may change now, whether the change has been watched for long enough, and whether too many have failed.
/// For example, with a parallelism of 2 and a delay of 10 s, a third position may change 10 s after one of the first
/// two has settled.
struct Batches {
    /// Where a position stands in the change.
    enum Stage: Equatable {
        /// The change does not concern the position.
        case untouched
        /// The change has yet to reach it.
        case dirty
        case underWay
        /// The position has had the change since this time, or has been stuck since then. `runs`: its task is running.
        case settled(Timestamp, runs: Bool)
    }

    let config: UpdateConfig
    private let time: Timestamp
    /// The next deadline that will change an answer given so far.
    private(set) var wakeAt: Timestamp?

    init(_ config: UpdateConfig, at time: Timestamp) {
        self.config = config
        self.time = time
    }

    /// Counts the positions that use up the parallelism: those that are changing, and those whose delay has not passed.
    mutating func countBusy(_ stages: [Stage]) -> Int {
        stages.count { stage in
            switch stage {
            case .untouched, .dirty: false
            case .underWay: true
            case .settled(let since, _): isBefore(since.adding(milliseconds: config.delayMilliseconds))
            }
        }
    }

    /// How many of the dirty positions may be reached now.
    mutating func countRoom(_ stages: [Stage]) -> Int {
        let limit = config.effectiveParallelism
        let busy = countBusy(stages)
        return limit == 0 ? stages.count { $0 == .dirty } : max(0, Int(clamping: limit) - busy)
    }

    /// Whether every position that was reached has been monitored long enough.
    mutating func isMonitored(_ stages: [Stage]) -> Bool {
        stages.count { stage in
            switch stage {
            case .untouched, .dirty, .settled(_, runs: false): false
            case .underWay: true
            case .settled(let since, runs: true):
                isBefore(since.adding(milliseconds: config.effectiveMonitorMilliseconds))
            }
        } == 0
    }

    /// Whether so many of the positions that the change concerns have failed that it must pause or roll back.
    func isTooMany(failures: Int, _ stages: [Stage]) -> Bool {
        let all = Double(max(1, stages.count { $0 != .untouched }))
        return config.failureAction != .continue && Double(failures) / all > config.maxFailureRatio
    }

    /// Whether `end` is still to come. If so, it is noted in `wakeAt`, so that the planner looks again at that time.
    mutating func isBefore(_ end: Timestamp) -> Bool {
        guard time < end else { return false }
        wakeAt = min(wakeAt ?? end, end)
        return true
    }

    /// The batch of the position at `index` in the order of the change, from 1.
    static func number(of index: Int, parallelism: UInt64, canary: UInt32 = 0) -> UInt64 {
        guard index >= canary else { return 1 }
        return (canary > 0 ? 2 : 1) + (parallelism == 0 ? 0 : (UInt64(index) - UInt64(canary)) / parallelism)
    }
}
