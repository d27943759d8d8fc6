import Wire

/// The operation that a request asks for.
public indirect enum Operation: OneOf {
    case getStatus(GetStatus)
    case initCluster(InitCluster)
    case joinCluster(JoinCluster)
    case leaveCluster(LeaveCluster)
    case getJoinToken(GetJoinToken)
    case listNodes(ListObjects)
    case changeNode(ChangeNode)
    case deleteNode(DeleteNode)
    case listSecrets(ListObjects)
    case putSecret(PutSecret)
    case replaceSecret(ReplaceSecret)
    case deleteSecret(DeleteObject)
    case listConfigs(ListObjects)
    case putConfig(PutConfig)
    case deleteConfig(DeleteObject)
    case replaceConfig(ReplaceConfig)
    case listServices(ListObjects)
    case putService(PutService)
    case replaceService(ReplaceService)
    case deleteService(DeleteObject)
    case listTasks(ListTasks)
    case putPiece(PutPiece)
    case deployStack(DeployStack)
    case watchEvents(WatchEvents)
    case createBackup(CreateBackup)
    case restoreCluster(RestoreCluster)
    case noteBackup(NoteBackup)
    case changeCluster(ChangeCluster)
    case getUnlockKey(GetUnlockKey)
    case unlockNode(UnlockNode)
    case listRollouts(ListObjects)
    case changeRollout(ChangeRollout)
    case previewChange(PreviewChange)
    case readAudit(ReadAudit)

    @inlinable
    public static func members<C: OneOfCoder>(_ coder: inout C, _ value: inout Self?) throws(WireError) {
        try coder.message(16, "get_status", &value, Self.getStatus) {
            if case .getStatus(let message) = $0 { message } else { nil }
        }
        try coder.message(17, "init_cluster", &value, Self.initCluster) {
            if case .initCluster(let message) = $0 { message } else { nil }
        }
        try coder.message(18, "join_cluster", &value, Self.joinCluster) {
            if case .joinCluster(let message) = $0 { message } else { nil }
        }
        try coder.message(19, "leave_cluster", &value, Self.leaveCluster) {
            if case .leaveCluster(let message) = $0 { message } else { nil }
        }
        try coder.message(20, "get_join_token", &value, Self.getJoinToken) {
            if case .getJoinToken(let message) = $0 { message } else { nil }
        }
        try coder.message(24, "list_nodes", &value, Self.listNodes) {
            if case .listNodes(let message) = $0 { message } else { nil }
        }
        try coder.message(25, "change_node", &value, Self.changeNode) {
            if case .changeNode(let message) = $0 { message } else { nil }
        }
        try coder.message(26, "delete_node", &value, Self.deleteNode) {
            if case .deleteNode(let message) = $0 { message } else { nil }
        }
        try coder.message(32, "list_secrets", &value, Self.listSecrets) {
            if case .listSecrets(let message) = $0 { message } else { nil }
        }
        try coder.message(33, "put_secret", &value, Self.putSecret) {
            if case .putSecret(let message) = $0 { message } else { nil }
        }
        try coder.message(34, "replace_secret", &value, Self.replaceSecret) {
            if case .replaceSecret(let message) = $0 { message } else { nil }
        }
        try coder.message(35, "delete_secret", &value, Self.deleteSecret) {
            if case .deleteSecret(let message) = $0 { message } else { nil }
        }
        try coder.message(40, "list_configs", &value, Self.listConfigs) {
            if case .listConfigs(let message) = $0 { message } else { nil }
        }
        try coder.message(41, "put_config", &value, Self.putConfig) {
            if case .putConfig(let message) = $0 { message } else { nil }
        }
        try coder.message(42, "delete_config", &value, Self.deleteConfig) {
            if case .deleteConfig(let message) = $0 { message } else { nil }
        }
        try coder.message(43, "replace_config", &value, Self.replaceConfig) {
            if case .replaceConfig(let message) = $0 { message } else { nil }
        }
        try coder.message(48, "list_services", &value, Self.listServices) {
            if case .listServices(let message) = $0 { message } else { nil }
        }
        try coder.message(49, "put_service", &value, Self.putService) {
            if case .putService(let message) = $0 { message } else { nil }
        }
        try coder.message(50, "replace_service", &value, Self.replaceService) {
            if case .replaceService(let message) = $0 { message } else { nil }
        }
        try coder.message(51, "delete_service", &value, Self.deleteService) {
            if case .deleteService(let message) = $0 { message } else { nil }
        }
        try coder.message(52, "list_tasks", &value, Self.listTasks) {
            if case .listTasks(let message) = $0 { message } else { nil }
        }
        try coder.message(56, "put_piece", &value, Self.putPiece) {
            if case .putPiece(let message) = $0 { message } else { nil }
        }
        try coder.message(57, "deploy_stack", &value, Self.deployStack) {
            if case .deployStack(let message) = $0 { message } else { nil }
        }
        try coder.message(60, "watch_events", &value, Self.watchEvents) {
            if case .watchEvents(let message) = $0 { message } else { nil }
        }
        try coder.message(64, "create_backup", &value, Self.createBackup) {
            if case .createBackup(let message) = $0 { message } else { nil }
        }
        try coder.message(65, "restore_cluster", &value, Self.restoreCluster) {
            if case .restoreCluster(let message) = $0 { message } else { nil }
        }
        try coder.message(66, "note_backup", &value, Self.noteBackup) {
            if case .noteBackup(let message) = $0 { message } else { nil }
        }
        try coder.message(67, "change_cluster", &value, Self.changeCluster) {
            if case .changeCluster(let message) = $0 { message } else { nil }
        }
        try coder.message(68, "get_unlock_key", &value, Self.getUnlockKey) {
            if case .getUnlockKey(let message) = $0 { message } else { nil }
        }
        try coder.message(69, "unlock_node", &value, Self.unlockNode) {
            if case .unlockNode(let message) = $0 { message } else { nil }
        }
        try coder.message(72, "list_rollouts", &value, Self.listRollouts) {
            if case .listRollouts(let message) = $0 { message } else { nil }
        }
        try coder.message(73, "change_rollout", &value, Self.changeRollout) {
            if case .changeRollout(let message) = $0 { message } else { nil }
        }
        try coder.message(74, "preview_change", &value, Self.previewChange) {
            if case .previewChange(let message) = $0 { message } else { nil }
        }
        try coder.message(76, "read_audit", &value, Self.readAudit) {
            if case .readAudit(let message) = $0 { message } else { nil }
        }
    }
}
