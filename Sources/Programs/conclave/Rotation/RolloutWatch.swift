import CommandLine
import DockerJSON
import Glibc
import Meanings
import Model
import SharedRules
import Text
import Wire

/// Follows a rollout: on a terminal as a block that is redrawn, otherwise as one line of JSON per change.
struct RolloutWatch {
    private var block = RedrawnBlock()
    private var lastLine = ""
    private var waiting: (reason: String, due: ContinuousClock.Instant?) = ("", nil)

    /// Follows the rollout until it ends or waits for an operator; at most for `--timeout`, if that was given.
    ///
    /// - Parameters:
    ///   - isRollbackAsked: whether the user asked for a rollback, which is then not a failure.
    ///   - services: those whose causes are shown while the rollout is slow, and when it fails.
    ///   - awaitsVerdicts: `false`: the command has more to wait for, or replaces no login.
    /// - Returns: the exit code: 11 if it was rolled back, and 10 if it is paused or an old login is still in use. Failures
    ///   have already been reported.
    static func followRollout(
        _ id: RolloutID, isRollbackAsked: Bool = false, isQuiet: Bool = false, explaining services: [String] = [],
        awaitsVerdicts: Bool = true, _ session: Session
    ) throws(Failure) -> Int32 {
        Output.leaveOnInterrupt(saying: "\nThe rollout continues. See `conclave secret rollout ls`.\n")
        var watch = RolloutWatch()
        var last = Rollout()
        var isAsked = isRollbackAsked
        var isFirst = true
        let slow = ContinuousClock.now + .seconds(5)
        let missing = try session.poll(for: try session.openEndedTimeout(), firstPause: .milliseconds(5)) {
            (ask) throws(Failure) in
            let shown = try RolloutCommands.rollout(in: try ask(.listRollouts(session.objectRequest(id.description))))
            last = shown.rollout ?? Rollout()
            // A rollback that was requested before the watch started is not a failure. A later one is, since the
            // command was waiting for the new version.
            if isFirst { isAsked = isAsked || last.fault?.reason == .askedBack }
            isFirst = false
            if !isQuiet, !session.parsed.has("quiet") { watch.showRollout(shown, session) }
            if last.state.hasEnded || last.state == .paused || last.state == .staged { return nil }
            if last.state == .preparing, slow <= .now { try checkServersRun(of: last, session) }
            let news = slow <= .now ? session.causes.news(ofServices: services, isLast: false) : ""
            if !news.isEmpty { watch.block = RedrawnBlock() }
            session.printNotes(news)
            return shown.waiting.first.map(describe)
                ?? (last.message.isEmpty ? "it is \(last.state.word)" : last.message)
        }
        if last.state != .completed, !isAsked {
            session.printNotes(session.causes.news(ofServices: services, isLast: true))
        }
        let command = "conclave \(last.steps.first?.source.kind ?? "secret") rollout"
        let inspect = "\(command) inspect --pretty \(id.short)"
        if let missing {
            throw Failure(
                .timedOut, "the rollout of \(last.name) has not finished yet, and continues", why: missing, try: inspect
            )
        }
        // The rollout's own message already reports the failure that stopped it, and others with the same reason.
        let reported = last.state == .completed ? nil : last.troubles.first { $0.fault?.reason != .rollbackFailed }
        for failure in last.troubles where failure.reason != reported?.reason || last.fault?.reason == .askedBack {
            session.printWarning(describe(failure))
        }
        for lost in last.unreachable {
            session.printWarning("\(describe(lost)); it may still run, with either version")
        }
        switch last.state {
        case .completed:
            let replacesLogin = warnOfOldReaders(of: last, session)
            return replacesLogin && awaitsVerdicts ? OldLogins(session: session).awaitVerdicts(after: last) : 0
        case .rolledBack where last.hasRefusedSeed:
            session.reportFailure(last.seedFailure)
            return Convergence.rolledBack
        case .rolledBack where isAsked:
            guard last.hasFailedBack else { return 0 }
            let why = "a task has not switched to the earlier version"
            session.reportFailure(Failure(.unspecified, "the rollback of \(last.name) failed", why: why, try: inspect))
            return Convergence.rolledBack
        case .rolledBack where !last.reachesAll && last.steps.allSatisfy({ $0.from == $0.to }):
            let advice = "repair the hook, then: conclave secret update \(last.name)"
            session.reportFailure(
                Failure(.unspecified, "\(last.name) is stored, but has no credential", why: last.message, try: advice))
            return Convergence.rolledBack
        case .rolledBack:
            session.reportFailure(
                Failure(.unspecified, last.failureText, why: last.message, try: inspect))
            if last.fault?.reason == .hangUp {
                session.printNote(
                    "a program without a handler for HUP exits on that signal; use on-change=restart for it")
            }
            return Convergence.rolledBack
        case .superseded: throw Failure(.conflict, "the rollout of \(last.name) was superseded", why: last.message)
        default:
            let replacesLeakedKey = last.keyRound == .afterLeak && last.state != .staged
            let wayBack = replacesLeakedKey ? "" : ", or \(command) abort \(id.short)"
            let advice = "\(command) resume \(id.short)\(wayBack)"
            session.reportFailure(
                Failure(
                    .unspecified, "the rollout of \(last.name) is \(last.state.word)", why: last.message, try: advice))
            return Session.changesPending
        }
    }

    /// Nothing is prepared or tried while the server's stack is stopped, which may be for days.
    private static func checkServersRun(of rollout: Rollout, _ session: Session) throws(Failure) {
        for step in rollout.steps.prefix(8) where step.secretID != .none {
            guard let secret = try? SecretCommands.findSecret(step.secretID.description, session).secret,
                secret.rotation?.isServerStopped == true
            else { continue }
            throw Failure(
                .conflict, "the rollout of \(rollout.name) waits, and continues",
                why: "the server of \(secret.name) is stopped",
                try: secret.serverStartAdvice)
        }
    }

    /// Names the tasks that may go on using an old credential, although they have the new file.
    ///
    /// - Returns: whether the rollout has replaced a credential.
    private static func warnOfOldReaders(of rollout: Rollout, _ session: Session) -> Bool {
        var hasCredential = false
        for step in rollout.steps.prefix(8) where step.secretID != .none && step.from != step.to {
            guard let secret = try? SecretCommands.findSecret(step.secretID.description, session).secret,
                secret.head.isEmpty
            else { continue }
            // An operator sees the state of a credential, but not its driver.
            if secret.versions.contains(where: { $0.hook != nil }) { hasCredential = true }
            guard secret.hasCredential(step.from) || secret.newest?.obtained?.sole == true else { continue }
            var behind: [(task: StoredTask, line: HeldVersion)] = []
            // A program that was just notified may need a moment to open the file.
            _ = try? session.poll(for: .seconds(2)) { (ask) throws(Failure) in
                guard case .tasks(let list)? = try ask(.listTasks(ListTasks { $0.secret = secret.name })).result else {
                    throw .unexpected
                }
                behind = list.tasks.compactMap { shown in
                    guard let task = shown.task, task.isActive, let line = shown.held[secret.source],
                        line.shown == step.to, !secret.boundServices.contains(where: { $0.service == task.serviceName })
                    else { return nil }
                    let isUntold =
                        shown.reactingReference(to: secret.source)?.reaction.map { $0.notifies || $0.restart } != true
                    return line.hasOpenedOther || isUntold && !line.isWatched && !line.atStart ? (task, line) : nil
                }
                return behind.contains(where: \.line.isWatched) ? "" : nil
            }
            for (workload, all) in Dictionary(grouping: behind, by: \.task.workload).sorted(by: { $0.key < $1.key })
                .prefix(10)
            {
                session.printWarning(
                    oldReaderText(all[0].task, all[0].line, others: all.count - 1, secret) + "; "
                        + workload.restartAdvice + ", or give it an on-change")
            }
        }
        return hasCredential
    }

    private static func oldReaderText(_ task: StoredTask, _ line: HeldVersion, others: Int, _ secret: Secret) -> String
    {
        let subject = "task \(task.name)" + (others > 0 ? " (and \(others) more)" : "")
        guard line.hasOpenedOther else {
            return "\(subject) is not notified of the new \(secret.name), and its node can't tell whether it has "
                + "opened it"
        }
        let old = secret[version: line.opened]
        let fate =
            if old?.isGivenUp != false || old?.obtained?.revoked == true {
                "does not work any more"
            } else if let end = old?.obtained?.expires.unlessZero {
                "expires on \(Moments.timestamp(Int64(clamping: end.rawValue - end.rawValue % 1_000_000_000)))"
            } else {
                "stays valid until it has, or until conclave secret retire \(secret.name)"
            }
        return "\(subject) has not opened \(secret.name)@\(line.shown); the credential of v\(line.opened) \(fate)"
    }

    static func describe(_ failure: TaskTrouble) -> String { "task " + listItem(for: failure) }

    private static func listItem(for failure: TaskTrouble) -> String {
        "\(failure.taskAndNode): \(failure.reason)"
    }

    private mutating func showRollout(_ shown: ShownRollout, _ session: Session) {
        if Output.canDraw, let terminal = Output.terminal(STDOUT_FILENO) {
            return session.printText(
                block.redraw(Array(Self.lines(of: shown).prefix(max(1, terminal.rows - 2))), on: terminal))
        }
        let line = JSON.object(shown.progressMembers).text
        if line != lastLine { session.print(line) }
        lastLine = line
        noteLongWait(shown.waiting.first.map(Self.describe) ?? "", session)
    }

    /// Prints what the rollout waits for, once, if the wait is long: the lines of JSON have only numbers.
    private mutating func noteLongWait(_ reason: String, _ session: Session) {
        if reason != waiting.reason { waiting = (reason, .now + .seconds(10)) }
        guard !reason.isEmpty, let due = waiting.due, due <= .now else { return }
        session.printNote("waiting for \(reason)")
        waiting.due = nil
    }

    /// The rollout's steps, a progress bar of its tasks, and what it is waiting for.
    static func lines(of shown: ShownRollout) -> [String] {
        let rollout = shown.rollout ?? Rollout()
        let steps = rollout.steps.prefix(8).map { "\($0.source.kind) \($0.name): v\($0.from) → v\($0.to)" }
        guard !rollout.state.hasEnded, shown.tasks > 0 else { return (steps + [rollout.state.word]).map(\.printable) }
        let width: UInt64 = 20
        let done = Int(min(shown.confirmed, shown.tasks) * width / shown.tasks)
        let bar = String(repeating: "=", count: done) + String(repeating: " ", count: Int(width) - done)
        var state = "\(rollout.state.word) [\(bar)] \(shown.confirmed)/\(shown.tasks) tasks"
        if shown.batches > 0, rollout.state != .rollingBack { state += ", batch \(shown.batches)" }
        if shown.failed > 0 { state += ", \(shown.failed) failed" }
        if rollout.isAnnouncing, rollout.state.isForward { state += ", delivering the coming key" }
        let reason = rollout.state == .running && !rollout.message.isEmpty ? ["  " + rollout.message] : []
        return (steps + [state] + reason + shown.waiting.map { "  " + listItem(for: $0) }).map(\.printable)
    }
}
