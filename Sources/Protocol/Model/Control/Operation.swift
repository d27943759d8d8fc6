import Wire

/// The operation that a request asks for.
///
/// A new case compiles only once it has a row in `Operation+Rows.swift` and a case in `RequestPlanner.plan`.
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
    case reportSecrets(ListObjects)
    case listConfigs(ListObjects)
    case putConfig(PutConfig)
    case deleteConfig(DeleteObject)
    case replaceConfig(ReplaceConfig)
    case listServices(ListObjects)
    case putService(PutService)
    case replaceService(ReplaceService)
    case deleteService(DeleteObject)
    case listTasks(ListTasks)
    case listGrants(ListObjects)
    case deleteGrant(DeleteObject)
    case putPiece(PutPiece)
    case deployStack(DeployStack)
    case watchEvents(WatchEvents)
    case createBackup(CreateBackup)
    case restoreCluster(RestoreCluster)
    case noteBackup(NoteBackup)
    case changeCluster(ChangeCluster)
    case getUnlockKey(GetUnlockKey)
    case unlockNode(UnlockNode)
    case claimFolder(ClaimFolder)
    case listRollouts(ListObjects)
    case changeRollout(ChangeRollout)
    case previewChange(PreviewChange)
    case readAudit(ReadAudit)
    case listNetworks(ListObjects)
    case putNetwork(PutNetwork)
    case deleteNetwork(DeleteObject)
    case convertNetwork(ConvertNetwork)
    case listVolumes(ListObjects)
    case changeVolume(ChangeVolume)
    case rollBackStack(RollBackStack)
    case listUsers(ListObjects)
    case changeUser(ChangeUser)
    case listStacks(ListObjects)
    case changeAllowances(ChangeAllowances)
    case listReaders(ListReaders)
    case logIn(LogIn)
    case declareLost(DeclareLost)
    case steerStack(SteerStack)

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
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
        try coder.message(36, "report_secrets", &value, Self.reportSecrets) {
            if case .reportSecrets(let message) = $0 { message } else { nil }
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
        try coder.message(80, "list_networks", &value, Self.listNetworks) {
            if case .listNetworks(let message) = $0 { message } else { nil }
        }
        try coder.message(81, "put_network", &value, Self.putNetwork) {
            if case .putNetwork(let message) = $0 { message } else { nil }
        }
        try coder.message(82, "delete_network", &value, Self.deleteNetwork) {
            if case .deleteNetwork(let message) = $0 { message } else { nil }
        }
        try coder.message(83, "convert_network", &value, Self.convertNetwork) {
            if case .convertNetwork(let message) = $0 { message } else { nil }
        }
        try coder.message(88, "list_grants", &value, Self.listGrants) {
            if case .listGrants(let message) = $0 { message } else { nil }
        }
        try coder.message(89, "delete_grant", &value, Self.deleteGrant) {
            if case .deleteGrant(let message) = $0 { message } else { nil }
        }
        try coder.message(96, "claim_folder", &value, Self.claimFolder) {
            if case .claimFolder(let message) = $0 { message } else { nil }
        }
        try coder.message(104, "list_volumes", &value, Self.listVolumes) {
            if case .listVolumes(let message) = $0 { message } else { nil }
        }
        try coder.message(105, "change_volume", &value, Self.changeVolume) {
            if case .changeVolume(let message) = $0 { message } else { nil }
        }
        try coder.message(106, "roll_back_stack", &value, Self.rollBackStack) {
            if case .rollBackStack(let message) = $0 { message } else { nil }
        }
        try coder.message(107, "steer_stack", &value, Self.steerStack) {
            if case .steerStack(let message) = $0 { message } else { nil }
        }
        try coder.message(112, "list_users", &value, Self.listUsers) {
            if case .listUsers(let message) = $0 { message } else { nil }
        }
        try coder.message(113, "change_user", &value, Self.changeUser) {
            if case .changeUser(let message) = $0 { message } else { nil }
        }
        try coder.message(114, "list_stacks", &value, Self.listStacks) {
            if case .listStacks(let message) = $0 { message } else { nil }
        }
        try coder.message(115, "change_allowances", &value, Self.changeAllowances) {
            if case .changeAllowances(let message) = $0 { message } else { nil }
        }
        try coder.message(116, "list_readers", &value, Self.listReaders) {
            if case .listReaders(let message) = $0 { message } else { nil }
        }
        try coder.message(117, "log_in", &value, Self.logIn) {
            if case .logIn(let message) = $0 { message } else { nil }
        }
        try coder.message(118, "declare_lost", &value, Self.declareLost) {
            if case .declareLost(let message) = $0 { message } else { nil }
        }
    }
}
