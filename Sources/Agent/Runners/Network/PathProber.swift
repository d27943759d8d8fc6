import Model
import NameService
import Networking
import Platform
import Wire

/// Carries out a node's trials of its paths, one at a time: its own turns, and the checks that somebody asks for.
final class PathProber {
    private(set) var faults: [Fault] = []
    /// Called when `faults` have changed.
    var changed: () -> Void = {}
    /// Called when a process of `conclave-net` seems to hang.
    var proberHangs: () -> Void = {}
    var responderHangs: () -> Void = {}
    private let host: any Host
    private let folder: String
    private let port: UInt32
    private var watch = PathWatch()
    /// The trials in a row that the prober has not answered.
    private var silences = 0
    /// Since when no turn could be taken, in `seconds`.
    private var untriedSince: UInt64?
    /// The first is under way.
    private var runs: [TrialRun] = []

    /// Longer than it takes to replace a prober that hangs.
    private static let patienceSeconds: UInt64 = 40

    /// - Parameters:
    ///   - folder: the one that is shared with `conclave-net`.
    ///   - port: the cluster's UDP port.
    init(host: any Host, folder: String, port: UInt32) { (self.host, self.folder, self.port) = (host, folder, port) }

    var isBusy: Bool { !runs.isEmpty }
    private var seconds: UInt64 { host.time.now.rawValue / 1000 }

    /// Begins a turn if one is due. Called after each pass that has left the host as it should be.
    func takeTurn(_ plan: NetworkPlan, _ state: ObservedHost) {
        guard !isBusy else { return }
        defer { updateFaults() }
        guard let trial = watch.beginTurn(plan, state, at: seconds) else { return }
        let searches = watch.searchesCauses(at: seconds)
        queueRun(trial, plan, attempts: 1, searches: searches) { [self] in
            guard let trial = $0 else { return missTurn() }
            untriedSince = nil
            watch.finishTurn(trial, hasSearched: searches, at: seconds)
            updateFaults()
        }
    }

    /// The host has no links of ours, or another fault says why they don't work.
    func forgetPaths() {
        (watch, untriedSince) = (PathWatch(), nil)
        updateFaults()
    }

    /// The prober has not started, or does not answer. Its peers take that for a broken path, so this node names the cause.
    func missTurn() {
        untriedSince = untriedSince ?? seconds
        updateFaults()
    }

    /// - Parameter nodes: they may still be setting up their links; none: those that this node needs.
    func checkPaths(
        _ plan: NetworkPlan, _ state: ObservedHost, to nodes: [NodeID], done: @escaping (PathReport) -> Void
    ) {
        guard runs.count < 3 else {
            return done(
                PathReport(failure: Failure(.unavailable, "other checks are under way", try: "again in a minute")))
        }
        queueRun(PathTrial(plan, state, checking: nodes), plan, attempts: nodes.isEmpty ? 2 : 5, searches: true) {
            done($0?.report ?? PathReport(failure: Failure(.unavailable, "conclave-net does not answer")))
        }
    }

    private func updateFaults() {
        var found = watch.faults(at: seconds)
        if let since = untriedSince, seconds >= since + Self.patienceSeconds {
            found = [
                Fault(
                    .linkFailed, text: "its paths can't be tried, since conclave-net does not start or does not answer",
                    advice: "look at the daemon's log, and run: conclaved diagnose")
            ]
        }
        if exchange(&faults, with: found) != faults { changed() }
    }

    private func queueRun(
        _ trial: PathTrial, _ plan: NetworkPlan, attempts: Int, searches: Bool, done: @escaping (PathTrial?) -> Void
    ) {
        let run = TrialRun(trial, host: host, folder: folder, attempts: attempts)
        if searches { run.tracing = (FirewallDrop.beginning(plan, port: port), port) }
        run.done = { [self] in
            runs.removeFirst()
            silences = $0 == nil ? silences + 1 : 0
            if silences > 1 { proberHangs() }
            if searches, $0?.isResponderSilent == true { responderHangs() }
            done($0)
            runs.first?.startRun()
        }
        runs.append(run)
        if runs.count == 1 { run.startRun() }
    }
}

/// One `PathTrial` from its first probe to its causes.
private final class TrialRun {
    /// The command that has our packets traced, and the cluster's port; `nil`: no cause is looked for.
    var tracing: (beginning: HostCommand, port: UInt32)?
    /// Gets `nil` if the helper has not answered, which says nothing about the paths.
    var done: ((PathTrial?) -> Void)?
    private var trial: PathTrial
    private let host: any Host
    private let folder: String
    private var attempts: Int
    private var isTracing = false
    private var isHelperSilent = false

    private var programs: HostPrograms { HostPrograms(host: host) }
    /// How often, and how far apart, the helper's answer is looked for.
    private static let polls = (count: 200, pause: Duration.milliseconds(25))

    init(_ trial: PathTrial, host: any Host, folder: String, attempts: Int) {
        (self.trial, self.host, self.folder, self.attempts) = (trial, host, folder, attempts)
    }

    func startRun() {
        guard let query = trial.routeQuery else { return attempt() }
        programs.run(query) { [self] in
            trial.readRoutes($0.output)
            attempt()
        }
    }

    private func attempt() {
        sendProbes { [self] in
            attempts -= 1
            guard !trial.isAnswered, !isHelperSilent else { return finishRun() }
            readTransfer { [self] in if attempts > 0 { attempt() } else { searchCauses() } }
        }
    }

    private func readTransfer(then next: @escaping () -> Void) {
        programs.run(trial.transferQuery) { [self] in
            if $0.failure == nil { trial.readTransfer($0.output) }
            next()
        }
    }

    private func finishRun() { done.take()?(isHelperSilent ? nil : trial) }

    // MARK: - Causes

    /// A kernel or an nft that can't trace leaves the firewall unnamed.
    private func searchCauses() {
        guard let (beginning, port) = tracing else { return finishRun() }
        isTracing = true
        programs.run(beginning) { [self] _ in
            probeWhileTracing()
            // It always ends by its time limit.
            programs.run(FirewallDrop.trace) { [self] traced in
                let output = traced.output
                host.work.job {
                    FirewallDrop.all(inTrace: output, port: port)
                } done: { [self] drops in
                    trial.drops = drops
                    programs.run(FirewallDrop.ending) { [self] _ in isTracing = false }
                }
            }
        }
    }

    private func probeWhileTracing() {
        guard isTracing else { return readTransfer { [self] in finishRun() } }
        trial.measureSizes()
        sendProbes { [self] in host.time.after(.milliseconds(200)) { [self] in probeWhileTracing() } }
    }

    // MARK: - The helper

    private func sendProbes(then next: @escaping () -> Void) {
        let request = ProbeList(serial: host.time.random() >> 1, probes: trial.openProbes)
        guard !request.probes.isEmpty, !isHelperSilent else { return host.time.atEndOfTurn(next) }
        let isWritten = (try? SmallFile.replace("\(folder)/probes", Array(request.text.utf8), mode: 0o644)) != nil
        awaitAnswers(to: request.serial, tries: isWritten ? Self.polls.count : 0, next)
    }

    private func awaitAnswers(to serial: UInt64, tries: Int, _ next: @escaping () -> Void) {
        host.time.after(Self.polls.pause) { [self] in
            let status = SmallFile.bytes("\(folder)/status/probed").flatMap { try? ProbeList(parsing: $0) }
            if let status, status.serial == serial {
                trial.takeAnswers(status.probes)
            } else if tries > 0 {
                return awaitAnswers(to: serial, tries: tries - 1, next)
            } else {
                isHelperSilent = true
            }
            next()
        }
    }
}
