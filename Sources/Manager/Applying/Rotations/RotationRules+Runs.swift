import Bytes
import DriverContract
import Model
import SharedRules
import Store

// What follows when the leader has tried to make a secret's next value. That attempt is a *run*. A rotation stays
// *owed* until its value has reached the tasks, so a failure at any point leads to another run:
//
//     waiting ──time, or asked──▶ due ──new content──▶ rolling out ──────────completed───────▶ waiting
//        ▲                        │ ▲                      │
//        └──────same content──────┤ └──pause── failed ◀────┘ prepare failed
//                                 └──────────────▲
//
// One entry stores a run's versions and moves the schedule on, so no change of leader skips or doubles a rotation.

extension RotationRules {
    private static let longestRenewalPauseMilliseconds: UInt64 = 3_600_000

    /// Why the secret has no room for another version; `nil`: it has.
    package static func rotationObstacle(of secret: Secret, _ store: ReplicatedStore) -> String? {
        secret.versions.count < StoreLimits.rotatedVersions && store.rotationState.nextNumber(of: secret) != 0
            ? nil
            : "\(secret.versions.count) versions are pinned, or their credentials are not retired yet; see conclave status"
    }

    /// Applies a run's result: stores the new versions and begins their rollout, or counts a failure. `turn` names the
    /// entry that last recorded a run or changed the settings, so a result from before that entry is refused.
    static func recordRotation(_ result: RotationResult, _ tx: inout Transaction) throws(Failure) -> Outcome {
        if let head = tx.store.secrets[result.secretID], head.rotation?.turn == result.turn {
            HookRules.releaseEndedLeases(of: head, &tx)
        }
        guard var secret = tx.store.secrets[result.secretID], var status = secret.rotation, status.turn == result.turn
        else {
            throw Failure(.conflict, "the secret was changed while it was being rotated")
        }
        var outcome = tx.success(secret.id)
        status.turn = tx.index
        status.owed = min(secret.nextRotation ?? tx.time, tx.time)
        if status.asked == result.asked { status.asked = .zero }
        if !tx.earlier.ignoresRests {
            let seconds = min(result.restSeconds, RotationState.longestRestSeconds)
            status.restsUntil = seconds == 0 ? .zero : tx.time.adding(milliseconds: seconds * 1000)
        }
        status.stamp(tx.context)
        secret.rotation = status
        let made: [StoredVersion]
        do throws(Failure) { made = try makeVersions(result, of: secret, tx) } catch {
            if result.error.isEmpty {
                secret.rotation?.storeFault(Fault(text: error.message), earlier: tx.earlier)
            } else {
                secret.rotation?.storeFault(of: result, earlier: tx.earlier)
            }
            secret.countFailure(isRefusal: result.refused, tx.context)
            tx.put(secret)
            return outcome
        }
        noteWorkingSeeds(of: secret, begun: max(result.turn, result.asked), &tx)
        secret.rotation?.next = result.next
        secret.rotation?.storeRemark(
            result.warning.isEmpty ? nil : Fault(text: "", output: ProgramOutput(result.warning)), earlier: tx.earlier)
        guard let number = storeVersions(made, of: secret, result, &tx) else {
            if repeatsRefused(made, of: secret, tx.store) {
                postponeRotation(of: secret.id, &tx)
            } else {
                finishRotation(of: secret.id, &tx)
            }
            return outcome
        }
        let targets = ([secret] + tx.store.members(of: secret)).map { SourceVersion($0.source, number) }
        // A rollout that this one supersedes must not end the rotation.
        amendRotation(of: secret.id, &tx) { $0.rolloutID = .none }
        let rollout = RolloutRules.rollOut(targets, rolloutSpec(for: secret, result, tx), &tx).rollout
        amendRotation(of: secret.id, &tx) {
            $0.rolloutID = rollout
            $0.error = ""
        }
        if secret.traits.isPublished {
            IssuerRules.noticeNewKey(in: secret.id, afterLeak: status.request?.rollout?.leaked == true, &tx)
        }
        if rollout == .none { finishRotation(of: secret.id, &tx) } else { pauseRenewal(of: secret.id, &tx) }
        outcome.version = number
        outcome.rolloutID = rollout
        return outcome
    }

    /// After a restore, adds a remark to each rotated credential, which may have been retired since the backup. No
    /// rotation is begun: after a test restore, it would retire what the real cluster uses.
    static func warnOfRestoredCredentials(_ tx: inout Transaction) {
        for var secret in tx.store.secrets.map(\.value)
        where secret.rotation != nil && secret.hasCredential(secret.completed) && secret.traits.renewal != .beforeExpiry
        {
            let advice = "conclave secret rotate \(secret.name)"
            secret.rotation?.storeRemark(
                "\(RotationState.restoredRemark); run: \(advice)", earlier: tx.store.earlier)
            secret.lastCheck = nil
            tx.putSilently(secret)
        }
    }

    /// Ends the rotations whose rollout has ended.
    static func noticeEnd(of rollout: Rollout, _ tx: inout Transaction) {
        for step in rollout.steps where tx.store.secrets[step.secretID]?.rotation?.rolloutID == rollout.id {
            amendRotation(of: step.secretID, &tx) { $0.rolloutID = .none }
            switch rollout.state {
            case .completed: finishRotation(of: step.secretID, &tx)
            // A first version has nothing to roll back to, and stays in use.
            case .rolledBack where step.from == step.to && !tx.earlier.rollsBackFirstVersions:
                finishRotation(of: step.secretID, &tx)
            case .rolledBack:
                let remark = (rollout.fault ?? Fault()).prefixed("version \(step.to) was rolled back: ")
                amendRotation(of: step.secretID, &tx) { [earlier = tx.earlier] in
                    $0.storeRemark(remark, earlier: earlier)
                }
                postponeRotation(of: step.secretID, &tx)
            default: amendRotation(of: step.secretID, &tx) { $0.settleDebt() }
            }
        }
    }

    /// Puts off a rotation whose value the tasks have refused. It stays owed, and so becomes overdue. Trying again
    /// disturbs tasks, so that waits for the next regular time; a secret without such a time owes nothing.
    private static func postponeRotation(of id: SecretID, _ tx: inout Transaction) {
        pauseRenewal(of: id, &tx)
        let renewal = tx.store.secrets[id]?.renewalTime
        amendRotation(of: id, &tx) { status in
            let times = [status.next.unlessZero, renewal.map { max($0, status.retry) }]
            guard let retry = times.compactMap({ $0 }).min() else { return status.settleDebt() }
            status.failures = 1
            status.error = ""
            status.retry = retry
            if status.asked == .zero { status.request = nil }
        }
    }

    /// A rotation whose `prepare` has failed is tried again like one whose `obtain` has.
    static func noticeFailedPrepare(_ result: HookResult, in rollout: Rollout, _ tx: inout Transaction) {
        guard var secret = tx.store.secrets[result.secretID], secret.rotation?.rolloutID == rollout.id else { return }
        secret.rotation?.rolloutID = .none
        secret.rotation?.storeFault(of: result, after: "prepare failed ", earlier: tx.earlier)
        secret.countFailure(isRefusal: result.refused, tx.context)
        tx.putSilently(secret)
    }

    /// The settings for a new value's rollout: those of the request, or else the secret's own.
    private static func rolloutSpec(for secret: Secret, _ result: RotationResult, _ tx: Transaction) -> RolloutSpec {
        guard !secret.versions.isEmpty, secret.traits.renewal != .inPlace else { return RolloutSpec() }
        var spec = secret.rotation?.request?.rollout ?? secret.rotationSpec.rollout ?? RolloutSpec()
        spec.rollback = false
        // Only a request can tell of a leak; a schedule would repeat it for ever.
        spec.leaked = secret.rotation?.request?.rollout?.leaked == true
        let old = SourceVersion(secret.source, secret.completed)
        guard result.obtained?.sole == true || tx.store.rotationState.endOfValue(old, at: tx.time) != nil else {
            return spec
        }
        // The tasks' value does not work any more, so every batch would prolong an outage.
        var pace = spec.pace ?? UpdateConfig()
        pace.parallelism = 0
        spec.pace = pace
        spec.canary = 0
        return spec
    }

    /// Records a successful rotation. Another is owed at once if the value's seed or the authority has changed
    /// meanwhile.
    private static func finishRotation(of id: SecretID, _ tx: inout Transaction) {
        let isOutdated = tx.store.secrets[id].map({ hasOutdatedLease($0, tx.store) }) == true
        amendRotation(of: id, &tx) { [time = tx.time] status in
            status.settleDebt()
            status.last = time
            if isOutdated { status.owed = time }
        }
        pauseRenewal(of: id, &tx)
    }

    /// Delays the next run if the value is still due for renewal after this one. Otherwise the driver would run without
    /// a pause.
    private static func pauseRenewal(of id: SecretID, _ tx: inout Transaction) {
        guard let secret = tx.store.secrets[id] else { return }
        let pause = min(secret.twelfthOfLifeMilliseconds ?? 60_000, Self.longestRenewalPauseMilliseconds)
        let isDue = secret.renewalTime.map { $0 <= tx.time } == true
        amendRotation(of: id, &tx) { [at = tx.context] status in
            status.retry = isDue ? at.time.adding(milliseconds: pause) : .zero
            status.stamp(at)
        }
    }

    private static func amendRotation(of id: SecretID, _ tx: inout Transaction, _ edit: (inout RotationStatus) -> Void)
    {
        guard var secret = tx.store.secrets[id], var status = secret.rotation else { return }
        edit(&status)
        secret.rotation = status
        tx.putSilently(secret)
    }
}

extension Secret {
    private static let longestRetryMilliseconds: UInt64 = 600_000

    /// A pause that leaves four more runs in the last third of the completed version's life; at least two seconds.
    fileprivate var twelfthOfLifeMilliseconds: UInt64? {
        guard let version = self[version: completed], version.expires > version.created else { return nil }
        return max(2000, (version.expires.rawValue - version.created.rawValue) / 12_000_000)
    }

    /// Counts a failed run, and sets the time of the next. The pause doubles with each failure, up to a limit; a
    /// refused login has a fixed pause.
    fileprivate mutating func countFailure(isRefusal: Bool, _ at: ApplyContext) {
        guard var status = rotation else { return }
        status.failures = min(status.failures, .max - 1) + 1
        // From 30 s, an hour of failures has ten runs.
        let unit: UInt64 = !at.earlier.retriesStoresQuickly && driverTraits.readsStore ? 15_000 : 1000
        let longest = min(Self.longestRetryMilliseconds, twelfthOfLifeMilliseconds ?? .max)
        let pause = Backoff(from: unit, upTo: longest).doubled(times: Int(status.failures)).pause
        status.retry = at.time.adding(milliseconds: isRefusal ? RotationStatus.refusalMilliseconds : pause)
        status.stamp(at)
        rotation = status
    }
}
