/// The kinds of problems. A code never changes its meaning; `Manual.docc/Users/Monitoring/Problems.md` explains each.
package enum ProblemCode: String, CaseIterable, Sendable {
    case daemonDown = "daemon-down"
    case notInCluster = "not-in-cluster"
    case nodeRemoved = "node-removed"
    case managerLocked = "manager-locked"
    case noLeader = "no-leader"
    case safeMode = "safe-mode"
    case promotionFailed = "promotion-failed"
    case purgeDelayed = "purge-delayed"
    case managerUnreachable = "manager-unreachable"
    case managerDiskFull = "manager-disk-full"
    case managerRecovering = "manager-recovering"
    case nodeDown = "node-down"
    case nodeAwaitsApproval = "node-awaits-approval"
    case nodeCertificateLate = "node-certificate-late"
    case nodeClockWrong = "node-clock-wrong"
    case nodeUsers = "node-users"
    case engineDown = "engine-down"
    case nodeDiskFailed = "node-disk-failed"
    case nodeNetworkFailed = "node-network-failed"
    case nodePortRefused = "node-port-refused"
    case nodeLacksNetworks = "node-lacks-networks"
    case engineRulesLost = "engine-rules-lost"
    case networkPathBroken = "network-path-broken"
    case networkNotIsolated = "network-not-isolated"
    case networkRangeOverlaps = "network-range-overlaps"
    case networkLocal = "network-local"
    case serviceBelowReplicas = "service-below-replicas"
    case updatePaused = "update-paused"
    case jobFailed = "job-failed"
    case deployHeld = "deploy-held"
    case volumePolicyUnset = "volume-policy-unset"
    case volumeLeftBehind = "volume-left-behind"
    case seedScheduled = "seed-scheduled"
    case grantFolderFailed = "grant-folder-failed"
    case grantNeedsUpgrade = "grant-needs-upgrade"
    case valueExpiring = "value-expiring"
    case valueExpired = "value-expired"
    case rolloutPaused = "rollout-paused"
    case rollbackFailed = "rollback-failed"
    case tasksBehind = "tasks-behind"
    case retireFailed = "retire-failed"
    case credentialKept = "credential-kept"
    case versionsKept = "versions-kept"
    case rotationFailed = "rotation-failed"
    case rotationOverdue = "rotation-overdue"
    case rotationRemark = "rotation-remark"
    case credentialLost = "credential-lost"
    case loginRefused = "login-refused"
    case loginServerAway = "login-server-away"
    case loginUnchecked = "login-unchecked"
    case loginUnknown = "login-unknown"
    case seedRefused = "seed-refused"
    case setIncomplete = "set-incomplete"
    case driverMissing = "driver-missing"
    case stackNotConfined = "stack-not-confined"
    case usersSuspended = "users-suspended"
    case authorityHeld = "authority-held"
    case unlockCommandFailed = "unlock-command-failed"
    case auditFull = "audit-full"
    case backupOutdated = "backup-outdated"
    case unlockKeyUnseen = "unlock-key-unseen"
    case unclassified

    package var severity: Severity {
        switch self {
        case .daemonDown, .nodeRemoved, .managerLocked, .noLeader, .safeMode, .managerUnreachable, .managerDiskFull,
            .managerRecovering, .nodeDown, .engineDown, .nodeDiskFailed, .nodeNetworkFailed, .nodePortRefused,
            .serviceBelowReplicas, .volumeLeftBehind, .grantFolderFailed, .valueExpired, .credentialLost, .loginRefused,
            .engineRulesLost, .networkPathBroken:
            .critical
        case .notInCluster, .promotionFailed, .purgeDelayed, .nodeAwaitsApproval, .nodeCertificateLate, .nodeClockWrong,
            .nodeUsers, .nodeLacksNetworks, .networkLocal, .networkNotIsolated, .networkRangeOverlaps, .updatePaused,
            .jobFailed, .grantNeedsUpgrade,
            .valueExpiring, .rolloutPaused, .rollbackFailed, .tasksBehind, .retireFailed, .credentialKept,
            .versionsKept, .rotationFailed, .rotationOverdue, .rotationRemark, .auditFull, .backupOutdated,
            .unlockKeyUnseen, .volumePolicyUnset, .seedScheduled, .deployHeld, .loginServerAway, .loginUnchecked,
            .loginUnknown, .seedRefused, .setIncomplete, .driverMissing, .stackNotConfined, .usersSuspended,
            .authorityHeld, .unlockCommandFailed, .unclassified:
            .warning
        }
    }

    /// Whether the problem is the state of the daemon that was asked. A status has always reported that in fields other
    /// than its warnings, and no other daemon knows it, so it can't be accepted.
    package var isStateOfDaemon: Bool { [.daemonDown, .notInCluster, .managerLocked, .noLeader].contains(self) }
}
