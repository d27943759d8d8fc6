import Bytes
import Model
import SharedRules
import Store
import Text

/// Applies the commands that create, update and remove secrets and configs.
///
/// Running tasks depend on these objects, so a command never changes a value under them. An update adds a version
/// (`VersionRules`), which a rollout then brings to the tasks (`RolloutRules`), and a removal is refused while anything
/// uses the object. A secret's value arrives encrypted, as the *envelope* in `tx.sealed`; apply never sees it in plain.
enum SecretRules {
    static func create(_ command: CreateSecret, _ tx: inout Transaction) throws(Failure) -> Outcome {
        var spec = command.spec ?? SecretSpec()
        spec.labels.followStack(of: nil, tx.context)
        try checkSecretSpec(spec, tx.context)
        if spec.driver == nil { try checkEnvelope(envelope: tx.sealed) }
        guard tx.store.indexes.secrets.byName[spec.name.folded] == nil else {
            throw Failure(.conflict, "secret \(spec.name) already exists").because(.nameTaken)
        }
        guard command.id != .none, tx.store.secrets[command.id] == nil else { throw idTaken(command.id) }
        try checkRoom(tx.sealed.count, tx.store)
        try FootprintRules.checkFootprint(of: spec, replacing: nil, tx)
        try VersionRules.checkChange(command.change)
        var secret = Secret()
        secret.id = command.id
        secret.spec = spec
        try IdentityTokenRules.admit(&secret, after: nil, command.change, tx)
        try CertificateRules.admit(&secret, isNew: true, command.change, tx.store, tx.context)
        try NotificationRules.admitReceiver(&secret, isNew: true, tx)
        try DataKeyRules.checkSettings(of: secret, after: nil, command.change, tx.store)
        if spec.driver == nil {
            secret.versions = [VersionRules.makeVersion(1, .envelope(tx.sealed), command.change, tx.context)]
        }
        let mayRotate = secret.mayRotate || command.change?.rotate == true
        if mayRotate { try RotationRules.settleRotation(of: &secret, after: nil, command.change, tx) }
        DriverAuthorRules.noteAuthor(of: &secret, after: nil, tx)
        tx.put(secret, spec: true)
        NotificationRules.noticeReceiver(secret, &tx)
        if mayRotate { MemberRules.arrangeMembers(of: secret, after: nil, &tx) }
        if secret.hasPrograms, !tx.earlier.lacksBoundServices, !tx.context.awaitsValues {
            RotationRules.bindServices(of: secret.id, after: nil, &tx)
        }
        var outcome = tx.success(secret.id)
        outcome.version = secret.completed
        // The first credential is made like every later one.
        if !spec.hook.isEmpty {
            outcome.rolloutID = RolloutRules.beginRollout(to: [SourceVersion(secret.source, 1)], RolloutSpec(), &tx)
        }
        return outcome
    }

    /// Applies an update. The same command also carries the requests to retire or check credentials, and to try a
    /// registry login.
    static func updateSecret(_ command: UpdateSecret, _ tx: inout Transaction) throws(Failure) -> Outcome {
        if command.change?.retire == true, !tx.earlier.ignoresRetireRequests {
            return try HookRules.retireCredentials(of: command.id, &tx)
        }
        if !tx.earlier.ignoresCredentialRequests {
            if command.change?.retiresOld == true { return try HookRules.retireOldCredentials(of: command.id, &tx) }
            if command.change?.checks == true { return try RotationRules.askForCheck(of: command.id, &tx) }
        }
        if let outcome = try UntriedLoginRules.advanceTrial(command, &tx) { return outcome }
        let update = try changeSecret(command, &tx, isAlone: true)
        return RolloutRules.rollOut(update, command.change, tx.success(command.id), &tx)
    }

    /// Stores a secret's new spec and version; no task gets that version yet.
    ///
    /// - Parameter isAlone: whether the entry changes nothing else. A new version that needs no rollout is then completed here,
    ///   which spares a second write of the row.
    static func changeSecret(_ command: UpdateSecret, _ tx: inout Transaction, isAlone: Bool = false) throws(Failure)
        -> VersionUpdate
    {
        guard let before = tx.store.secrets.shared(command.id) else { throw notFound("secret", command.id) }
        var secret = before.value
        try checkRevision(command.expected, secret.meta?.specRevision ?? .zero, "secret", secret.name)
        if var spec = command.spec {
            spec.labels.followStack(of: secret.meta, tx.context)
            guard spec.name == secret.name else { throw Failure(.invalid, "only updates to Labels are allowed") }
            try checkSecretSpec(spec, tx.context)
            try FootprintRules.checkFootprint(of: spec, replacing: secret.spec, tx)
            secret.replaceSpec(by: spec)
        }
        try IdentityTokenRules.admit(&secret, after: before.value, command.change, tx)
        if secret.mayRotate || secret.authority?.issuer != nil {
            try CertificateRules.admit(&secret, isNew: false, command.change, tx.store, tx.context)
        }
        try NotificationRules.admitReceiver(&secret, isNew: false, tx)
        try DataKeyRules.checkSettings(of: secret, after: before.value, command.change, tx.store)
        if !tx.sealed.isEmpty {
            try checkEnvelope(envelope: tx.sealed)
        } else if command.spec == nil, command.change == nil {
            throw Failure(.invalid, "the request changes nothing in secret \(secret.name)")
        }
        // No run may have been recorded yet, as after an upgrade.
        if !tx.earlier.lacksWorkingSeeds, secret.workingSeedVersion == 0,
            !tx.store.indexes.secrets.bySeed.isEmpty,
            !tx.sealed.isEmpty, !tx.store.seededSecrets(of: secret).isEmpty
        {
            secret.workingSeedVersion = secret.completed
        }
        // The value that a stack has generated is the one that its server knows.
        if !tx.earlier.lacksWorkingSeeds, secret.workingSeedVersion == 0, secret.spec?.isGeneratedOnce == true {
            secret.workingSeedVersion = secret.completed
        }
        let content: VersionContent? = tx.sealed.isEmpty ? nil : .envelope(tx.sealed)
        var update = try VersionRules.chooseVersion(of: secret, content, command.change, tx)
        if isAlone, completesAtOnce(update, of: secret, command, tx) {
            let workingSeedVersion = secret.workingSeedVersion
            // The row is changed in place only if nobody else holds it.
            _ = consume secret
            _ = consume before
            tx.edit(secret: command.id, revising: .objectAndSpec) { secret, tx in
                secret.workingSeedVersion = workingSeedVersion
                VersionRules.store(update, in: &secret, command.change, tx)
                secret.dropUntriedLogin()
                RolloutRules.completeVersion(
                    update.target.version, in: &secret, command.change?.rollout ?? RolloutSpec(), tx)
            }
            RotationRules.noticeNewSeed(update.target.source, &tx)
            update.isAsked = false
            return update
        }
        try VersionRules.storeAndCheck(update, in: &secret, command.change, tx)
        if update.isAsked { secret.dropUntriedLogin() }
        try putChanged(&secret, after: before.value, by: command, &tx)
        NotificationRules.noticeReceiver(secret, &tx)
        return update
    }

    /// Whether a command only brings a new value that concerns no task, driver or hook, so that it needs no rollout.
    private static func completesAtOnce(
        _ update: VersionUpdate, of secret: Secret, _ command: UpdateSecret, _ tx: Transaction
    ) -> Bool {
        guard let added = update.added, VersionRules.needsNoCheck(adding: added, to: secret) else { return false }
        guard case .none = command.spec, let change = command.change, !change.rotate, change.rollout?.stage != true
        else { return false }
        guard change.rollout?.triesSeeds != true || tx.earlier.endsLoginsUnasked else { return false }
        guard !secret.versions.isEmpty, !secret.mayRotate else { return false }
        guard tx.earlier.lacksRecoveryKey || !secret.hasLeakedValue else { return false }
        let traits = tx.store.traits(of: secret)
        guard !traits.isReadWithoutLeader, !traits.hasTwoRounds else { return false }
        return !RolloutRules.isWatched(secret, to: added.number, tx.store)
    }

    /// Stores an updated secret, and adjusts what depends on its spec: its rotation, its set's members, the services
    /// that its programs connect to, and a rollout that waits for its hooks.
    private static func putChanged(
        _ secret: inout Secret, after before: Secret, by command: UpdateSecret, _ tx: inout Transaction
    ) throws(Failure) {
        try RotationRules.settleRotation(of: &secret, after: before, command.change, tx)
        let isAlone = !tx.earlier.lacksBoundServices && !tx.context.awaitsValues && command.spec != nil
        if isAlone { try MemberRules.checkUserName(of: secret, after: before, command.change, tx.store) }
        if command.spec != nil { DriverAuthorRules.noteAuthor(of: &secret, after: before, tx) }
        // Logs from before versions have entries that repeat a spec, and made a revision by that.
        if command.spec != nil || secret != before { tx.put(secret, spec: true) }
        MemberRules.arrangeMembers(of: secret, after: before, &tx)
        if isAlone { RotationRules.bindServices(of: secret.id, after: before, &tx) }
        if secret.hook != before.hook || secret.driverName != before.driverName {
            HookRules.noticeHookChange(of: secret.id, &tx)
        }
    }

    static func remove(_ command: RemoveSecret, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard let secret = tx.store.secrets[command.id] else { throw notFound("secret", command.id) }
        try CertificateRules.checkRemoval(of: secret, tx.store)
        try IssuerRules.checkRemoval(of: secret, tx.store)
        let set = try unusedSet(of: secret, tx)
        try DataKeyRules.checkRemoval(of: set, isForced: command.force, tx.store)
        for each in set { removeSecret(each, &tx) }
        StackRollbackRules.forgetDeployedChange(of: secret.source.idText, in: secret.meta, &tx)
        MemberRules.leaveSet(secret, &tx)
        return tx.success(secret.id)
    }

    /// A secret and the other members of its driver's set, which can only be removed together.
    ///
    /// - Throws: `conflict` if one of them is in use.
    static func unusedSet(of secret: Secret, _ tx: Transaction) throws(Failure) -> [Secret] {
        let set = tx.store.members(of: secret) + [secret]
        for each in set {
            try checkUnused(each, tx)
            if !tx.earlier.lacksDrivers { try RotationRules.checkIsNoSeed(each, tx.store) }
        }
        return set
    }

    private static func removeSecret(_ secret: Secret, _ tx: inout Transaction) {
        RolloutRules.leaveRollout(secret, &tx)
        tx.remove(secret)
        for exposure in tx.store.exposures(of: secret.id) { tx.removeSilently(exposure) }
        for use in tx.store.pastUses(of: secret.id) { tx.removeSilently(use) }
        tx.editCluster { cluster, at in cluster.keyState?.purge = at.index }
        markPreviousUnusable(naming: secret.source, &tx)
    }

    static func create(_ command: CreateConfig, _ tx: inout Transaction) throws(Failure) -> Outcome {
        var spec = command.spec ?? ConfigSpec()
        spec.labels.followStack(of: nil, tx.context)
        try checkConfigSpec(spec, tx.context)
        try VersionRules.checkChange(command.change)
        try checkConfigData(data: command.data)
        guard tx.store.indexes.configs.byName[spec.name.folded] == nil else {
            throw Failure(.conflict, "config \(spec.name) already exists").because(.nameTaken)
        }
        guard command.id != .none, tx.store.configs[command.id] == nil else { throw idTaken(command.id) }
        try checkRoom(command.data.count, tx.store)
        try FootprintRules.checkFootprint(of: spec, replacing: nil, tx)
        var config = Config()
        config.id = command.id
        config.spec = spec
        config.versions = [
            VersionRules.makeVersion(1, try .checked(command.data, for: spec), command.change, tx.context)
        ]
        tx.put(config, spec: true)
        return tx.success(config.id)
    }

    static func updateConfig(_ command: UpdateConfigData, _ tx: inout Transaction) throws(Failure) -> Outcome {
        let update = try changeConfig(command, &tx)
        return RolloutRules.rollOut(update, command.change, tx.success(command.id), &tx)
    }

    /// Stores a config's new spec and version; no task gets that version yet.
    static func changeConfig(_ command: UpdateConfigData, _ tx: inout Transaction) throws(Failure) -> VersionUpdate {
        guard var config = tx.store.configs[command.id] else { throw notFound("config", command.id) }
        let before = config
        try checkRevision(command.expected, config.meta?.specRevision ?? .zero, "config", config.name)
        if var spec = command.spec {
            spec.labels.followStack(of: config.meta, tx.context)
            guard spec.name == config.name else { throw Failure(.invalid, "only updates to Labels are allowed") }
            try checkConfigSpec(spec, tx.context)
            try FootprintRules.checkFootprint(of: spec, replacing: config.spec, tx)
            config.spec = spec
        }
        if !command.data.isEmpty { try checkConfigData(data: command.data) }
        let content = command.data.isEmpty ? nil : try VersionContent.checked(command.data, for: config.spec)
        let update = try VersionRules.updateVersions(&config, content, command.change, tx)
        if config != before { tx.put(config, spec: true) }
        return update
    }

    static func remove(_ command: RemoveConfig, _ tx: inout Transaction) throws(Failure) -> Outcome {
        guard let config = tx.store.configs[command.id] else { throw notFound("config", command.id) }
        try checkUnused(config, tx)
        RolloutRules.leaveRollout(config, &tx)
        tx.remove(config)
        StackRollbackRules.forgetDeployedChange(of: config.source.idText, in: config.meta, &tx)
        markPreviousUnusable(naming: config.source, &tx)
        return tx.success(config.id)
    }
}

// MARK: - Checks

extension SecretRules {
    private static func checkSecretSpec(_ spec: SecretSpec, _ at: ApplyContext) throws(Failure) {
        try Names.checkName(spec.name)
        try Names.checkLabels(labels: spec.labels)
        try TemplateRules.checkDriver(of: spec, at)
        try RotationSpecRules.checkSpec(spec, earlier: at.earlier)
        guard spec.keep <= StoreLimits.maxVersionsKept else {
            throw Failure(.invalid, "at most \(StoreLimits.maxVersionsKept) versions of a secret can be kept")
        }
        guard spec.hook.isEmpty || RotationSpecRules.isKey(spec.hook) else {
            throw Failure(
                .invalid, "invalid hook '\(spec.hook)'",
                why: "a hook is named by its folder in the managers' --hook-dir",
                try: "a name such as postgres, not a path")
        }
    }

    private static func checkConfigSpec(_ spec: ConfigSpec, _ at: ApplyContext) throws(Failure) {
        try Names.checkName(spec.name)
        try Names.checkLabels(labels: spec.labels)
        try TemplateRules.checkDriver(spec.templating, at)
        guard spec.keep <= StoreLimits.maxVersionsKept else {
            throw Failure(.invalid, "at most \(StoreLimits.maxVersionsKept) versions of a config can be kept")
        }
    }

    static func checkConfigData(data: Bytes) throws(Failure) {
        guard (1..<StoreLimits.configBytes).contains(data.count) else {
            throw Failure(.invalid, "config data must be larger than 0 and less than \(StoreLimits.configBytes) bytes")
        }
    }

    static func checkEnvelope(envelope: Bytes) throws(Failure) {
        guard (1...StoreLimits.envelopeBytes).contains(envelope.count) else {
            throw Failure(.invalid, "secret data must be larger than 0 and less than \(StoreLimits.secretBytes) bytes")
        }
    }

    /// Refuses content that would take the store past its size limit.
    static func checkRoom(_ bytes: Int, _ store: ReplicatedStore) throws(Failure) {
        guard store.weight + bytes <= StoreLimits.stateBytes else {
            throw Failure(
                .unavailable, "the cluster's state is full",
                why: "it has \(store.weight) bytes of at most \(StoreLimits.stateBytes)",
                try: "remove secrets and configs that nothing uses")
        }
    }

    static func idTaken<Kind>(_ id: ID<Kind>) -> Failure {
        Failure(.conflict, "ID \(id) is taken", try: "send the request again")
    }

    static func notFound<Kind>(_ kind: String, _ id: ID<Kind>) -> Failure {
        Failure(.notFound, "\(kind) \(id) not found").because(.noSuchObject)
    }

    /// Refuses a change if somebody else has changed the spec since the user read it. An `expected` of 0 skips the
    /// check.
    static func checkRevision(
        _ expected: Revision, _ revision: Revision, _ kind: String, _ name: String
    ) throws(Failure) {
        guard expected == .zero || expected == revision else {
            throw Failure(
                .conflict, "\(kind) \"\(name)\" was not changed",
                why: "it is at revision \(revision); you read revision \(expected)",
                try: "conclave \(kind) inspect \(name), then repeat your change"
            ).because(.staleRevision)
        }
    }

    /// Refuses to remove a secret or config that a service or a live task uses. If a task is being stopped, the error
    /// says how long that may take.
    static func checkUnused(_ object: some Versioned, _ tx: Transaction) throws(Failure) {
        let kind = object.source.kind
        let name = object.name
        let users = Set(
            tx.store.users(of: object.source) + FirstLevelRules.firstLevelUsers(of: object.source, tx).map(\.name)
        ).sorted()
            .map(Workload.init(storedName:))
        let tasks = tx.store.tasks(using: object.source)
        guard !users.isEmpty else { return }
        let (noun, names) = users.nounAndNames
        var failure = Failure(
            .conflict, "\(kind) '\(name)' is in use by the following \(noun): " + names.joined(separator: ", ")
        )
        .because(.inUse)
        if let grant = users.first(where: { $0.kind == .grant })?.name {
            failure.advice = "conclave grant update --\(kind)-rm \(name) \(grant), or conclave grant rm \(grant)"
        }
        if let last = tasks.filter({ $0.desired >= .shutdown }).max(by: { $0.graceEnd < $1.graceEnd }) {
            let task =
                "task \(last.name)" + (tx.store.services[last.serviceID] == nil ? ", whose service was removed," : "")
            let end = Moments.timestamp(Int64(clamping: last.graceEnd.rawValue))
            if tx.time <= last.graceEnd {
                failure.why = "\(task) is being stopped, and has until \(end) to end"
                failure.advice = "again after that time"
            } else {
                let node = tx.store.nodes[last.nodeID].map(tx.store.shownName) ?? last.nodeID.description
                failure.why = "\(task) had until \(end) to end, and node \(node) has not reported its end"
                failure.advice = "again in a moment; if that node is lost for good: conclave node rm \(node)"
            }
        }
        throw failure
    }

    /// Marks the services whose previous spec names the object just removed: a rollback to that spec would destroy the
    /// service.
    private static func markPreviousUnusable(naming source: Source, _ tx: inout Transaction) {
        let ids = tx.store.indexes.services.byPreviousSource.secondKeys(of: source, from: ServiceID.none)
        for var service in tx.store.services.values(of: ids) where !service.previousUnusable {
            service.previousUnusable = true
            tx.put(service)
        }
    }
}

extension StoredTask {
    /// When the task will be killed, if its last change was the request to stop; rounded up to a second.
    fileprivate var graceEnd: Timestamp {
        let seconds =
            (meta?.updated ?? .zero).rawValue / 1_000_000_000 + drainMilliseconds / 1000 + graceMilliseconds / 1000 + 1
        return Timestamp(seconds: min(seconds, .max / 1_000_000_000))
    }
}
