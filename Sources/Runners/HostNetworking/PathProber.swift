import HostAccess
import Meanings
import Model
import NameService
import Networking
import Platform
import Supervision

/// Carries out a node's surveys of its paths, one at a time: its own turns, and the checks that somebody asks for.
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
    /// The surveys in a row that the prober has not answered.
    private var silences = 0
    /// Since when no turn could be taken, in `seconds`.
    private var untriedSince: UInt64?
    /// The first is under way.
    private var runs: [SurveyRun] = []

    /// Longer than it takes to replace a prober that hangs.
    private static let patienceSeconds: UInt64 = 40

    /// - Parameters:
    ///   - folder: the one that is shared with `conclave-net`.
    ///   - port: the cluster's UDP port.
    init(host: any Host, folder: String, port: UInt32) {
        self.host = host
        self.folder = folder
        self.port = port
    }

    var isBusy: Bool { !runs.isEmpty }
    private var seconds: UInt64 { host.time.now.rawValue / 1000 }

    /// Begins a turn if one is due. Called after each pass that has left the host as it should be.
    func takeTurn(_ plan: NetworkPlan, _ state: ObservedHost) {
        guard !isBusy else { return }
        defer { updateFaults() }
        guard let survey = watch.beginTurn(plan, state, at: seconds) else { return }
        let searches = watch.searchesCauses(at: seconds)
        queueRun(survey, plan, attempts: 1, searches: searches) { [self] in
            guard let survey = $0 else { return missTurn() }
            untriedSince = nil
            watch.finishTurn(survey, hasSearched: searches, at: seconds)
            updateFaults()
        }
    }

    /// The host has no links of ours, or another fault says why they don't work.
    func forgetPaths() {
        watch = PathWatch()
        untriedSince = nil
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
        queueRun(PathSurvey(plan, state, checking: nodes), plan, attempts: nodes.isEmpty ? 2 : 5, searches: true) {
            done($0?.report ?? PathReport(failure: Failure(.unavailable, "conclave-net does not answer")))
        }
    }

    private func updateFaults() {
        var found = watch.faults(at: seconds)
        if let since = untriedSince, seconds >= since + Self.patienceSeconds {
            found = [
                Fault(
                    .linkFailed,
                    text: "its network paths can't be checked, since conclave-net does not start or does not answer",
                    advice: "look at the daemon's log, and run: conclaved diagnose")
            ]
        }
        if exchange(&faults, with: found) != faults { changed() }
    }

    private func queueRun(
        _ survey: PathSurvey, _ plan: NetworkPlan, attempts: Int, searches: Bool, done: @escaping (PathSurvey?) -> Void
    ) {
        let run = SurveyRun(survey, host: host, folder: folder, attempts: attempts)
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

/// One `PathSurvey` from its first probe to its causes.
private final class SurveyRun {
    /// The command that has our packets traced, and the cluster's port; `nil`: no cause is looked for.
    var tracing: (beginning: HostCommand, port: UInt32)?
    /// Gets `nil` if the helper has not answered, which says nothing about the paths.
    var done: ((PathSurvey?) -> Void)?
    private var survey: PathSurvey
    private let host: any Host
    private let folder: String
    private var attempts: Int
    private var isTracing = false
    private var isHelperSilent = false

    private var programs: HostPrograms { HostPrograms(host: host) }
    /// How often, and how far apart, the helper's answer is looked for.
    private static let polls = (count: 200, pause: Duration.milliseconds(25))

    init(_ survey: PathSurvey, host: any Host, folder: String, attempts: Int) {
        self.survey = survey
        self.host = host
        self.folder = folder
        self.attempts = attempts
    }

    func startRun() {
        guard let query = survey.routeQuery else { return attempt() }
        programs.run(query) { [self] in
            survey.readRoutes($0.output)
            attempt()
        }
    }

    private func attempt() {
        sendProbes { [self] in
            attempts -= 1
            guard !survey.isAnswered, !isHelperSilent else { return finishRun() }
            readTransfer { [self] in if attempts > 0 { attempt() } else { searchCauses() } }
        }
    }

    private func readTransfer(then next: @escaping () -> Void) {
        programs.run(survey.transferQuery) { [self] in
            if $0.failure == nil { survey.readTransfer($0.output) }
            next()
        }
    }

    private func finishRun() { done.take()?(isHelperSilent ? nil : survey) }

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
                    survey.drops = drops
                    programs.run(FirewallDrop.ending) { [self] _ in isTracing = false }
                }
            }
        }
    }

    private func probeWhileTracing() {
        guard isTracing else { return readTransfer { [self] in finishRun() } }
        survey.measureSizes()
        sendProbes { [self] in host.time.after(.milliseconds(200)) { [self] in probeWhileTracing() } }
    }

    // MARK: - The helper

    private func sendProbes(then next: @escaping () -> Void) {
        let request = ProbeList(serial: host.time.random() >> 1, probes: survey.openProbes)
        guard !request.probes.isEmpty, !isHelperSilent else { return host.time.atEndOfTurn(next) }
        let isWritten = (try? SmallFile.replace("\(folder)/probes", Array(request.text.utf8), mode: 0o644)) != nil
        host.time.poll(isWritten ? Self.polls.count : 1, every: Self.polls.pause) { [self] () -> ProbeList? in
            let status = SmallFile.bytes("\(folder)/status/probed").flatMap { try? ProbeList(parsing: $0) }
            return status?.serial == request.serial ? status : nil
        } done: { [self] status in
            if let status {
                survey.takeAnswers(status.probes, repeated: status.repeated)
            } else {
                isHelperSilent = true
            }
            next()
        }
    }
}
