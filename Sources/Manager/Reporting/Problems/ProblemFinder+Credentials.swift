import Meanings
import Model
import Queries
import SharedRules
import Store

// Problems with the old versions of a secret or config after a change.
//
// A secret's version may stand for a *credential*, such as a login at a database. After a rotation, the old credential
// should be *retired*, which makes it invalid at its server, but only when no task needs it any more. That can go wrong
// in three ways: retiring fails, a task keeps the old credential alive, or a task still uses one that no longer works.

extension ProblemFinder {
    /// How long after a rollout's end a program may take to open its new file.
    private static let readingMilliseconds: UInt64 = 5000
    /// How long a node may take to search a task's files for a saved login.
    private static let searchMilliseconds: UInt64 = 60_000
    private static let namedHolders = 3

    /// The problems of all three kinds. A secret gets `credential-lost` only once, although two searches can find it.
    var credentialProblems: [Problem] {
        let kept = store.releasableSources.compactMap(store.versioned).compactMap { keptVersions(of: $0) }
        let lost = (observed.mayHaveTasksBehind ? lostCredentials : []).filter { found in
            !kept.contains { $0.code == found.code && $0.object == found.object }
        }
        return store.dueHooks.compactMap(failedRetire) + kept + lost
    }

    /// Reports a due call of a hook whose last attempt to retire a version has failed.
    private func failedRetire(_ call: HookCall) -> Problem? {
        guard call.program != .trial, let secret = store.secrets[call.secret],
            var fault = secret[version: call.version]?.hook?.fault
        else {
            return nil
        }
        fault.output = fault.output.asOneSentence
        return Problem(
            .retireFailed, ProblemObject(secret), since: lastChange(of: secret),
            fault.prefixed("the retire hook of \(secret.name)@\(call.version) failed "),
            try: "conclave secret history \(secret.name)")
    }

    /// Reports an old credential that stays valid because a task may still use it: the task last opened that version,
    /// or is never notified of changes. If the credential has expired meanwhile, it is reported as lost instead.
    private func keptCredential(of object: some Versioned) -> Problem? {
        let settled = lastChange(of: object).adding(milliseconds: Self.readingMilliseconds)
        let opened = store.versionReaders.openedCredentials(of: object, ledger: observed.ledger).filter {
            max(settled, object[version: $0]?.hook?.retireAfter ?? .zero) <= time
        }
        let reader =
            opened.isEmpty || store.activeRollout(of: object) != nil
            ? nil
            : store.versionReaders.oldReaders(of: object, ledger: observed.ledger).first { opened.contains($0.version) }
        guard
            let (number, task) = reader.map({ ($0.version, $0.task) })
                ?? store.credentialNeeds.keptCredentials(of: object).first
        else { return nil }
        let why =
            reader == nil
            ? "\(task.workload) is not notified of changes and may still use it"
            : "task \(task.name) last opened v\(number), not v\(object.completed)"
        let end = object[version: number]?.obtained?.expires.unlessZero
        if let end, end <= time {
            return Problem(
                .credentialLost, ProblemObject(object), since: end,
                "an old credential of \(object.name) expired on \(end.wholeSecondsText), and \(why)",
                try: task.workload.restartAdvice)
        }
        let until = end.map { " only until \($0.wholeSecondsText), when it expires at its source" } ?? ""
        return Problem(
            .credentialKept, ProblemObject(object), since: lastChange(of: object),
            "an old credential of \(object.name) stays valid\(until)\(end == nil ? ", since" : ";") \(why)",
            try: task.workload.restartAdvice
                + (reader == nil ? "" : "; or, to retire it anyway: conclave secret retire \(object.name)"))
    }

    /// Reports an old credential that is kept for a file, a session or a silent node, and whether its server still has it.
    /// `login-refused` tells of a successor that does not work.
    private func heldCredential(of secret: Secret) -> Problem? {
        guard secret.head.isEmpty, store.credentialNeeds.isAtRest(secret) else { return nil }
        let changed = lastChange(of: secret)
        let start = store.rollouts[secret.standing?.rolloutID ?? .none]?.meta?.created ?? changed
        let holds = store.loginHolds.holds(on: secret, observed: observed.tasks)
        let isSearching = holds.contains(where: \.hold.isSearch)
        let found = holds.filter { number, hold in
            let due = max(changed, secret[version: number]?.hook?.retireAfter ?? .zero)
            return switch hold {
            case .noSuccessor: false
            case .search(let task):
                max(due, observed.begun, observed.status(of: task).since).adding(milliseconds: Self.searchMilliseconds)
                    <= time
                    && observed.status(of: task).state == .running
            // The next task may be about to rewrite the file that its predecessor has left.
            case .saved(let file):
                due <= time && (file.since < start || !isSearching)
            case .silentTask: due <= time
            case .session: true
            }
        }
        let lost = found.filter { secret.lastCheck?.lacksLogin(of: $0.version) == true }
        let shown = lost.isEmpty ? found : lost
        let holders = shown.prefix(Self.namedHolders).map {
            store.loginHolds.holder($0.hold, of: $0.version, in: secret)
        }
        guard let holder = holders.first else { return nil }
        let fate = lost.isEmpty ? "stays, since" : "is gone, and"
        var others = holders.dropFirst().map { "; v\($0.version) \(fate) \($0.reason)" }.joined()
        if shown.count > holders.count { others += "; and there are \(shown.count - holders.count) more reasons" }
        let login = "\(secret.name)@\(holder.version)"
        let claim =
            lost.isEmpty
            ? "the old credential of \(login) stays valid, since"
            : "the server no longer has the old login \(login), and"
        return Problem(
            lost.isEmpty ? .credentialKept : .credentialLost, ProblemObject(secret), since: changed,
            "\(claim) \(holder.reason)\(others)", try: holder.advice)
    }

    /// Reports a signing key whose overlap is over, and that stays accepted for a task on a node that is down.
    private func overdueKey(_ object: some Versioned) -> Problem? {
        guard let key = object as? Secret, store.traits(of: key).hasTwoRounds,
            let due = store.credentialNeeds.nextRelease(of: key), due <= time,
            let holder = store.loginHolds.keyHolder(of: key, observed)
        else { return nil }
        return Problem(
            .versionsKept, ProblemObject(key), since: due,
            "the old key of \(key.name) stays accepted, since \(holder.reason)", try: holder.advice)
    }

    /// Reports the credentials that no longer work, although they are the last that a running task has opened.
    private var lostCredentials: [Problem] {
        let sources = Set(observed.ledger.values.joined().filter(\.hasOpenedOther).map(\.secretID))
        return sources.sorted().compactMap { store.secrets[$0] }.compactMap { secret in
            guard secret.hasCredential(secret.completed) || secret.newest?.obtained?.sole == true,
                lastChange(of: secret).adding(milliseconds: Self.readingMilliseconds) <= time
            else { return nil }
            let lost = store.versionReaders.oldReaders(of: secret, ledger: observed.ledger).first { reader in
                secret[version: reader.version].map { $0.isGivenUp || $0.obtained?.revoked == true } ?? true
            }
            return lost.map {
                Problem(
                    .credentialLost, ProblemObject(secret), since: lastChange(of: secret),
                    "task \($0.task.name) last opened v\($0.version) of \(secret.name), whose credential does not work any more",
                    try: $0.task.workload.restartAdvice)
            }
        }
    }

    /// Says why an object's old versions have not been released: a task may use their credential, or their release is
    /// more than a minute late because a task has not confirmed the new version.
    private func keptVersions(of object: some Versioned) -> Problem? {
        if let held = (object as? Secret).flatMap(heldCredential) { return held }
        if let kept = keptCredential(of: object) ?? overdueKey(object) { return kept }
        guard
            let due = store.credentialNeeds.nextRelease(
                of: object, sparing: store.versionReaders.openedCredentials(of: object, ledger: observed.ledger)),
            due.adding(milliseconds: 60_000) < time,
            max(lastChange(of: object), observed.begun).adding(milliseconds: PositionHistory.failureMilliseconds)
                < time,
            let task = store.deliveries.taskBehind(on: object.source, observed: observed.tasks, ledger: observed.ledger)
        else { return nil }
        let kept = "the old versions of \(object.name) are kept"
        let since = max(due, lastChange(of: object))
        guard task.kind == .grant, let node = store.nodes[task.nodeID], node.status?.state == .down else {
            return Problem(
                .versionsKept, ProblemObject(object), since: since,
                "\(kept) because task \(task.name) is behind, or has not reported",
                try: "conclave \(object.source.kind) usage \(object.name)")
        }
        return Problem(
            .versionsKept, ProblemObject(object), since: since, "\(kept) for \(task.workload) on a node that is down",
            try: "if it is lost for good: conclave node rm \(store.shownName(node))")
    }
}
