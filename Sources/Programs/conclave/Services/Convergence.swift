import CommandLine
import Glibc
import Meanings
import Model
import Text
import Wire

/// Follows a service until its tasks run as its spec says, or a job until its run is complete; or until that
/// can no longer happen. Used by all commands that change services.
struct Convergence {
    /// The exit code when an update was rolled back.
    static let rolledBack: Int32 = 11

    private static let pollMicroseconds: UInt32 = 200_000

    /// The outcome of the wait.
    private enum Verdict {
        case converged
        case failed(Failure, exitCode: Int32)
    }

    private let reference: String
    /// Whether the user asked for a rollback, which is then not a failure.
    private let isRollback: Bool
    /// Whether the user forced an update, which runs a scheduled job outside its schedule.
    private let isForced: Bool
    private let ignoresHold: Bool
    /// The number of that run; the schedule may begin the next one at any time.
    private var forcedRun: UInt64?
    private var name: String
    private var progress: ServiceProgress?
    private var note = ""
    private var verdict: Verdict?
    /// The causes that the last poll has found, and that are yet to be printed.
    private var news = ""
    /// The monotonic time since which all tasks have been running.
    private var wholeSince: UInt64?
    /// The reason for the rollback, as the update gave it when the rollback began.
    private var reason = ""
    /// The reasons why the service's tasks run an image that was not resolved, each with the first such node.
    private var imageWarnings: [String: String] = [:]

    /// What the new tasks' nodes say about their images and unnamed volumes.
    private var notices: Set<String> = []
    private var noticedRevision: Revision?

    private init(_ reference: String, isRollback: Bool, isForced: Bool, ignoresHold: Bool) {
        self.ignoresHold = ignoresHold
        self.isForced = isForced
        self.reference = reference
        self.isRollback = isRollback
        name = reference
    }

    /// Follows the services, all at once, and shows their progress unless `--quiet`; at most for `--timeout`, if it was
    /// given.
    ///
    /// - Parameters:
    ///   - isRollback: whether the user asked for a rollback, which is then not a failure.
    ///   - isForced: whether the user forced an update; only then is a scheduled job waited for.
    ///   - ignoresHold: whether to follow what runs now, instead of waiting for a deploy that is held back.
    /// - Returns: the exit code: 0 when all services converged; else the first failure's, such as 11 when an update
    ///   was rolled back. Failures have already been reported.
    static func awaitConvergence(
        for references: [String], isRollback: Bool = false, isForced: Bool = false, ignoresHold: Bool = false,
        _ session: Session
    ) throws(Failure) -> Int32 {
        let held = ignoresHold ? 0 : try HoldWatch.awaitOrder(of: references, session)
        guard held == 0 else { return held }
        Output.leaveOnInterrupt(
            saying:
                "\nOperation continuing in background.\nUse `conclave service ps` or `conclave stack ps` to check progress.\n"
        )
        let limit = session.parsed.isGiven("timeout") ? try session.milliseconds("timeout") : nil
        let start = now()
        var display = ProgressDisplay.standard(session)
        var followed = references.map {
            Convergence($0, isRollback: isRollback, isForced: isForced, ignoresHold: ignoresHold)
        }
        var exits = ExitWatch(references)
        while true {
            let passed = limit.flatMap { now() - start >= $0 ? $0 : nil }
            for index in followed.indices { try followed[index].pollService(timedOutAfter: passed, session) }
            let isOver = followed.allSatisfy { $0.verdict != nil }
            let causes = followed.indices.map { exchange(&followed[$0].news, with: "") }.joined()
            let news = causes + exits.news(isLast: isOver, session)
            display.showProgress(followed.compactMap { $0.section(isNamed: followed.count > 1) }, and: news)
            if isOver { break }
            usleep(pollMicroseconds)
        }
        for service in followed {
            for (warning, node) in service.imageWarnings.sorted(by: { $0.key < $1.key }) {
                session.printWarning("service \(service.name) on \(node): \(warning)")
            }
            for notice in service.notices.sorted() { session.printWarning("service \(service.name): \(notice)") }
        }
        var code: Int32 = 0
        for case .failed(let failure, let exitCode)? in followed.map(\.verdict) {
            session.reportFailure(failure)
            if code == 0 { code = exitCode }
        }
        return code
    }

    private func section(isNamed: Bool) -> ProgressDisplay.Section? {
        progress.map {
            ProgressDisplay.Section(name: isNamed ? name : "", progress: $0, note: note, isOver: verdict != nil)
        }
    }

    // MARK: - One service

    private mutating func pollService(timedOutAfter limit: UInt64?, _ session: Session) throws(Failure) {
        guard verdict == nil else { return }
        var shown = try ServiceCommands.findShownService(reference, session)
        // The change is stored, and the manager's warning has said when it takes effect.
        guard shown.service?.isStopped != true else { return verdict = .converged }
        if ignoresHold, shown.service?.hold != nil {
            guard var running = shown.service?.whileHeld else { return verdict = .converged }
            running.hold = nil
            shown.service = running
        }
        name = shown.service?.spec?.name ?? reference
        let tasks = try session.causes.tasks(of: shown)
        let warning = session.causes.news(ofRestart: shown)
        let progress =
            shown.service?.spec?.job == nil
            ? ServiceProgress(shown, tasks, wasAsked: isRollback, now: Session.wallClock)
            : ServiceProgress(job: shown, tasks, run: awaitedRun(of: shown.service), now: Session.wallClock)
        self.progress = progress
        let current = Set(progress.lines.map(\.task))
        let warnings = tasks.filter { current.contains($0.task?.id ?? .none) }.map {
            ($0.task?.status?.imageWarning ?? "", $0.nodeName)
        }
        imageWarnings = Dictionary(warnings.filter { !$0.0.isEmpty }) { first, _ in first }
        if !progress.rollback.isEmpty { reason = progress.rollback }
        // What a failed attempt left behind is no longer so once the rollback's task has got it back.
        let revision = shown.service?.meta?.specRevision
        if revision != noticedRevision { notices = [] }
        noticedRevision = revision
        for shownTask in tasks where current.contains(shownTask.task?.id ?? .none) {
            guard reason.isEmpty || shownTask.task?.serviceRevision == revision else { continue }
            notices.formUnion(shownTask.notices(of: shown.service ?? Service(), since: session.now))
        }
        note = ""
        switch shown.service?.hold == nil ? progress.outcome : .underWay {
        case .underWay:
            wholeSince = nil
            // The leader watches the new tasks of an update.
            if progress.done == progress.total { note = "Waiting to verify that tasks are stable..." }
        case .running(let verify):
            verifyStable(verify)
            if verdict != nil, let service = shown.service { try checkPorts(of: service, tasks, session) }
        case .finished(let sentence):
            note = sentence
            verdict = .converged
        case .failed(let what, let why):
            recordFailure(Failure(.unspecified, what, why: why, try: advice))
        case .rolledBack(let message):
            let why = reason.isEmpty ? message : reason
            recordFailure(
                Failure(.unspecified, "service \(name) was rolled back", why: why, try: advice), Self.rolledBack)
        }
        if verdict == nil, let failure = shown.service.flatMap(session.causes.missingImage) { recordFailure(failure) }
        if let limit { failOnTimeout(limit) }
        news = warning
        if case .converged? = verdict { return }
        news += session.causes.news(of: shown, tasks, isLast: verdict != nil)
    }

    private mutating func awaitedRun(of job: Service?) -> UInt64? {
        let latest = job?.jobStatus?.iteration ?? 0
        guard job?.spec?.job?.schedule.isEmpty == false else { return latest }
        if isForced, forcedRun == nil { forcedRun = latest }
        return forcedRun
    }

    /// Withdraws the successful outcome if a node could not open one of the service's ports.
    private mutating func checkPorts(of service: Service, _ tasks: [ShownTask], _ session: Session) throws(Failure) {
        guard !service.ports.isEmpty else { return }
        let obstacles = PortObstacle.all(of: service, tasks.compactMap(\.task), on: try NodeCommands.allNodes(session))
        guard let failure = PortObstacle.failure(obstacles, service: name) else { return }
        note = ""
        recordFailure(failure)
    }

    /// Declares the service converged once all its tasks have kept running for `verify` milliseconds.
    private mutating func verifyStable(_ verify: UInt64) {
        let since = wholeSince ?? Self.now()
        wholeSince = since
        let passed = Self.now() - since
        guard passed < verify else {
            note = "Service \(name) converged" + (imageWarnings.isEmpty ? "" : ", but its image was not resolved")
            verdict = .converged
            return
        }
        note = "Waiting \((verify - passed + 999) / 1000) seconds to verify that tasks are stable..."
    }

    private mutating func failOnTimeout(_ limit: UInt64) {
        guard verdict == nil, let progress else { return }
        note = ""
        let error = progress.lines.first { !$0.reason.isEmpty }.map { "\($0.head): \($0.text)" }
        let isWhole = progress.done == progress.total
        let time = Moments.duration(Int64(clamping: limit) * 1_000_000)
        let subject = progress.kind == .job ? "job \(name) has completed" : "service \(name) has"
        recordFailure(
            Failure(
                .timedOut, "\(subject) \(progress.done) of \(progress.total) tasks after \(time)",
                why: error ?? (isWhole ? "the tasks have not run long enough yet to count as stable" : ""),
                try: "\(advice); the cluster keeps working on it"))
    }

    private mutating func recordFailure(_ failure: Failure, _ exitCode: Int32? = nil) {
        verdict = .failed(failure, exitCode: exitCode ?? failure.code.exitCode)
    }

    private var advice: String { Service.causeCommand(name) }

    /// The monotonic time in milliseconds.
    private static func now() -> UInt64 {
        var time = timespec()
        unsafe clock_gettime(CLOCK_MONOTONIC, &time)
        return UInt64(time.tv_sec) * 1000 + UInt64(time.tv_nsec) / 1_000_000
    }
}

extension ShownTask {
    /// What a user should know about a task that was created since `begun`, in nanoseconds since 1970.
    fileprivate func notices(of service: Service, since begun: Int64) -> [String] {
        guard let task, let status = task.status, task.meta?.created.rawValue ?? 0 >= begun else { return [] }
        var lines = status.volumeNotice.isEmpty ? [] : [status.volumeNotice.printable]
        if let container = service.spec?.task?.container, service.previousSpec == nil, service.imageDigest.isEmpty,
            !container.unpinned, container.lookup == 0, ImageName(container.image).digest == nil, !status.imageFetched,
            ImageName(status.imageDigest).digest != nil, !status.imageDigest.hasPrefix("localhost/")
        {
            lines.append(
                "node \(nodeName) runs the copy of \(container.image) that it had, and did not ask whether the tag has moved; "
                    + "to do that: --resolve-image always, or conclave service update --image")
        }
        return lines
    }
}
