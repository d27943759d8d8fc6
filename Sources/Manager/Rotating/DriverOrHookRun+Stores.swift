import DriverContract
import Model
import Queries
import Store

// An outside store may refuse a driver's login, or ask it for a pause. This file reads such answers from a run's exit code and
// files, and tells `LoginGuard` what kind of run it is judging.

extension DriverOrHookRun {
    /// Whether the program is a driver that reads an outside store.
    var readsStore: Bool { login?.isOfStore == true }

    /// Whether the run is a check that no user waits for.
    var isRoutineCheck: Bool { call.program == .check && !isAsked }

    /// Whether the run must wait for a pause that the secret's store has asked for earlier. That pause is kept with the
    /// secret, so a new leader obeys it too.
    func awaitsStoredPause(at time: Timestamp) -> Bool {
        guard readsStore, time < secret.rotation?.restsUntil ?? .zero else { return false }
        return isRoutineCheck || isDelayed
    }

    /// Whether a user's request has met a rate limit, and is still to be answered.
    var isDelayed: Bool { call.program == .obtain && secret.isDelayedByStore }

    /// Whether a user has asked for this run with `--force`, in an entry after `index`.
    func isForced(after index: Index) -> Bool {
        call.program == .obtain && request > index && secret.rotation?.request?.force == true
    }

    /// For how long the source is to be left alone after this run.
    package func restSeconds(after code: DriverExit?, _ files: DriverOutput.Files) -> UInt64 {
        if let obstacle { return obstacle.restSeconds }
        let asked = DriverOutput.restSeconds(in: files)
        return asked == 0 && code == .notYet && readsStore ? patience.pauseSeconds : asked
    }

    /// What the failure of this run means for later ones.
    package func ending(ofFailure code: DriverExit?, _ files: DriverOutput.Files) -> DriverAndHookPacer.Ending {
        guard code != .refused else { return .refused }
        guard readsStore else { return .failed }
        guard code != .seedRefused || call.program != .obtain else { return .refused }
        let seconds = restSeconds(after: code, files)
        return seconds == 0 ? .failed : .limited(.seconds(seconds))
    }

    /// Whether a user's request stays open after this ending, so that the run is repeated after the store's pause.
    package func keepsRequest(after ending: DriverAndHookPacer.Ending) -> Bool {
        guard case .limited(let pause) = ending else { return false }
        return pause <= .seconds(patience.leftSeconds)
    }
}
