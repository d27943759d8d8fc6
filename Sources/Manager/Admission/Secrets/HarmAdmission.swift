import Applying
import Bytes
import Model
import SharedRules
import Store
import Wire

/// Refuses two harmful updates that a rollout would not catch, since tasks would accept them: returning to a value that
/// a compromised node has held, and replacing a valid certificate in use with an expired one. `--force` allows both.
///
/// The leader checks this before it proposes a command. Apply does not: old logs hold commands that it would refuse.
package enum HarmAdmission {
    /// Checks the version that a command adds or rolls back to, unless the command is forced.
    package static func checkHarmless(_ command: Command, sealed: Bytes, at time: Timestamp, _ store: ReplicatedStore)
        throws(Failure)
    {
        let at = ApplyContext(index: store.index, time: time, level: store.level)
        let envelope: VersionContent? = sealed.isEmpty ? nil : .envelope(sealed)
        switch command {
        case .updateSecret(let update):
            try checkHarmless(store.secrets.shared(update.id)?.value, envelope, update.change, at, store)
        case .updateConfig(let update):
            try checkHarmless(
                store.configs[update.id], update.data.isEmpty ? nil : .data(update.data), update.change, at, store)
        case .stagePiece(let stage):
            switch stage.piece {
            case .secret(let piece): try checkHarmless(store.secrets[piece.id], envelope, piece.change, at, store)
            case .config(let piece):
                try checkHarmless(
                    store.config(named: piece.spec?.name ?? ""), .data(piece.data), piece.change, at, store)
            case .service, .network, nil: break
            }
        default: break
        }
    }

    private static func checkHarmless(
        _ object: (some Versioned)?, _ content: VersionContent?, _ change: VersionChange?, _ at: ApplyContext,
        _ store: ReplicatedStore
    ) throws(Failure) {
        guard let object, change?.force != true else { return }
        let leakedDigests = (object as? Secret)?.leakedDigests ?? []
        if let change, change.rollback {
            let first = SourceVersion(object.source, try RolloutRules.rollbackTarget(of: object, change.version, store))
            for target in [first] + (try RolloutRules.rollbackTargets(change.along, beside: object.source, store)) {
                guard let member = store.versioned(target.source), let version = member[version: target.version] else {
                    continue
                }
                try Self.checkUnexposed(version, of: member)
                try checkCertificate(version, of: member, at, store)
            }
        } else if let content, object.versions.areAnyExposedOrExpiring || !leakedDigests.isEmpty {
            let version = VersionRules.makeVersion(0, content, nil, at)
            let same = object.versions.filter { version.hasSameContent(as: $0) }
            guard !same.contains(where: { $0.number == object.completed }) else { return }
            for known in same { try Self.checkUnexposed(known, of: object) }
            if let digest = try? ValueEnvelope.decode(version.sealed).digest, leakedDigests.contains(digest) {
                throw exposure("secret \(object.name) has had this value before, and it is exposed")
            }
            try checkCertificate(version, of: object, at, store)
        }
    }

    private static func checkUnexposed(_ version: StoredVersion, of object: some Versioned) throws(Failure) {
        if version.exposed { throw exposure("version \(version.number) of secret \(object.name) is exposed") }
    }

    private static func exposure(_ message: String) -> Failure {
        Failure(
            .conflict, message,
            why: "a node that was reported as compromised held it, or it was replaced as leaked",
            try: "a new value; or, to use this one anyway, --force")
    }

    /// Refuses an expired certificate if the present one is valid and an active task would get the new one.
    private static func checkCertificate(
        _ new: StoredVersion, of object: some Versioned, _ at: ApplyContext, _ store: ReplicatedStore
    )
        throws(Failure)
    {
        let end = Self.certificateEnd(of: new, at)
        guard end != .zero, end <= at.time, let old = object[version: object.completed],
            Self.certificateEnd(of: old, at) > at.time,
            let task = store.tasks(using: object.source).first(where: {
                $0.isActive && $0.spec.follows([object.source])
            })
        else { return }
        throw Failure(
            .conflict, "the new certificate of \(object.source.kind) \(object.name) expired on \(end.wholeSecondsText)",
            why: "it would replace a valid one under the tasks of \(task.workload)",
            try: "a valid certificate; or, to use this one anyway, --force")
    }

    /// The expiry of the certificates in the content, regardless of the user's `expires`.
    private static func certificateEnd(of version: StoredVersion, _ at: ApplyContext) -> Timestamp {
        VersionRules.makeVersion(0, version.sealed.isEmpty ? .data(version.data) : .envelope(version.sealed), nil, at)
            .expires
    }
}

extension [StoredVersion] {
    fileprivate var areAnyExposedOrExpiring: Bool { indices.contains { self[$0].exposed || self[$0].expires != .zero } }
}
