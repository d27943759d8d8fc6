import DockerJSON
import Model

// `Manual.docc/Operations.md` explains each of these figures.
extension Reading {
    private typealias Sample = Figure.Sample

    package var figures: [Figure] {
        let states = DaemonStanding.allCases.map { Sample(["state": $0.rawValue], $0 == standing) }
        var figures = [Figure("daemon_state", "1 for the state that the daemon is in.", states)]
        if let own { figures += Self.nodeFigures(own) }
        if let own, own.role == .manager, let counts = own.counts { figures += Self.managerFigures(own, counts) }
        if let cluster { figures += Self.clusterFigures(cluster) + objectFigures }
        return figures
    }

    private static func nodeFigures(_ own: ClusterStatus) -> [Figure] {
        let info = Figure(
            "daemon_info", "The daemon's node, role and version.",
            [Sample(["node": own.name, "role": own.roleWord, "version": own.version], 1)])
        guard let counts = own.counts else { return [info] }
        return [
            info, Figure("start_timestamp_seconds", "When the node started.", counts.started.seconds),
            Figure(
                "certificate_expiry_timestamp_seconds", "When the node's certificate expires.",
                own.certificateEnd.seconds),
            Figure("disk_free_bytes", "Free space for the state directory.", counts.diskFreeBytes),
            Figure("memory_locked", "1 if the daemon's secrets can't be swapped out.", own.memoryLocked),
            Figure("node_tasks", "Live tasks on this node.", counts.tasks),
        ]
    }

    private static func managerFigures(_ own: ClusterStatus, _ counts: NodeCounts) -> [Figure] {
        [
            Figure("feature_level", "The feature level that the cluster works at.", own.level),
            Figure("log_applied_index", "The last entry that this manager has applied.", own.applied.rawValue),
            Figure("log_bytes", "The size of the Raft log on this manager's disk.", own.logBytes),
            Figure("log_writes_total", "Synchronous writes of the Raft log.", counts.logWrites),
            Figure(
                "log_write_seconds_total", "The time that those writes took.",
                [Sample([:], Double(counts.logWriteMilliseconds) / 1000)]),
            Figure("leader_changes_total", "Leaders that this manager has seen.", counts.leaderChanges),
            Figure("requests_total", "Requests of this manager's clients.", counts.requests),
            Figure(
                "requests_unserved_total", "Requests that failed for lack of a leader, of time or of room.",
                counts.requestsUnserved),
            Figure("task_failures_total", "Tasks that failed or were rejected, on any node.", counts.taskFailures),
            Figure("nodes_lost_total", "Nodes that were marked down.", counts.nodesLost),
            Figure("joins_refused_total", "Joiners that this manager has turned away.", counts.joinsRefused),
            Figure(
                "audit_used_ratio", "The share of its size limit that the audit trail takes.",
                [Sample([:], Double(own.audit?.bytes ?? 0) / Double(StoreLimits.auditBytes))]),
        ]
    }

    private static func clusterFigures(_ cluster: ClusterStatus) -> [Figure] {
        func each(_ value: (MemberStatus) -> UInt64) -> [Sample] {
            cluster.members.map { Sample(["manager": $0.name, "member": "\($0.member)"], value($0)) }
        }
        let backups = cluster.backups ?? BackupRecord()
        return [
            Figure("survivable_failures", "Managers that may still fail.", max(0, cluster.survivableFailures)),
            Figure(
                "manager_healthy", "1 if the leader reaches the manager, and its log takes entries.",
                each { $0.isSound ? 1 : 0 }),
            Figure("manager_lag_entries", "Entries of the leader's log that the manager lacks.", each(cluster.lag)),
            Figure("backup_timestamp_seconds", "When the last backup was stored; 0 if never.", backups.stored.seconds),
            Figure("expiring", "Secrets and configs that have expired, or will soon.", cluster.expiring),
            Figure("warnings", "Warnings in conclave status.", cluster.warnings.count + cluster.careful.count),
        ]
    }

    private var objectFigures: [Figure] {
        func each(_ sources: [SourceSummary], _ value: (SourceSummary) -> UInt64) -> [Sample] {
            sources.map { Sample(["kind": $0.object.source.kind, "name": $0.object.name], value($0)) }
        }
        let ready = nodes.compactMap(\.node).map {
            Sample(["node": $0.name, "id": $0.id.short], $0.status?.state == .ready)
        }
        let states: [RolloutState] = [.staged, .preparing, .running, .monitoring, .paused, .rollingBack]
        return [
            Figure("node_ready", "1 if the node has a session with the leader.", ready),
            Figure(
                "service_running_tasks", "Running tasks of the service.",
                services.map { Sample(["service": $0.service?.name ?? ""], $0.running) }),
            Figure(
                "service_desired_tasks", "Tasks that the service should have.",
                services.map { Sample(["service": $0.service?.name ?? ""], $0.desired) }),
            Figure(
                "expiry_timestamp_seconds", "When the version in use expires.",
                each(sources.filter { $0.expires != .zero }, \.expires.seconds)),
            Figure(
                "tasks_behind", "Running tasks that lack the current version.",
                each(sources.filter { $0.using > 0 }) { $0.using - min($0.using, $0.holding) }),
            Figure(
                "rollouts", "Rollouts that have not ended, by state.",
                states.map { state in Sample(["state": state.word], rollouts.count { $0.rollout?.state == state }) }),
        ]
    }
}
