import Bytes
import Logging
import Masking
import Model
import Platform
import Rotating
import Store
import Wire

// MARK: - Questions about rotating logins

extension Leadership {
    /// Runs a trial or a listing of sessions. Somebody's own driver in place of a shipped one is asked neither.
    func askServer(_ run: DriverOrHookRun, _ launch: HookLaunch?, begunWith store: ReplicatedStore) {
        let start = manager.wallClock
        func conclude(_ leadership: Leadership, _ end: HookEnd) {
            guard run.call.program == .trial else { return leadership.judgeSessions(of: run, end, since: start) }
            leadership.judgeTrial(of: run, end, leadership.readCheck(of: run, end, launch, begunWith: store))
        }
        guard manager.hooks?.hasOwnDriver(named: run.program.name) != true else {
            return conclude(self, HookEnd(failure: nil))
        }
        runProgram(launch, of: run, done: conclude)
    }

    private func judgeTrial(of run: DriverOrHookRun, _ end: HookEnd, _ output: CheckOutput) {
        var result = run.hookResult
        guard let asked = run.loginTry else {
            if end.failure == nil { return stepHooks(.ended(run.call, .succeeded)) }
            guard output.check.outcome.deniesLogin else { return commitResult(of: run, end) }
            result.reprieve = LoginReprieve { $0.successor = output.check }
            return proposeResult(result, of: run, .failed)
        }
        // A server that stays away is recorded once.
        guard output.check.outcome == .unspecified || output.check.outcome != asked.outcome else {
            return stepHooks(.ended(run.call, .failed))
        }
        result.loginTry = LoginTry {
            $0.outcome = output.check.outcome
            $0.fault = output.check.fault
        }
        proposeResult(result, of: run, end.failure == nil ? .succeeded : .failed)
    }

    private func judgeSessions(of run: DriverOrHookRun, _ end: HookEnd, since start: Timestamp) {
        guard end.failure == nil else { return commitResult(of: run, end) }
        let status = run.secret[version: run.call.version]?.hook ?? HookStatus()
        let text = unsafe end.files[SessionList.paths[1]]?.borrow { unsafe String(decoding: $0, as: UTF8.self) }
        var result = run.hookResult
        result.reprieve = SessionList(text ?? "").reprieve(
            by: status.ending?.sessions ?? SessionRule(), counter: status.sessionCounter,
            during: start...max(start, manager.wallClock))
        guard result.reprieve != nil else { return stepHooks(.ended(run.call, .succeeded)) }
        proposeResult(result, of: run, .failed)
    }

    private func proposeResult(_ result: HookResult, of run: DriverOrHookRun, _ ending: DriverAndHookPacer.Ending) {
        proposeCommand(.hookResult(result)) { leadership, _ in leadership.stepHooks(.ended(run.call, ending)) }
    }

    /// Gives the searches in an assignment the marks of their logins, which the dispatcher can't make without the keys.
    func addLoginMarks(to assignment: inout Assignment) {
        for index in assignment.changes.indices {
            guard case .loginSearch(var search)? = assignment.changes[index].thing else { continue }
            for (position, login) in search.logins.enumerated() {
                let envelope = manager.store.envelope(of: login.secretID, version: login.version)
                let password = envelope.flatMap { manager.openValue($0, of: login.secretID) }
                search.logins[position].mark = password.flatMap(LoginMark.init(of:))?.bytes ?? Bytes()
            }
            assignment.changes[index].thing = .loginSearch(search)
        }
    }
}
