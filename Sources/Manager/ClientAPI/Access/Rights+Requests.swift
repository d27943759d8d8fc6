import Admission
import Applying
import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

// MARK: - Deciding a request, before anything is looked up for it

extension Rights {
    /// The request as it is to be served: a new object without a stack's label joins the one stack that fits its name.
    ///
    /// An object that the user may not see is "not found". `Rights.check` decides the command that a change becomes.
    func admit(_ request: Request) throws(Failure) -> Request {
        guard !request.stale else { throw needsAdmin(to: "read a manager's own copy of the state") }
        guard !request.hasUnknownParts, let operation = request.operation else {
            throw needsAdmin(to: "make this request", because: "it has fields that this manager does not know")
        }
        var request = request
        request.operation = joiningStack(operation)
        try check(request.operation ?? operation)
        return request
    }

    /// The `switch` has no `default`, so a new request does not compile until it has a class here.
    private func check(_ operation: Operation) throws(Failure) {
        if case .getStatus = operation { return }
        try requireAnyPermit()
        switch operation {
        case .initCluster, .joinCluster, .leaveCluster, .restoreCluster, .unlockNode, .claimFolder, .changeNode,
            .deleteNode, .declareLost:
            throw needsAdmin(to: "change nodes")
        case .getJoinToken, .getUnlockKey: throw needsAdmin(to: "see the cluster's tokens and keys")
        case .changeCluster, .convertNetwork: throw needsAdmin(to: "change the cluster itself")
        case .createBackup, .noteBackup: throw needsAdmin(to: "make backups")
        case .readAudit: throw needsAdmin(to: "read the audit trail")
        case .listGrants, .deleteGrant: throw needsAdmin(to: "see or change grants")
        case .listUsers, .listReaders: throw needsAdmin(to: "see the rights of users")
        case .changeUser, .changeAllowances: throw needsAdmin(to: "change users or allowances")

        case .getStatus, .logIn, .listNodes, .watchEvents, .listStacks, .listVolumes, .reportSecrets: break
        case .listSecrets(let list):
            guard !list.filters.contains(where: { $0.key == "node" }) else {
                throw needsAdmin(to: "see what a node has held")
            }
            for reference in list.references { _ = try findSecret(reference) }
        case .listConfigs(let list): for text in list.references { _ = try findConfig(try VersionReference(text).name) }
        case .listServices(let list): for reference in list.references { _ = try findService(reference) }
        case .listNetworks(let list): for reference in list.references { _ = try findNetwork(reference) }
        case .listRollouts(let list): for reference in list.references { _ = try findRollout(reference) }
        case .listTasks(let list): try check(list)

        case .putSecret(let put): try check(put.change)
        case .putConfig(let put): try check(put.change)
        case .putNetwork, .deployStack, .rollBackStack, .steerStack: break
        case .putService(let put): try checkEarly(.createService(CreateService { $0.spec = put.spec }))
        case .putPiece(let put): try check(put)
        case .replaceSecret(let replace): try check(replace)
        case .replaceConfig(let replace):
            let config = try findConfig(replace.reference)
            try require(.deploy, on: config.stack, to: "change config \(config.name)")
            try check(replace.change)
        case .replaceService(let replace): try check(replace)
        case .deleteSecret(let delete): _ = try findSecret(delete.reference)
        case .deleteConfig(let delete): _ = try findConfig(delete.reference)
        case .deleteService(let delete): _ = try findService(delete.reference)
        case .deleteNetwork(let delete):
            let network = try findNetwork(delete.reference)
            try require(.deploy, on: network.meta?.stack ?? "", to: "remove network \(network.name)")
            try check(.removeNetwork(RemoveNetwork { $0.id = network.id }), hasValue: false)
        case .changeRollout(let change): _ = try findRollout(change.reference)
        case .changeVolume(let change):
            try check(.moveVolume(MoveVolume { $0.volume = change.volume }), hasValue: false)
        case .previewChange(let preview): for change in preview.operations { try check(change) }
        }
    }

    /// Authorizes a spec before its names are looked up: the lookup would reveal whether other stacks' secrets exist.
    private func checkEarly(_ command: Command) throws(Failure) {
        try check(try LabelAdmission(store).admitCommand(command), hasValue: false)
    }

    private func check(_ change: VersionChange?) throws(Failure) {
        guard change?.nextRotation ?? .zero != .zero else { return }
        throw Failure(.invalid, "only the leader sets the time of the next rotation")
    }

    private func check(_ list: ListTasks) throws(Failure) {
        guard list.grants.isEmpty else { throw needsAdmin(to: "see or change grants") }
        for reference in list.services where (try? findService(reference)) == nil {
            throw Failure(.notFound, "no such service: \(reference)").because(.noSuchService, subject: reference)
        }
        for reference in list.references { _ = try findTask(reference) }
        if !list.secret.isEmpty { _ = try findSecret(list.secret) }
        if !list.config.isEmpty { _ = try findConfig(list.config) }
    }

    private func check(_ put: PutPiece) throws(Failure) {
        switch put.piece {
        case .secret(let secret):
            if put.set { _ = try findSecret(secret.spec?.name ?? "") }
            try check(secret.change)
        case .config(let config):
            if put.set { _ = try findConfig(config.spec?.name ?? "") }
            try check(config.change)
        case .service, nil: break
        }
    }

    private func check(_ replace: ReplaceSecret) throws(Failure) {
        let secret = try findSecret(replace.reference)
        try check(replace.change)
        // Removing a label would test a guess at it.
        if !replace.labelsRemoved.isEmpty { try require(.deploy, on: secret.stack, to: "change secret \(secret.name)") }
    }

    private func check(_ replace: ReplaceService) throws(Failure) {
        guard replace.spec?.kind != .grant else { throw needsAdmin(to: "see or change grants") }
        let service = try findService(replace.reference)
        guard !replace.rollback, replace.replicas == nil, !replace.restart else { return }
        // Sending a spec that changes nothing would test a guess at it.
        try require(.deploy, on: service.stack, to: "change \(service.workload)")
        try checkEarly(
            .updateService(
                UpdateService {
                    $0.id = service.id
                    $0.spec = replace.spec
                }))
    }

    private func joiningStack(_ operation: Operation) -> Operation {
        func joined<Spec>(_ spec: Spec?, _ name: (Spec) -> String, _ labels: WritableKeyPath<Spec, StringMap>) -> Spec?
        {
            guard var joined = spec, joined[keyPath: labels][StackLabel.namespace] == nil else { return spec }
            let fitting = stacks(fitting: name(joined), with: .deploy)
            let stack = joined[keyPath: labels][StackLabel.dockerNamespace] ?? (fitting.count == 1 ? fitting[0] : nil)
            joined[keyPath: labels][StackLabel.namespace] = stack
            return joined
        }
        switch operation {
        case .putSecret(var put):
            put.spec = joined(put.spec, \.name, \.labels)
            return .putSecret(put)
        case .putConfig(var put):
            put.spec = joined(put.spec, \.name, \.labels)
            return .putConfig(put)
        case .putService(var put):
            put.spec = joined(put.spec, \.name, \.labels)
            return .putService(put)
        case .putNetwork(var put):
            put.spec = joined(put.spec, \.name, \.labels)
            return .putNetwork(put)
        default: return operation
        }
    }
}
