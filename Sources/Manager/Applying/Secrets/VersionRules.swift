import Bytes
import Certificates
import Model
import SharedRules
import Store
import Wire

/// Decides when a secret or config gets a new version, and which old versions it keeps.
///
/// Deploys send the same content again and again, and that must not disturb tasks, so known content makes no new
/// version. Old versions allow rollbacks but take room, so only the newest few are kept, and those that something still
/// needs.
package enum VersionRules {
    /// Records in `task.frozen` the versions that a task keeps until it is replaced, instead of getting new ones in
    /// place.
    ///
    /// Those are the files whose change restarts the task, and all that change in one rollout with them, since a set
    /// changes as a whole. A migration keeps all its versions, and so its credentials stay valid until it ends.
    ///
    /// - Parameter set: sources whose rollout is about to begin.
    static func freezeVersions(of task: inout StoredTask, along set: Set<Source> = [], _ store: ReplicatedStore) {
        let followed = store.templateUse.reactingFiles(of: task.spec).filter { $0.pin == 0 }
        func restartsTask(_ file: SourceReference) -> Bool {
            file.reaction?.restart == true && !RotationRules.isUpdatedByDriver(task, of: file.source, store)
        }
        // A job's task keeps the files that it began with, but may outlive a token.
        func isToken(_ file: SourceReference) -> Bool { store.traits(of: file.source).renewal == .inPlace }
        var fixed = Set(followed.filter { task.isStep ? !isToken($0) : restartsTask($0) }.map(\.source))
        for source in fixed {
            if set.contains(source) { fixed.formUnion(set) }
            fixed.formUnion(store.versioned(source).flatMap { store.activeRollout(of: $0) }?.steps.map(\.source) ?? [])
        }
        for source in followed.map(\.source) where fixed.contains(source) && task.frozen[source] == nil {
            task.frozen[source] = store.versionChoice.dueVersion(of: source, for: task)?.frozen
        }
    }
}

// MARK: - Making versions

/// The content of a new version.
package enum VersionContent {
    case envelope(Bytes)
    case data(Bytes, template: TemplateNames? = nil)

    /// A config's data as the content of a version. If the spec makes it a template, it must be a valid one.
    static func checked(_ data: Bytes, for spec: ConfigSpec?) throws(Failure) -> VersionContent {
        .data(data, template: spec?.templating == nil ? nil : try TemplateRules.names(in: data, of: "the config"))
    }
}

/// The version that a command asks for.
struct VersionUpdate {
    var target: SourceVersion
    /// Whether the target still has to be rolled out; `false` if the command only changes settings.
    var isAsked: Bool
    /// The other versions that a rollback asks for.
    var along: [SourceVersion] = []
    /// The target, if it is a new version.
    var added: StoredVersion?
}

extension VersionRules {
    package static func makeVersion(
        _ number: UInt64, _ content: VersionContent, _ change: VersionChange?, _ at: ApplyContext
    )
        -> StoredVersion
    {
        makeVersionAndDigest(number, content, change, at).version
    }

    /// Also returns the digest in the value's envelope, so that the envelope is decoded only once.
    private static func makeVersionAndDigest(
        _ number: UInt64, _ content: VersionContent, _ change: VersionChange?, _ at: ApplyContext
    ) -> (version: StoredVersion, digest: Bytes?) {
        var digest: Bytes?
        var version = StoredVersion {
            $0.number = number
            $0.created = at.time
            $0.actor = at.actor
        }
        switch content {
        case .envelope(let sealed):
            version.sealed = sealed.copied()
            let envelope = try? ValueEnvelope.decode(version.sealed)
            version.expires = envelope?.certificateEnd ?? .zero
            if !at.earlier.lacksCertificateWarnings {
                version.certificateWarning = envelope?.certificateWarning ?? .zero
            }
            version.publicKey = envelope?.publicKey.copied() ?? Bytes()
            version.template = envelope?.template
            digest = envelope?.digest
        case .data(let data, let template):
            version.template = template
            version.data = data.copied()
            let end =
                at.earlier.usesFirstCertificateReader
                ? CertificateEnd.findFirst(in: data) : CertificateEnd.find(in: data)
            version.expires = Timestamp(rawValue: UInt64(clamping: end ?? 0))
            if !at.earlier.lacksCertificateWarnings, end != nil {
                version.certificateWarning = Timestamp(
                    rawValue: UInt64(clamping: CertificateEnd.findWarning(in: data) ?? 0))
            }
        }
        version.recipe = change?.recipe ?? ""
        version.annotate(change)
        if change?.isFromFile == true, !at.earlier.lacksFileOrigins { version.isFromFile = true }
        return (version, digest)
    }

    /// Adds a version unless its content is there already, or finds the one to roll back to. Then it drops the versions
    /// that are no longer needed.
    static func updateVersions(
        _ object: inout some Versioned, _ content: VersionContent?, _ change: VersionChange?, _ tx: Transaction
    ) throws(Failure) -> VersionUpdate {
        let update = try chooseVersion(of: object, content, change, tx)
        try storeAndCheck(update, in: &object, change, tx)
        return update
    }

    /// Decides which version a command asks for, and makes it if it is new. Changes nothing yet.
    static func chooseVersion(
        of object: some Versioned, _ content: VersionContent?, _ change: VersionChange?, _ tx: Transaction
    ) throws(Failure) -> VersionUpdate {
        try checkChange(change)
        var update = VersionUpdate(
            target: SourceVersion(object.source, tx.store.currentVersion(of: object)),
            isAsked: content != nil || change?.rollback == true)
        if let change, change.rollback {
            update.target.version = try RolloutRules.rollbackTarget(of: object, change.version, tx.store)
            var along: [SourceVersion] = []
            if !tx.earlier.lacksSetRollbacks {
                along = try RolloutRules.rollbackTargets(change.along, beside: object.source, tx.store)
            }
            update.along = Array(try RotationRules.completingSets([update.target] + along, tx).dropFirst())
        } else if let content {
            (update.target.version, update.added) = try version(with: content, of: object, change, tx)
            try SigningKeyRules.checkFresh(update.added, of: object, change, tx.store)
        }
        try DataKeyRules.checkVersions(update, of: object, change, tx.store)
        return update
    }

    /// Writes the chosen version into its object, and drops the versions that are no longer needed.
    static func store(
        _ update: VersionUpdate, in object: inout some Versioned, _ change: VersionChange?, _ tx: Transaction
    ) {
        if let added = update.added {
            if change != nil || object.standing != nil {
                var standing = object.standing ?? Standing()
                standing.completed = object.completed
                object.standing = standing
            }
            object.versions.reserveCapacity(object.versions.count + 1)
            object.versions.append(added)
        }
        let number = update.target.version
        if let index = object.versions.index(ofVersion: number) { object.versions[index].annotate(change) }
        let source = object.source
        let previous = FirstLevelRules.firstLevelUsers(of: source, tx).flatMap { ($0.previousSpec?.task).references }
        pruneVersions(&object, sparing: number, and: previous.filter { $0.source == source }.map(\.pin), tx.store)
    }

    /// Whether `storeAndCheck` would accept this new version whatever else is stored.
    static func needsNoCheck(adding version: StoredVersion, to object: some Versioned) -> Bool {
        version.template == nil && object.versions.count < StoreLimits.maxVersionsPinned
    }

    /// Like `store`, but refuses a template that its services can't fill in, and one version too many.
    static func storeAndCheck(
        _ update: VersionUpdate, in object: inout some Versioned, _ change: VersionChange?, _ tx: Transaction
    ) throws(Failure) {
        store(update, in: &object, change, tx)
        let number = update.target.version
        if let template = object[version: number]?.template, !tx.context.defersCrossChecks, update.along.isEmpty,
            ![object.completed, tx.store.currentVersion(of: object)].contains(number)
        {
            try TemplateReferenceRules.checkFollowingServices(of: object.source, taking: template, tx.store)
        }
        guard tx.context.footprintBytes == nil || object.versions.count <= StoreLimits.maxVersionsPinned else {
            throw Failure(
                .conflict,
                "\(object.source.kind) \(object.name) can't have more than \(StoreLimits.maxVersionsPinned) versions",
                why: "services are pinned to its old versions, or their credentials are not retired yet",
                try: "conclave \(object.source.kind) history \(object.name)")
        }
    }

    /// The number of the version with this content, and that version if it is new.
    private static func version(
        with content: VersionContent, of object: some Versioned, _ change: VersionChange?, _ tx: Transaction
    ) throws(Failure) -> (number: UInt64, added: StoredVersion?) {
        let (number, isOver) = (object.versions.lastNumber ?? 0).addingReportingOverflow(1)
        let (version, digest) = makeVersionAndDigest(number, content, change, tx.context)
        if change != nil {
            let same = repeatableVersions(of: object, tx.store).last {
                $0.template == version.template && version.hasSameContent(as: $0, ownDigest: digest)
            }
            if let same { return (same.number, nil) }
        }
        try SecretRules.checkRoom(version.sealed.count + version.data.count, tx.store)
        guard !isOver else {
            let kind = object.source.kind
            throw Failure(.conflict, "\(kind) \(object.name) has used up its version numbers", try: "a new \(kind)")
        }
        return (number, version)
    }

    /// The versions whose content, given again, makes no new version: the completed one, the one being rolled out, and
    /// the newest.
    ///
    /// With hooks it is all of them: retiring one of two equal versions would remove the other's credential.
    @specialized(where Object == Secret)
    package static func repeatableVersions<Object: Versioned>(of object: Object, _ store: ReplicatedStore)
        -> [StoredVersion]
    {
        let versions = object.versions
        guard object.hook.isEmpty else { return versions }
        let completed = object.completed
        let current = store.currentVersion(of: object)
        var found: [StoredVersion] = []
        for index in versions.indices {
            let number = versions[index].number
            if number == completed || number == current || index == versions.count - 1 { found.append(versions[index]) }
        }
        return found
    }

    /// Drops old versions. It keeps the newest `keep`, every version that is in use or whose credential may exist, and
    /// those in `spared` and `pins`.
    static func pruneVersions(
        _ object: inout some Versioned, sparing spared: UInt64 = 0, and pins: [UInt64] = [], _ store: ReplicatedStore
    ) {
        let keep = object.keep == 0 ? StoreLimits.versionsKept : Int(object.keep)
        // A backup of the data may need any earlier version of its key.
        guard object.versions.count > keep, !store.traits(of: object).keepsValue else { return }
        var needed = store.pinnedVersions(of: object.source)
        needed.formUnion(pins)
        needed.insert(object.standing?.formerKey ?? 0)
        if let secret = object as? Secret {
            needed.insert(secret.workingSeedVersion)
            // After a token's lifetime was shortened, an old version is the one that works longest.
            if secret.traits.renewal == .inPlace {
                needed.insert(secret.versions.max { $0.expires < $1.expires }?.number ?? 0)
            }
        }
        if let step = store.activeRollout(object.standing)?.steps[object.source] {
            needed.formUnion([step.to] + step.deployed.map(\.version))
        }
        let completed = object.completed
        let previous = object.standing.flatMap { keep > 1 || $0.overlapEnd != .zero ? $0.previous : nil }
        for index in (0..<object.versions.count - keep).reversed() {
            let number = object.versions[index].number
            if number == spared || number == completed || number == previous || needed.contains(number) { continue }
            let credential = object.versions[index].credential
            guard credential == .unspecified || credential == .retired else { continue }
            if object.versions[index].exposed, !store.earlier.forgetsLeakedValues {
                guard rememberLeak(at: index, of: &object) else { continue }
            }
            object.versions.remove(at: index)
        }
    }

    /// Keeps the digest of an exposed version that is about to be pruned, so that its value stays refused.
    ///
    /// - Returns: `false` if the version must stay, since its digest would not outlast a rotation of the payload key.
    private static func rememberLeak<Object: Versioned>(at index: Int, of object: inout Object) -> Bool {
        guard var secret = object as? Secret else { return true }
        guard let envelope = try? ValueEnvelope.decode(secret.versions[index].sealed), envelope.hasLastingDigest else {
            return secret.versions.count > StoreLimits.maxVersionsPinned / 2
        }
        let digests = secret.leakedDigests.filter { $0 != envelope.digest } + [envelope.digest.copied()]
        secret.leakedDigests = digests.suffix(mostLeakedDigests)
        object = secret as? Object ?? object
        return true
    }

    private static let mostLeakedDigests = 64

    static func checkChange(_ change: VersionChange?) throws(Failure) {
        guard let change else { return }
        guard change.note.utf8.count <= StoreLimits.noteBytes else {
            throw Failure(.invalid, "a note can have at most \(StoreLimits.noteBytes) bytes")
        }
        if !change.recipe.isEmpty { _ = try Recipe(change.recipe) }
    }
}

extension StoredVersion {
    fileprivate mutating func annotate(_ change: VersionChange?) {
        guard let change else { return }
        if !change.note.isEmpty { note = change.note }
        if change.expires != .zero { overrideEnd(change.expires) }
    }

    /// Sets an expiry that a user or a driver gives. If it differs from the current one, the certificates' warning time
    /// no longer applies.
    mutating func overrideEnd(_ end: Timestamp) {
        if end != expires { certificateWarning = .zero }
        expires = end
    }
}
