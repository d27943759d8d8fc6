import DockerJSON
import Meanings
import Model

// `Manual/Reference/Metrics.md` is generated from these declarations.
extension ClusterSample {
    private typealias Sample = Metric.Sample

    package var metrics: [Metric] {
        let states = DaemonState.allCases.map { Sample(["state": $0.rawValue], $0 == state) }
        var metrics = [
            Metric("daemon_state", "1 for the daemon's current state, and 0 for the others.", states), problemMetric,
        ]
        if let own { metrics += Self.nodeMetrics(own) }
        if let own, own.role == .manager, let counts = own.counts { metrics += Self.managerMetrics(own, counts) }
        if let cluster { metrics += Self.clusterMetrics(cluster) + objectMetrics + grantMetrics }
        return metrics
    }

    /// One series for each code and object, however many problems the list has for that pair.
    private var problemMetric: Metric {
        var seen: Set<[String]> = []
        let samples = problems.compactMap { problem -> Sample? in
            let object = problem.object ?? .cluster
            guard seen.insert([problem.code, object.kind, object.name]).inserted else { return nil }
            return Sample(
                [
                    "code": problem.code, "severity": problem.severity.word, "kind": object.kind, "name": object.name,
                    "accepted": "\(problem.accepted)",
                ], 1)
        }
        return Metric("problem", "1 for each problem in conclave status.", samples)
    }

    private static func nodeMetrics(_ own: ClusterStatus) -> [Metric] {
        let info = Metric(
            "daemon_info", "The daemon's node, role and version.",
            [Sample(["node": own.name, "role": own.roleWord, "version": own.version], 1)])
        guard let counts = own.counts else { return [info] }
        return [
            info, Metric("start_timestamp_seconds", "When the daemon started.", counts.started.seconds),
            Metric(
                "certificate_expiry_timestamp_seconds", "When the node's certificate expires.",
                own.certificateEnd.seconds),
            Metric("disk_free_bytes", "Free space for the state directory.", counts.diskFreeBytes),
            Metric("memory_locked", "1 if the daemon's secrets can't be swapped out.", own.memoryLocked),
            Metric("node_tasks", "Live tasks on this node.", counts.tasks),
        ]
    }

    private static func managerMetrics(_ own: ClusterStatus, _ counts: NodeCounts) -> [Metric] {
        [
            Metric("feature_level", "The cluster's feature level.", own.level),
            Metric(
                "log_applied_index", "The index of the last log entry that this manager has applied.",
                own.applied.rawValue),
            Metric("log_bytes", "The size of the Raft log on this manager's disk.", own.logBytes),
            Metric("log_writes_total", "Synchronous writes of the Raft log.", counts.logWrites),
            Metric(
                "log_write_seconds_total", "Time spent in synchronous writes of the Raft log.",
                [Sample([:], Double(counts.logWriteMilliseconds) / 1000)]),
            Metric("leader_changes_total", "Changes of leader that this manager has seen.", counts.leaderChanges),
            Metric("requests_total", "Requests from this manager's clients.", counts.requests),
            Metric(
                "requests_unserved_total", "Requests that failed because of a missing leader, a timeout or overload.",
                counts.requestsUnserved),
            Metric("task_failures_total", "Tasks that failed or were rejected, on any node.", counts.taskFailures),
            Metric("nodes_lost_total", "Nodes that were marked down.", counts.nodesLost),
            Metric("joins_refused_total", "Attempts to join that this manager has refused.", counts.joinsRefused),
            Metric(
                "audit_used_ratio", "The size of the audit trail, as a fraction of its limit.",
                [Sample([:], Double(own.audit?.bytes ?? 0) / Double(StoreLimits.auditBytes))]),
        ]
    }

    private static func clusterMetrics(_ cluster: ClusterStatus) -> [Metric] {
        func each(_ value: (MemberStatus) -> UInt64) -> [Sample] {
            cluster.members.map { Sample(["manager": $0.name, "member": "\($0.member)"], value($0)) }
        }
        let backups = cluster.backups ?? BackupRecord()
        return [
            Metric(
                "survivable_failures", "How many more managers can fail without loss of quorum.",
                max(0, cluster.survivableFailures)),
            Metric(
                "manager_healthy", "1 if the leader reaches the manager, and the manager can store log entries.",
                each { $0.isSound ? 1 : 0 }),
            Metric("manager_lag_entries", "Entries of the leader's log that the manager lacks.", each(cluster.lag)),
            Metric("backup_timestamp_seconds", "When the last backup was stored; 0 if never.", backups.stored.seconds),
            Metric("expiring", "Secrets and configs that have expired, or will soon.", cluster.expiring),
            Metric("warnings", "Warnings in conclave status.", cluster.warnings.count + cluster.careful.count),
        ]
    }

    private var grantMetrics: [Metric] {
        func each(_ value: (ShownService) -> UInt64) -> [Sample] {
            grants.map { Sample(["grant": $0.service?.spec?.name ?? ""], value($0)) }
        }
        return [
            Metric("grant_folders", "Folders of the grant, including those on nodes that are down.", each(\.desired)),
            Metric("grant_ready_folders", "Folders whose nodes report that they have the files.", each(\.running)),
            Metric("grant_consumers", "Containers and units that use the grant.", each(\.consumers)),
        ]
    }

    private var objectMetrics: [Metric] {
        func each(_ sources: [SourceSummary], _ value: (SourceSummary) -> UInt64) -> [Sample] {
            sources.map { Sample(["kind": $0.object.source.kind, "name": $0.object.name], value($0)) }
        }
        let ready = nodes.compactMap(\.node).map {
            Sample(["node": $0.name, "id": $0.id.short], $0.status?.state == .ready)
        }
        let states: [RolloutState] = [.staged, .preparing, .running, .monitoring, .paused, .rollingBack]
        return rotationMetrics + [
            Metric("node_ready", "1 if the node has a session with the leader.", ready),
            Metric(
                "service_running_tasks", "Running tasks of the service.",
                services.map { Sample(["service": $0.service?.name ?? ""], $0.running) }),
            Metric(
                "service_desired_tasks", "Tasks that the service should have.",
                services.map { Sample(["service": $0.service?.name ?? ""], $0.desired) }),
            Metric(
                "expiry_timestamp_seconds", "When the version in use expires.",
                each(sources.filter { $0.expires != .zero }, \.expires.seconds)),
            Metric(
                "tasks_behind", "Running tasks that lack the current version.",
                each(sources.filter { $0.using > 0 }) { $0.using - min($0.using, $0.holding) }),
            Metric(
                "rollouts", "Unfinished rollouts, by state.",
                states.map { state in Sample(["state": state.word], rollouts.count { $0.rollout?.state == state }) }),
        ]
    }
}
