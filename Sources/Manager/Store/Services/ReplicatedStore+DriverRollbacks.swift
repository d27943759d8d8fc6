import Model
import Wire

// A driver's credentials are not rolled back with its stack, since the old ones may be retired. Its settings are: with a wrong
// seed or host, no later rotation could succeed.

extension ReplicatedStore {
    /// New settings may arrive in a step before the services, which may yet fail. So they are pending until `recordDeploy`
    /// adopts them.
    mutating func noteChangedSettings(among ids: [SecretID], of stack: String, after before: ReplicatedStore) {
        for id in ids {
            guard let old = before.secrets[id]?.driverSettings, let new = secrets[id]?.driverSettings, new != old else {
                continue
            }
            var change = DeployedChange()
            change.stack = stack
            change.settings = DeployedSettings {
                $0.secretID = id
                $0.before = old
                $0.after = new
                $0.isPending = true
            }
            putSilently(change)
        }
    }

    /// `nil`: the change is not pending, or its settings were taken back since.
    func adoptedSettingsChange(_ pending: DeployedChange) -> DeployedChange? {
        guard let settings = pending.settings, settings.isPending,
            secrets[settings.secretID]?.driverSettings == settings.after
        else { return nil }
        var change = pending
        change.settings?.isPending = false
        return change
    }

    /// Whether a change has given a driver settings with which it has only failed.
    func hasUnprovenSettings(_ change: DeployedChange) -> Bool {
        guard let settings = change.settings, !settings.isPending, let secret = secrets[settings.secretID] else {
            return false
        }
        return secret.driverSettings == settings.after && secret.rotation?.fault != nil && !secret.hasInputsOfValue
    }

    func areRestored(_ change: DeployedSettings) -> Bool {
        !change.isPending && secrets[change.secretID]?.driverSettings == change.before
    }

    /// The driver then runs with its earlier settings, as after any change of them.
    mutating func restoreSettings(_ restoring: UpdateSecret, times: [ResetTimes], _ at: ApplyContext) throws(Failure) {
        var update = restoring
        if let time = times.first(where: { $0.secretID == update.id }) {
            update.change = VersionChange { $0.nextRotation = time.next }
        } else if update.spec?.rotation?.hasTimetable == true {
            // The leader could not compute the earlier schedule, which would then never be due.
            update.spec?.rotation?.schedule = secrets[restoring.id]?.rotationSpec.schedule ?? ""
        }
        _ = try naming(piece: "secret \(update.spec?.name ?? "")") { () throws(Failure) in try changeSecret(update, at)
        }
    }
}

extension StackRollback {
    mutating func addSettings(_ change: DeployedSettings, _ store: ReplicatedStore) {
        guard !change.isPending, let secret = store.secrets[change.secretID], var spec = secret.spec,
            spec.driver != nil
        else { return }
        spec.driver = change.before?.driver
        spec.rotation = change.before?.rotation
        // A member that has joined the set since has a value, which must still be renewed.
        spec.rotation?.members = secret.rotationSpec.members
        guard spec != secret.spec else { return }
        let lostSeed = spec.rotation?.seedNames.first { store.secret(named: $0) == nil }
        let why: String? =
            if secret.driverSettings != change.after {
                "they were changed after the deploy"
            } else if let lostSeed {
                "its earlier seed \(lostSeed) is gone"
            } else if spec.driver?.name != secret.driverName, secret.versions.contains(where: \.isUnretired) {
                "only \(secret.driverName) can retire its credentials"
            } else {
                nil
            }
        if let why { return kept.append("secret \(secret.name) keeps its driver's settings, since \(why)") }
        settings.append(
            UpdateSecret {
                $0.id = secret.id
                $0.spec = spec
            })
    }
}

extension Secret {
    /// The part of the spec that a stack file gives a driver; `nil`: the secret has none.
    fileprivate var driverSettings: SecretSpec? {
        guard let driver = spec?.driver else { return nil }
        return SecretSpec {
            $0.driver = driver
            $0.rotation = rotationSpec
        }
    }
}
