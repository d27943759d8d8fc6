import Bytes
import Model

extension Secret: StoredObject, StoredWithContents {
    static var savedAs: SavedKind { .secret }
    var rowKey: SecretID { id }
    var watchedAs: Change.Object { .secret(id) }

    static func rows(in store: borrowing ReplicatedStore) -> OrderedMap<SecretID, Secret> { store.secrets }

    static func replace(_ old: Secret?, with new: Secret?, at id: SecretID, in store: inout ReplicatedStore) {
        if let old, !old.boundServices.isEmpty,
            old.boundServices != new?.boundServices || old.rotationSpec != new?.rotationSpec
        {
            store.recordPastServers(of: old)
        }
        store.weight += (new?.weight ?? 0) - (old?.weight ?? 0)
        store.indexes.replace(old, new)
        store.secrets[id] = new
    }

    func auditDetail(in store: borrowing ReplicatedStore) -> String { newestVersionText }

    // MARK: Snapshots

    static var contentsSavedAs: SavedKind { .sealed }

    func save(to saved: inout SavedStore) throws(Failure) {
        var bare = self
        for place in versions.indices { bare.versions[place].sealed = Bytes() }
        try saved.addRow(bare)
        saved.sealed = versions.map(\.sealed)[...]
    }

    static func load(_ body: Bytes, into loader: inout StoreLoader) throws(StoreError) {
        let secret = try loader.decodeNewRow(Secret.self, body)
        guard secret.isObtained, secret.versions.isEmpty else { return try loader.awaitContents(of: secret) }
        try secret.finishLoading(contents: [], into: &loader)
    }

    func finishLoading(contents: [Bytes], into loader: inout StoreLoader) throws(StoreError) {
        try StoreLoader.checkName(name, isNotIn: loader.store.indexes.secrets.byName)
        var secret = self
        for place in versions.indices { secret.versions[place].sealed = contents[place] }
        loader.insertSecret(secret)
    }
}

// MARK: - Indexes

struct SecretIndexes: Sendable {
    var byName: [String: SecretID] = [:]
    /// The number of versions whose envelopes each payload key wraps.
    var payloadEpochs: [UInt32: Int] = [:]
    var withDueHooks = OrderedMap<SecretID, Present>()
    /// By `nextRotationRun`.
    var byRotationRun = OrderedMap<CompositeKey<Timestamp, SecretID>, Present>()
    var withRotationTrouble = OrderedMap<SecretID, Present>()
    /// By the folded name of each seed.
    var bySeed = OrderedMap<CompositeKey<String, SecretID>, Present>()
    /// By the name of each driver and hook.
    var byProgram: [String: OrderedMap<SecretID, Present>] = [:]
    /// By the folded name of each service that a driver or a hook connects to.
    var byBoundService: [String: Set<SecretID>] = [:]
    /// The secrets whose last check found something, or whose requested check has not run yet.
    var withCheck = OrderedMap<SecretID, Present>()
    /// The secrets with a schedule, and without a driver or hooks.
    var scheduledWithoutDriver = OrderedMap<SecretID, Present>()
    /// The secrets whose user name changes with the password.
    var withUserName = OrderedMap<SecretID, Present>()
    var withLoggedVersion = OrderedMap<SecretID, Present>()

    /// Most updates replace a version with one of the same epoch, and change no count.
    fileprivate mutating func countEpochs(of new: [StoredVersion], replacing old: [StoredVersion]) {
        var run: (epoch: UInt32, count: Int) = (0, 0)
        func count(_ versions: [StoredVersion], _ sign: Int) {
            for place in versions.indices {
                let epoch = ValueEnvelope.epoch(of: versions[place].sealed)
                if epoch != run.epoch, run.count != 0 { payloadEpochs.addCount(run.count, of: run.epoch) }
                run = (epoch, epoch == run.epoch ? run.count + sign : sign)
            }
        }
        count(old, -1)
        count(new, 1)
        if run.count != 0 { payloadEpochs.addCount(run.count, of: run.epoch) }
    }

    fileprivate mutating func markPrograms(of secret: Secret, _ mark: Present?) {
        let program = secret.programName
        byProgram[program, default: OrderedMap()][secret.id] = mark
        if byProgram[program]?.isEmpty == true { byProgram[program] = nil }
        for name in secret.boundServices.map(\.service.folded) {
            var ids = byBoundService.removeValue(forKey: name) ?? []
            if mark == nil { ids.remove(secret.id) } else { ids.insert(secret.id) }
            if !ids.isEmpty { byBoundService[name] = ids }
        }
        if secret.lastCheck != nil { withCheck[secret.id] = mark }
        if secret.changingUserName != nil { withUserName[secret.id] = mark }
    }

    fileprivate mutating func markRotation(of secret: Secret, _ mark: Present?) {
        for name in secret.spec?.rotation?.seedNames ?? [] { bySeed[CompositeKey(name.folded, secret.id)] = mark }
        if secret.updatesNoServer, secret.rotationSpec.isScheduled { scheduledWithoutDriver[secret.id] = mark }
        guard let status = secret.rotation else { return }
        if let time = secret.nextRotationRun { byRotationRun[CompositeKey(time, secret.id)] = mark }
        if !status.error.isEmpty || !status.warning.isEmpty || status.retry != .zero {
            withRotationTrouble[secret.id] = mark
        }
    }
}

extension Indexes {
    fileprivate mutating func replace(_ old: Secret?, _ new: Secret?) {
        if old?.name != new?.name {
            if let old { secrets.byName[old.name.folded] = nil }
            if let new { secrets.byName[new.name.folded] = new.id }
        }
        if let old { markSecret(old, nil) }
        if let new { markSecret(new, Present()) }
        secrets.countEpochs(of: new?.versions ?? [], replacing: old?.versions ?? [])
    }

    @inline(__always)
    private mutating func markSecret(_ secret: Secret, _ mark: Present?) {
        let sign = mark == nil ? -1 : 1
        footprint.countSpec(secret.spec, sign)
        markVersioned(secret, mark)
        if secret.mayRotate { secrets.markRotation(of: secret, mark) }
        if secret.hasPrograms { secrets.markPrograms(of: secret, mark) }
        if secret.hasLoggedVersion { secrets.withLoggedVersion[secret.id] = mark }
        if secret.hasDueHook { secrets.withDueHooks[secret.id] = mark }
    }
}
