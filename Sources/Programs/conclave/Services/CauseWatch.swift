import Causes
import Client
import CommandLine
import Glibc
import Meanings
import Model
import Text
import Wire

/// Shows why tasks fail or wait, on standard error: each cause once, however long a command waits.
final class CauseWatch {
    private unowned let session: Session
    private var schedule = CauseSchedule()
    private var status: ClusterStatus?
    private var nextLook = ContinuousClock.now
    private let begun = ContinuousClock.now
    private var toldRestartProblems: Set<String> = []

    init(_ session: Session) { self.session = session }

    func tasks(of shown: ShownService) throws(Failure) -> [ShownTask] {
        try TaskCommands.listTasks(ListTasks { $0.services = [shown.service?.id.description ?? ""] }, session)
    }

    /// The text about the causes that are new; empty: none is.
    ///
    /// - Parameter isLast: the wait has failed, so a task that still runs is asked at once.
    func news(of shown: ShownService, _ tasks: [ShownTask], isLast: Bool) -> String {
        let causes = Cause.all(of: shown, tasks, now: Self.now)
        let now = ContinuousClock.now - begun
        schedule.noteImages(of: shown.service?.id ?? .none, causes)
        guard isLast || !session.parsed.has("quiet") else { return "" }
        // The reply to the change has already warned of constraints that no node meets.
        let due = causes.filter { $0.kind != .unplaced && schedule.takeTurn(of: $0, at: now, isLast: isLast) }
        return due.map { completed($0, of: shown) }.map { cause in
            let text = Self.text(of: cause)
            // The progress has the headline, and a task that has not been checked yet is merely slow.
            let isTelling =
                cause.kind == .starting
                ? isLast || cause.output?.check != nil : cause.isLive || !cause.facts.isEmpty || cause.output != nil
            return isTelling && schedule.isNew(text, of: cause, at: now) ? text : ""
        }.joined()
    }

    /// Why the service could not restart, the first time that a command learns it; otherwise empty.
    func news(ofRestart shown: ShownService) -> String {
        guard let problem = shown.restartProblem, toldRestartProblems.insert(problem.sentence).inserted else {
            return ""
        }
        return "cause: \(problem.sentence.printable)\n  try: \(problem.advice.printable)\n"
    }

    /// The failure of a wait without `--timeout`, once the registry has lacked the service's image for long.
    func missingImage(of service: Service) -> Failure? {
        guard !session.parsed.isGiven("timeout"),
            let cause = schedule.hopelessImage(of: service.id)
        else { return nil }
        return Failure(
            .unspecified, "the image of \(service.name) has been missing for five minutes",
            why: cause.fault?.text ?? "",
            try: "push the image, or correct its name or the login; the cluster keeps trying")
    }

    /// The same for a wait that does not list tasks itself. It looks at most once a second.
    func news(ofServices names: [String], isLast: Bool) -> String {
        guard isLast || nextLook <= .now else { return "" }
        defer { nextLook = .now + .seconds(1) }
        return names.map { name in
            guard let shown = try? ServiceCommands.findShownService(name, session), shown.service?.hold == nil,
                let tasks = try? tasks(of: shown)
            else { return "" }
            return news(of: shown, tasks, isLast: isLast)
        }.joined()
    }

    /// All present causes of a service, for `service ps`.
    func text(of shown: ShownService) throws(Failure) -> String {
        guard let reason = shown.holdReason, let fault = reason.fault else {
            return try ownText(of: shown) + news(ofRestart: shown)
        }
        let held = "cause: the deploy of \(shown.service?.name ?? "") waits, since \(fault.text)".printable + "\n"
        let awaited = try? ownText(of: ServiceCommands.findShownService(reason.service, session))
        return try held + ownText(of: shown) + (awaited ?? "")
    }

    private func ownText(of shown: ShownService) throws(Failure) -> String {
        Cause.all(of: shown, try tasks(of: shown), now: Self.now).map { completed($0, of: shown) }.filter(\.holds)
            .map(Self.text).joined()
    }

    /// Adds what the nodes know. A failure to get that must not replace the failure that it would explain.
    private func completed(_ cause: Cause, of shown: ShownService) -> Cause {
        var cause = cause
        if cause.needsNodes { cause.nodes = (try? NodeCommands.allNodes(session)) ?? [] }
        guard cause.hasProgram, !session.hidesOutput else { return cause }
        status = status ?? (try? session.client().localStatus())
        if status?.showsLastOutput(of: shown.service) == true {
            cause.output = try? session.client().lastOutputs(of: [cause.task.id]).first
        }
        return cause
    }

    /// The bar keeps a CI runner from taking a program's line for a command of its own.
    private static func text(of cause: Cause) -> String {
        let columns = Output.terminal(STDERR_FILENO).map { max($0.columns, 40) } ?? .max
        func block(_ line: String, after prefix: String) -> String {
            let parts =
                line.displayWidth <= columns - prefix.count ? [line] : Wrap.lines(line, width: columns - prefix.count)
            return parts.map { prefix + $0 + "\n" }.joined()
        }
        let quoted = cause.quotations.flatMap {
            [block($0.title, after: "  ")] + $0.lines.map { block($0, after: "  | ") }
        }
        return block("cause: \(cause.headline.printable)", after: "")
            + (cause.facts.map { block($0.printable, after: "  ") } + quoted).joined()
    }

    private static var now: Timestamp { Timestamp(rawValue: UInt64(clamping: Session.wallClock)) }
}
