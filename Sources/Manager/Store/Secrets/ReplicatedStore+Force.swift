import Bytes
import Model

// MARK: - Changes that need --force

// The leader checks these before it proposes a command. Apply does not: logs hold commands that they would refuse.

extension ReplicatedStore {
    /// Refuses a harmful version that tasks would accept (an exposed value, an expired certificate), unless the command
    /// is forced.
    package func checkHarmless(_ command: Command, sealed: Bytes, at time: Timestamp) throws(Failure) {
        let at = ApplyContext(index: index, time: time, sealed: sealed, level: level)
        let envelope: VersionContent? = sealed.isEmpty ? nil : .envelope(sealed)
        switch command {
        case .updateSecret(let update): try checkHarmless(secrets.shared(update.id)?.value, envelope, update.change, at)
        case .updateConfig(let update):
            try checkHarmless(configs[update.id], update.data.isEmpty ? nil : .data(update.data), update.change, at)
        case .stagePiece(let stage):
            switch stage.piece {
            case .secret(let piece): try checkHarmless(secrets[piece.id], envelope, piece.change, at)
            case .config(let piece):
                try checkHarmless(config(named: piece.spec?.name ?? ""), .data(piece.data), piece.change, at)
            case .service, .network, nil: break
            }
        default: break
        }
    }

    private func checkHarmless(
        _ object: (some Versioned)?, _ content: VersionContent?, _ change: VersionChange?, _ at: ApplyContext
    ) throws(Failure) {
        guard let object, change?.force != true else { return }
        if let change, change.rollback {
            let first = SourceVersion(object.source, try rolloutRules.rollbackTarget(of: object, change.version))
            for target in [first] + (try rolloutRules.rollbackTargets(change.along, beside: object.source)) {
                guard let member = versioned(target.source), let version = member[version: target.version] else {
                    continue
                }
                try Self.checkUnexposed(version, of: member)
                try checkCertificate(version, of: member, at)
            }
        } else if let content, object.versions.areAnyExposedOrExpiring {
            let version = Self.makeVersion(0, content, nil, at)
            let same = object.versions.filter(version.hasSameContent)
            guard !same.contains(where: { $0.number == object.completed }) else { return }
            for known in same { try Self.checkUnexposed(known, of: object) }
            try checkCertificate(version, of: object, at)
        }
    }

    private static func checkUnexposed(_ version: StoredVersion, of object: some Versioned) throws(Failure) {
        guard version.exposed else { return }
        throw Failure(
            .conflict, "version \(version.number) of secret \(object.name) is exposed",
            why: "a node that was reported as compromised held it",
            try: "a new value; or, to use this one anyway, --force")
    }

    private func checkCertificate(_ new: StoredVersion, of object: some Versioned, _ at: ApplyContext)
        throws(Failure)
    {
        let end = Self.certificateEnd(of: new, at)
        guard end != .zero, end <= at.time, let old = object[version: object.completed],
            Self.certificateEnd(of: old, at) > at.time,
            let task = tasks(using: object.source).first(where: {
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
        makeVersion(0, version.sealed.isEmpty ? .data(version.data) : .envelope(version.sealed), nil, at).expires
    }
}

extension [StoredVersion] {
    fileprivate var areAnyExposedOrExpiring: Bool { indices.contains { self[$0].exposed || self[$0].expires != .zero } }
}
