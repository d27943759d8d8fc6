import Bytes
import Model
import SharedRules
import Store
import Wire

/// Applies a stack's deploy as one transaction, although the stack may be too large for one log entry.
///
/// Each secret, config, network and service is a *piece*, which an entry of its own stages without any visible effect.
/// One small entry then publishes them all, or is refused and leaves everything as it was. A *set*, which is a group of
/// secrets and configs that change in one rollout, is published in the same way.
enum StackRules {
    /// Adds a piece to its deployment, which the first piece begins.
    static func stagePiece(_ command: StagePiece, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard command.deployment != .none, let content = command.piece else {
            throw Failure(.invalid, "a piece of a stack must say which deployment it belongs to, and what it is")
        }
        if case .config(let config) = content { try SecretRules.checkConfigData(data: config.data) }
        if !tx.sealed.isEmpty { try SecretRules.checkEnvelope(envelope: tx.sealed) }
        let piece = Deployment.Piece(content: content.owned, sealed: Bytes(tx.sealed.array).copied())
        let owner = tx.actor?.userID ?? .none
        let kept = tx.store.deployments.count { $0.value.owner == owner && !isExpired($0.value, tx.context) }
        var deployment = tx.store.deployments[command.deployment] ?? Deployment(begun: tx.time, owner: owner)
        if isExpired(deployment, tx.context) { deployment = Deployment(begun: tx.time, owner: owner) }
        guard deployment.owner == owner else { throw SecretRules.idTaken(command.deployment) }
        guard deployment.pieces.count < StoreLimits.pieces else {
            throw Failure(.invalid, "a stack can have at most \(StoreLimits.pieces) services, secrets and configs")
        }
        let most = owner == .none ? StoreLimits.deployments : StoreLimits.userDeployments
        guard kept < most || !deployment.pieces.isEmpty else {
            throw Failure(
                .unavailable, "too many stacks are being deployed at once",
                why: "an unfinished deployment counts for ten minutes", try: "again later")
        }
        try SecretRules.checkRoom(piece.weight, tx.store)
        try FootprintRules.checkFootprint(adding: piece.specBytes, for: "this stack", tx)
        dropExpiredDeployments(&tx)
        tx.addPiece(piece, to: &deployment, id: command.deployment)
        return tx.success(command.deployment)
    }

    /// All or nothing: the pieces are carried out on a copy, which replaces the store only if no piece was refused. The
    /// staged pieces are dropped either way.
    static func publishStack(_ command: PublishStack, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard let deployment = tx.store.deployment(command.deployment, of: tx.actor), !isExpired(deployment, tx.context)
        else {
            throw Failure(
                .notFound, "the deployment of stack \(command.stack) was not found",
                why: "it has completed already, or took longer than ten minutes", try: "deploy the stack again"
            ).because(.noSuchObject)
        }
        guard deployment.pieces.count == command.pieces else {
            // The pieces would only take up room that other deployments need.
            if !tx.earlier.keepsIncompleteDeployments { tx.removeDeployment(command.deployment) }
            throw Failure(
                .conflict, "the deployment of stack \(command.stack) is incomplete",
                why: "\(deployment.pieces.count) of \(command.pieces) pieces arrived", try: "deploy the stack again")
        }
        var draft = tx
        draft.removeDeployment(command.deployment)
        var outcome = tx.success(command.deployment)
        do throws(Failure) {
            (outcome.rolloutID, outcome.unchanged) = try publishPieces(deployment, command, &draft)
        } catch {
            // A retry starts from scratch; these pieces would only take up room that other deployments need.
            tx.removeDeployment(command.deployment)
            throw error
        }
        dropExpiredDeployments(&draft)
        tx.adopt(draft)
        return outcome
    }

    /// Creates or updates every object of the stack, begins one rollout for the changed values, and holds back the
    /// services that must wait. The checks that span several objects come last, when all of them have changed.
    private static func publishPieces(
        _ deployment: Deployment, _ command: PublishStack, _ tx: inout Transaction
    ) throws(Failure) -> (rollout: RolloutID, isUnchanged: Bool) {
        let before = tx.store
        tx.context.defersCrossChecks = true
        tx.context.awaitsValues = !tx.earlier.lacksHolds && !command.set
        var named: Set<ServiceID> = []
        var targets: [SourceVersion] = []
        // The stage that only deploys the drivers has no services, and leaves a stopped stack as it is.
        let hasServices = deployment.pieces.contains { if case .service = $0.content { true } else { false } }
        if hasServices, !command.stack.isEmpty { StoppingRules.startServices(of: command.stack, &tx) }
        // Secrets, configs and networks first: the services name them.
        for piece in deployment.pieces {
            var update: VersionUpdate?
            switch piece.content {
            case .secret(let secret):
                update = try naming(piece: "secret \(secret.spec?.name ?? "")") { () throws(Failure) in
                    try publishSecret(secret, piece.sealed, command, &tx)
                }
            case .config(let config):
                update = try naming(piece: "config \(config.spec?.name ?? "")") { () throws(Failure) in
                    try publishConfig(config, command, &tx)
                }
            case .service where command.set, .network where command.set:
                throw Failure(.invalid, "a set has only secrets and configs")
            case .service: break
            case .network(let network):
                try naming(piece: "network \(network.spec?.name ?? "")") { () throws(Failure) in
                    try NetworkRules.publishNetwork(network, command.stack, &tx)
                }
            }
            if let update, update.isAsked { targets[update.target.source] = update.target }
        }
        let (rollout, isUnchanged) = RolloutRules.rollOut(targets, command.rollout, &tx)
        for piece in deployment.pieces {
            guard case .service(let service) = piece.content else { continue }
            let id = try naming(piece: "service \(service.spec?.name ?? "")") { () throws(Failure) in
                try publish(service, command.stack, &tx)
            }
            named.insert(id)
        }
        if let origin = command.origin {
            MissingSourceRules.recordOrigin(origin, of: command.stack, deploying: named, &tx)
        }
        let secretIDs = deployment.pieces.compactMap {
            if case .secret(let secret) = $0.content { secret.id } else { nil }
        }
        if tx.context.awaitsValues {
            for id in secretIDs { RotationRules.bindServices(of: id, after: before.secrets[id], &tx) }
            try HoldRules.holdServices(named.sorted(), changing: targets.map(\.source), secretIDs, after: before, &tx)
            RolloutRules.spareHeldServices(in: rollout, &tx)
        }
        RolloutRules.joinRollout(
            rollout, to: named.sorted().filter { tx.store.services[$0]?.hold == nil }, after: before, &tx)
        let pruned = command.prune && !command.set ? try pruneServices(command, keeping: named, &tx) : []
        for service in named.sorted().compactMap({ tx.store.services[$0] }) {
            try naming(piece: "service \(service.name)") { () throws(Failure) in
                try tx.store.addressRules.checkPortsAreFree(service)
            }
        }
        for target in targets {
            try TemplateReferenceRules.checkFollowingServices(
                of: target.source, taking: tx.store.versioned(target.source)?[version: target.version]?.template,
                tx.store)
        }
        for piece in deployment.pieces where tx.context.awaitsValues {
            guard case .secret(let staged) = piece.content, let secret = tx.store.secrets[staged.id] else { continue }
            try MemberRules.checkUserName(of: secret, after: before.secrets[staged.id], staged.change, tx.store)
        }
        if !tx.earlier.lacksDeployRecords, !command.set {
            StackRollbackRules.noteChangedDrivers(among: secretIDs, of: command.stack, after: before, &tx)
            if !tx.earlier.lacksDriverRollbacks {
                StackRollbackRules.noteChangedSettings(among: secretIDs, of: command.stack, after: before, &tx)
            }
            StackRollbackRules.recordDeploy(
                of: command.stack, named.sorted(), targets, pruned: tx.earlier.forgetsPrunedServices ? [] : pruned,
                after: before, &tx)
        }
        if !command.set {
            RemovalRules.noteReview(of: deployment.pieces.compactMap({ source(of: $0, tx.store) }), named.sorted(), &tx)
        }
        return (rollout, isUnchanged && command.set)
    }

    private static func source(of piece: Deployment.Piece, _ store: ReplicatedStore) -> Source? {
        switch piece.content {
        case .secret(let staged): store.secret(named: staged.spec?.name ?? "")?.source
        case .config(let staged): store.config(named: staged.spec?.name ?? "")?.source
        case .service, .network: nil
        }
    }

    private static func isExpired(_ deployment: Deployment, _ at: ApplyContext) -> Bool {
        if at.earlier.keepsFutureDeployments, deployment.begun > at.time { return false }
        return deployment.isExpired(at: at.time)
    }

    static func dropExpiredDeployments(_ tx: inout Transaction) {
        for (id, deployment) in tx.store.deployments where isExpired(deployment, tx.context) { tx.removeDeployment(id) }
    }
}

// MARK: - One piece

extension StackRules {
    /// - Returns: the version that an existing secret is to have; `nil`: the secret is new, or stays as it is.
    private static func publishSecret(
        _ staged: StagedSecret, _ sealed: Bytes, _ publish: PublishStack, _ tx: inout Transaction
    ) throws(Failure) -> VersionUpdate? {
        let outer = tx.context
        defer { tx.context = outer }
        tx.context.sealed = sealed
        var spec = staged.spec ?? SecretSpec()
        // An entry begins one rollout, so a stack's secret gets its hooks by an update of its own.
        spec.hook = ""
        guard let held = tx.store.secret(named: spec.name) else {
            guard staged.current == 0, !publish.set else { throw changedMeanwhileFailure("secret", spec.name) }
            _ = try SecretRules.create(
                CreateSecret {
                    $0.id = staged.id
                    $0.spec = spec
                    $0.change = staged.change
                }, &tx)
            return nil
        }
        if !publish.set { try checkOwner(held.spec?.labels, publish.stack, "secret", spec.name) }
        guard held.id == staged.id, spec.driver != nil || held.newest?.number == staged.current else {
            throw changedMeanwhileFailure("secret", spec.name)
        }
        if !publish.set { MemberRules.noteLeftMembers(of: held, after: spec, &tx) }
        spec.keepSettings(of: held, earlier: tx.earlier)
        spec.labels.followStack(of: held.meta, tx.context)
        var command = UpdateSecret {
            $0.id = held.id
            $0.change = publish.rollout.map { _ in staged.change ?? VersionChange() }
        }
        if !publish.set { DataKeyRules.restrainDeploy(of: &spec, &command.change, over: held, tx.store) }
        if !publish.set, spec != held.spec { command.spec = spec }
        let asksForRotation = tx.context.awaitsValues && command.change?.rotate == true
        let isChanged = command.spec != nil || !sealed.isEmpty || asksForRotation
        let update = isChanged ? try SecretRules.changeSecret(command, &tx) : nil
        if staged.change?.isFromFile == true, !tx.earlier.lacksFileOrigins {
            noteFile(of: held.id, version: update?.target.version ?? tx.store.currentVersion(of: held), &tx)
        }
        return update
    }

    /// A value that was stored in another way, or by an earlier release, has now been found in the stack's file.
    private static func noteFile(of id: SecretID, version: UInt64, _ tx: inout Transaction) {
        guard var secret = tx.store.secrets[id], secret[version: version]?.isFromFile == false else { return }
        secret[version: version]?.isFromFile = true
        tx.putSilently(secret)
    }

    private static func publishConfig(_ staged: StagedConfig, _ publish: PublishStack, _ tx: inout Transaction)
        throws(Failure) -> VersionUpdate?
    {
        let spec = staged.spec ?? ConfigSpec()
        guard let held = tx.store.config(named: spec.name) else {
            guard !publish.set else { throw changedMeanwhileFailure("config", spec.name) }
            let command = CreateConfig {
                $0.id = staged.id
                $0.spec = spec
                $0.data = staged.data
                $0.change = staged.change
            }
            _ = try SecretRules.create(command, &tx)
            return nil
        }
        var command = UpdateConfigData {
            $0.id = held.id
            $0.change = publish.rollout.map { _ in staged.change ?? VersionChange() }
        }
        if !publish.set {
            try checkOwner(held.spec?.labels, publish.stack, "config", spec.name)
            command.spec = held.spec
            command.spec?.labels = spec.labels
            if !tx.earlier.lacksTemplates { command.spec?.templating = spec.templating }
        }
        let current = held[version: tx.store.currentVersion(of: held)]
        let changesKind = (current?.template == nil) != (command.spec?.templating == nil)
        if publish.set || changesKind || current?.data != staged.data { command.data = staged.data }
        return try SecretRules.changeConfig(command, &tx)
    }

    /// - Returns: the ID of the created or updated service.
    private static func publish(
        _ staged: StagedService, _ stack: String, _ tx: inout Transaction
    ) throws(Failure) -> ServiceID {
        guard staged.spec?.kind != .grant else { throw Failure(.invalid, "a stack can't have a grant") }
        var spec = try ReferenceRules.resolvingReferences(staged.spec ?? ServiceSpec(), tx.store)
        guard let held = tx.store.indexes.services.byName[spec.name.folded].flatMap({ tx.store.services[$0] }) else {
            let command = CreateService {
                $0.id = staged.id
                $0.spec = spec
            }
            _ = try ServiceRules.createService(command, &tx)
            return staged.id
        }
        try checkOwner(held.spec?.labels, stack, "service", spec.name)
        var command = UpdateService()
        command.id = held.id
        spec.task?.keepOneOffRequests(of: held.spec?.task, earlier: tx.earlier)
        command.spec = spec
        _ = try ServiceRules.updateService(command, &tx)
        return held.id
    }

    /// Removes the stack's services that this deploy neither names nor spares. A one-off job is in no stack file, and
    /// stays.
    ///
    /// - Returns: the removed services.
    private static func pruneServices(
        _ command: PublishStack, keeping named: Set<ServiceID>, _ tx: inout Transaction
    ) throws(Failure) -> [Service] {
        let spared = Set(tx.earlier.prunesSparedServices ? [] : command.spared.map(\.folded))
        let surplus = tx.store.services.map(\.value).filter { service in
            let isOneOff = !tx.earlier.prunesOneOffJobs && service.spec?.job?.isOneOff == true
            return service.spec?.labels[StackLabel.namespace] == command.stack && !named.contains(service.id)
                && !spared.contains(service.name.folded) && !isOneOff
        }
        for service in surplus { _ = try ServiceRules.removeService(RemoveService { $0.id = service.id }, &tx) }
        return surplus
    }

    private static func checkOwner(
        _ labels: StringMap?, _ stack: String, _ kind: String, _ name: String
    ) throws(Failure) {
        guard labels?[StackLabel.namespace] == stack else {
            throw Failure(
                .conflict, "\(kind) \(name) exists and does not belong to stack \(stack)",
                try: kind == "service" ? "give one of them another name" : "write external: true, or another name")
        }
    }

    private static func changedMeanwhileFailure(_ kind: String, _ name: String) -> Failure {
        Failure(
            .conflict, "\(kind) \(name) was changed while the stack was being deployed", try: "deploy the stack again")
    }
}

extension SecretSpec {
    /// A deployed secret keeps its existing name, including its case, and the settings that a stack file lacks.
    mutating func keepSettings(of held: Secret, earlier: EarlierRules) {
        name = held.name
        keep = held.keep
        hook = held.hook
        keepRotation(of: held, earlier: earlier)
    }
}

extension StagedPiece {
    /// A copy of the piece that shares no memory with the frame that it arrived in.
    fileprivate var owned: StagedPiece {
        guard case .config(var config) = self else { return self }
        config.data = config.data.copied()
        return .config(config)
    }
}
