import DriverContract
import Meanings
import Model
import Queries
import SharedRules
import Store

/// Works out the milestones of a secret's last rotation for `secret report`: when the value was replaced, when it was
/// verified, when the tasks opened it, and when the old one was retired.
///
/// The report serves as evidence, so it must not claim more than the cluster knows. A new version with the same value
/// is not a rotation, and a milestone without a record is shown as not known. Secrets that change together form a
/// *set*, whose *head* has the driver or the hook.
struct LastRotation {
    private let store: ReplicatedStore
    private let observed: Observations
    private let secret: Secret
    private let standing: Standing
    /// The oldest kept version with the completed one's value. A set's members all get a new version when one changes.
    let origin: StoredVersion?

    init(of secret: Secret, in store: ReplicatedStore, _ observed: Observations) {
        self.store = store
        self.observed = observed
        self.secret = secret
        standing = secret.standing ?? Standing()
        origin = secret[version: secret.completed].flatMap { present in
            secret.versions.first { version in
                if version.number == present.number { return true }
                return !version.rolledBack && version.hasSameContent(as: present)
            }
        }
    }

    /// Whether the secret still has its first value. That need not be version 1, since a new member of a set begins at
    /// the number of its head.
    var hasFirstValue: Bool {
        guard let origin else { return false }
        // The old versions of such a secret are erased, so their absence says nothing.
        if secret.traits.renewal == .inStages { return origin.number == 1 }
        let hasReplacedNothing = secret.standing?.previous == 0 && origin.number == secret.versions.first?.number
        return origin.number == 1 || hasReplacedNothing
    }

    /// When the value was first stored; zero: the versions that would tell are no longer kept.
    var since: Timestamp {
        guard let origin else { return .zero }
        let mayBeOlder = origin.number != secret.completed && origin.number == secret.versions.first?.number
        return mayBeOlder && !hasFirstValue ? .zero : origin.created
    }

    func describe(in row: inout ReportedSecret) {
        if origin == nil || hasFirstValue {
            row.rotated = .skipped
            row.verified = .skipped
            row.opened = .skipped
            row.retired = .skipped
        } else if origin?.number != secret.completed {
            // The recorded times are those of a later version, which changed nothing.
            row.rotated = .at(since)
            row.verified = .notKnown
            row.opened = .notKnown
            row.retired = .notKnown
        } else {
            row.rotated = .at(since)
            row.verified = verified
            row.opened = opened
            row.retired = retired
        }
    }

    private var verified: Milestone {
        if isPassedOver { return .pending }
        return standing.replaced == .zero ? .notKnown : standing.isVerified ? .at(standing.replaced) : .skipped
    }

    /// Whether a file or a session shows that a program works with an earlier login, whatever it was given or has opened.
    private var isPassedOver: Bool {
        store.head(of: secret).oldCredentials.contains { version in
            version.hook.map { !$0.sessionFrom.isEmpty || $0.savedIn.contains { !$0.path.isEmpty } } == true
        }
    }

    private var opened: Milestone {
        if isPassedOver { return .pending }
        if standing.opened != .zero { return .at(standing.opened) }
        if standing.replaced != .zero, standing.rolloutID == .none { return .skipped }
        switch store.versionReaders.lastOpen(of: secret.source, version: secret.completed, ledger: observed.ledger) {
        case .pending: return .pending
        case .noTask, .unknown: return .notKnown
        // A task that was created since says nothing about the one that it replaced.
        case .done(let time, let youngestTask): return youngestTask <= standing.replaced ? .at(time) : .notKnown
        }
    }

    /// Without a driver or a hook, the cluster never learns whether an old value still works.
    private var retired: Milestone {
        let head = store.head(of: secret)
        let completed = head[version: head.completed]
        let previous = head[version: head.standing?.previous ?? 0]
        if head.traits.renewal == .beforeExpiry {
            // No certificate is revoked.
            let end = previous?.expires ?? .zero
            return end > observed.time ? .pending : .at(end)
        }
        if head.traits.renewal == .inStages, head.versions.count > 1 { return .pending }
        if let completed, completed.obtained?.sole == true { return .at(completed.created) }
        let remains = head.versions.contains {
            let isReplaced = $0.number < head.completed || $0.number == previous?.number
            return isReplaced && $0.isUnretired
        }
        return remains ? .pending : .at(head.standing?.retired ?? .zero)
    }
}
