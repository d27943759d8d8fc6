extension Request {
    /// Whether the request changes something: a client that gets no answer to it does not know the current state.
    package var isChange: Bool {
        switch operation {
        case .getStatus, .listNodes, .listSecrets, .listConfigs, .listServices, .listTasks, .watchEvents, .createBackup,
            .getUnlockKey, .unlockNode, .listRollouts, .previewChange, .readAudit, nil:
            false
        case .getJoinToken(let token): token.isChange
        case .initCluster, .joinCluster, .leaveCluster, .restoreCluster, .changeNode, .deleteNode, .putSecret,
            .replaceSecret, .deleteSecret, .putConfig, .deleteConfig, .putService, .replaceService, .deleteService,
            .putPiece, .deployStack, .noteBackup, .changeCluster, .replaceConfig, .changeRollout:
            true
        }
    }

    /// Whether the request acts on the daemon that receives it, so that no other daemon may get it, and none twice.
    package var actsOnDaemon: Bool {
        switch operation {
        case .initCluster, .joinCluster, .leaveCluster, .restoreCluster, .unlockNode: true
        default: false
        }
    }

    /// Whether the monitor socket serves the request: it changes nothing, and shows no token, key or config's data.
    package var isForMonitors: Bool {
        switch operation {
        case .getStatus, .listNodes, .listSecrets, .listServices, .listTasks, .listRollouts, .watchEvents: true
        case .listConfigs(let list): list.references.isEmpty
        default: false
        }
    }
}
