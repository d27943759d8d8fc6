import Admission
import Applying
import Bytes
import Meanings
import Model
import Queries
import Schedules
import SharedRules
import Store
import Wire

/// Turns a client's request into a command for the log or into an answer from the store.
///
/// Refusals here are only early checks; the preconditions are evaluated again when the command is applied.
package struct RequestPlanner {
    /// A command that is ready for the log except for its value's envelope.
    package struct Planned: Sendable {
        package var command: Command
        /// The value to be sealed into the entry, and the secret that it belongs to.
        package var value: SecretBox?
        package var secret: SecretID = .none
        /// The envelope that the secret has now: the same value is not sealed again.
        package var current: Bytes?
        /// The secret's earlier versions: a value that matches one of them is out of date.
        package var older: [StoredVersion] = []
        /// The versions that the value may repeat.
        package var repeatable: [StoredVersion] = []
        /// Stands for `value`, which is generated when it is sealed.
        package var recipe: Recipe?
        /// Whether the value is checked as a template when it is sealed.
        package var isTemplate = false

        package var needsSealing: Bool { value != nil || recipe != nil }
    }

    let store: ReplicatedStore
    let zones: (any ZoneDatabase)?
    /// The rights of the user for whom lists are made; `nil`: an administrator, who gets them in full.
    let rights: Rights?

    /// - Parameter zones: for the next runs in a list of services; `nil`: only UTC.
    package init(_ store: ReplicatedStore, zones: (any ZoneDatabase)? = nil, for rights: Rights? = nil) {
        self.rights = rights
        self.store = store
        self.zones = zones
    }
}

// MARK: - Changes

extension RequestPlanner {
    /// The answer to a request that was executed before, whatever the current state; `nil`: it must be planned.
    ///
    /// Called before any lookup: planning again would miss the names that the request itself removed.
    package func rememberedOutcome(_ request: Request) -> Outcome? {
        RequestRules.rememberedOutcome(Proposal(nil, for: request, at: .zero), store)
    }

    /// The command that a request asks for; IDs are drawn from `generator`.
    ///
    /// - Throws: `Failure` for a request that can be refused at once.
    package func plan(
        _ request: Request, generator: inout some RandomNumberGenerator
    ) throws(Failure) -> Planned {
        try request.operation?.checkLevel(store.level)
        switch request.operation {
        case .putSecret(let put):
            let command = CreateSecret {
                $0.id = SecretID(random: &generator)
                $0.spec = put.spec
                $0.change = put.change
            }
            if put.awaitsDriver { return Planned(command: .createSecret(command)) }
            return try planValue(put.value, put.change, of: command.id, for: .createSecret(command), spec: put.spec)
        case .replaceSecret(let replace): return try plan(replace)
        case .replaceConfig(let replace): return try plan(replace)
        case .changeRollout(let change):
            let id = try store.findRollout(change.reference).id
            return Planned(
                command: .steerRollout(
                    SteerRollout {
                        $0.id = id
                        $0.action = change.action
                    }))
        case .previewChange(let preview):
            return try plan(Request { $0.operation = preview.operations.first }, generator: &generator)
        case .deleteSecret(let delete):
            var command = RemoveSecret()
            let secret = try store.findSecret(delete.reference)
            if !delete.force { try store.stackData.checkRemoval(of: secret) }
            command.id = secret.id
            command.force = delete.force
            return Planned(command: .removeSecret(command))
        case .putConfig(let put):
            guard (1..<StoreLimits.configBytes).contains(put.data.count) else {
                throw Failure(
                    .invalid, "config data must be larger than 0 and less than \(StoreLimits.configBytes) bytes")
            }
            let command = CreateConfig {
                $0.id = ConfigID(random: &generator)
                $0.spec = put.spec
                $0.data = put.data
                $0.change = put.change
            }
            return Planned(command: .createConfig(command))
        case .deleteConfig(let delete):
            var command = RemoveConfig()
            command.id = try store.findConfig(delete.reference).id
            return Planned(command: .removeConfig(command))
        case .putService(let put):
            var command = CreateService()
            command.id = ServiceID(random: &generator)
            try SpecAdmission.admitSpec(put.spec, store)
            command.spec = try ReferenceRules.resolvingReferences(put.spec, store)
            return Planned(command: .createService(command))
        case .replaceService(let replace): return try plan(replace)
        case .deleteService(let delete):
            var command = RemoveService()
            command.id = try store.findService(delete.reference).id
            return Planned(command: .removeService(command))
        case .deleteGrant(let delete):
            let id = try store.findGrant(delete.reference).id
            return Planned(command: .removeService(RemoveService { $0.id = id }))
        case .putNetwork(let put):
            return Planned(command: .createNetwork(Self.creation(of: put, generator: &generator)))
        case .convertNetwork(let convert):
            var command = MoveNetwork()
            command.id = NetworkID(random: &generator)
            command.name = try store.findNetwork(convert.reference).name
            command.leavesEngineNetwork = convert.leavesEngineNetwork
            return Planned(command: .moveNetwork(command))
        case .deleteNetwork(let delete):
            let network = try store.findNetwork(delete.reference)
            try NetworkRules.checkUnused(network.name, store)
            return Planned(command: .removeNetwork(RemoveNetwork { $0.id = network.id }))
        case .putPiece(let put): return try plan(put, generator: &generator)
        case .deployStack(let deploy):
            guard !deploy.stack.isEmpty || deploy.set else { throw Failure(.invalid, "a stack must have a name") }
            if let folder = deploy.origin?.folder, !PlaceName(folder).isPath || folder.utf8.count > 4096 {
                throw Failure(.invalid, "the folder for relative mounts must be an absolute path")
            }
            let command = PublishStack {
                $0.deployment = deploy.deployment
                $0.stack = deploy.stack
                $0.pieces = deploy.pieces
                $0.prune = deploy.prune
                $0.rollout = deploy.rollout ?? RolloutSpec()
                $0.set = deploy.set
                $0.origin = deploy.origin
                $0.spared = deploy.spared
            }
            return Planned(command: .publishStack(command))
        case .rollBackStack(let rollback):
            return Planned(
                command: .undoDeploy(
                    UndoDeploy {
                        $0.stack = rollback.stack
                        $0.rollout = rollback.rollout
                    }))
        case .steerStack(let steer): return Planned(command: .steerStack(steer))
        case .changeVolume(let change): return try plan(change)
        case .changeUser(var change):
            change.id = change.creates ? UserID(random: &generator) : .none
            return Planned(command: .changeUser(change))
        case .changeAllowances(let change): return Planned(command: .changeAllowances(change))
        case .changeNode(let change): return try plan(change)
        case .declareLost(let lost): return try plan(lost)
        case .noteBackup(let note): return Planned(command: .noteBackup(note))
        case .changeCluster(let change):
            if change.auditDays != 0 { try store.checkHasAudit() }
            return Planned(command: .changeCluster(change))
        case .deleteNode(let delete):
            var command = RemoveNode()
            command.id = try store.findNode(delete.reference).id
            command.force = delete.force
            return Planned(command: .removeNode(command))
        case .listGrants,
            .getStatus, .initCluster, .joinCluster, .leaveCluster, .getJoinToken, .listNodes, .listSecrets,
            .listConfigs, .listServices, .listTasks, .watchEvents, .createBackup, .restoreCluster, .getUnlockKey,
            .unlockNode, .claimFolder, .listRollouts, .listNetworks, .listVolumes, .readAudit, .listUsers, .listStacks,
            .listReaders, .reportSecrets, .logIn, nil:
            throw Failure(.unimplemented, "this manager does not support that request")
        }
    }

    /// Plans a command with a value that the client sent, or that is to be generated.
    ///
    /// - Parameter spec: the one that the secret will have; `nil`: it keeps its own.
    private func planValue(
        _ value: SecretBox?, _ change: VersionChange?, of secret: SecretID, for command: Command,
        spec: SecretSpec? = nil
    )
        throws(Failure) -> Planned
    {
        var planned = Planned(command: command, value: value, secret: secret)
        let held = store.sharedSecret(secret)
        planned.isTemplate = (spec.map(\.templating) ?? held?.value.spec?.templating) == .golang
        if let recipe = change?.recipe, !recipe.isEmpty {
            guard !planned.isTemplate else { throw TemplateRules.madeByManager }
            guard value == nil else { throw Failure(.invalid, "a value can be given or generated, not both") }
            planned.recipe = try Recipe(recipe)
        } else if value.map({ $0.count >= StoreLimits.secretBytes }) ?? true {
            throw Failure(.invalid, "secret data must be larger than 0 and less than \(StoreLimits.secretBytes) bytes")
        }
        // `HarmAdmission` compares the value with the exposed versions too.
        planned.repeatable =
            held.map { $0.value.versions.filter(\.exposed) + VersionRules.repeatableVersions(of: $0.value, store) }
            ?? []
        return planned
    }

    private func plan(_ replace: ReplaceSecret) throws(Failure) -> Planned {
        let row = try store.findSharedSecret(replace.reference)
        var secret: Secret { row.value }
        let change = replace.change ?? VersionChange()
        let hasValue = replace.value != nil || !change.recipe.isEmpty
        var command = UpdateSecret {
            $0.id = secret.id
            $0.expected = replace.expected
            $0.change = change
        }
        if !replace.labelsAdded.pairs.isEmpty || !replace.labelsRemoved.isEmpty || replace.keep != nil
            || replace.hook != nil || replace.driver != nil || replace.rotation != nil
        {
            var spec = secret.spec ?? SecretSpec()
            try changeLabels(&spec.labels, replace.labelsAdded, replace.labelsRemoved)
            spec.keep = replace.keep ?? spec.keep
            spec.hook = replace.hook ?? spec.hook
            if let driver = replace.driver { spec.driver = driver.name.isEmpty ? nil : driver }
            if let rotation = replace.rotation { spec.rotation = rotation }
            command.spec = spec
            // The labels were computed from the current spec: a concurrent change must not be undone.
            if command.expected == .zero { command.expected = secret.meta?.specRevision ?? .zero }
        }
        try Self.checkChange(change, hasContent: hasValue, hasSpec: command.spec != nil)
        if change.checks || change.retiresOld || change.retire { try checkServerRuns(of: secret, for: change) }
        if hasValue || change.rollback, triesSeed(secret, for: change) {
            command.change?.rollout = change.rollout ?? RolloutSpec()
            command.change?.rollout?.triesSeeds = true
        }
        guard hasValue else { return Planned(command: .updateSecret(command), secret: secret.id) }
        return try planValue(replace.value, change, of: secret.id, for: .updateSecret(command))
    }

    /// Whether another value must first work at the servers where drivers log in with the present one. A typing error would
    /// otherwise stop their rotations, and restart the database with it.
    private func triesSeed(_ secret: Secret, for change: VersionChange) -> Bool {
        guard secret.workingSeedVersion != 0, !change.force else { return false }
        return !store.rotatingLogins.secrets(administeredWith: secret).isEmpty
    }

    /// A check or a retirement would wait for as long as the server's stack is stopped.
    private func checkServerRuns(of secret: Secret, for change: VersionChange) throws(Failure) {
        guard store.hasStoppedServer(secret), case let head = store.head(of: secret),
            change.checks || head.versions.contains(where: \.isUnretired)
        else { return }
        let other = change.retire ? "; or, to leave it valid: conclave secret rm --retire=false \(head.name)" : ""
        throw Failure(
            .conflict, "the login of \(head.name) can't be \(change.checks ? "checked" : "retired") now",
            why: "its server is stopped", try: head.serverStartAdvice + other)
    }

    private func plan(_ replace: ReplaceConfig) throws(Failure) -> Planned {
        let config = try store.findConfig(replace.reference)
        let change = replace.change ?? VersionChange()
        var command = UpdateConfigData {
            $0.id = config.id
            $0.expected = replace.expected
            $0.data = replace.data
            $0.change = change
        }
        if !replace.labelsAdded.pairs.isEmpty || !replace.labelsRemoved.isEmpty || replace.keep != nil {
            var spec = config.spec ?? ConfigSpec()
            try changeLabels(&spec.labels, replace.labelsAdded, replace.labelsRemoved, of: "config")
            spec.keep = replace.keep ?? spec.keep
            command.spec = spec
            if command.expected == .zero { command.expected = config.meta?.specRevision ?? .zero }
        }
        try Self.checkChange(change, hasContent: !replace.data.isEmpty, hasSpec: command.spec != nil)
        return Planned(command: .updateConfig(command))
    }

    private static func checkChange(_ change: VersionChange, hasContent: Bool, hasSpec: Bool) throws(Failure) {
        guard !hasContent || !change.rollback else { throw Failure(.invalid, "a rollback can't be given a new value") }
        guard
            hasContent || hasSpec || change.rollback || change.retire || change.rotate || change.checks
                || change.retiresOld || !change.note.isEmpty
                || change.expires != .zero
        else {
            throw Failure(.invalid, "nothing to change", try: "give a new value, or labels to add or remove")
        }
    }

    private func plan(_ replace: ReplaceService) throws(Failure) -> Planned {
        let service =
            try replace.spec?.kind == .grant
            ? store.findGrant(replace.reference) : store.findService(replace.reference)
        var command = UpdateService()
        command.id = service.id
        command.expected = replace.expected
        if replace.rollback {
            command.rollback = true
        } else if replace.replicas != nil || replace.restart {
            var spec = service.spec ?? ServiceSpec()
            if let replicas = replace.replicas {
                guard spec.global == nil else { throw Failure(.invalid, "scale can only be used with replicated mode") }
                var mode = spec.replicated ?? ReplicatedMode()
                mode.replicas = replicas
                spec.replicated = mode
            }
            if replace.restart { spec.task?.forceUpdate &+= 1 }
            command.spec = spec
            if command.expected == .zero { command.expected = service.meta?.specRevision ?? .zero }
        } else {
            try SpecAdmission.admitSpec(replace.spec, store)
            command.spec = try ReferenceRules.resolvingReferences(replace.spec, store)
        }
        return Planned(command: .updateService(command))
    }

    private func plan(
        _ put: PutPiece, generator: inout some RandomNumberGenerator
    ) throws(Failure) -> Planned {
        var command = StagePiece()
        command.deployment = put.deployment
        switch put.piece {
        case .secret(let secret):
            let name = secret.spec?.name ?? ""
            let held = store.secret(named: name)
            guard held != nil || !put.set else {
                throw Failure(.notFound, "secret \(name) not found", try: "conclave secret create").because(
                    .noSuchObject)
            }
            var staged = StagedSecret {
                $0.spec = secret.spec
                $0.change = secret.change
            }
            staged.id = held?.id ?? SecretID(random: &generator)
            staged.current = held?.newest?.number ?? 0
            // A value that a stack generates is made once: no server would learn a second one.
            let isKept = held != nil && !put.set && secret.spec?.isGeneratedOnce == true
            if isKept { staged.change = nil }
            command.piece = .secret(staged)
            if secret.awaitsDriver || isKept { return Planned(command: .stagePiece(command)) }
            var planned = try planValue(
                secret.value, secret.change, of: staged.id, for: .stagePiece(command), spec: put.set ? nil : secret.spec
            )
            guard let held, !put.set else { return planned }
            let current = store.currentVersion(of: held)
            guard planned.isTemplate == (held[version: current]?.template != nil) else { return planned }
            planned.current = held[version: current]?.sealed
            // A registry login belongs to the user who deploys, so an older value may return.
            if secret.spec?.marks().contains(where: \.traits.isOutsideReleases) != true, secret.change?.force != true {
                // A value that was rolled back does not count as replaced, and neither does the one from before a
                // paused rollout.
                let isPaused = store.activeRollout(of: held)?.state == .paused
                planned.older = held.versions.filter {
                    $0.number < current && !$0.rolledBack && !(isPaused && $0.number == held.completed)
                }
            }
            return planned
        case .config(let config):
            if put.set, let name = config.spec?.name, store.config(named: name) == nil {
                throw Failure(.notFound, "config \(name) not found", try: "conclave config create").because(
                    .noSuchObject)
            }
            let staged = StagedConfig {
                $0.change = config.change
                $0.id = ConfigID(random: &generator)
                $0.spec = config.spec
                $0.data = config.data
            }
            command.piece = .config(staged)
        case .service(let service):
            try SpecAdmission.admitSpec(service.spec, store)
            let staged = StagedService {
                $0.id = ServiceID(random: &generator)
                $0.spec = service.spec
            }
            command.piece = .service(staged)
        case nil:
            guard let network = put.network else {
                throw Failure(.invalid, "a piece of a stack must be a service, a network, a secret or a config")
            }
            command.piece = .network(Self.creation(of: network, generator: &generator))
        }
        return Planned(command: .stagePiece(command))
    }

    private static func creation(of put: PutNetwork, generator: inout some RandomNumberGenerator) -> CreateNetwork {
        var command = CreateNetwork()
        command.id = NetworkID(random: &generator)
        command.spec = put.spec
        return command
    }

    private func plan(_ change: ChangeNode) throws(Failure) -> Planned {
        let node = try store.findNode(change.reference)
        var spec = node.spec ?? NodeSpec()
        if change.availability != .unspecified { spec.availability = change.availability }
        if change.role != .unspecified { spec.role = try checkedRole(change.role, for: node) }
        guard node.pending || !change.approve else {
            throw Failure(.conflict, "node \(store.shownName(node)) is not waiting for approval")
        }
        try self.changeLabels(&spec.labels, change.labelsAdded, change.labelsRemoved, of: "node")
        var command = UpdateNode()
        command.id = node.id
        command.expected = change.expected == .zero ? node.meta?.specRevision ?? .zero : change.expected
        command.spec = spec
        if change.acceptClaims { command.accepted = node.description }
        command.approve = change.approve
        // A demotion takes effect with this entry, a promotion with the node's next certificate.
        if change.role == .worker { command.role = .worker }
        return Planned(command: .updateNode(command))
    }

    private func checkedRole(_ role: Role, for node: Node) throws(Failure) -> Role {
        guard role == .worker || role == .manager else { throw Failure(.invalid, "unknown role") }
        guard role == .manager, node.spec?.role != .manager,
            store.allNodes.count(where: { $0.spec?.role == .manager }) >= StoreLimits.managers
        else { return role }
        throw Failure(.invalid, "a cluster can have at most \(StoreLimits.managers) managers")
    }

    private func changeLabels(
        _ labels: inout StringMap, _ added: StringMap, _ removed: [String], of kind: String = "secret"
    ) throws(Failure) {
        for key in removed {
            guard labels[key] != nil else {
                throw Failure(.invalid, "key \(key) doesn't exist in \(kind)'s labels")
            }
            labels[key] = nil
        }
        for pair in added.pairs { labels[pair.key] = pair.value }
    }
}
