import Bytes
import Consumers
import Glibc
import HostAccess
import Meanings
import Model
import Platform
import Supervision

/// Follows the units that depend on the gates of the node's grants.
///
/// systemd is asked when a gate claims a folder or a main process ends, and then until no unit is on its way.
final class UnitWatch {
    private unowned let runner: GrantRunner
    private let hasSystemd = unsafe access("/run/systemd/system", F_OK) == 0
    private var surveyed: Set<GrantPosition> = []
    private var dependents: [String: [GrantPosition]] = [:]
    /// The followed units that no gate names any more.
    private var detached: Set<ConsumerID> = []
    private var timer: (any Platform.Timer)?
    private var backoff = Backoff(from: .milliseconds(100), upTo: UnitWatch.passingPause)
    private var isAsking = false
    private var isDue = false
    private var lastFailure: String?

    private static let passingPause = Duration.seconds(2)
    private static let longestPause = Duration.seconds(60)

    init(_ runner: GrantRunner) {
        self.runner = runner
    }

    func hasSurveyed(_ folder: GrantPosition) -> Bool {
        !hasSystemd || !folder.volume.isEmpty || surveyed.contains(folder)
    }

    func surveyNow() {
        backoff.reset()
        if isAsking { isDue = true } else { survey(after: .zero) }
    }

    private func survey(after delay: Duration) {
        timer?.cancel()
        if hasSystemd { timer = runner.host.time.after(delay) { [weak self] in self?.askForGates() } }
    }

    private func askForGates() {
        let folders = runner.demand.knownFolders.filter(\.volume.isEmpty)
        guard runner.isHolding, !folders.isEmpty else { return surveyed = [] }
        isAsking = true
        isDue = false
        ask(UnitListing.command(gatesOf: folders)) { [weak self] gates in
            guard let self else { return }
            // A unit keeps its folder until it stops, even if its drop-in is gone; and systemd may forget a stopped one.
            let named = gates.dependents(of: folders)
            dependents = dependents.filter { self.runner.roll[.unit($0.key)] != nil }.merging(named) { $1 }
            detached = Set(dependents.keys.filter { named[$0] == nil }.map(ConsumerID.unit))
            guard !dependents.isEmpty else { return finishSurvey(of: folders, UnitListing(parsing: "")) }
            ask(UnitListing.command(units: dependents.keys.sorted())) { [weak self] in
                self?.finishSurvey(of: folders, $0)
            }
        }
    }

    private func ask(_ words: [String], done: @escaping (UnitListing) -> Void) {
        HostPrograms(host: runner.host).run(HostCommand(words)) { [weak self] outcome in
            guard let self else { return }
            let isNew = exchange(&lastFailure, with: outcome.failure) != outcome.failure
            guard let failure = outcome.failure else { return done(UnitListing(parsing: outcome.output)) }
            if isNew { runner.events?.notice("the units of grants can't be listed: \(failure)") }
            isAsking = false
            survey(after: Self.passingPause)
        }
    }

    private func finishSurvey(of folders: [GrantPosition], _ units: UnitListing) {
        var isPassing = false
        for var seen in units.states(of: dependents) {
            if let group = seen.group { seen.pid = oldestProcess(in: group) }
            if detached.contains(seen.id), runner.roll[seen.id]?.pid != seen.pid { seen.pid = 0 }
            if seen.pid != 0, !Self.runsProgram(seen.pid) {
                // systemd has yet to note the process's end, or to execute the program.
                isPassing = true
                if runner.roll[seen.id] != nil { continue }
                seen.pid = 0
            }
            isPassing = isPassing || seen.isPassing
            runner.noteState(seen)
        }
        if exchange(&surveyed, with: Set(folders)) != Set(folders) { runner.reportAllConsumers() }
        isAsking = false
        let pause = backoff.takePause()
        survey(after: isDue ? .zero : isPassing ? pause : Self.longestPause)
    }

    /// Stands for the main process of an init script's daemon; 0: the group is empty.
    private func oldestProcess(in group: String) -> Int32 {
        let lists = ["", "/systemd"].compactMap { SmallFile.text("/sys/fs/cgroup\($0)\(group)/cgroup.procs") }
        let pids = lists.first?.split(separator: "\n").compactMap { Int32($0) } ?? []
        let starts = pids.compactMap { pid in
            (try? runner.host.processes.adoptProcess(pid: pid, startTime: nil)).map { ($0.startTime, pid) }
        }
        return starts.min { $0 < $1 }?.1 ?? 0
    }

    /// A simple service is active from its fork on, when it has neither its user nor its mounts.
    private static func runsProgram(_ pid: Int32) -> Bool {
        guard let path = try? Folder("/proc/\(pid)").target(of: "exe") else { return false }
        return !["systemd", "systemd-executor"].contains(path.split(separator: "/").last?.prefix { $0 != " " })
    }
}
