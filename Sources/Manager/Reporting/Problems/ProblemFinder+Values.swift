import Meanings
import Model
import Queries
import SharedRules
import Store
import Wire

// Problems with the values of secrets and configs, and with their way to the tasks.
//
// Rotations and rollouts run unattended, so their failures must come to somebody's notice before a program loses its
// login. This file reports values that expire or were printed in a log, rollouts that are paused or could not be
// undone, tasks that lack the present version, and rotations that fail or are late.

extension ProblemFinder {
    var valueProblems: [Problem] {
        let rollouts = store.activeRollouts.compactMap { store.rollouts[$0] }.filter { $0.state == .paused }
        let parts = [
            expiryProblems, rollouts.map(pause), failedRollbacks, observed.mayHaveTasksBehind ? tasksBehind : [],
            credentialProblems, store.loggedSecrets.compactMap(loggedValue),
            store.secretsWithExposedVersion.compactMap(exposedValue),
        ]
        return Array(parts.joined())
    }

    /// Reports a secret that may have leaked until it is replaced, since `node compromised` leaves many to the user.
    private func exposedValue(of secret: Secret) -> Problem? {
        guard secret.traits.remedy != .expiry else { return exposedToken(secret) }
        let exposed = secret.versionsInUse(in: store).filter(\.exposed).map { "v\($0.number)" }
        guard !exposed.isEmpty else { return nil }
        return Problem(
            .valueExposed, ProblemObject(secret),
            "secret \(secret.name) may have leaked, and is still in use: \(Names.list(exposed))",
            try: secret.ownReplacement ?? "replace it, or complete its rollout; conclave node compromised NODE says how"
        )
    }

    /// Reports a secret that a program has printed in its log, for as long as the printed version is in use.
    private func loggedValue(of secret: Secret) -> Problem? {
        let logged = secret.versionsInUse(in: store).filter { !$0.loggedBy.isEmpty }
        guard let first = logged.first else { return nil }
        let sightings = logged.map { "v\($0.number) is in the log of \(Names.list($0.loggedBy))" }
        let head = store.head(of: secret)
        let isGiven = !head.hasPrograms && head[version: head.completed]?.recipe.isEmpty != false
        let target = secret.leakOption + head.name
        let renewal = isGiven ? "conclave secret update \(target) FILE" : "conclave secret rotate \(target)"
        return Problem(
            .valueInLog, ProblemObject(secret), since: first.created,
            "a program has printed secret \(secret.name): \(sightings.joined(separator: "; "))",
            try: "stop the program from printing it, and then "
                + (secret.ownReplacement ?? "replace the value: \(renewal)"))
    }

    /// Reports the values that expire soon or have expired. Any manager can find these without a leader. That matters,
    /// since nothing is renewed while there is no leader.
    package var expiryProblems: [Problem] {
        store.expiringSources(at: time).compactMap(store.versioned).filter { !isBesideCertificate($0) }.map {
            expiry(of: $0)
        } + tokenProblems
    }

    /// Whether the object is a certificate's key or bundle. They expire with the certificate, which alone is reported.
    private func isBesideCertificate(_ object: any Versioned) -> Bool {
        guard let head = (object as? Secret).map(store.head(of:)), head.traits.renewal == .beforeExpiry else {
            return false
        }
        return head.rotationSpec.members["certificate"].map { $0.folded != object.name.folded } == true
    }

    private func expiry(of object: some Versioned) -> Problem {
        let version = object[version: object.completed] ?? StoredVersion()
        let kind = object.source.kind
        let hasExpired = version.expires <= time
        return Problem(
            hasExpired ? .valueExpired : .valueExpiring, ProblemObject(object),
            since: max(version.created, hasExpired ? version.expires : version.warnsFrom ?? .zero),
            "\(kind) \(object.name) expire\(hasExpired ? "d" : "s") on \(version.expires.wholeSecondsText)",
            try: (object as? Secret).flatMap(renewalCommand) ?? "conclave \(kind) update \(object.name) FILE")
    }

    /// The command that renews a certificate or the authority's root; `nil`: the secret is neither.
    private func renewalCommand(for secret: Secret) -> String? {
        let head = store.head(of: secret)
        guard secret.traits.remedy != .newRoot else { return "conclave authority rotate" }
        return head.traits.renewal == .beforeExpiry ? "conclave secret rotate \(head.name)" : nil
    }

    // MARK: Rollouts

    /// A rollout's problems are filed under its first secret or config.
    func object(of rollout: Rollout) -> ProblemObject {
        rollout.steps.first.flatMap { store.versioned($0.source) }.map { ProblemObject($0) } ?? .cluster
    }

    func command(for rollout: Rollout) -> String {
        "conclave \(rollout.steps.first?.source.kind ?? "secret") rollout"
    }

    private func pause(of rollout: Rollout) -> Problem {
        let text = "the rollout of \(rollout.name) is paused"
        let command = command(for: rollout)
        let id = rollout.id.short
        let isUnused = store.deliveries.followingServices(of: rollout).allSatisfy { store.services[$0] == nil }
        return Problem(
            .rolloutPaused, object(of: rollout), since: rollout.meta?.updated ?? .zero,
            isUnused ? "\(text), and no service uses it any more" : (rollout.fault ?? Fault()).prefixed("\(text): "),
            try: rollout.isIrreversible
                ? "mend the tasks, then \(command) resume \(id); or give it another new key"
                : "\(command) abort \(id), or to keep the new version, \(command) resume \(id)")
    }

    /// A rollback that failed is a problem for a day, unless a later rollout has followed it. A successful rollback is
    /// not a problem.
    private var failedRollbacks: [Problem] {
        store.rollouts.compactMap { id, rollout in
            var isTroubledRollback: Bool { rollout.spec?.rollback == true && !rollout.troubles.isEmpty }
            guard rollout.state == .rolledBack, let ended = rollout.meta?.updated,
                time.seconds < ended.seconds + 86_400,
                rollout.hasFailedBack || isTroubledRollback,
                rollout.steps.contains(where: { store.versioned($0.source)?.standing?.rolloutID == id })
            else { return nil }
            return Problem(
                .rollbackFailed, object(of: rollout), since: ended,
                (rollout.fault ?? Fault()).prefixed("\(rollout.failureText): "),
                try: "\(command(for: rollout)) inspect --pretty \(id.short)")
        }
    }

    /// For each secret and config, the tasks that failed to take their version, or lack it after its rollout.
    private var tasksBehind: [Problem] {
        var states: [Source: (completed: UInt64, isRolling: Bool)] = [:]
        var behind: [Source: [(task: StoredTask, line: HeldVersion)]] = [:]
        let heldBack = Set(observed.unknownValues.values.joined().map(\.taskID))
        for line in observed.ledger.values.joined() where !heldBack.contains(line.taskID) {
            if states[line.source] == nil, let object = store.versioned(line.source) {
                states[line.source] = (object.completed, store.activeRollout(of: object) != nil || isFreshToken(object))
            }
            guard let (completed, isRolling) = states[line.source] else { continue }
            let wasLeftOut = !isRolling && line.shown != 0 && line.shown != completed
            guard !line.error.isEmpty || wasLeftOut, let task = store.tasks[line.taskID], task.isActive,
                task.spec.follows([line.source])
            else { continue }
            behind[line.source, default: []].append((task, line))
        }
        return behind.sorted { $0.key < $1.key }.compactMap { source, all in
            guard let object = store.versioned(source) else { return nil }
            let first = all.sorted { $0.task.name.precedesNaturally($1.task.name) }.prefix(5)
            let list = first.map { "\($0.task.name) holds \($0.line.holdingText)" } + (all.count > 5 ? ["…"] : [])
            let count = "\(all.count) \(all.count == 1 ? "task is" : "tasks are")"
            return Problem(
                .tasksBehind, ProblemObject(object), since: lastChange(of: object),
                "\(count) behind on \(object.name): \(list.joined(separator: "; "))",
                try: "conclave \(source.kind) usage \(object.name)")
        }
    }

    /// A token has no rollout, so its tasks get a moment to take a new one.
    private func isFreshToken(_ object: any Versioned) -> Bool {
        guard store.traits(of: object).renewal == .inPlace, let version = object[version: object.completed] else {
            return false
        }
        return time < version.created.adding(milliseconds: 30_000)
    }

    func lastChange(of object: some Versioned) -> Timestamp {
        (object.standing.flatMap { store.rollouts[$0.rolloutID] }?.meta ?? object.meta)?.updated ?? .zero
    }
}

// MARK: - Rotations

extension ProblemFinder {
    /// The rotations that fail, are overdue or have left a remark.
    var rotationProblems: [Problem] {
        store.secretsWithRotationTrouble(at: time).compactMap(rotationProblem)
            + store.rotationQueries.scheduledPlainSeeds.map(scheduledSeed)
    }

    /// Reports a schedule that would replace a password by a random value without telling the server that checks it.
    private func scheduledSeed(_ seed: Secret) -> Problem {
        let users = Names.list(store.seededSecrets(of: seed).map(\.name).sorted())
        let use = users.isEmpty ? "its stack has generated it once" : "\(users) logs in with it"
        return Problem(
            .seedScheduled, ProblemObject(seed),
            "the schedule of secret \(seed.name) will generate a value that no server learns, and \(use)",
            try: "conclave secret update --rotate-every never \(seed.name), or give it a hook or a driver")
    }

    /// A secret's most serious trouble with rotation: a failure, else a rotation that is overdue, else a remark.
    private func rotationProblem(of secret: Secret) -> Problem? {
        switch secret.traits.renewal {
        case .onRequest, .beforeExpiry: break
        // These have problems of their own.
        case .inPlace, .inStages: return nil
        }
        guard let status = secret.rotation else { return nil }
        let object = ProblemObject(secret)
        let subject = "the rotation of \(secret.name)"
        let advice = "conclave secret inspect --pretty \(secret.name)"
        // The deploy that waits for a first value says why, and its secrets may be hundreds.
        let isAwaited = secret.versions.isEmpty && secret.isDelayedByStore && !secret.isRotationOverdue(at: time)
        if var fault = status.fault, !isAwaited {
            fault.output = fault.output.asOneSentence
            let count = status.failures == 1 ? "once" : "\(status.failures) times"
            return Problem(
                .rotationFailed, object, since: status.owed, fault.prefixed("\(subject) has failed \(count): "),
                try: advice)
        }
        guard secret.isRotationOverdue(at: time), let due = secret.nextRotation else {
            guard var remark = status.remark else { return nil }
            let isFromDriver = remark.text.isEmpty
            if isFromDriver { remark.text = "its source has a warning" }
            let isRestored = !isFromDriver && status.hasRestoredRemark
            if isRestored { remark.text = RotationState.restoredRemark }
            return Problem(
                .rotationRemark, object, since: lastChange(of: secret), remark.prefixed("secret \(secret.name): "),
                try: isRestored ? "conclave secret rotate \(secret.name)" : advice)
        }
        let rotations = store.rotationQueries
        let why: Fault? =
            rotations.blockingRollout(of: secret, at: time).map { "its rollout is \($0.state.word)" }
            ?? (rotations.seedVersions(of: secret) == nil ? "one of its seeds has no valid value" : status.remark)
        return Problem(
            .rotationOverdue, object, since: due,
            (why ?? Fault()).prefixed("\(subject) has been overdue since \(due.wholeSecondsText): "), try: advice)
    }
}

extension ProgramOutput {
    /// A driver prints a cause and advice on separate lines. This joins them, since a problem has one sentence.
    var asOneSentence: ProgramOutput {
        let (cause, advice) = causeAndAdvice
        return advice.isEmpty ? cause : ProgramOutput("\(cause.revealed); try: \(advice.revealed)")
    }
}
