import Model

extension Operation {
    var row: RequestRow {
        typealias Row = RequestRow
        return switch self {
        case .initCluster: Row(.here, .changes, .create, .daemon)
        case .joinCluster: Row(.here, .changes, .join, .daemon)
        case .leaveCluster: Row(.here, .changes, .leave, .daemon)
        case .restoreCluster: Row(.here, .changes, .create, .daemon)
        case .unlockNode: Row(.here, .reads, .unlock, .daemon)
        case .claimFolder: Row(.here, .reads, .claim, .daemon)

        case .getStatus(let get): Row(get.local ? .here : .leader, .reads, .view, .cluster)
        case .changeCluster(let change) where change.recoveryKey != nil || change.defaultLock != nil:
            Row(.leader, .changes, .update, .cluster, level: FeatureLevel.own)
        case .changeCluster: Row(.leader, .changes, .update, .cluster)
        case .watchEvents: Row(.anyManager, .reads, .view, .events)
        case .readAudit: Row(.anyManager, .reads, .read, .audit)
        case .getJoinToken(let get) where get.isChange: Row(.leader, .changes, .create, .keys)
        case .getJoinToken: Row(.anyManager, .reads, .read, .keys)
        case .getUnlockKey: Row(.leader, .reads, .read, .keys)
        case .createBackup: Row(.anyManager, .reads, .read, .backup)
        case .noteBackup: Row(.leader, .changes, .update, .backup)

        case .listNodes(let list): Row(.leader, .lists(list), .view, .node)
        case .changeNode: Row(.leader, .changes, .update, .node)
        case .deleteNode: Row(.leader, .changes, .remove, .node)
        case .declareLost: Row(.leader, .changes, .update, .node)

        case .listSecrets(let list): Row(.leader, .lists(list), list.filtersByHash ? .read : .view, .secret)
        case .putSecret: Row(.leader, .changes, .create, .secret)
        case .replaceSecret: Row(.leader, .changes, .update, .secret)
        case .deleteSecret: Row(.leader, .changes, .remove, .secret)
        // It names users, so the monitor socket does not get it.
        case .reportSecrets: Row(.leader, .lists(byName: false), .read, .secret)

        // A config that is asked for by name comes with its data.
        case .listConfigs(let list):
            Row(.leader, .lists(list), list.references.isEmpty && !list.filtersByHash ? .view : .read, .config)
        case .putConfig: Row(.leader, .changes, .create, .config)
        case .replaceConfig: Row(.leader, .changes, .update, .config)
        case .deleteConfig: Row(.leader, .changes, .remove, .config)

        case .listGrants(let list): Row(.leader, .lists(list), .view, .grant)
        case .putService(let put) where put.spec?.kind == .grant: Row(.leader, .changes, .create, .grant)
        case .replaceService(let replace) where replace.spec?.kind == .grant: Row(.leader, .changes, .update, .grant)
        case .deleteGrant: Row(.leader, .changes, .remove, .grant)
        case .listTasks(let list) where !list.grants.isEmpty: Row(.leader, .lists(byName: false), .view, .grant)

        case .listServices(let list): Row(.leader, .lists(list), .view, .service)
        case .putService: Row(.leader, .changes, .create, .service)
        case .replaceService: Row(.leader, .changes, .update, .service)
        case .deleteService: Row(.leader, .changes, .remove, .service)
        case .listTasks: Row(.leader, .lists(byName: false), .view, .task)

        case .putPiece, .deployStack, .rollBackStack, .steerStack: Row(.leader, .changes, .update, .stack)

        case .listNetworks(let list): Row(.leader, .lists(list), .view, .network)
        case .putNetwork: Row(.leader, .changes, .create, .network)
        case .convertNetwork: Row(.leader, .changes, .update, .network)
        case .deleteNetwork: Row(.leader, .changes, .remove, .network)

        case .listVolumes(let list): Row(.leader, .lists(list), .view, .volume)
        case .changeVolume: Row(.leader, .changes, .update, .volume)

        case .listUsers(let list): Row(.leader, .lists(list), .read, .user)
        case .listReaders: Row(.leader, .reads, .read, .user)
        case .changeUser, .changeAllowances: Row(.leader, .changes, .update, .user)
        case .listStacks(let list): Row(.leader, .lists(list), .view, .stack)
        case .logIn: Row(.leader, .changes, .logIn, .user)

        case .listRollouts(let list): Row(.leader, .lists(list), .view, .rollout)
        case .changeRollout: Row(.leader, .changes, .update, .rollout)
        case .previewChange(let preview): Row(.leader, .reads, .update, preview.object, level: preview.level)
        }
    }
}
