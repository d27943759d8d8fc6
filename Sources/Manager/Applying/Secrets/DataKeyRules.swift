import Model
import SharedRules
import Store
import Wire

/// Keeps a data key from being replaced or lost by accident.
///
/// Any other secret can be replaced when in doubt. But data that was encrypted with one key is unreadable with the
/// next, and the cluster can't see that: every task may start well. So only a command with `force` changes a data key's
/// current version, removes it or removes its mark. These rules are in apply, since the mark may be set between the
/// leader's check of a command and its entry.
enum DataKeyRules {
    /// Refuses a command that asks for another version of a data key, or for the version that it is about to mark.
    ///
    /// - Parameter object: the command's own secret or config, with its new spec.
    static func checkVersions(
        _ update: VersionUpdate, of object: some Versioned, _ change: VersionChange?, _ store: ReplicatedStore
    ) throws(Failure) {
        guard update.isAsked, change?.force != true else { return }
        for target in [update.target] + update.along {
            guard let held = store.secrets.shared(target.secretID) else { continue }
            let isBeingMarked = target.source == object.source && store.traits(of: object).keepsValue
            guard target.version != store.currentVersion(of: held.value) else { continue }
            if store.traits(of: held.value).keepsValue { throw versionRefusal(held.value.name) }
            guard isBeingMarked else { continue }
            throw Failure(
                .conflict,
                "secret \(held.value.name) was not marked as a data key, since it would also get another value",
                why: unreadable,
                try: "to protect the stored value: conclave secret update --key data \(held.value.name)")
        }
    }

    /// Refuses settings that would end the protection, or let the cluster replace a data key later.
    ///
    /// - Parameter old: `nil`: the secret is new.
    static func checkSettings(of secret: Secret, after old: Secret?, _ change: VersionChange?, _ store: ReplicatedStore)
        throws(Failure)
    {
        let name = secret.name
        let isForced = change?.force == true
        let wasDataKey = old.map { store.traits(of: $0).keepsValue } == true
        guard store.traits(of: secret).keepsValue else {
            guard wasDataKey, !isForced else { return }
            throw Failure(
                .conflict, "secret \(name) stays a data key", why: "without the mark, its value could be replaced",
                try: "if it encrypts nothing: conclave secret update --key none --force \(name)")
        }
        // A driver may run, since `checkRun` refuses another value from it.
        if !secret.isObtained, secret.rotationSpec.isScheduled {
            throw Failure(
                .invalid, "secret \(name) can't be a data key and have a schedule", why: unreadable,
                try: "no schedule; to end one: conclave secret update --rotate-every never \(name)")
        }
        if !secret.isObtained, change?.rotate == true, !isForced { throw versionRefusal(name) }
        // Nobody has forced that version, and resuming its rollout needs no force.
        if !wasDataKey, !isForced, let rollout = store.activeRollout(of: secret), rollout.state.isForward,
            let step = rollout.steps[secret.source], step.from != step.to
        {
            throw Failure(
                .conflict, "secret \(name) can't become a data key yet",
                why: "the rollout of its version \(step.to) is \(rollout.state.word)",
                try: "let it complete; or, to keep version \(step.from): conclave secret rollout abort \(name)")
        }
    }

    /// Fails a rotation's run that brings another value for a data key. A driver's first value is taken.
    ///
    /// - Parameter made: the new version of each secret of `set`, whose first is the head.
    static func checkRun(making made: [StoredVersion], for set: [Secret], _ store: ReplicatedStore) throws(Failure) {
        guard let head = set.first, head.rotation?.request?.force != true else { return }
        for (secret, version) in zip(set, made) where store.traits(of: secret).keepsValue {
            guard let current = secret[version: store.currentVersion(of: secret)], !version.hasSameContent(as: current)
            else { continue }
            throw Failure(
                .conflict,
                "the new value was not taken, since \(secret.name) is a data key; "
                    + "once its data is re-encrypted: conclave secret rotate --force \(head.name)")
        }
    }

    /// Whether the rollback of some of a rollout's secrets and configs may take all the others back too. A data key
    /// that was not named has not been checked for `force`, so it goes on with a new rollout instead.
    static func mayReverse(_ rollout: Rollout, for named: [Source], _ store: ReplicatedStore) -> Bool {
        rollout.state == .staged || store.dataKeySteps(of: rollout).allSatisfy { named.contains($0.source) }
    }

    static func checkRemoval(of set: [Secret], isForced: Bool, _ store: ReplicatedStore) throws(Failure) {
        guard !isForced, let key = set.first(where: { store.traits(of: $0).keepsValue }) else { return }
        throw Failure(
            .conflict, "secret \(key.name) is a data key, and was not removed",
            why: "whatever it has encrypted, backups included, could never be read again",
            try: "if no such data is left: conclave secret rm --force \(key.name)")
    }

    /// A deploy replaces a secret's labels, and its `--force` is given for a whole stack, perhaps by every run of a
    /// pipeline. So it drops no key's mark, and forces nothing on a data key. A signing key's program could not start without
    /// the files that come with the mark.
    static func restrainDeploy(
        of spec: inout SecretSpec, _ change: inout VersionChange?, over held: Secret, _ store: ReplicatedStore
    ) {
        if store.earlier.lacksDataKeys { return }
        spec.labels.keepKeyMark(of: held)
        if store.traits(of: held).keepsValue || spec.marks().contains(where: \.traits.keepsValue) {
            change?.force = false
        }
    }

    private static let unreadable = "another value could not read the data that it has encrypted"

    private static func versionRefusal(_ name: String) -> Failure {
        Failure(
            .conflict, "secret \(name) is a data key, and keeps its value", why: unreadable,
            try: "re-encrypt the data with the application's own tool; conclave secret update, rollback and rotate "
                + "take --force for that, and no deploy changes the value")
    }
}
