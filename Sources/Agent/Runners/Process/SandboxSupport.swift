import Glibc
import Platform

/// Whether this host can run programs in the sandbox, and with which bubblewrap.
///
/// A `TrialTask` decides: at the start, after a task's sandbox has failed, and again and again while none works. So an
/// operator who mends the host need not restart the daemon.
package final class SandboxSupport {
    /// Why no sandbox works; `nil`: one does.
    package private(set) var unavailable: String?
    private(set) var bubblewrap: Bubblewrap?
    var changed: () -> Void = {}
    private let host: any Host
    private let options: ProcessRunner.Options
    /// `nil`: no trials are made, and an installed bubblewrap is believed to work.
    private var trials: (folder: String, user: UInt32)?
    private var isTrialDue = false

    private static let missing = "bubblewrap (bwrap) is not installed"

    package convenience init(host: any Host, options: ProcessRunner.Options) {
        self.init(.installed(among: options.bubblewrap), host: host, options: options)
    }

    private init(_ bubblewrap: Bubblewrap?, host: any Host, options: ProcessRunner.Options) {
        self.bubblewrap = bubblewrap
        self.host = host
        self.options = options
        unavailable = bubblewrap == nil ? Self.missing : geteuid() != 0 ? "tasks need a daemon that runs as root" : nil
    }

    package var isInstalled: Bool { bubblewrap != nil }

    /// Makes the first trial, in `folder` and as `user`. Calls `done` when it is over, or has lasted for `patience`.
    /// Until it is over, an installed bubblewrap is believed: a busy host must not lose tasks to a slow trial.
    package func beginTrials(in folder: String, as user: UInt32, patience: Duration, done: @escaping () -> Void) {
        trials = (folder, user)
        isTrialDue = true
        var waiting: (() -> Void)? = done
        let timer = host.time.after(patience) { waiting.take()?() }
        findBubblewrap {
            timer.cancel()
            waiting.take()?()
        }
    }

    /// Schedules a trial, unless one is due.
    func doubtSandbox() {
        guard trials != nil, !isTrialDue else { return }
        isTrialDue = true
        host.time.after(options.trialPause) { [weak self] in self?.findBubblewrap {} }
    }

    private func findBubblewrap(done: @escaping () -> Void) {
        guard let installed = Bubblewrap.installed(among: options.bubblewrap) else {
            return recordTrial(nil, Self.missing, done)
        }
        runTrial(with: installed) { [self] failure in
            guard let failure else { return recordTrial(installed, nil, done) }
            let reason = Self.explain(failure)
            guard options.hasAppArmor, let copy = installed.copy(on: host) else {
                return recordTrial(installed, reason, done)
            }
            runTrial(with: copy) { [self] in recordTrial(copy, $0 == nil ? nil : reason, done) }
        }
    }

    private func runTrial(with bubblewrap: Bubblewrap, done: @escaping (String?) -> Void) {
        guard let trials else { preconditionFailure("the trials have not begun") }
        let support = SandboxSupport(bubblewrap, host: host, options: options)
        let runner = ProcessRunner(host: host, options: options, support: support)
        TrialTask(on: runner, host: host, folder: trials.folder, user: trials.user).runTrial(done: done)
    }

    private func recordTrial(_ found: Bubblewrap?, _ reason: String?, _ done: () -> Void) {
        let isNews = reason != unavailable
        (bubblewrap, unavailable, isTrialDue) = (found, reason, false)
        if reason != nil { doubtSandbox() }
        if isNews { changed() }
        done()
    }

    private static func explain(_ failure: String) -> String {
        guard !failure.contains("Unknown option") else {
            return "bubblewrap is too old (\(failure.prefix(100))); install version 0.5.0 or later"
        }
        let isDenied = failure.contains("Permission denied") || failure.contains("not permitted")
        return "a trial of the sandbox failed: \(failure.prefix(150))"
            + (isDenied ? "; bwrap and its child need root's capabilities: check the security policy" : "")
    }
}
