import Bytes
import Meanings
import Model
import Text

extension ClusterStatus {
    /// The state of a node and its cluster: the counterpart of `docker info`, with field names of its own.
    package var dockerJSON: JSON {
        [
            "Node": .string(nodeID == .none ? "" : nodeID.description), "Name": .string(name),
            "Role": .string(roleWord), "Address": .string(address),
            "State": .string(state), "Version": .string(version),
            "Cluster": .string(clusterID == .none ? "" : clusterID.description),
            "Term": JSON(term.rawValue), "Commit": JSON(commit.rawValue),
            "Applied": JSON(applied.rawValue), "Last": JSON(last.rawValue),
            "Snapshot": JSON(snapshot.rawValue), "Leader": JSON(leader.rawValue),
            "Members": .array(
                members.map { member in
                    [
                        "Member": JSON(member.member.rawValue), "Node": .string(member.nodeID.description),
                        "Name": .string(member.name), "Address": .string(member.address),
                        "Voter": .bool(member.voter), "Leader": .bool(member.leader),
                        "Reachable": .bool(member.reachable), "Match": JSON(member.match.rawValue),
                        "Lag": JSON(lag(of: member)), "Full": .bool(member.full),
                        "Recovering": .bool(member.recovering), "Purged": JSON(member.purged.rawValue),
                        "HasKeys": .bool(member.hasKeys), "Need": .string(member.need),
                        "Level": JSON(member.level), "Version": .string(member.version),
                        "OpenedBy": .array((member.lock?.openers ?? []).map(JSON.string)),
                        "StolenDiskReveals": .string(member.lock?.exposure ?? ""),
                    ]
                }),
            "SurvivableFailures": JSON(hasLeadingMember ? max(0, survivableFailures) : 0), "LogBytes": JSON(logBytes),
            "Nodes": JSON(nodes), "NodesReady": JSON(nodesReady), "Services": JSON(services),
            "TasksRunning": JSON(tasksRunning), "Secrets": JSON(secrets), "Expiring": JSON(expiring),
            "CertificateEnd": certificateEnd.dockerJSON, "MemoryLocked": .bool(memoryLocked),
            "RecoveringThrough": JSON(recoveringThrough.rawValue), "Full": .bool(full),
            "Backups": (backups ?? BackupRecord()).dockerJSON, "Careful": careful.dockerJSON,
            "Keys": (keys ?? KeyStatus()).dockerJSON, "Warnings": warnings.dockerJSON, "Locked": .bool(locked),
            "RecoveryKeySince": (recoveryKey?.since ?? .zero).dockerJSON, "HasRecoveryKey": .bool(recoveryKey != nil),
            "Level": JSON(level), "Audit": (audit ?? AuditHead()).dockerJSON, "Swarm": swarmInfo,
            "Problems": .array(problems.map(\.dockerJSON)), "OmittedProblems": JSON(omittedProblems),
            "AddressPools": .array((settings?.effectiveAddressPools ?? []).map { JSON("\($0)") }),
            "SubnetPrefix": JSON(settings?.effectiveSubnetPrefix ?? 0),
            "NodePool": JSON(settings.map { "\($0.effectiveNodePool)" } ?? ""),
            "HasSession": counts.map { .bool($0.hasSession) } ?? .null,
            "OwnTasks": counts.map { JSON($0.tasks) } ?? .null,
        ]
    }

    /// The fields of `docker info` by which scripts decide whether to create, join or unlock.
    private var swarmInfo: JSON {
        let state = locked ? "locked" : role == .unspecified ? "inactive" : "active"
        let spec: JSON = ["EncryptionConfig": ["AutoLockManagers": .bool(locked || keys?.autolock == true)]]
        return [
            "NodeID": .string(nodeID == .none ? "" : nodeID.description),
            "NodeAddr": .string(SocketAddress(address)?.host ?? ""), "LocalNodeState": .string(state),
            "ControlAvailable": .bool(role == .manager && !locked), "Nodes": JSON(nodes),
            "Managers": JSON(members.count),
            "Cluster": ["ID": .string(clusterID == .none ? "" : clusterID.description), "Spec": spec],
        ]
    }

    /// How many voters may fail before the cluster stops accepting changes; negative: it has stopped already.
    package var survivableFailures: Int {
        let voters = members.filter(\.voter)
        return voters.count(where: \.isSound) - (voters.count / 2 + 1)
    }

    /// How many entries of the leader's log `member` lacks; 0 without a leader.
    package func lag(of member: MemberStatus) -> UInt64 {
        hasLeadingMember && last > member.match && !member.leader ? last - member.match : 0
    }

    private var hasLeadingMember: Bool { members.contains(where: \.leader) }

    /// The node's role; `none` outside a cluster.
    package var roleWord: String {
        switch role {
        case .manager: "manager"
        case .worker: "worker"
        default: "none"
        }
    }
}

extension BackupRecord {
    package var dockerJSON: JSON {
        [
            "StoredAt": stored.dockerJSON, "StoredIndex": JSON(storedIndex.rawValue),
            "RehearsedAt": rehearsed.dockerJSON, "RehearsedIndex": JSON(rehearsedIndex.rawValue),
            "RestorableAsOf": restorable.dockerJSON,
            "FailedAt": failed.dockerJSON, "Failure": .string(failure),
            "Automatic": .array(automatic.map(\.dockerJSON)),
        ]
    }
}

extension AutomaticBackup {
    package var dockerJSON: JSON {
        [
            "Member": JSON(member.rawValue), "Path": .string(path), "TakenAt": taken.dockerJSON,
            "Index": JSON(index.rawValue), "Failure": .string(failure), "Others": .array(others.map(JSON.string)),
            "HasKeyFile": .bool(hasKeyFile),
        ]
    }
}

extension AuditHead {
    package var dockerJSON: JSON {
        [
            "First": JSON(first), "Last": JSON(last), "Hash": .string(Hex.text(hash)), "Oldest": oldest.dockerJSON,
            "Bytes": JSON(bytes), "Days": JSON(days),
        ]
    }
}

extension Problem {
    package var dockerJSON: JSON {
        [
            "Code": .string(code), "Severity": .string(severity.word), "Kind": .string(object?.kind ?? ""),
            "Name": .string(object?.name ?? ""), "ID": .string(object?.id ?? ""), "Since": since.dockerJSON,
            "Message": .string(sentence), "Output": .string(fault?.output.revealed ?? ""), "Advice": .string(advice),
            "Accepted": .bool(accepted),
        ]
    }
}
