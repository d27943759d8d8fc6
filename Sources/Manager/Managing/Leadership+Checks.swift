import DriverContract
import Logging
import Meanings
import Model
import Platform
import Queries
import Rotating
import Store
import Wire

// MARK: - Credentials that are tried again

extension Leadership {
    func needsCheck(_ run: DriverOrHookRun) -> Bool {
        switch manager.hooks?.checking(by: run.program.name, isOfDriver: run.isOfDriver) ?? .never {
        case .never: false
        case .onRequest: run.isCheckWanted
        case .regularly: true
        }
    }

    /// Commits what a check has found, unless the store says so already: most checks leave no trace in the log.
    func commitCheck(of run: DriverOrHookRun, _ end: HookEnd, _ launch: HookLaunch?, begunWith first: ReplicatedStore) {
        let output = readCheck(of: run, end, launch, begunWith: first)
        commitCheck(output.check, of: run, output.ending)
    }

    func readCheck(of run: DriverOrHookRun, _ end: HookEnd, _ launch: HookLaunch?, begunWith first: ReplicatedStore)
        -> CheckOutput
    {
        let values = (launch?.files.map(\.content) ?? []) + [launch?.value].compactMap(\.self)
        return CheckOutput(
            of: run.secret, failure: end.failure?.prefixed("on \(manager.identity.name): "), end.code, end.files,
            restSeconds: run.restSeconds(after: end.code, end.files), hiding: values, stores: [first, manager.store])
    }

    /// Ends a check that is not needed. If a user has asked for it, the driver or hook has no such program, which is
    /// reported.
    func skipCheck(_ run: DriverOrHookRun) {
        environment.time.atEndOfTurn { [weak self] in
            guard let self, !isStopped else { return }
            guard run.secret.lastCheck != nil else { return stepHooks(.ended(run.call, .skipped)) }
            let check = CredentialCheck {
                $0.version = run.call.version
                if run.call.since != .zero {
                    $0.outcome = .failed
                    $0.fault = "\(run.program.name) has no program check"
                }
            }
            commitCheck(check, of: run, .skipped)
        }
    }

    private func commitCheck(_ check: CredentialCheck, of run: DriverOrHookRun, _ ending: DriverAndHookPacer.Ending) {
        let call = run.call
        let store = manager.store
        guard let secret = store.secret(call.secret), store.rotationQueries.differsFromStored(check, of: secret) else {
            return stepHooks(.ended(call, ending))
        }
        if check.outcome != .unspecified {
            manager.logger.warning(
                "a credential has failed its check", ["secret": secret.name, "outcome": check.outcome.word])
        }
        var result = run.hookResult
        result.credentialCheck = check
        proposeCommand(.hookResult(result)) { leadership, _ in leadership.stepHooks(.ended(call, ending)) }
    }
}
