import Bytes
import Model
import Wire

// A stack of any size is one transaction: its pieces are staged invisibly, each by its own entry, and one small entry
// publishes them all, or is refused and leaves everything as it was.

extension ReplicatedStore {
    mutating func stagePiece(_ command: StagePiece, _ at: Circumstances) throws(Failure) -> Outcome {
        guard command.deployment != .none, let content = command.piece else {
            throw Failure(.invalid, "a piece of a stack must say which deployment it belongs to, and what it is")
        }
        if case .config(let config) = content { try Self.checkConfigData(data: config.data) }
        if !at.sealed.isEmpty { try Self.checkEnvelope(envelope: at.sealed) }
        let piece = Deployment.Piece(content: content.owned, sealed: Bytes(at.sealed.array).copied())
        let kept = deployments.filter { !Self.isExpired($0.value, at.time) }
        var deployment = kept.first { $0.key == command.deployment }?.value ?? Deployment(begun: at.time)
        guard deployment.pieces.count < StoreLimits.pieces else {
            throw Failure(.invalid, "a stack can have at most \(StoreLimits.pieces) services, secrets and configs")
        }
        guard kept.count < StoreLimits.deployments || !deployment.pieces.isEmpty else {
            throw Failure(
                .unavailable, "too many stacks are being deployed at once",
                why: "an unfinished deployment counts for ten minutes", try: "again later")
        }
        try checkRoom(piece.weight)
        try checkFootprint(adding: piece.specBytes, for: "this stack", at)
        dropDeployments(expiredAt: at.time)
        deployment.pieces.append(piece)
        weight += piece.weight
        deployments[command.deployment] = deployment
        return Self.successOutcome(command.deployment, at)
    }

    /// All or nothing: the pieces are carried out on a copy, which replaces the store only if no piece was refused. The
    /// staged pieces are dropped either way.
    mutating func publishStack(_ command: PublishStack, _ at: Circumstances) throws(Failure) -> Outcome {
        guard let deployment = deployments[command.deployment], !Self.isExpired(deployment, at.time) else {
            throw Failure(
                .notFound, "the deployment of stack \(command.stack) was not found",
                why: "it has completed already, or took longer than ten minutes", try: "deploy the stack again")
        }
        guard deployment.pieces.count == command.pieces else {
            // The pieces would only take up room that other deployments need.
            forgetDeployment(command.deployment)
            throw Failure(
                .conflict, "the deployment of stack \(command.stack) is incomplete",
                why: "\(deployment.pieces.count) of \(command.pieces) pieces arrived", try: "deploy the stack again")
        }
        var trial = self
        trial.forgetDeployment(command.deployment)
        do throws(Failure) {
            try trial.publishPieces(deployment, command, at)
        } catch {
            // A retry starts from scratch; these pieces would only take up room that other deployments need.
            forgetDeployment(command.deployment)
            throw error
        }
        trial.dropDeployments(expiredAt: at.time)
        self = trial
        return Self.successOutcome(command.deployment, at)
    }

    private mutating func publishPieces(
        _ deployment: Deployment, _ command: PublishStack, _ at: Circumstances
    ) throws(Failure) {
        var named: Set<ServiceID> = []
        // Secrets and configs first: the services name them.
        for piece in deployment.pieces {
            switch piece.content {
            case .secret(let secret):
                try naming(piece: "secret \(secret.spec?.name ?? "")") { () throws(Failure) in
                    try publishSecret(secret, piece.sealed, command.stack, at)
                }
            case .config(let config):
                try naming(piece: "config \(config.spec?.name ?? "")") { () throws(Failure) in
                    try publish(config, command.stack, at)
                }
            case .service: break
            }
        }
        for piece in deployment.pieces {
            guard case .service(let service) = piece.content else { continue }
            let id = try naming(piece: "service \(service.spec?.name ?? "")") { () throws(Failure) in
                try publish(service, command.stack, at)
            }
            named.insert(id)
        }
        if command.prune { try pruneServices(command.stack, keeping: named, at) }
    }

    /// A deployment from the future also expires: it began while a clock was ahead, and would otherwise never end.
    static func isExpired(_ deployment: Deployment, _ time: Timestamp) -> Bool {
        let (begun, now) = (deployment.begun.rawValue, time.rawValue)
        return max(begun, now) - min(begun, now) > StoreLimits.stagedNanoseconds
    }

    mutating func dropDeployments(expiredAt time: Timestamp) {
        for (id, deployment) in deployments where Self.isExpired(deployment, time) { forgetDeployment(id) }
    }

    private mutating func forgetDeployment(_ id: DeploymentID) {
        weight -= deployments[id]?.weight ?? 0
        deployments[id] = nil
    }
}

// MARK: - One piece

extension ReplicatedStore {
    private mutating func publishSecret(
        _ staged: StagedSecret, _ sealed: Bytes, _ stack: String, _ at: Circumstances
    ) throws(Failure) {
        var at = at
        at.sealed = sealed
        let spec = staged.spec ?? SecretSpec()
        guard let held = indexes.secretNames[spec.name.folded].flatMap({ secrets[$0] }) else {
            guard staged.current == 0 else { throw Self.changedMeanwhileFailure("secret", spec.name) }
            let command = CreateSecret {
                $0.id = staged.id
                $0.spec = spec
            }
            _ = try create(command, at)
            return
        }
        try Self.checkOwner(held.spec?.labels, stack, "secret", spec.name)
        guard held.id == staged.id, held.current?.number == staged.current else {
            throw Self.changedMeanwhileFailure("secret", spec.name)
        }
        guard spec != held.spec || !sealed.isEmpty else { return }
        var command = UpdateSecret()
        command.id = held.id
        // The secret keeps its existing name, including its case.
        var kept = spec
        kept.name = held.name
        kept.keep = held.spec?.keep ?? 0
        command.spec = kept
        guard kept != held.spec || !sealed.isEmpty else { return }
        _ = try updateSecret(command, at)
    }

    private mutating func publish(_ staged: StagedConfig, _ stack: String, _ at: Circumstances) throws(Failure) {
        let spec = staged.spec ?? ConfigSpec()
        guard var held = indexes.configNames[spec.name.folded].flatMap({ configs[$0] }) else {
            let command = CreateConfig {
                $0.id = staged.id
                $0.spec = spec
                $0.data = staged.data
            }
            _ = try create(command, at)
            return
        }
        try Self.checkOwner(held.spec?.labels, stack, "config", spec.name)
        try Names.checkLabels(labels: spec.labels)
        guard held.data != staged.data || held.spec?.labels != spec.labels else { return }
        try checkRoom(staged.data.count)
        held.spec?.labels = spec.labels
        held.data = staged.data
        put(held, at)
    }

    /// - Returns: the ID of the created or updated service.
    private mutating func publish(
        _ staged: StagedService, _ stack: String, _ at: Circumstances
    ) throws(Failure) -> ServiceID {
        var spec = try resolvingReferences(staged.spec ?? ServiceSpec())
        guard let held = indexes.serviceNames[spec.name.folded].flatMap({ services[$0] }) else {
            let command = CreateService {
                $0.id = staged.id
                $0.spec = spec
            }
            _ = try createService(command, at)
            return staged.id
        }
        try Self.checkOwner(held.spec?.labels, stack, "service", spec.name)
        var command = UpdateService()
        command.id = held.id
        spec.task?.keepOneOffRequests(of: held.spec?.task)
        command.spec = spec
        _ = try updateService(command, at)
        return held.id
    }

    private mutating func pruneServices(
        _ stack: String, keeping named: Set<ServiceID>, _ at: Circumstances
    ) throws(Failure) {
        let surplus = services.filter { pair in
            pair.value.spec?.labels[StackLabel.namespace] == stack && !named.contains(pair.key)
        }
        for pair in surplus {
            _ = try removeService(RemoveService { $0.id = pair.key }, at)
        }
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

extension StagedPiece {
    /// A copy of the piece that shares no memory with the frame that it arrived in.
    fileprivate var owned: StagedPiece {
        guard case .config(var config) = self else { return self }
        config.data = config.data.copied()
        return .config(config)
    }
}
