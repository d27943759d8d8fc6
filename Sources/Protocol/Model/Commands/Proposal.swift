import Bytes
import Wire

/// The body of an entry of kind command. `Proposal` in `proto/command.proto`.
@frozen
public struct Proposal: Message {
    public var actor: Actor?
    /// The manager that forwarded the request; none: the leader was asked directly.
    public var via = NodeID.none
    /// The leader's clock when it proposed.
    public var time = Timestamp.zero
    /// None for the cluster's own commands.
    public var request = RequestID.none
    /// Keyed digest of the request; 16 bytes.
    public var digest = Bytes()
    /// Commit index that the client knew.
    public var known = Index.zero
    /// The command to execute.
    public var command: Command?
    /// The limit that the command may not push the store's footprint past; 0: no limit. It is in the entry so that a
    /// version with a different limit applies the command the same way.
    public var footprintBytes: UInt64 = 0
    public var unknown = UnknownFields()

    @inlinable
    public init() {}

    @inlinable
    public mutating func fields<C: Coder>(_ coder: inout C) throws(WireError) {
        try coder.message(1, "actor", &actor)
        try coder.bytes(2, "via", &via)
        try coder.uint64(3, "time", &time)
        try coder.bytes(4, "request", &request)
        try coder.bytes(5, "digest", &digest)
        try coder.uint64(6, "known", &known)
        try coder.oneof("command", &command)
        try coder.uint64(100, "footprint_bytes", &footprintBytes)
        try coder.unknown(&unknown)
    }
}

/// A change to the store.
public indirect enum Command: OneOf {
    case bootstrap(Bootstrap)
    case createSecret(CreateSecret)
    case updateSecret(UpdateSecret)
    case removeSecret(RemoveSecret)
    case createConfig(CreateConfig)
    case removeConfig(RemoveConfig)
    case createService(CreateService)
    case updateService(UpdateService)
    case removeService(RemoveService)
    case addNode(AddNode)
    case updateNode(UpdateNode)
    case removeNode(RemoveNode)
    case observeNodes(ObserveNodes)
    case approveMember(ApproveMember)
    case changeTasks(ChangeTasks)
    case rotateToken(RotateToken)
    case stagePiece(StagePiece)
    case publishStack(PublishStack)
    case noteBackup(NoteBackup)
    case renewNode(RenewNode)
    case turnKeys(TurnKeys)
    case changeCluster(ChangeCluster)
    case updateConfig(UpdateConfigData)
    case steerRollout(SteerRollout)
    case hookResult(HookResult)
    case raiseLevel(RaiseLevel)
    case recordExec(RecordExec)
    case createNetwork(CreateNetwork)
    case removeNetwork(RemoveNetwork)
    case moveNetwork(MoveNetwork)
    case rotationResult(RotationResult)
    case moveVolume(MoveVolume)
    case undoDeploy(UndoDeploy)
    case changeUser(ChangeUser)
    case changeAllowances(ChangeAllowances)
    case admitKey(AdmitKey)
    case recordAccess(RecordAccess)
    case noteNotifications(NoteNotifications)
    case resetTimes(ResetTimes)
    case declareLost(DeclareLost)
    case steerStack(SteerStack)

    @specialized(where C == Sizer) @specialized(where C == Encoder) @specialized(where C == Decoder)
    public static func members<C: OneOfCoder>(_ coder: inout C, _ value: inout Self?) throws(WireError) {
        try coder.message(16, "bootstrap", &value, Self.bootstrap) {
            if case .bootstrap(let message) = $0 { message } else { nil }
        }
        try coder.message(17, "create_secret", &value, Self.createSecret) {
            if case .createSecret(let message) = $0 { message } else { nil }
        }
        try coder.message(18, "update_secret", &value, Self.updateSecret) {
            if case .updateSecret(let message) = $0 { message } else { nil }
        }
        try coder.message(19, "remove_secret", &value, Self.removeSecret) {
            if case .removeSecret(let message) = $0 { message } else { nil }
        }
        try coder.message(20, "create_config", &value, Self.createConfig) {
            if case .createConfig(let message) = $0 { message } else { nil }
        }
        try coder.message(21, "remove_config", &value, Self.removeConfig) {
            if case .removeConfig(let message) = $0 { message } else { nil }
        }
        try coder.message(22, "create_service", &value, Self.createService) {
            if case .createService(let message) = $0 { message } else { nil }
        }
        try coder.message(23, "update_service", &value, Self.updateService) {
            if case .updateService(let message) = $0 { message } else { nil }
        }
        try coder.message(24, "remove_service", &value, Self.removeService) {
            if case .removeService(let message) = $0 { message } else { nil }
        }
        try coder.message(25, "add_node", &value, Self.addNode) {
            if case .addNode(let message) = $0 { message } else { nil }
        }
        try coder.message(26, "update_node", &value, Self.updateNode) {
            if case .updateNode(let message) = $0 { message } else { nil }
        }
        try coder.message(27, "remove_node", &value, Self.removeNode) {
            if case .removeNode(let message) = $0 { message } else { nil }
        }
        try coder.message(28, "observe_nodes", &value, Self.observeNodes) {
            if case .observeNodes(let message) = $0 { message } else { nil }
        }
        try coder.message(29, "approve_member", &value, Self.approveMember) {
            if case .approveMember(let message) = $0 { message } else { nil }
        }
        try coder.message(30, "change_tasks", &value, Self.changeTasks) {
            if case .changeTasks(let message) = $0 { message } else { nil }
        }
        try coder.message(31, "rotate_token", &value, Self.rotateToken) {
            if case .rotateToken(let message) = $0 { message } else { nil }
        }
        try coder.message(64, "stage_piece", &value, Self.stagePiece) {
            if case .stagePiece(let message) = $0 { message } else { nil }
        }
        try coder.message(65, "publish_stack", &value, Self.publishStack) {
            if case .publishStack(let message) = $0 { message } else { nil }
        }
        try coder.message(66, "note_backup", &value, Self.noteBackup) {
            if case .noteBackup(let message) = $0 { message } else { nil }
        }
        try coder.message(67, "renew_node", &value, Self.renewNode) {
            if case .renewNode(let message) = $0 { message } else { nil }
        }
        try coder.message(68, "turn_keys", &value, Self.turnKeys) {
            if case .turnKeys(let message) = $0 { message } else { nil }
        }
        try coder.message(69, "change_cluster", &value, Self.changeCluster) {
            if case .changeCluster(let message) = $0 { message } else { nil }
        }
        try coder.message(70, "update_config", &value, Self.updateConfig) {
            if case .updateConfig(let message) = $0 { message } else { nil }
        }
        try coder.message(71, "steer_rollout", &value, Self.steerRollout) {
            if case .steerRollout(let message) = $0 { message } else { nil }
        }
        try coder.message(72, "hook_result", &value, Self.hookResult) {
            if case .hookResult(let message) = $0 { message } else { nil }
        }
        try coder.message(73, "raise_level", &value, Self.raiseLevel) {
            if case .raiseLevel(let message) = $0 { message } else { nil }
        }
        try coder.message(74, "record_exec", &value, Self.recordExec) {
            if case .recordExec(let message) = $0 { message } else { nil }
        }
        try coder.message(75, "create_network", &value, Self.createNetwork) {
            if case .createNetwork(let message) = $0 { message } else { nil }
        }
        try coder.message(76, "remove_network", &value, Self.removeNetwork) {
            if case .removeNetwork(let message) = $0 { message } else { nil }
        }
        try coder.message(77, "move_network", &value, Self.moveNetwork) {
            if case .moveNetwork(let message) = $0 { message } else { nil }
        }
        try coder.message(78, "rotation_result", &value, Self.rotationResult) {
            if case .rotationResult(let message) = $0 { message } else { nil }
        }
        try coder.message(79, "move_volume", &value, Self.moveVolume) {
            if case .moveVolume(let message) = $0 { message } else { nil }
        }
        try coder.message(80, "undo_deploy", &value, Self.undoDeploy) {
            if case .undoDeploy(let message) = $0 { message } else { nil }
        }
        try coder.message(81, "change_user", &value, Self.changeUser) {
            if case .changeUser(let message) = $0 { message } else { nil }
        }
        try coder.message(82, "change_allowances", &value, Self.changeAllowances) {
            if case .changeAllowances(let message) = $0 { message } else { nil }
        }
        try coder.message(83, "admit_key", &value, Self.admitKey) {
            if case .admitKey(let message) = $0 { message } else { nil }
        }
        try coder.message(84, "record_access", &value, Self.recordAccess) {
            if case .recordAccess(let message) = $0 { message } else { nil }
        }
        try coder.message(85, "note_notifications", &value, Self.noteNotifications) {
            if case .noteNotifications(let message) = $0 { message } else { nil }
        }
        try coder.message(86, "reset_times", &value, Self.resetTimes) {
            if case .resetTimes(let message) = $0 { message } else { nil }
        }
        try coder.message(87, "declare_lost", &value, Self.declareLost) {
            if case .declareLost(let message) = $0 { message } else { nil }
        }
        try coder.message(88, "steer_stack", &value, Self.steerStack) {
            if case .steerStack(let message) = $0 { message } else { nil }
        }
    }
}
