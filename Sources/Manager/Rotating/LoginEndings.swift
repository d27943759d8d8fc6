import DriverContract
import Model
import Store

/// Decides what runs before the `retire` of a rotating login, which is the one step that can't be taken back in time.
///
///     retire is due ──▶ trial of the successor ──works──▶ sessions ──none counts──▶ retire
///                              └──────────────▶ reprieve ◀────┘
///
/// The answers are only in the leader's memory, and only for a moment. So after a failure, a wait or an election, the server
/// is asked again: it may have been restored meanwhile. The trial that has just let a rollout complete is not repeated.
struct LoginEndings {
    /// The last step that has passed.
    private struct Progress {
        /// `nil`: a rollout has asked for the trial.
        let retire: HookCall?
        let step: HookCall.Program
        let successor: UInt64
        /// Until when the answer counts.
        let expiry: Moment
    }

    private static let longestGap = Duration.seconds(10)
    private static let longestGapAfterRollout = Duration.seconds(1)

    private var progress: [SecretID: Progress] = [:]

    /// The call to run now for a due call.
    func nextCall(for call: HookCall, in store: ReplicatedStore, at now: Moment) -> HookCall {
        guard call.program == .retire, let secret = store.secret(call.secret),
            let ending = secret[version: call.version]?.hook?.ending
        else { return call }
        let passed = progress[call.secret].flatMap {
            $0.retire ?? call == call && $0.successor == secret.completed && now < $0.expiry ? $0.step : nil
        }
        // A secret that is being removed has no successor, and another driver's can't be tried.
        if passed == nil, secret[version: secret.completed]?.isValidLogin == true {
            return HookCall(secret: call.secret, version: secret.completed, program: .trial, since: call.since)
        }
        // All passwords of Redis belong to one user, so a session does not show which it has used.
        let hasOwnName = !DriverTraits.of(secret[version: call.version]?.obtained?.driver?.name).keepsUserName
        guard passed != .sessions, ending.sessions != nil, hasOwnName else { return call }
        return HookCall(secret: call.secret, version: call.version, program: .sessions, since: call.since)
    }

    /// - Returns: whether the run has cleared the way for the next step, which may follow at once.
    mutating func noteEnd(of run: DriverOrHookRun, _ ending: DriverAndHookPacer.Ending, at now: Moment) -> Bool {
        progress[run.call.secret] = nil
        guard ending == .succeeded else { return false }
        if let asked = run.loginTry, asked.seed == nil {
            progress[run.call.secret] = Progress(
                retire: nil, step: .trial, successor: run.call.version, expiry: now + Self.longestGapAfterRollout)
        }
        guard run.dueCall != run.call else { return false }
        progress[run.call.secret] = Progress(
            retire: run.dueCall, step: run.call.program, successor: run.secret.completed,
            expiry: now + Self.longestGap)
        return true
    }
}
