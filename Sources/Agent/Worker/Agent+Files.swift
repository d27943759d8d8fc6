import Meanings
import Model

// MARK: - Changing a task's files
//
// One change is under way at a time (`FileChange`). What arrives meanwhile waits for a running command, and replaces a
// generation that is still being published.

extension Agent {
    /// Compares a task's files with the versions that it should have, and begins the change that is due.
    ///
    /// - Returns: the first generation, for a task that is not prepared yet; the caller writes it.
    @discardableResult
    mutating func advanceFiles(of id: TaskID, at now: Moment, _ effects: inout [Effect]) -> [PublishedFile]? {
        // All changes of one assignment become visible together.
        guard var held = tasks[id], held.isStale, opening.isEmpty, applied > 0 else { return nil }
        let known = held
        held.files.offerWanted(at: time) { want in
            ([want.version] + (want.accepted?.versions ?? [])).allSatisfy {
                content(of: want.source, $0, for: known) != nil
            }
        }
        defer { storeTask(held) }
        guard held.change?.isPublishing != false, let versions = fillNextVersions(of: &held),
            let files = files(of: held, versions)
        else { return nil }
        var change = FileChange(versions: versions, new: held.files.unshown(among: versions))
        change.revision = held.task.serviceRevision
        if let folder = held.folder, folder.written != change.revision { held.needsWrite = true }
        change.isBeforeStart = held.phase == .accepted || held.phase == .ready
        let reacts = change.new.contains { held.files.references(to: $0.source).contains { $0.reaction != nil } }
        // Nothing can be run in a task, or sent to it, before it has a process.
        if held.phase == .starting, reacts || !held.files.unnotified.isEmpty { return nil }
        let checked = change.new.filter {
            !change.isBeforeStart && (!$0.returning || held.files.postponed.contains($0.source))
        }
        let commands =
            !held.files.isAttended
            ? [] : FileChange.verifications(for: checked.flatMap { held.files.references(to: $0.source) })
        // A verification may need what the program makes while it starts.
        guard commands.isEmpty || held.isReady else { return nil }
        held.isStale = false
        held.dropUnneededValues()
        guard held.change?.versions != versions || held.needsWrite else { return nil }
        held.generation += 1
        let isShown =
            change.new.isEmpty
            && versions.allSatisfy { version in
                let shown = held.files.showing[version.source]
                return shown?.previous == version.previous && shown?.accepted == version.accepted
            }
        if held.phase == .accepted {
            held.change = change
            return files
        } else if isShown, held.change == nil, !held.needsWrite {
            finishSwap(change, of: &held, at: now, &effects)
        } else {
            let jobs = certificateCheck(of: held, versions, changed: checked.map(\.source)) + commands
            // A generation that is replaced on its way may have been shown in part.
            held.needsWrite = held.needsWrite || held.change != nil
            verifyOrPublish(change, jobs, files, of: &held, &effects)
        }
        return nil
    }

    func verifyOrPublish(
        _ change: FileChange, _ jobs: [FileChange.Job], _ files: [PublishedFile], of held: inout HeldTask,
        _ effects: inout [Effect]
    ) {
        held.change = change
        if let job = jobs.first {
            held.change?.stage = .verifying(jobs, files)
            return effects.append(.verify(held.task.id, generation: held.generation, files, job.action))
        }
        guard !change.precedesRestart else { return allowRestart(after: change, of: &held, &effects) }
        held.change?.stage = .publishing
        held.needsWrite = false
        if !change.isBeforeStart { held.files.oweNotice(of: change.new.map(\.source)) }
        effects.append(.publish(held.task.id, generation: held.generation, files))
    }

    /// The files of the change under way are in place.
    mutating func filesPublished(of id: TaskID, at now: Moment, _ effects: inout [Effect]) {
        guard var held = tasks[id], let change = held.change, change.isPublishing else { return }
        finishSwap(change, of: &held, at: now, &effects)
        storeTask(held)
        verifyNextVersions(of: id, &effects)
    }

    mutating func publishingFailed(of id: TaskID, _ why: Fault) {
        guard var held = tasks[id], let change = held.change, change.isPublishing else { return }
        held.files.editOffered(change.new) {
            $0.stage = .failed
            $0.fault = why
        }
        // The program starts with the old files, so it must be notified when the new ones arrive after all.
        held.files.oweNotice(of: change.new.map(\.source))
        held.change?.isBeforeStart = false
        storeTask(held)
    }

    private func finishSwap(_ change: FileChange, of held: inout HeldTask, at now: Moment, _ effects: inout [Effect]) {
        held.files.markShown(
            change.versions, atStart: change.isBeforeStart, isWatched: watchesOpens && held.folder == nil, at: time)
        held.folder?.written = change.revision
        let keys = change.versions.filter { $0.configID != .none }.flatMap { version in
            [version.version, version.previous].map { ConfigKey(config: version.configID, version: $0) }
        }
        held.shownConfigs = Dictionary(
            uniqueKeysWithValues: Set(keys).compactMap { key in
                (configs[key] ?? held.shownConfigs[key]).map { (key, $0) }
            })
        if !held.isStale { held.dropUnneededValues() }
        let unverified = held.files.unverified
        // A version that has completed meanwhile is no longer on trial, but its verification is still owed.
        let commanded = held.files.sources.filter { unverified.contains($0) || change.deferred.contains($0) }
        let jobs =
            certificateCheck(of: held, change.versions, changed: unverified)
            + FileChange.verifications(for: commanded.flatMap(held.files.references(to:)))
            + FileChange.notices(for: held.files.unnotified.flatMap(held.files.references(to:)))
        notifyOrConfirm(change, jobs, of: &held, at: now, &effects)
    }

    private func notifyOrConfirm(
        _ change: FileChange, _ jobs: [FileChange.Job], of held: inout HeldTask, at now: Moment,
        _ effects: inout [Effect]
    ) {
        held.change = nil
        if let job = jobs.first {
            guard held.isReady, !held.isStopping else { return held.isStale = true }
            held.change = change
            held.change?.stage = .notifying(jobs)
            if !job.verifies { held.change?.hasNotice = true }
            return effects.append(.notify(held.task.id, generation: held.generation, job.action))
        }
        guard held.files.hasUnconfirmed else { return }
        // An interval of half a minute would let a rollout end before the first check.
        let hasChanged = !change.new.isEmpty && !change.isBeforeStart || change.hasNotice
        if hasChanged { held.confirmingCheck = held.health?.checkSoon(at: now) }
        if hasChanged, held.folder != nil, held.files.isAttended || change.hasNotice {
            held.confirmingCheck = held.generation
            effects.append(.check(held.task.id, number: held.generation, Self.consumerCheck))
        }
        if held.confirmingCheck == nil { held.files.confirmShown() }
    }

    mutating func actionEnded(in id: TaskID, _ result: CommandResult, at now: Moment, _ effects: inout [Effect]) {
        guard var held = tasks[id], var change = held.change else { return }
        if let fault = result.failure, fault.reason.isOfNode {
            postponeChange(of: held, because: fault, &effects)
            // A retry waits for the node's engine, which a newer change, such as a rollback, may not need.
            if held.isStale { advanceTask(id, at: now, &effects) }
            return
        }
        held.files.obstacle = nil
        switch change.stage {
        case .publishing: return
        case .notifying(let jobs):
            let rest = Self.finishJob(jobs[0], result, before: Array(jobs.dropFirst()), in: &held.files, at: time)
            notifyOrConfirm(change, rest, of: &held, at: now, &effects)
        case .verifying(let jobs, let files):
            let isWanted =
                !held.isStopping && change.isWanted(by: held.files)
            if isWanted, result.failure == nil {
                let rest = Array(jobs.dropFirst())
                if result.isDeferred { change.deferred += jobs[0].sources }
                let passed = change.new.filter { new in
                    jobs[0].sources.contains(new.source) && !change.deferred.contains(new.source)
                        && !rest.contains { $0.sources.contains(new.source) }
                }
                held.files.markVerified(passed, result, at: time)
                verifyOrPublish(change, rest, files, of: &held, &effects)
            } else {
                // The files of one rollout change together; those of another rollout are not affected.
                let culprits = result.culprits ?? jobs[0].sources
                let attempts = Set(change.new.filter { culprits.contains($0.source) }.map(\.attempt))
                let refused = change.new.filter { attempts.contains($0.attempt) }
                if isWanted { held.files.refuse(refused, result, for: culprits) }
                held.change = nil
                held.isStale = true
                effects.append(.discard(id))
            }
        }
        storeTask(held)
        advanceTask(id, at: now, &effects)
    }

    /// Gives up a change that the node can't carry out now. Nothing is refused or confirmed, and `retry` begins it again.
    private mutating func postponeChange(of held: HeldTask, because fault: Fault, _ effects: inout [Effect]) {
        var held = held
        switch held.change?.stage {
        case .publishing, nil: return
        case .verifying:
            held.files.postponed.formUnion(held.change?.new.map(\.source) ?? [])
            effects.append(.discard(held.task.id))
        case .notifying: break
        }
        held.files.obstacle = fault
        held.change = nil
        held.isStale = true
        storeTask(held)
    }

    /// Records the result of a job on files that the task sees already, and returns the jobs that are left.
    private static func finishJob(
        _ job: FileChange.Job, _ result: CommandResult, before rest: [FileChange.Job], in files: inout TaskLedger,
        at time: Timestamp
    ) -> [FileChange.Job] {
        if job.verifies, result.failure != nil {
            // A program is not notified of a set if its verification has refused a member of that set.
            let refused = files.refuseShown(result.culprits ?? job.sources, result)
            return rest.compactMap { job in
                var job = job
                job.sources.removeAll(where: refused.contains)
                return job.sources.isEmpty ? nil : job
            }
        }
        for source in job.sources {
            let isLast = !rest.contains { $0.verifies == job.verifies && $0.sources.contains(source) }
            if job.verifies {
                files.markVerifiedInPlace(source, result, isLast: isLast, at: time)
            } else {
                files.markNotified(source, result, isLast: isLast, at: time)
            }
        }
        return rest
    }

    /// Keeps a task, and queues its changed lines of the ledger.
    mutating func storeTask(_ held: HeldTask) {
        var held = held
        dirtyHeld += held.files.takeChangedLines()
        tasks[held.task.id] = held
    }

    // MARK: - Contents

    func content(of source: Source, _ version: UInt64, for held: HeldTask) -> PublishedFile.Content? {
        switch source {
        case .secret(let id): return held.value(of: id, version).map(PublishedFile.Content.secret)
        case .config(let id):
            let key = ConfigKey(config: id, version: version)
            return (configs[key] ?? held.shownConfigs[key]).map(PublishedFile.Content.config)
        }
    }

    /// The files of a generation, or `nil` while a value or config that it needs is missing (W1).
    func files(of held: HeldTask, _ versions: [SourceVersion]) -> [PublishedFile]? {
        let bySource = Dictionary(versions.map { ($0.source, $0) }) { first, _ in first }
        var files = [PublishedFile]()
        var companions = [PublishedFile]()
        for reference in held.files.references {
            guard let given = bySource[reference.source],
                let filled = filledContent(of: given, for: held),
                let content = reference.target?.isDocument == true ? held.expandedDocument : filled
            else { return nil }
            var target = reference.target ?? FileTarget()
            if target.label.isEmpty { target.name = reference.name }
            files.append(PublishedFile(target: target, content: content, isOfConfig: given.configID != .none))
            if watchesOpens, held.folder == nil, !target.isVariable {
                files[files.count - 1].watched = held.files.unopened(given, among: bySource)
            }
            guard !target.isVariable, given.templates.isEmpty else { continue }
            for suffix in KeySuffix.allCases where given.accepted != nil {
                guard let key = self.content(of: given.source, given.keyVersion(at: suffix), for: held) else {
                    return nil
                }
                var beside = target
                beside.name += suffix.rawValue
                companions.append(PublishedFile(target: beside, content: key))
            }
            guard let previous = self.content(of: reference.source, given.previous, for: held) else { continue }
            target.name += KeySuffix.previous.rawValue
            companions.append(PublishedFile(target: target, content: previous))
        }
        return files + held.filledVariables + Self.withFreePaths(companions, beside: files)
    }

    /// The files whose names are not too long, and whose locations no file or folder of `others` has.
    private static func withFreePaths(_ files: [PublishedFile], beside others: [PublishedFile]) -> [PublishedFile] {
        guard !files.isEmpty else { return [] }
        func paths(of file: PublishedFile) -> [[Substring]] {
            file.target.locations(in: file.isSecret ? .secrets : .configs).map {
                "\($0.tree.rawValue)/\($0.path)".split(separator: "/")
            }
        }
        let taken = Set(others.flatMap(paths).flatMap { parts in parts.indices.map { Array(parts[...$0]) } })
        return files.filter { file in
            paths(of: file).allSatisfy {
                !taken.contains($0) && $0[$0.count - 1].utf8.count <= StoreLimits.componentBytes
            }
        }
    }
}
