extension Operation {
    /// The lowest level at which a cluster carries out all that the operation asks for. An earlier version would
    /// ignore the fields that it does not know, and report a success.
    package var level: UInt32 {
        func level(_ isNew: Bool) -> UInt32 { isNew ? FeatureLevel.sets : FeatureLevel.lowest }
        func isNew(_ change: VersionChange?) -> Bool { change?.along.isEmpty == false || change?.retire == true }
        func isNew(_ spec: ServiceSpec?) -> Bool { spec?.task?.program?.reaction != nil }
        switch self {
        case .replaceSecret(let replace): return level(isNew(replace.change))
        case .replaceConfig(let replace): return level(isNew(replace.change))
        case .putService(let put): return level(isNew(put.spec))
        case .replaceService(let replace): return level(isNew(replace.spec))
        case .putPiece(let put):
            guard case .service(let service)? = put.piece else { return FeatureLevel.lowest }
            return level(isNew(service.spec))
        case .previewChange(let preview):
            return level(isNew(preview.secret?.change) || isNew(preview.config?.change) || isNew(preview.service?.spec))
        case .changeCluster(let change): return level(!change.compromised.isEmpty)
        default: return FeatureLevel.lowest
        }
    }

    /// - Throws: `unimplemented` if a cluster at the level `actual` can't carry the operation out.
    package func checkLevel(_ actual: UInt32) throws(Failure) {
        guard level > max(actual, FeatureLevel.lowest) else { return }
        throw Failure(
            .unimplemented, "this cluster can't do that yet",
            why: "it works at a lower feature level until every manager offers level \(level)",
            try: "conclave status shows each manager's version and level")
    }
}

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
