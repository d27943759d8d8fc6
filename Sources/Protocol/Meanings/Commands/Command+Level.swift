import Model

extension Command {
    /// The lowest level that a member needs to apply this command. Its entry carries this or the cluster's level,
    /// whichever is higher.
    ///
    /// A leader proposes only `RaiseLevel` below `FeatureLevel.previous`, so a command that this level knows needs
    /// nothing more. There is no `default`: a new command that got the lowest level by oversight would reach managers
    /// that can't read it.
    package var level: UInt32 {
        switch self {
        case .bootstrap(let bootstrap): bootstrap.cluster?.level ?? 0
        case .raiseLevel(let raise): raise.level
        case .createSecret, .updateSecret, .removeSecret, .createConfig, .updateConfig, .removeConfig,
            .createService, .updateService, .removeService, .changeTasks, .stagePiece, .publishStack,
            .steerRollout, .hookResult, .addNode, .updateNode, .removeNode, .renewNode, .observeNodes,
            .approveMember, .rotateToken, .turnKeys, .changeCluster, .noteBackup, .recordExec, .rotationResult,
            .noteNotifications, .resetTimes, .moveVolume, .declareLost, .steerStack, .undoDeploy, .changeUser,
            .changeAllowances, .admitKey, .recordAccess, .createNetwork, .removeNetwork, .moveNetwork:
            FeatureLevel.lowest
        }
    }
}
