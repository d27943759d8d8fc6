import Bytes
import Model

// How the store keeps secrets: their table, their indexes, and their form in a snapshot. The store never holds a plain
// value, only each version's encrypted *envelope*. A snapshot holds the envelopes apart from the secret's row.

extension Secret: StoredObject, StoredWithContents {
    static var savedAs: SavedKind { .secret }
    var rowKey: SecretID { id }
    var watchedAs: Change.Object { .secret(id) }

    static func rows(in store: borrowing ReplicatedStore) -> OrderedMap<SecretID, Secret> { store.secrets }

    static func replace(_ old: Secret?, with new: Secret?, at id: SecretID, in store: inout ReplicatedStore) {
        if let old, old.leavesServers(becoming: new) { store.recordPastServers(of: old) }
        store.weight += (new?.weight ?? 0) - (old?.weight ?? 0)
        store.indexes.replace(old, new)
        store.secrets[id] = new
    }

    /// Whether the secret's driver stops calling a service, or may stop sending it one of its values. That service
    /// still knows the values, so the store must record its past use before the row changes.
    fileprivate func leavesServers(becoming new: Secret?) -> Bool {
        guard !boundServices.isEmpty else { return false }
        return boundServices != new?.boundServices || rotationSpec != new?.rotationSpec
    }

    fileprivate var hasLoggedVersion: Bool { versions.indices.contains { !versions[$0].loggedBy.isEmpty } }
    fileprivate var hasExposedVersion: Bool { versions.indices.contains { versions[$0].exposed } }

    func auditDetail(in store: borrowing ReplicatedStore) -> String { newestVersionText }

    // MARK: Snapshots

    static var contentsSavedAs: SavedKind { .sealed }

    func save(to saved: inout SavedStore) throws(Failure) {
        var bare = self
        for index in versions.indices { bare.versions[index].sealed = Bytes() }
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
        guard loader.keepsContent else { return loader.store.takeIDAndName(of: self) }
        var secret = self
        for index in versions.indices { secret.versions[index].sealed = contents[index] }
        loader.insertRow(secret)
    }
}

// MARK: - Changes in place

/// What the store must remember of a secret while it is taken out of its table for an edit.
///
/// Changing a row that the table still holds would copy all its versions. So an edit calls `takeSecret`, changes the
/// only copy, and calls `returnSecret`, which needs these facts to update the indexes.
struct TakenSecret {
    fileprivate let name: String
    fileprivate let weight: Int
    fileprivate let known: KnownEpoch?
    /// The whole row, only if its driver calls services.
    fileprivate let withServers: Secret?
}

extension ReplicatedStore {
    private static let vacantSecret = Shared(Secret())

    /// Stores no more of a secret than a loader needs to refuse a second one with its ID or name.
    fileprivate mutating func takeIDAndName(of secret: Secret) {
        secrets.putStandIn(Self.vacantSecret, at: secret.id)
        indexes.secrets.byName[secret.name.folded] = secret.id
    }

    /// Takes a secret out of the table and the indexes, so that the caller is the only owner of its versions.
    mutating func takeSecret(_ id: SecretID) -> (Secret, TakenSecret)? {
        guard let secret = secrets[id] else { return nil }
        secrets.putStandIn(Self.vacantSecret, at: id)
        let known = indexes.secrets.knownEpoch(of: secret.versions)
        indexes.markSecret(secret, nil)
        indexes.secrets.countEpochs(of: secret.versions, -1, known: known)
        let withServers = secret.boundServices.isEmpty ? nil : secret
        return (secret, TakenSecret(name: secret.name, weight: secret.weight, known: known, withServers: withServers))
    }

    /// Puts a secret from `takeSecret` back into the table and the indexes.
    mutating func returnSecret(_ secret: Secret, after before: TakenSecret) {
        precondition(secret.name == before.name, "S2: an edit renamed secret \(before.name)")
        if let old = before.withServers, old.leavesServers(becoming: secret) {
            // The record reads the secret from its table.
            secrets[old.id] = old
            recordPastServers(of: old)
        }
        weight += secret.weight - before.weight
        indexes.markSecret(secret, Present())
        indexes.secrets.countEpochs(of: secret.versions, 1, known: before.known)
        secrets[secret.id] = secret
    }
}

// MARK: - Indexes

/// Says that one payload key wraps all of a secret's versions up to `lastNumber`, so that their envelopes need not be
/// decoded. An *epoch* is the number of a payload key.
private struct KnownEpoch {
    let epoch: UInt32
    let lastNumber: UInt64
}

/// Finds secrets by name, and finds the few that need attention, without a scan of all secrets at each tick.
package struct SecretIndexes: Sendable {
    package internal(set) var byName: [String: SecretID] = [:]
    /// The number of versions whose envelopes each payload key wraps.
    package internal(set) var payloadEpochs: [UInt32: Int] = [:]
    var withDueHooks = OrderedMap<SecretID, Present>()
    /// The secrets that have a rotation ahead, by its time (`nextRotationRun`).
    package internal(set) var byRotationRun = OrderedMap<CompositeKey<Timestamp, SecretID>, Present>()
    var withRotationTrouble = OrderedMap<SecretID, Present>()
    /// The secrets whose programs log in with another secret, their *seed*, by the folded name of each seed.
    package internal(set) var bySeed = OrderedMap<CompositeKey<String, SecretID>, Present>()
    /// By the name of each driver and hook.
    var byProgram: [String: OrderedMap<SecretID, Present>] = [:]
    /// By the folded name of each service that a driver or a hook connects to.
    var byBoundService: [String: Set<SecretID>] = [:]
    /// The secrets whose last check found something, or whose requested check has not run yet.
    var withCheck = OrderedMap<SecretID, Present>()
    /// The secrets with a schedule, and without a driver or hooks.
    package internal(set) var scheduledWithoutDriver = OrderedMap<SecretID, Present>()
    /// The secrets whose user name changes with the password.
    var withUserName = OrderedMap<SecretID, Present>()
    var withLoggedVersion = OrderedMap<SecretID, Present>()
    var withExposedVersion = OrderedMap<SecretID, Present>()
    /// The secrets whose newest value exists nowhere else, by the time when it was stored.
    var withSoleValue = OrderedMap<CompositeKey<Timestamp, SecretID>, Present>()

    /// One key wraps all envelopes of the store, except while that key is being rotated.
    fileprivate func knownEpoch(of stored: [StoredVersion]) -> KnownEpoch? {
        guard payloadEpochs.count == 1, let epoch = payloadEpochs.first?.key, let last = stored.lastNumber else {
            return nil
        }
        return KnownEpoch(epoch: epoch, lastNumber: last)
    }

    /// Adds versions to `payloadEpochs`, or with the sign -1 subtracts them. Neighbours of one epoch are counted together.
    fileprivate mutating func countEpochs(of versions: [StoredVersion], _ sign: Int, known: KnownEpoch?) {
        var runEpoch: UInt32 = 0
        var runCount = 0
        for index in versions.indices {
            let epoch =
                if let known, versions[index].number <= known.lastNumber { known.epoch } else {
                    ValueEnvelope.epoch(of: versions[index].sealed)
                }
            if epoch != runEpoch, runCount != 0 {
                payloadEpochs.addCount(runCount, of: runEpoch)
                runCount = 0
            }
            runEpoch = epoch
            runCount += sign
        }
        if runCount != 0 { payloadEpochs.addCount(runCount, of: runEpoch) }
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
        if let old { secrets.countEpochs(of: old.versions, -1, known: secrets.knownEpoch(of: old.versions)) }
        if let new { secrets.countEpochs(of: new.versions, 1, known: nil) }
    }

    /// Adds a secret to the indexes, or removes it from them if `mark` is `nil`.
    @inline(__always)
    fileprivate mutating func markSecret(_ secret: Secret, _ mark: Present?) {
        let sign = mark == nil ? -1 : 1
        footprint.countSpec(secret.spec, sign)
        markVersioned(secret, mark)
        if secret.mayRotate { secrets.markRotation(of: secret, mark) }
        if secret.hasPrograms { secrets.markPrograms(of: secret, mark) }
        if secret.hasLoggedVersion { secrets.withLoggedVersion[secret.id] = mark }
        if secret.hasExposedVersion { secrets.withExposedVersion[secret.id] = mark }
        if let time = secret.soleValueTime { secrets.withSoleValue[CompositeKey(time, secret.id)] = mark }
        if secret.hasDueHook { secrets.withDueHooks[secret.id] = mark }
    }
}
