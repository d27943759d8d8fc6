import Model

// The value in force for each field that a spec may leave out. Unless noted, the defaults are Docker Swarm's. Those that
// apply reads are in `Defaults.swift`.

extension ClusterSpec {
    /// How long a worker may act without hearing from the leader.
    package var effectiveLease: Duration { .milliseconds(leaseMilliseconds.orDefault(5000)) }
    /// How long a node's certificate is valid: a week, where Swarm has 90 days.
    package var effectiveCertificateSeconds: UInt64 { certificateSeconds.orDefault(7 * 86_400) }
    /// Ended tasks that a position keeps.
    package var effectiveTaskHistory: Int { Int(clamping: taskHistory.orDefault(5)) }
}

extension UpdateConfig {
    /// Tasks that are replaced at a time; 0: all.
    package var effectiveParallelism: UInt64 { parallelism ?? 1 }
    /// How long a new task is watched.
    package var effectiveMonitorMilliseconds: UInt64 { monitorMilliseconds ?? 5000 }
}

extension Reaction {
    package var effectiveTimeout: Duration { .milliseconds(timeoutMilliseconds.orDefault(30_000)) }
}

extension RestartPolicy {
    /// The delay before an ended task is first replaced.
    package var effectiveDelayMilliseconds: UInt64 { delayMilliseconds ?? 5000 }
    /// How long a task must run to count as healthy. Swarm has no such default.
    package var effectiveWindowMilliseconds: UInt64 { windowMilliseconds.orDefault(5000) }
}

extension HealthCheck {
    package var effectiveIntervalMilliseconds: UInt64 { intervalMilliseconds.orDefault(30_000) }
    /// The interval during the start period.
    package var effectiveStartIntervalMilliseconds: UInt64 { startIntervalMilliseconds.orDefault(5000) }
    package var effectiveTimeoutMilliseconds: UInt64 { timeoutMilliseconds.orDefault(30_000) }
    /// Failures in a row that make a task unhealthy.
    package var effectiveRetries: UInt32 { retries.orDefault(3) }
}

extension Request {
    /// The size of `digest`.
    package static let digestBytes = 16

    /// How long the daemon tries to answer: 30 s unless the client says otherwise, and 10 minutes at most.
    package var effectiveTimeout: Duration { .milliseconds(min(timeoutMilliseconds.orDefault(30_000), 600_000)) }
}

extension Availability {
    /// The availability of a node that asks for this one when it enters a cluster.
    package var effective: Availability { self == .unspecified ? .active : self }
}
