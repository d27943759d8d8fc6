/// The sizes and times that bound the planner's work.
///
/// They keep one plan from growing too large for a log entry or taking too long, and keep a task or an update from
/// waiting for ever. Each has the reason for its size.
package enum PlanLimits {
    /// Changes per batch: an entry of about 100 KiB.
    package static let changes = 512
    /// Positions in one batch of a rollout: about 180 KiB.
    package static let batchPositions = 4096
    /// The bytes of rollouts' progress after which a plan examines no further rollout.
    static let rolloutBytes = 1 << 17
    /// Tasks after which a plan examines no further service: about 100 ms, for which the other services wait.
    package static let lookedTasks = 4096
    /// Tasks per service that may wait for a node. Further slots are created as these tasks are placed.
    package static let waitingTasks = 4096
    /// Tasks per node, and their secrets and configs in total: an agent must be able to receive all again within a
    /// lease.
    package static let nodeTasks = 1024
    package static let nodeFiles = 8192

    // MARK: Restarts

    /// The delay before a restart doubles with each failure in a row, up to this.
    package static let maxRestartDelayMilliseconds: UInt64 = 300_000

    /// The delay after a task that its node could not start.
    static let nodeDelayMilliseconds: ClosedRange<UInt64> = 1000...60_000

    // MARK: How long a task may stay in a state, in milliseconds

    /// How long an update waits for a task that has no node.
    package static let pendingMilliseconds: UInt64 = 60_000
    /// Until the agent starts preparing the task; includes the time to open its values.
    package static let assignedMilliseconds: UInt64 = 60_000
    /// Images may have to be fetched.
    package static let preparingMilliseconds: UInt64 = 600_000
    /// In addition to the time that the task's health check takes.
    package static let startingMilliseconds: UInt64 = 60_000
    /// How long a start-first successor waits for the ports of its predecessor, whose node answers in milliseconds.
    static let listenersMilliseconds: UInt64 = 2_000
    /// A client's first tries to connect are at most this far apart.
    static let retryMilliseconds: UInt64 = 4_000
    /// How long an update waits for a task to end, in addition to its grace period.
    package static let stoppingMilliseconds: UInt64 = 60_000
    /// How long a node that has returned may take to stop an orphan, in addition to the task's grace period.
    static let orphanMilliseconds: UInt64 = 3000
    /// How long a task waits for a node's report before its status says so.
    static let reportMilliseconds: UInt64 = 5000
    /// How long a start-first task stays on a drained node while its successor starts.
    package static let displacedMilliseconds: UInt64 = 300_000
    /// How long a task serves on for a proxy that polls: Traefik's 15 s, its throttle of 2 s, and time for a round.
    static let drainMilliseconds: UInt64 = 20_000
    /// The same for Caddy, which polls every 30 s.
    static let caddyDrainMilliseconds: UInt64 = 35_000

    // MARK: Trials, in milliseconds

    /// How long a service's first new program runs before others are replaced. A program counts as running long before
    /// it has read its settings, and meanwhile a change could stop every replica.
    static let startTrialMilliseconds: UInt64 = 5000
    /// The same for a running program that takes a new version, and may die of it or of its signal.
    static let reloadTrialMilliseconds: UInt64 = 500

    // MARK: Schedules

    /// A clock that is set back by more than this was wrong, and schedules follow the new time at once, as in cron.
    /// After a smaller correction they wait, so that no run comes twice.
    package static let clockCorrectionMilliseconds: UInt64 = 3 * 3_600_000
    /// How often a time zone that the leader lacks is looked for again.
    static let zoneRetryMilliseconds: UInt64 = 60_000

    // MARK: Faulty nodes

    /// This many failures of a service on a node, within `faultMilliseconds`, make the node the service's last choice.
    package static let faults = 5
    /// For how long a failure counts against a node.
    package static let faultMilliseconds: UInt64 = 300_000
}

extension PlanLimits {
    /// How often a deploy that is held back is examined while nothing happens.
    static let holdMilliseconds: UInt64 = 15_000
    /// How often a stopped service looks whether the services that depend on it have ended.
    static let stopOrderMilliseconds: UInt64 = 250
    /// How long a one-off job outlives its task: time for its client to read the output, which removes it sooner.
    static let oneOffMilliseconds: UInt64 = 600_000
    /// How long a login counts as just tried. A rollout with many quick batches need not ask its server for each.
    static let loginTryMilliseconds: UInt64 = 5000
}
