import Meanings
import Model

/// Everything that one daemon has reported about itself and its cluster at one moment.
package struct ClusterSample {
    /// When the sample was taken.
    package var taken = Timestamp.zero
    /// The daemon's own status; `nil`: it does not answer.
    package var own: ClusterStatus?
    /// The leader's status; `nil`: the daemon is not a manager, or has no leader.
    package var cluster: ClusterStatus?
    /// Why this daemon could not supply a part of the sample.
    package var failure: Failure?
    /// Without `cluster`, the lists are a manager's own copy, which has no information about running tasks.
    package var nodes: [ShownNode] = []
    package var services: [ShownService] = []
    package var grants: [ShownService] = []
    package var sources: [SourceSummary] = []
    /// Newest first.
    package var rollouts: [ShownRollout] = []

    /// Whether the sample was taken through a user's login, perhaps on a machine without a daemon.
    package var isRemote = false

    package init() {}

    /// The list of problems, as `conclave status` shows it on this node.
    package var problems: [Problem] {
        guard let own else { return [.daemonDown(failure, isRemote: isRemote)] }
        if let cluster { return cluster.problems }
        // The manager may not know yet that its leader is gone.
        return state == .noQuorum && !own.has(.noLeader) && !own.has(.nodeRemoved)
            ? [.noLeader] + own.problems : own.problems
    }

    package var state: DaemonState {
        guard let own else { return .down }
        if own.locked { return .locked }
        switch own.role {
        case .worker: return own.hasSession ? .worker : .disconnected
        case .manager:
            guard let cluster else { return .noQuorum }
            return cluster.members.contains { $0.leader && $0.nodeID == own.nodeID } ? .leader : .standby
        default: return .outside
        }
    }
}

/// What a daemon can do at present.
package enum DaemonState: String, CaseIterable, Sendable {
    case leader
    /// A manager that follows a leader, and serves every request through it.
    case standby
    case worker
    /// A worker without a session.
    case disconnected
    /// A manager without a leader.
    case noQuorum = "no-quorum"
    case locked
    /// Not part of a cluster.
    case outside
    /// The daemon does not answer.
    case down
}

/// The properties that secrets and configs have in common when they are shown.
package struct SourceSummary {
    package let object: any Versioned
    package let current: UInt64
    /// The running tasks that use the object, and those of them that have its current version.
    package let using: UInt64
    package let holding: UInt64
    package let services: [String]

    package init(_ shown: ShownSecret) {
        object = shown.secret ?? Secret()
        current = shown.current
        using = shown.using
        holding = shown.holding
        services = shown.services
    }

    package init(_ shown: ShownConfig) {
        object = shown.config ?? Config()
        current = shown.current
        using = shown.using
        holding = shown.holding
        services = shown.services
    }

    /// When the version in use expires; zero: never.
    package var expires: Timestamp { object[version: object.completed]?.expires ?? .zero }
}
