import Model
import SharedRules
import Store
import Wire

/// The table that leads from each command in the log to the rule that executes it.
///
/// The `switch` has no `default`, so a new command does not compile until it has a rule. `changeCluster` carries
/// several kinds of requests. Each counts only from the level that introduced it, so that an older entry replays as it
/// did.
enum CommandRules {
    static func executeCommand(_ command: Command, _ tx: inout Transaction) throws(Failure) -> Outcome {
        if case .bootstrap(let command) = command { return try NodeRules.bootstrap(command, &tx) }
        guard tx.store.statedLevel != nil else {
            throw Failure(.unavailable, "This node is not part of a swarm").because(.notInCluster)
        }
        switch command {
        case .bootstrap: preconditionFailure("a bootstrap command is handled before this switch")
        case .createSecret(let command): return try SecretRules.create(command, &tx)
        case .updateSecret(let command): return try SecretRules.updateSecret(command, &tx)
        case .removeSecret(let command): return try SecretRules.remove(command, &tx)
        case .createConfig(let command): return try SecretRules.create(command, &tx)
        case .removeConfig(let command): return try SecretRules.remove(command, &tx)
        case .updateConfig(let command): return try SecretRules.updateConfig(command, &tx)
        case .steerRollout(let command): return try RolloutRules.steerRollout(command, &tx)
        case .hookResult(let command): return HookRules.recordHookResult(command, &tx)
        case .rotationResult(let command): return try RotationRules.recordRotation(command, &tx)
        case .createService(let command): return try ServiceRules.createService(command, &tx)
        case .updateService(let command): return try ServiceRules.updateService(command, &tx)
        case .removeService(let command): return try ServiceRules.removeService(command, &tx)
        case .createNetwork(let command): return try NetworkRules.createNetwork(command, &tx)
        case .moveNetwork(let command): return try NetworkRules.moveNetwork(command, &tx)
        case .removeNetwork(let command): return try NetworkRules.removeNetwork(command, &tx)
        case .moveVolume(let command): return try VolumeMoveRules.moveVolume(command, &tx)
        case .declareLost(let command): return try AwaitedNodeRules.declareLost(command, &tx)
        case .undoDeploy(let command): return try StackRollbackRules.undoDeploy(command, &tx)
        case .steerStack(let command): return try StoppingRules.steerStack(command, &tx)
        case .addNode(let command): return try NodeRules.addNode(command, &tx)
        case .updateNode(let command): return try NodeRules.updateNode(command, &tx)
        case .removeNode(let command): return try NodeRules.removeNode(command, &tx)
        case .observeNodes(let command): return NodeRules.observeNodes(command, &tx)
        case .approveMember(let command): return try NodeRules.approveMember(command, &tx)
        case .changeTasks(let command): return TaskRules.changeTasks(command, &tx)
        case .rotateToken(let command): return try JoinTokenRules.rotateToken(command, &tx)
        case .stagePiece(let command): return try StackRules.stagePiece(command, &tx)
        case .publishStack(let command): return try StackRules.publishStack(command, &tx)
        case .noteBackup(let command): return try BackupRules.recordBackup(command, &tx)
        case .renewNode(let command): return try NodeRenewalRules.renewNode(command, &tx)
        case .turnKeys(let command): return try KeyRules.turnKeys(command, &tx)
        case .changeCluster(let command) where !command.confirmedKey.isEmpty && !tx.earlier.lacksIdentityTokens:
            return try IssuerRules.confirmKey(command.confirmedKey, &tx)
        case .changeCluster(let command) where command.authority != nil && !tx.earlier.lacksAuthority:
            return try AuthorityRules.steerAuthority(command.authority ?? AuthorityStep(), &tx)
        case .changeCluster(let command) where command.concernsProblem && !tx.earlier.lacksAcceptances:
            return try AcceptanceRules.changeAcceptances(command, &tx)
        case .changeCluster(let command) where command.testsNotifications && !tx.earlier.lacksNotifications:
            return try NotificationRules.askForNotificationTest(&tx)
        case .changeCluster(let command) where command.concernsMove && !tx.earlier.lacksSwarmMoves:
            return try SwarmMoveRules.noteSwarmMove(command, &tx)
        case .changeCluster(let command) where command.recoveryKey != nil && !tx.earlier.lacksRecoveryKey:
            return try RecoveryKeyRules.setRecoveryKey(command.recoveryKey ?? RecoveryKey(), &tx)
        case .noteNotifications(let command): return NotificationRules.recordNotifications(command, &tx)
        case .resetTimes(let command): return RotationRules.resetTimes(command, &tx)
        case .changeCluster(let command): return try ClusterSettingsRules.changeCluster(command, &tx)
        case .raiseLevel(let command): return try LevelRules.raiseLevel(command, &tx)
        case .changeUser(let command): return try AccountRules.changeUser(command, &tx)
        case .changeAllowances(let command): return try AllowanceRules.changeAllowances(command, &tx)
        case .admitKey(let command): return try AccountRules.admitKey(command, &tx)
        case .recordExec, .recordAccess: return Outcome { $0.revision = tx.index }
        }
    }
}
