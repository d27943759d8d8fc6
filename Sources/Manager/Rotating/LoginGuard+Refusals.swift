import Model
import Store

extension LoginGuard {
    /// A server's latest refusal of a login. It decides who may try that login again, since each further refusal brings the
    /// account closer to being locked.
    ///
    /// An outside store would refuse every other secret too. So only the refused secret tries again, and the others fail
    /// without a request. With another program the refusal may have come from one secret's own server, so all secrets go on
    /// after a short pause. Only after three refusals in a row do they pause for long.
    struct Refusal {
        /// How long a refused login is left alone.
        static let hold = Duration.milliseconds(RotationStatus.refusalMilliseconds)
        /// A pause in which the command that has set up several secrets can undo them.
        private static let shortPause = Duration.seconds(3)
        private static let maxUnasked = 3

        /// The refused secret, as it was when its run began.
        private let secret: Secret
        private let output: ProgramOutput
        /// A user's request up to this entry was made without knowing of the refusal.
        private let index: Index
        private let moment: Moment
        /// The refusals in a row of runs that no user asked for. A user's typing error must not stop other secrets.
        private let unaskedCount: Int

        init(of run: DriverOrHookRun, after earlier: Refusal?, in store: ReplicatedStore, at now: Moment) {
            let stored = store.secret(run.call.secret)
            let fault =
                switch run.call.program {
                case .obtain: stored?.rotation?.fault
                case .check: stored?.lastCheck?.fault
                case .prepare, .retire, .trial, .sessions: stored?[version: run.call.version]?.hook?.fault
                }
            secret = run.secret
            output = fault?.output ?? ProgramOutput()
            index = store.index
            moment = now
            unaskedCount = (earlier?.unaskedCount ?? 0) + (run.isAsked ? 0 : 1)
        }

        /// Decides whether a run may use the refused login now.
        func judgeStart(of run: DriverOrHookRun, in store: ReplicatedStore, at now: Moment) -> Verdict {
            guard now < moment + pause(for: run) else { return .start }
            guard run.readsStore else { return .wait }
            if mayRetry(run, in: store) { return .start }
            return run.isRoutineCheck ? .wait : .fail(Obstacle(fault: fault(of: run, in: store)))
        }

        private func pause(for run: DriverOrHookRun) -> Duration {
            let isRefusedOften = unaskedCount >= Self.maxUnasked && !run.isAsked
            return run.readsStore || isRefusedOften ? Self.hold : Self.shortPause
        }

        /// Whether a run may try a store's login again before the pause is over.
        ///
        /// The refused secret may, at the pace of its own failures. Another secret may only on a user's later request: with
        /// `--force`, or if the refused secret is gone, changed or part of that request, as when a deploy is repeated.
        private func mayRetry(_ run: DriverOrHookRun, in store: ReplicatedStore) -> Bool {
            let isOwn = run.call.secret == secret.id
            if isOwn, run.call.program == .obtain { return true }
            guard run.request > index else { return false }
            guard !isOwn, let refused = unchangedSecret(in: store) else { return true }
            return run.isForced(after: index) || refused.rotation?.asked ?? .zero > index
        }

        /// The refused secret as it is now; `nil`: it is gone, or its driver, options or seeds have changed.
        private func unchangedSecret(in store: ReplicatedStore) -> Secret? {
            store.secret(secret.id).flatMap { $0.hasOtherInputs(than: secret) ? nil : $0 }
        }

        /// Tells a user why a run was not tried. The users of one stack learn neither the name nor the output of another
        /// stack's secret.
        private func fault(of run: DriverOrHookRun, in store: ReplicatedStore) -> Fault {
            let isShown = secret.stack == run.secret.stack
            return Fault(
                text: "not tried, since the same login has failed for \(isShown ? secret.name : "another secret") "
                    + "(\(wayToRetry(run, isShown: isShown, in: store)) tries it again)",
                output: isShown ? output : ProgramOutput())
        }

        private func wayToRetry(_ run: DriverOrHookRun, isShown: Bool, in store: ReplicatedStore) -> String {
            // A command removes a new secret again if it has got no value, so there would be nothing to rotate.
            let isNew = run.secret.versions.isEmpty
            guard unchangedSecret(in: store) != nil else {
                return isNew ? "repeating the command" : "\"conclave secret rotate \(run.secret.name)\""
            }
            if isShown, isNew, secret.versions.isEmpty { return "repeating the command" }
            if isShown { return "\"conclave secret rotate \(secret.name)\"" }
            return isNew
                ? "updating the seed, or rotating that secret,"
                : "\"conclave secret rotate --force \(run.secret.name)\""
        }
    }
}
