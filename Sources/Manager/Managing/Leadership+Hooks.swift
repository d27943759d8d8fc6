import Bytes
import KeyManagement
import Logging
import Model
import Planning
import Platform
import Store
import Wire

// MARK: - Hooks

extension Leadership {
    func stepHooks(_ event: HookPacer.Event) {
        guard !isStopped else { return }
        for call in hookPacer.step(event, store: manager.store, at: manager.now) { confirmLeader(for: call) }
    }

    /// A leader that was deposed without knowing it must not remove a credential that its successor has made again.
    private func confirmLeader(for call: HookCall) {
        manager.member.readIndex { [weak self] result in
            guard let self, !isStopped else { return }
            let store = manager.store
            guard result.failure == nil, let secret = store.secret(call.secret),
                let version = secret[version: call.version],
                version.hook?.since == call.since, let sealer = manager.keys.sealer(for: store.cluster)
            else { return stepHooks(.ended(call)) }
            environment.work.job {
                sealer.openValue(version.sealed, of: call.secret)
            } done: { [weak self] value in
                self?.runHook(call, of: secret, value)
            }
        }
    }

    private func runHook(_ call: HookCall, of secret: Secret, _ value: SecretBox?) {
        guard !isStopped else { return }
        guard let hooks = manager.hooks, let value else {
            return commitResult(
                of: call, secret.name, value == nil ? "the value could not be opened" : "this manager runs no hooks")
        }
        let variables = [
            "CONCLAVE_SECRET=\(secret.name)", "CONCLAVE_VERSION=\(call.version)",
            "CONCLAVE_IDEMPOTENCY_KEY=\(call.idempotencyKey)",
        ]
        let launch = HookLaunch(hook: secret.hook, program: call.program, environment: variables, value: value)
        runningHooks[call.secret] = hooks.runHook(launch) { [weak self] failure in
            self?.runningHooks[call.secret] = nil
            self?.commitResult(of: call, secret.name, failure)
        }
    }

    private func commitResult(of call: HookCall, _ name: String, _ failure: String?) {
        guard !isStopped else { return }
        // The hook's output stays out of the daemon's log, which is on plain disk.
        let fields: KeyValuePairs = ["secret": name, "version": "\(call.version)", "hook": call.program]
        if failure == nil {
            manager.logger.info("a hook succeeded", fields)
        } else {
            manager.logger.warning("a hook failed", fields)
        }
        let error = failure.map { "on \(manager.identity.name): \($0)" } ?? ""
        let result = HookResult {
            $0.secretID = call.secret
            $0.version = call.version
            $0.since = call.since
            $0.error = error
        }
        proposeCommand(.hookResult(result)) { leadership, _ in leadership.stepHooks(.ended(call)) }
    }
}
