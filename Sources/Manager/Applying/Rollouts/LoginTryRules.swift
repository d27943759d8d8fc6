import Model
import SharedRules
import Store
import Wire

/// Keeps a rollout from sending tasks to a login that its server does not accept, in either direction.
///
/// A login that was prepared may be gone by now, as after the restore of a database. So apply marks a *try* as due, the
/// leader runs the driver's `check` for that version, and the rollout waits for the outcome:
///
///     resumed, or about to go on ──new login works──▶ goes on
///            └──it fails, or the tasks do──▶ returning ──old login works──▶ rolling back
///                                                └───────it fails────────▶ paused
enum LoginTryRules {
    /// Makes a try due. The result of an earlier one that is still running no longer counts.
    static func askForTry(
        of login: SourceVersion, remakes: Bool = false, with seed: SourceVersion? = nil, _ tx: inout Transaction
    ) {
        tx.edit(secret: login.secretID, revising: .nothing) { secret, tx in
            var new = LoginTry()
            new.asked = tx.index
            new.remakes = remakes
            new.seed = seed
            secret[version: login.version]?.hook?[tryOf: seed?.secretID ?? .none] = new
        }
    }

    /// Whether a rollout that begins or is resumed may reach tasks. Otherwise it waits for a try, or has turned back.
    static func admits(_ rollout: inout Rollout, _ tx: inout Transaction) -> Bool {
        var isWaiting = false
        for (login, seed) in tries(before: rollout, tx.store) {
            let known = tx.store.secrets[login.secretID]?[version: login.version]?.hook?[tryOf: seed?.secretID ?? .none]
            guard let known, !known.isDue, known.asked >= rollout.attempt else {
                let goesBack = seed == nil && rollout.steps[login.source].map { $0.to < $0.from } == true
                if known?.asked ?? .zero < rollout.attempt { askForTry(of: login, remakes: goesBack, with: seed, &tx) }
                isWaiting = true
                continue
            }
            guard let fault = failure(of: known, login, tx.store) else { continue }
            turnBack(&rollout, because: fault, &tx)
            return false
        }
        if isWaiting { rollout.state = .preparing }
        return !isWaiting
    }

    /// The rollout's new logins, and the present logins of the drivers whose seed it replaces.
    private static func tries(before rollout: Rollout, _ store: ReplicatedStore)
        -> [(login: SourceVersion, seed: SourceVersion?)]
    {
        var tries: [(login: SourceVersion, seed: SourceVersion?)] = store.rotatingLogins.logins(of: rollout).map {
            ($0, nil)
        }
        guard rollout.spec?.triesSeeds == true, rollout.batches.isEmpty else {
            return tries
        }
        for step in rollout.steps where step.from != step.to {
            for user in store.secrets[step.secretID].map(store.rotatingLogins.secrets(administeredWith:)) ?? [] {
                tries.append((SourceVersion(user.source, user.completed), SourceVersion(step.source, step.to)))
            }
        }
        return tries
    }

    /// Why an answered try stops its rollout; `nil`: it does not.
    private static func failure(of tried: LoginTry, _ login: SourceVersion, _ store: ReplicatedStore) -> Fault? {
        let name = store.secrets[login.secretID]?.name ?? ""
        let fault = tried.fault ?? Fault()
        guard tried.seed != nil else {
            return tried.outcome.deniesLogin
                ? fault.prefixed("the login of \(name)@\(login.version) does not work: ") : nil
        }
        if tried.outcome == .seedRefused {
            return fault.prefixed("the server of \(name) has refused the new value: ", as: .seedUntried)
        }
        guard tried.outcome == .away || tried.outcome == .failed else { return nil }
        return fault.prefixed("the new value could not be tried at the server of \(name): ", as: .seedUntried)
    }

    /// Notes that a value which its servers have accepted is about to be completed, so that the next one is tried too.
    static func noteAcceptedSeed(_ value: SourceVersion, _ tx: inout Transaction) {
        guard var seed = tx.store.secrets[value.secretID],
            !tx.store.rotatingLogins.secrets(administeredWith: seed).isEmpty
        else { return }
        seed.workingSeedVersion = value.version
        tx.putSilently(seed)
    }

    // MARK: - The way back

    /// Ends a rollout's way forward, as for tasks that have failed.
    private static func turnBack(_ rollout: inout Rollout, because fault: Fault, _ tx: inout Transaction) {
        let obstacle = rollout.batches.isEmpty ? nil : tx.store.rotationState.rollbackObstacle(rollout, at: tx.time)
        guard obstacle == nil, !rollout.isIrreversible else {
            rollout.state = .paused
            return rollout.storeFault(
                fault.prefixed("no way back, since \(obstacle ?? "a key has leaked"); "), earlier: tx.earlier)
        }
        rollout.storeFault(fault, earlier: tx.earlier)
        returnRollout(&rollout, &tx)
    }

    /// Reverses a rollout, once the logins that its tasks would return to have been made again if need be, and tried.
    static func returnRollout(_ rollout: inout Rollout, _ tx: inout Transaction) {
        let old = tx.store.rotatingLogins.logins(of: rollout, back: true)
        guard !old.isEmpty, !rollout.batches.isEmpty else { return RolloutRules.reverseRollout(&rollout, &tx) }
        for login in old { askForTry(of: login, remakes: true, &tx) }
        rollout.state = .preparing
        rollout.isReturning = true
    }

    /// A server that is away does not hold the tasks back: the rollout itself may have broken it.
    static func continueReturn(_ rollout: inout Rollout, _ tx: inout Transaction) {
        let logins = tx.store.rotatingLogins
        let tries = logins.logins(of: rollout, back: true).compactMap { login in
            logins.latestTry(of: login).map { (login: login, tried: $0) }
        }
        guard !tries.contains(where: \.tried.isDue) else { return }
        rollout.isReturning = false
        guard let fault = tries.lazy.compactMap({ [store = tx.store] in failure(of: $0.tried, $0.login, store) }).first
        else { return RolloutRules.reverseRollout(&rollout, &tx) }
        rollout.state = .paused
        rollout.storeFault(fault.prefixed("no way back, since "), earlier: tx.earlier)
    }

    // MARK: - Outcomes

    /// Stores the outcome of a try, and lets the rollout that has waited for it go on or turn back. If the server has given no
    /// answer about a new login, the try stays due, and the rollout says why it waits.
    static func recordTry(_ result: HookResult, _ tx: inout Transaction) {
        guard let outcome = result.loginTry, var secret = tx.store.secrets[result.secretID],
            var tried = secret[version: result.version]?.hook?.tries.first(where: {
                $0.isDue && $0.asked == result.since
            })
        else { return }
        let login = SourceVersion(secret.source, result.version)
        let waiting = tx.store.secrets[tried.seed?.secretID ?? secret.id].flatMap { tx.store.activeRollout(of: $0) }
        let isNeeded = waiting.map { $0.isMoving && tx.store.rotatingLogins.logins(of: $0).contains(login) } == true
        tried.outcome = outcome.outcome
        tried.fault = outcome.fault?.bounded
        if !isNeeded || ![.away, .failed].contains(tried.outcome) { tried.answered = tx.time }
        secret[version: result.version]?.hook?[tryOf: tried.seed?.secretID ?? .none] = tried
        tx.put(secret)
        guard var rollout = waiting else { return }
        if isNeeded {
            let wait = (tried.fault ?? Fault()).prefixed("it waits until the login of \(secret.name) can be tried: ")
            rollout.storeFault(tried.isDue ? wait : nil, earlier: tx.earlier)
        }
        if rollout.state == .preparing {
            RolloutRules.startRollout(&rollout, &tx)
        } else if isNeeded, let fault = failure(of: tried, login, tx.store) {
            turnBack(&rollout, because: fault, &tx)
        }
        RolloutRules.putRollout(rollout, &tx)
    }
}

extension Rollout {
    /// Whether it is on its way forward by itself.
    fileprivate var isMoving: Bool { [.preparing, .running, .monitoring].contains(state) && !isReturning }
}
