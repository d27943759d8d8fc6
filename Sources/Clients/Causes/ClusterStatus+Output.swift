import Meanings
import Model

// A refused request is recorded in the audit trail. So a client that fetches output without being asked to first checks
// whether the cluster would give it.

extension ClusterStatus {
    /// Whether the asker may read the logs of a stack's tasks.
    package func showsLogs(of stack: String) -> Bool {
        guard let limitingPermits else { return true }
        return limitingPermits.filter { $0.covers(stack) }.contains { $0.logs || $0.role >= .deploy }
    }

    /// Whether the asker can get the last output of a service's tasks, for a `Cause`.
    package func showsLastOutput(of service: Service?) -> Bool {
        showsLogs(of: service?.meta?.stack ?? "")
    }
}
