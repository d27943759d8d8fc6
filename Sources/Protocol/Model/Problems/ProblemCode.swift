/// The kinds of problems.
///
/// Alerts, scripts and acceptances must go on working when a problem's sentence is reworded. So they refer to its code,
/// and a code never changes its meaning.
///
/// Each case's comment is written for users: `Manual/Reference/Problems.md` is generated from it.
package enum ProblemCode: String, CaseIterable, Sendable {
    /// The daemon does not answer. Only the console and the metric can report this problem.
    /// - Remedy: Start `conclaved`, and read its [journal](../Users/Monitoring/Audit.md).
    case daemonDown = "daemon-down"
    /// The node has not joined a cluster.
    /// - Remedy: [Join a cluster](../Users/Cluster/JoinHost.md), or run `conclave swarm init`.
    case notInCluster = "not-in-cluster"
    /// This node was removed from its cluster.
    /// - Remedy: Run `conclave swarm leave`. The node can then join again.
    case nodeRemoved = "node-removed"
    /// This manager is waiting for its unlock key.
    /// - Remedy: [Unlock it](../Users/Cluster/LockManagers.md).
    case managerLocked = "manager-locked"
    /// This node can't reach a leader. Tasks keep running, but nothing can be changed.
    /// - Remedy: [Bring the managers back](../Users/Failures/ManagerLost.md).
    case noLeader = "no-leader"
    /// A daemon crashed repeatedly on one object, and now skips that object.
    /// - Remedy: [Change or remove the object](../Users/Failures/SafeMode.md).
    case safeMode = "safe-mode"
    /// This worker can't become a manager.
    /// - Remedy: Fix the cause that the problem reports.
    case promotionFailed = "promotion-failed"
    /// Removed secrets are still on this manager's disk.
    /// - Remedy: [Free disk space](../Users/Failures/DiskFull.md).
    case purgeDelayed = "purge-delayed"
    /// A manager does not answer the leader.
    /// - Remedy: [Bring it back, or replace it](../Users/Failures/ManagerLost.md).
    case managerUnreachable = "manager-unreachable"
    /// A manager has no room for changes, or for a snapshot.
    /// - Remedy: [Free disk space](../Users/Failures/DiskFull.md).
    case managerDiskFull = "manager-disk-full"
    /// A manager has lost part of its log, and the leader is sending that part again.
    /// - Remedy: Wait, and check the manager's disk.
    case managerRecovering = "manager-recovering"
    /// A worker has no session with the leader, or is refused because its release is too old.
    /// - Remedy: Start or upgrade the node, or [drain or remove it](../Users/Cluster/Nodes.md).
    case nodeDown = "node-down"
    /// A host has joined with a token that requires approval.
    /// - Remedy: [Approve or remove the node](../Users/Cluster/JoinHost.md).
    case nodeAwaitsApproval = "node-awaits-approval"
    /// A node's certificate has not been renewed in time.
    /// - Remedy: Check the node's [certificate and clock](../Users/Cluster/Keys.md).
    case nodeCertificateLate = "node-certificate-late"
    /// A node's clock differs from the leader's.
    /// - Remedy: Synchronize the clocks, preferably with NTP.
    case nodeClockWrong = "node-clock-wrong"
    /// A node refuses a task's user ID, or that ID belongs to an account on the host.
    /// - Remedy: Follow the advice that comes with the problem.
    case nodeUsers = "node-users"
    /// Docker or Podman on a node does not answer, or can't start containers.
    /// - Remedy: Start the engine. If the host needs no engine, set the daemon's `engine` to `none`.
    case engineDown = "engine-down"
    /// A node's engine has failed to list its volumes for a minute, so the managers can't tell where a task's data is.
    /// - Remedy: Run `docker volume ls` on that host, and fix the error or restart the engine.
    case volumesUnlisted = "volumes-unlisted"
    /// A node can't write files in its state directory.
    /// - Remedy: [Free disk space](../Users/Failures/DiskFull.md).
    case nodeDiskFailed = "node-disk-failed"
    /// The disk of a node's state directory, engine or volume has used over 90 % of its inodes, or over 90 % of its
    /// bytes with less than 20 GiB free. The problem is critical below 2 % or 200 MiB free, and ends once 5 % of the
    /// disk more is free than when it would begin.
    /// - Remedy: [Free disk space](../Users/Failures/DiskFull.md).
    case diskFilling = "disk-filling"
    /// A node can't set up its networks.
    /// - Remedy: Check that `/run` has free space, and run `conclaved diagnose` on that node.
    case nodeNetworkFailed = "node-network-failed"
    /// A node can't open a published port.
    /// - Remedy: Free the port on that host, or publish another port.
    case nodePortRefused = "node-port-refused"
    /// A node lacks a requirement for networks between hosts.
    /// - Remedy: Run `conclaved diagnose` on that node, and install what is missing.
    case nodeLacksNetworks = "node-lacks-networks"
    /// The firewall rules of Docker or Podman on a node are gone, for example after `nft flush ruleset`, or IP
    /// forwarding was switched off.
    /// - Remedy: Restart Docker, or run `podman network reload --all`. If forwarding is off, switch it on again.
    case engineRulesLost = "engine-rules-lost"
    /// A node's network probes fail, either within its host or on the way to another node.
    /// - Remedy: Follow the advice that comes with the problem, and [check the
    ///   network](../Users/Services/CheckNetworks.md).
    case networkPathBroken = "network-path-broken"
    /// Over 10 % of the probes between two nodes were lost for a minute. The problem ends after five minutes under 2 %.
    /// - Remedy: Find and repair the link that loses packets.
    case packetLoss = "packet-loss"
    /// The tasks in a local network that an earlier release has created can reach more than that network allows.
    /// - Remedy: Drain the node with the command that the problem shows, so that the network is made anew.
    case networkNotIsolated = "network-not-isolated"
    /// One of a host's own routes overlaps the range of the nodes' addresses.
    /// - Remedy: [Choose another range](../Users/Services/CheckNetworks.md).
    case networkRangeOverlaps = "network-range-overlaps"
    /// A network is a separate bridge on each node, although it could span the nodes.
    /// - Remedy: Run `conclave network move`.
    case networkLocal = "network-local"
    /// A proxy such as Traefik has its engine's own socket, so it sees Docker Swarm's services or none, instead of the
    /// cluster's.
    /// - Remedy: [Give it a gateway](../Users/Services/TaskSocket.md), or set `--docker-api engine` if it is meant to
    ///   see Swarm.
    case proxyBlind = "proxy-blind"
    /// A service runs fewer tasks than it should, for example because a task [waits for its
    /// volume](../Users/Services/Volumes.md), or no node suits a job's task.
    /// - Remedy: Read the cause with `conclave service ps --cause`.
    case serviceBelowReplicas = "service-below-replicas"
    /// A service's tasks have failed five times in 15 minutes, or were killed for memory twice in an hour. The problem
    /// ends after as long without a failure, or when the service is changed.
    /// - Remedy: Raise the memory limit, or read the tasks' logs and correct the service.
    case tasksKeepFailing = "tasks-keep-failing"
    /// A service's tasks have exited with 0 five times in a row, each within ten minutes, and the service has no restart
    /// policy of its own. It may be a job that is repeated for ever. The problem ends 15 minutes after the last such
    /// exit, or when the service is changed.
    /// - Remedy: Give it a [restart policy](../Users/Services/Jobs.md): `"no"` runs it once, and `always` says that
    ///   it is meant to repeat.
    case serviceKeepsEnding = "service-keeps-ending"
    /// For two minutes, a running task's replacement would have had to wait or would have failed. The next crash, reboot
    /// or rotation would leave the service down.
    /// - Remedy: Follow the advice that comes with the problem.
    case serviceCannotRestart = "service-cannot-restart"
    /// An update, rollout, migration, move or removal has made no progress for 15 minutes.
    /// - Remedy: Follow the advice that comes with the problem.
    case changeStalled = "change-stalled"
    /// `conclave import swarm` has begun to move a stack, and has not finished. The stack may run nowhere.
    /// - Remedy: Continue the move or go back, with the commands that the problem shows.
    case moveInterrupted = "move-interrupted"
    /// A daily check has found that the registry refuses a service's login or no longer has its image, and a node that
    /// could get the task lacks that image.
    /// - Remedy: [Store a new login, or push the image again](../Users/Services/Images.md).
    case imageUnavailable = "image-unavailable"
    /// An update or its rollback has stopped after a failure.
    /// - Remedy: [Correct the service, or roll it back](../Users/Services/UpdateService.md).
    case updatePaused = "update-paused"
    /// A task of the job's latest run has failed, and no replacement has succeeded. For a scheduled job, the problem
    /// lasts until a run succeeds.
    /// - Remedy: Read the job's logs, and [run it again](../Users/Services/Jobs.md).
    case jobFailed = "job-failed"
    /// Two runs of a scheduled job in a row were stopped by the next, or were skipped for a run that has lasted an hour
    /// and three times as long as the last success. The problem ends when a run succeeds.
    /// - Remedy: Read the job's logs, correct it, and [run it again](../Users/Services/Jobs.md).
    case jobNotFinishing = "job-not-finishing"
    /// A service keeps its old version, or has not started, because one of its dependencies has failed or is taking
    /// more than 15 minutes.
    /// - Remedy: [Fix the dependency and deploy again, or roll back](../Users/Services/DeployOrder.md).
    case deployHeld = "deploy-held"
    /// A task did not get data that an earlier task wrote: it has moved to another node, or has got a new unnamed
    /// volume. For the unnamed volumes that a release before 0.11.0 has left, it is only a warning.
    /// - Remedy: [Choose the data to use](../Users/Services/Volumes.md), as the problem's advice shows.
    case volumeLeftBehind = "volume-left-behind"
    /// After a restore, a node has turned up with another copy of a volume or folder, which may be the newer one.
    /// - Remedy: [Choose the copy to use](../Users/Failures/AllManagersLost.md#tasks-with-data) with `conclave volume move`.
    case volumeSecondCopy = "volume-second-copy"
    /// A container of Docker Swarm writes to the same volume or folder as a task, which can destroy the data.
    /// - Remedy: Remove Swarm's service, and stop whatever deploys it again.
    case volumeSecondWriter = "volume-second-writer"
    /// A migration fills a volume on one node, and tasks on other nodes have their own, empty volume of that name.
    /// - Remedy: Keep those services on one node with a constraint, or put the files into the image.
    case volumeNotShared = "volume-not-shared"
    /// A schedule generates new values for a seed or for a secret with `x-generate`, but no server learns those values.
    /// - Remedy: Remove the schedule, or give the secret a hook or a driver.
    case seedScheduled = "seed-scheduled"
    /// A node can't create the folder of a [grant](../Users/Secrets/Grants.md).
    /// - Remedy: Read the error in `conclave grant ps`.
    case grantFolderFailed = "grant-folder-failed"
    /// A secret or config expires within 30 days or, if its lifetime is short, is in the last third of it.
    /// - Remedy: [Give it a new value](../Users/Secrets/Rotation.md).
    case valueExpiring = "value-expiring"
    /// A secret or config has expired, and is still in use.
    /// - Remedy: [Give it a new value](../Users/Secrets/Rotation.md).
    case valueExpired = "value-expired"
    /// A program has written a secret's value to its log, and that version is still in use.
    /// - Remedy: [Stop the program from printing it, and then rotate the secret](../Users/Secrets/ValuesInLogs.md).
    case valueInLog = "value-in-log"
    /// A version that a compromised node has held, or that was reported as leaked, is still in use.
    /// - Remedy: [Give the secret a new value](../Users/Secrets/Rotation.md#after-a-node-was-compromised).
    case valueExposed = "value-exposed"
    /// A rollout is waiting for your decision.
    /// - Remedy: [Resume or abort it](../Users/Secrets/Rotation.md).
    case rolloutPaused = "rollout-paused"
    /// Within the last day, a task could not be rolled back to the previous version.
    /// - Remedy: Read the cause in `conclave secret rollout inspect`.
    case rollbackFailed = "rollback-failed"
    /// Tasks have rejected a version, or still lack it after its rollout.
    /// - Remedy: Read the cause in `conclave secret usage`.
    case tasksBehind = "tasks-behind"
    /// An old credential could not be removed. The leader keeps retrying.
    /// - Remedy: Fix the hook or driver, or its server.
    case retireFailed = "retire-failed"
    /// An old credential stays valid, because a task may still use it, a file has it, or the server has shown a session.
    /// - Remedy: [Give the program the current login, or retire the old one](../Users/Secrets/Lockouts.md).
    case credentialKept = "credential-kept"
    /// Old versions can't be released, because a task has not confirmed the new version, or is on a node that is down.
    /// - Remedy: Fix that task or its node. For a signing key, run `conclave node lost` if the host is off.
    case versionsKept = "versions-kept"
    /// A [scheduled rotation](../Users/Secrets/Schedules.md) is failing, or a store gives no value. The leader keeps retrying.
    /// - Remedy: Fix the cause that the problem reports.
    case rotationFailed = "rotation-failed"
    /// A rotation is ten minutes late, or the current version has expired.
    /// - Remedy: Fix the cause that the problem reports.
    case rotationOverdue = "rotation-overdue"
    /// A driver has reported a warning, or the version from the last rotation is not in use.
    /// - Remedy: Follow the advice that comes with the problem.
    case rotationRemark = "rotation-remark"
    /// A program may still use a credential that was retired, has expired, or is gone from its server.
    /// - Remedy: Restart the task. If it has [saved the login](../Users/Secrets/Lockouts.md), first put the current one there.
    case credentialLost = "credential-lost"
    /// A server refuses a secret's current credential, or no longer has it.
    /// - Remedy: [Rotate the secret, or fix the server](../Users/Secrets/Lockouts.md).
    case loginRefused = "login-refused"
    /// The server that a credential belongs to has not answered for a minute.
    /// - Remedy: Start the server.
    case loginServerAway = "login-server-away"
    /// The check of a credential has failed for a reason other than a refusal or an unreachable server.
    /// - Remedy: Fix the cause that the problem reports.
    case loginUnchecked = "login-unchecked"
    /// A server has logins that a driver created, but that belong to no secret.
    /// - Remedy: Remove them, unless a program has saved one or another cluster uses them.
    case loginUnknown = "login-unknown"
    /// A server refuses the login that the driver itself uses.
    /// - Remedy: Update the seed, or fix the server.
    case seedRefused = "seed-refused"
    /// A service uses a rotating password without the user name that changes with it.
    /// - Remedy: Give the service both secrets.
    case setIncomplete = "set-incomplete"
    /// A database's login rotates, but the passwords from the stack's files still work, or the server asks for none.
    /// - Remedy: Run [`conclave stack retire-passwords`](../Users/Start/FromDotEnv.md), or replace PostgreSQL's `trust`.
    case oldPasswordWorks = "old-password-works"
    /// A manager lacks a driver, a hook, or the client program that a driver runs.
    /// - Remedy: Install it on that manager.
    case driverMissing = "driver-missing"
    /// A stack uses more than its allowances permit, so its deployers can operate it but not change it.
    /// - Remedy: [Add the allowance, or change the service](../Users/Team/Allowances.md).
    case stackNotConfined = "stack-not-confined"
    /// A removed user, or one who has lost a permit, may still know values or have left code behind.
    /// - Remedy: [Finish the removal](../Users/Team/WhoCan.md#remove-a-user).
    case accessRemains = "access-remains"
    /// A secret's driver or hook does not run, because a user who has set it may no longer do so.
    /// - Remedy: [Check its address, and accept it](../Users/Team/WhoCan.md#held-drivers).
    case driverHeld = "driver-held"
    /// A stack answers to a name on a shared network that would need an allowance today.
    /// - Remedy: [Remove the name, or allow it](../Users/Team/Allowances.md#names-on-a-shared-network).
    case nameClaimed = "name-claimed"
    /// A stack's bind mount leads through a link that is no longer followed, so the node keeps its earlier target.
    /// - Remedy: [Mount the path that the link leads to](../Users/Team/Allowances.md#host-paths).
    case linkKept = "link-kept"
    /// All users are suspended, because the cluster was restored or recovered.
    /// - Remedy: [Review the users, and resume them](../Users/Team/WhoCan.md).
    case usersSuspended = "users-suspended"
    /// The replacement of the certificate authority's root has been waiting for a service for 15 minutes.
    /// - Remedy: [Fix the service, or continue without it](../Users/Secrets/ServiceCertificates.md).
    case authorityHeld = "authority-held"
    /// A service's identity token was not renewed on time. It still works for the rest of its lifetime.
    /// - Remedy: Fix the cause that the problem reports. The leader [tries again](../Users/Secrets/Tokens.md) by itself.
    case tokenNotRenewed = "token-not-renewed"
    /// The token issuer's public documents can't be read at its URL, lack a key, or still list a key that is retired.
    /// - Remedy: [Publish the documents](../Users/Secrets/TokenKey.md).
    case issuerUnpublished = "issuer-unpublished"
    /// The token issuer's URL lists a withdrawn or unknown key. Whoever has that key can log in as any service.
    /// - Remedy: [Publish the documents](../Users/Secrets/TokenKey.md) at once.
    case issuerKeyWithdrawn = "issuer-key-withdrawn"
    /// A manager's unlock command would not unlock it after a restart.
    /// - Remedy: [Fix the command, or set it up again](../Users/Cluster/UnlockCommand.md).
    case unlockCommandFailed = "unlock-command-failed"
    /// None of a locked manager's openers works, so it would need the recovery key after a reboot.
    /// - Remedy: [Bring one back, or remove those that are lost](../Users/Cluster/LockManagers.md).
    case openersFailed = "openers-failed"
    /// A running task has a data key or a login that the restored cluster does not know. Its node keeps the task as it is.
    /// - Remedy: [Take the value over](../Users/Failures/AllManagersLost.md#a-task-has-a-newer-value), before the task ends.
    case valueUnknown = "value-unknown"
    /// The [audit trail](../Users/Monitoring/Audit.md) is full, and drops records early.
    /// - Remedy: Export it, or keep records for fewer days.
    case auditFull = "audit-full"
    /// The cluster has secrets, and neither a recovery key nor autolock. So it has no automatic backups, and no disk is locked.
    /// - Remedy: Run `conclave swarm recovery-key`, and [store the key](../Users/Cluster/Backups.md).
    case recoveryKeyMissing = "recovery-key-missing"
    /// The recovery key was replaced within the last hour. Whoever has the new one can read every backup from now on.
    /// - Remedy: If that was intended, accept the problem or wait. Otherwise, `conclave audit` says who did it.
    case recoveryKeyReplaced = "recovery-key-replaced"
    /// No backup away from the managers' disks has a value that only the cluster knows. Or the last backup lacks the
    /// cluster's current keys, or is older than the move of a volume, or the replacement of a join token, the recovery key,
    /// the authority's root or a leaked value.
    /// - Remedy: [Take a backup](../Users/Cluster/Backups.md).
    case backupOutdated = "backup-outdated"
    /// A scheduled or an automatic backup has failed, and none has succeeded since.
    /// - Remedy: Fix the cause that the problem reports. The manager [tries again](../Users/Cluster/Backups.md) by
    ///   itself.
    case backupFailed = "backup-failed"
    /// Backups are scheduled, but none has succeeded for two intervals.
    /// - Remedy: Bring back the manager that has the schedule, or [take a backup](../Users/Cluster/Backups.md).
    case backupOverdue = "backup-overdue"
    /// A restore has brought back a join token, a key or other values, which may have been revoked
    /// after the backup.
    /// - Remedy: [Replace it, or accept the problem](../Users/Failures/AllManagersLost.md). An acceptance covers only
    ///   this restore.
    case credentialRevived = "credential-revived"
    /// A message or a heartbeat has failed three times in a row. The leader keeps retrying, and sends no heartbeat while
    /// messages fail.
    /// - Remedy: Fix the receiver or [its URL](../Users/Monitoring/Notifications.md), and run `conclave notify test`.
    case notificationFailed = "notification-failed"
    /// The unlock key has changed, and nobody has read the new one.
    /// - Remedy: Run `conclave swarm unlock-key`, and store the key.
    case unlockKeyUnseen = "unlock-key-unseen"
    /// A node that runs another release has reported a warning for which this release has no code.
    /// - Remedy: Read its text, and finish the upgrade.
    case unclassified

    /// Critical if something is down or at risk now; a warning if there is still time to act.
    package var severity: Severity {
        switch self {
        case .daemonDown, .nodeRemoved, .managerLocked, .noLeader, .safeMode, .managerUnreachable, .managerDiskFull,
            .managerRecovering, .nodeDown, .engineDown, .nodeDiskFailed, .nodeNetworkFailed, .nodePortRefused,
            .serviceBelowReplicas, .volumeLeftBehind, .grantFolderFailed, .valueExpired, .credentialLost, .loginRefused,
            .engineRulesLost, .networkPathBroken, .volumeSecondCopy, .volumeSecondWriter, .moveInterrupted,
            .tokenNotRenewed, .issuerKeyWithdrawn, .openersFailed, .valueUnknown:
            .critical
        case .notInCluster, .promotionFailed, .purgeDelayed, .nodeAwaitsApproval, .nodeCertificateLate, .nodeClockWrong,
            .nodeUsers, .nodeLacksNetworks, .networkLocal, .networkNotIsolated, .networkRangeOverlaps, .updatePaused,
            .jobFailed, .valueExpiring, .rolloutPaused, .rollbackFailed, .tasksBehind, .retireFailed, .credentialKept,
            .versionsKept, .rotationFailed, .rotationOverdue, .rotationRemark, .auditFull, .backupOutdated,
            .recoveryKeyMissing, .recoveryKeyReplaced,
            .unlockKeyUnseen, .seedScheduled, .deployHeld, .loginServerAway, .loginUnchecked,
            .loginUnknown, .seedRefused, .setIncomplete, .driverMissing, .stackNotConfined, .usersSuspended,
            .authorityHeld, .unlockCommandFailed, .volumeNotShared, .oldPasswordWorks, .volumesUnlisted, .diskFilling,
            .packetLoss, .tasksKeepFailing, .imageUnavailable, .jobNotFinishing, .backupFailed, .backupOverdue,
            .credentialRevived, .notificationFailed, .accessRemains, .driverHeld, .nameClaimed, .linkKept,
            .proxyBlind, .serviceKeepsEnding, .serviceCannotRestart, .changeStalled, .valueInLog, .valueExposed,
            .issuerUnpublished, .unclassified:
            .warning
        }
    }

    /// Whether the problem is the state of the daemon that was asked. A status has always reported that in fields other
    /// than its warnings, and no other daemon knows it, so it can't be accepted.
    package var isStateOfDaemon: Bool { [.daemonDown, .notInCluster, .managerLocked, .noLeader].contains(self) }
}
