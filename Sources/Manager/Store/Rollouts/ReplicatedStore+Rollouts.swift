import Model
import Wire

// How apply moves a rollout through its states; `Manual.docc/Contributors/Rollouts.md` has the drawing.

// MARK: - Reading

extension ReplicatedStore {
    /// The rollouts that have not ended, by ID.
    package var activeRollouts: [RolloutID] { indexes.rollouts.active.map(\.key) }

    package func activeRollout(of object: any Versioned) -> Rollout? { activeRollout(object.standing) }

    func activeRollout(_ standing: Standing?) -> Rollout? {
        guard let id = standing?.rolloutID, indexes.rollouts.active[id] != nil else { return nil }
        return rollouts[id]
    }

    /// The services whose specs or live tasks name one of a rollout's secrets and configs, by ID.
    package func followingServices(of rollout: Rollout) -> [ServiceID] {
        let sources = rollout.steps.map(\.source)
        let running = sources.flatMap { indexes.tasks.servicesBySource[$0, default: [:]].keys }
        return Set(sources.flatMap(serviceIDs(using:)) + running).sorted()
    }

    /// The services that restart their tasks for a change of some file, and name `source`.
    package func restartingServices(for source: Source) -> [ServiceID] {
        serviceIDs(using: source).filter { id in
            [services[id]?.spec, services[id]?.previousSpec].contains { ($0?.task).restartsOnChange }
        }
    }

    /// The live tasks that follow one of a rollout's secrets and configs, with or without a node.
    package func followers(of rollout: Rollout) -> [StoredTask] {
        let sources = Set(rollout.steps.map(\.source))
        var seen: Set<TaskID> = []
        return rollout.steps.flatMap { taskIDs(using: $0.source) }.filter { seen.insert($0).inserted }
            .compactMap { tasks[$0] }.filter { !$0.spec.references(following: sources).isEmpty }
    }
}

extension TaskSpec? {
    package var restartsOnChange: Bool { files.contains { $0.reaction?.restart == true } }

    /// The files that a rollout of `sources` changes.
    package func references(following sources: Set<Source>) -> [SourceReference] {
        files.filter { $0.pin == 0 && sources.contains($0.source) }
    }
}

// MARK: - Beginning

extension ReplicatedStore {
    /// Sends a version that was just stored or chosen on its way, and completes the command's outcome.
    mutating func rollOut(_ update: VersionUpdate, _ change: VersionChange?, _ outcome: Outcome, _ at: ApplyContext)
        -> Outcome
    {
        var outcome = outcome
        outcome.version = update.target.version
        guard update.isAsked else { return outcome }
        var spec = change.map { $0.rollout ?? RolloutSpec() }
        if at.level >= FeatureLevel.sets { spec?.rollback = change?.rollback == true }
        (outcome.rolloutID, outcome.unchanged) = rollOut([update.target] + update.along, spec, at)
        // The same content again makes no revision, and the next update may expect the one that is answered.
        if outcome.unchanged, let meta = versioned(update.target.source)?.meta { outcome.revision = meta.specRevision }
        return outcome
    }

    /// Makes `targets` the versions that tasks head for.
    ///
    /// - Parameter spec: `nil`: they are completed at once, as entries from before rollouts mean it.
    /// - Returns: the rollout that leads there, if one is needed; and whether the tasks were heading there anyway.
    mutating func rollOut(_ targets: [SourceVersion], _ spec: RolloutSpec?, _ at: ApplyContext)
        -> (rollout: RolloutID, isUnchanged: Bool)
    {
        let objects = targets.compactMap { target in versioned(target.source).map { (object: $0, to: target.version) } }
        guard let spec else {
            for (object, to) in objects where object.standing != nil { completeVersion(to, of: object.source, nil, at) }
            return (.none, false)
        }
        let moving = objects.filter { !isHeading($0.object, for: $0.to, spec) }
        guard !moving.isEmpty else {
            return (objects.lazy.compactMap { [self] in activeRollout(of: $0.object)?.id }.first ?? .none, true)
        }
        if var rollout = activeRollout(of: moving[0].object), rollout.state.isForward,
            rollout.steps.count == 1 || spec.rollback && at.level >= FeatureLevel.sets,
            moving.allSatisfy({ object, to in
                to == object.completed && rollout.steps[object.source].map { $0.to != to } == true
            })
        {
            reverseRollout(&rollout, Rollout.askedBack, at)
            putRollout(rollout, at)
            return (rollout.id, false)
        }
        guard spec.stage || moving.contains(where: { object, to in isWatched(object, to: to) }) else {
            for (object, to) in moving {
                completeVersion(to, of: object.source, Rollout { $0.spec = spec }, isOfSet: moving.count > 1, at)
                if versioned(object.source)?.meta?.revision != at.index { amend(object.source, at) { _ in } }
            }
            return (.none, false)
        }
        return (beginRollout(to: moving.map { SourceVersion($0.object.source, $0.to) }, spec, at), false)
    }

    /// Whether a version needs a rollout, since a credential, another rollout or a task is concerned.
    func isWatched(_ object: some Versioned, to version: UInt64) -> Bool {
        hasTasks(using: object.source) || object.hasCredential(version) || activeRollout(object.standing)?.id != nil
    }

    private func isHeading(_ object: any Versioned, for version: UInt64, _ spec: RolloutSpec) -> Bool {
        guard let rollout = activeRollout(of: object), rollout.state.isForward else {
            // A first credential that could not be prepared is tried again.
            return version == object.completed
                && (!object.hasCredential(version) || object[version: version]?.credential == .prepared)
        }
        let isWaiting = rollout.state == .staged || rollout.state == .paused
        return rollout.steps[object.source]?.to == version && (!isWaiting || spec.stage)
    }

    mutating func beginRollout(to targets: [SourceVersion], _ spec: RolloutSpec, _ at: ApplyContext) -> RolloutID {
        let (along, deployed) = supersedeRollouts(of: targets, at)
        let targets = targets + along
        var rollout = Rollout {
            $0.id = Self.rolloutID(at)
            $0.actor = at.actor
            $0.spec = spec
            $0.attempt = at.index
        }
        rollout.steps = targets.compactMap { target in
            versioned(target.source).map { object in
                RolloutStep {
                    $0.source = object.source
                    $0.name = object.name
                    $0.from = object.completed
                    $0.to = target.version
                    $0.setDeployed(deployed[object.source] ?? [], steps: targets.count)
                }
            }
        }
        if rollout.steps.count > 1 {
            let set = Set(rollout.steps.map(\.source))
            for var task in followers(of: rollout) where task.isActive && task.nodeID != .none {
                let count = task.frozen.count
                freezeVersions(of: &task, along: set)
                if task.frozen.count > count { put(task, at) }
            }
        }
        for step in rollout.steps {
            amend(step.source) {
                var standing = $0.standing ?? Standing()
                standing.completed = step.from
                standing.rolloutID = rollout.id
                $0.standing = standing
            }
        }
        if spec.stage { rollout.state = .staged } else { startRollout(&rollout, at) }
        putRollout(rollout, at)
        return rollout.id
    }

    /// An entry begins one rollout at most, and no index is ever used twice (B1).
    private static func rolloutID(_ at: ApplyContext) -> RolloutID {
        var hash = RollingHash(at.index.rawValue)
        hash.fold(at.time.rawValue)
        return RolloutID(high: hash.value | 1, low: at.index.rawValue)
    }

    /// Ends the rollouts that `targets` take over. One that every task has taken counts as completed.
    ///
    /// - Returns: the other members of their sets, which go along, so that no set is taken apart; and the versions
    ///   that services keep until the new rollout reaches them.
    private mutating func supersedeRollouts(of targets: [SourceVersion], _ at: ApplyContext)
        -> (along: [SourceVersion], deployed: [Source: [DeployedVersion]])
    {
        var taken = Set(targets.map(\.source))
        var along: [SourceVersion] = []
        var deployed: [Source: [DeployedVersion]] = [:]
        for target in targets {
            guard var old = versioned(target.source).flatMap({ activeRollout(of: $0) }) else { continue }
            if old.state == .monitoring {
                completeRollout(&old, at)
            } else {
                for step in old.steps where taken.count < StoreLimits.pieces && taken.insert(step.source).inserted {
                    along.append(SourceVersion(step.source, old.state.isForward ? step.to : step.from))
                }
                let lasting = lastingDeploys(of: old)
                deployed.merge(lasting) { $1 }
                old.state = .superseded
                old.message = "rollout \(Self.rolloutID(at)) took over"
                thawTasks(of: old, except: Set(lasting.values.joined().map(\.serviceID)), at)
                abandonVersions(of: old, at)
            }
            putRollout(old, at)
        }
        return (along, deployed)
    }

    /// Asks for the credentials that are missing or, if none is, lets the tasks be reached.
    mutating func startRollout(_ rollout: inout Rollout, _ at: ApplyContext) {
        guard prepareCredentials(of: rollout, at) else { return rollout.state = .preparing }
        rollout.state = .running
        var pace = rollout.pace
        pace.parallelism = parallelism(of: rollout)
        rollout.spec?.pace = pace
        // The one batch begins with this entry: waiting for the planner would double the time to the tasks.
        if pace.parallelism == 0, rollout.spec?.canary == 0, rollout.batches.isEmpty { addBatch(nil, to: &rollout, at) }
    }

    /// The size of a rollout's batches: as asked; else 1 if any task reacts to the change; else 0, all at once.
    package func parallelism(of rollout: Rollout) -> UInt64 {
        let sources = Set(rollout.steps.map(\.source))
        let reacts = Set(sources.flatMap(serviceIDs(using:))).contains { id in
            reactingFiles(of: services[id]?.spec?.task, following: sources).contains { $0.reaction?.unlessEmpty != nil }
        }
        return rollout.pace.parallelism ?? (reacts ? 1 : 0)
    }

    /// - Parameter positions: `nil`: all that are left.
    func addBatch(_ positions: [RolloutPosition]?, to rollout: inout Rollout, _ at: ApplyContext) {
        guard !rollout.reachesAll else { return }
        rollout.reachesAll = positions.map { rollout.reached.count + $0.count > StoreLimits.rolloutPositions } ?? true
        for var position in positions ?? [] where !rollout.reachesAll && rollout.batch(of: position) == nil {
            position.batch = UInt32(rollout.batches.count)
            rollout.reached.insert(position, at: rollout.insertionIndex(of: position))
        }
        rollout.batches.append(
            RolloutBatch {
                $0.index = at.index
                $0.begun = at.time
            })
    }
}

// MARK: - Going on

extension ReplicatedStore {
    mutating func applyRolloutProgress(_ progress: RolloutProgress, _ at: ApplyContext) {
        guard var rollout = rollouts[progress.id], rollout.meta?.revision == progress.revision else { return }
        rollout.troubles = Array((rollout.troubles + progress.troubles).prefix(StoreLimits.rolloutFailures))
        let isWalking = rollout.state == .running || rollout.state == .monitoring
        switch progress.state {
        case .running where isWalking, .monitoring where isWalking, .paused where isWalking:
            if progress.settles, !rollout.batches.isEmpty {
                rollout.batches[rollout.batches.count - 1].settled = at.time
            }
            if progress.reachesAll || !progress.batch.isEmpty {
                addBatch(progress.reachesAll ? nil : progress.batch, to: &rollout, at)
            }
            rollout.state = progress.state
            rollout.message = progress.message.abridged
        case .completed where isWalking: completeRollout(&rollout, at)
        case .rollingBack where isWalking:
            if let end = endOfWayBack(rollout, at: at.time) {
                (rollout.state, rollout.message) = (.paused, "no way back, since \(end); \(progress.message)".abridged)
            } else {
                reverseRollout(&rollout, progress.message, at)
            }
        case .rolledBack where rollout.state == .rollingBack: rollout.state = .rolledBack
        default: return
        }
        rollout.unreachable = Array(progress.unreachable.prefix(StoreLimits.rolloutFailures))
        putRollout(rollout, at)
    }

    mutating func steerRollout(_ command: SteerRollout, _ at: ApplyContext) throws(Failure) -> Outcome {
        guard var rollout = rollouts[command.id] else { throw Self.notFound("rollout", command.id) }
        var outcome = Self.successOutcome(rollout.id, at)
        outcome.rolloutID = rollout.id
        try checkDestination(of: command, rollout, at)
        switch (command.action, rollout.state) {
        case (.pause, .preparing), (.pause, .running), (.pause, .monitoring):
            rollout.state = .paused
            rollout.message = "paused by request"
        case (.resume, .staged), (.resume, .paused):
            rollout.attempt = at.index
            rollout.message = ""
            rollout.troubles = []
            if !rollout.batches.isEmpty { rollout.batches[rollout.batches.count - 1].settled = .zero }
            startRollout(&rollout, at)
        case (.abort, let state) where state.isForward: reverseRollout(&rollout, "aborted by request", at)
        case (.pause, let state) where state.isForward, (.resume, let state) where state.isForward: return outcome
        case (.abort, .rollingBack): return outcome
        case (.pause, _), (.resume, _), (.abort, _):
            throw Failure(
                .conflict, "the rollout of \(rollout.name) is \(rollout.state.word)",
                try: "a new one, by conclave secret update or conclave secret rollback")
        default: throw Failure(.invalid, "a rollout can be paused, resumed or aborted")
        }
        putRollout(rollout, at)
        return outcome
    }

    mutating func reverseRollout(_ rollout: inout Rollout, _ reason: String, _ at: ApplyContext) {
        rollout.state = .rollingBack
        rollout.message = reason.abridged
        rollout.attempt = at.index
        thawTasks(of: rollout, at)
        abandonVersions(of: rollout, at)
    }

    /// The credentials of a rollout's new versions outlive it like any that tasks have used.
    private mutating func abandonVersions(of rollout: Rollout, _ at: ApplyContext) {
        let end = at.time.adding(milliseconds: rollout.batches.isEmpty ? 0 : rollout.spec?.overlapMilliseconds ?? 0)
        for step in rollout.steps {
            amend(step.source) { object in
                let after = max(end, object[version: step.to]?.hook?.retireAfter ?? .zero)
                object[version: step.to]?.hook?.retireAfter = after
                guard at.level >= FeatureLevel.sets, step.to != step.from else { return }
                if rollout.state == .rollingBack { object[version: step.to]?.rolledBack = true }
                if !rollout.batches.isEmpty { object.keepCredential(of: step.to, rollout.spec, at) }
            }
        }
    }

    private mutating func completeRollout(_ rollout: inout Rollout, _ at: ApplyContext) {
        rollout.state = .completed
        let isOfSet = rollout.steps.count { $0.to != $0.from } > 1
        for step in rollout.steps { completeVersion(step.to, of: step.source, rollout, isOfSet: isOfSet, at) }
    }

    private mutating func completeVersion(
        _ number: UInt64, of source: Source, _ rollout: Rollout?, isOfSet: Bool = false, _ at: ApplyContext
    ) {
        switch source {
        case .secret(let id): completeVersion(number, ofRow: secrets[id], rollout, isOfSet: isOfSet, at)
        case .config(let id): completeVersion(number, ofRow: configs[id], rollout, isOfSet: isOfSet, at)
        }
    }

    private mutating func completeVersion(
        _ number: UInt64, ofRow row: (some Versioned & StoredKind)?, _ rollout: Rollout?, isOfSet: Bool,
        _ at: ApplyContext
    ) {
        guard var object = row else { return }
        completeVersion(
            number, in: &object, rollout?.spec, by: rollout?.id ?? .none, isOfSet: isOfSet,
            wasRefused: rollout?.troubles.isEmpty == false, at)
        putSilently(object)
        noticeNewSeed(object.source, at)
    }

    /// Writes to a version only if that changes it, since the first write copies all versions.
    func completeVersion(
        _ number: UInt64, in object: inout some Versioned, _ spec: RolloutSpec?, by rollout: RolloutID = .none,
        isOfSet: Bool = false, wasRefused: Bool = false, _ at: ApplyContext
    ) {
        let hasHooks = object.versions.haveHooks
        var standing = object.standing ?? Standing()
        if number != object.completed {
            let overlap = spec?.overlapMilliseconds ?? 0
            standing.previous = object.completed
            standing.completed = number
            standing.overlapEnd = overlap == 0 ? .zero : at.time.adding(milliseconds: overlap)
            if hasHooks { object[version: standing.previous]?.hook?.retireAfter = standing.overlapEnd }
            if at.level >= FeatureLevel.sets {
                if let place = object.versions.place(of: number), object.versions[place].rolledBack {
                    object.versions[place].rolledBack = false
                }
                if isOfSet { object[version: number]?.joinSet(replacing: standing.previous, at) }
                if hasHooks { object.keepCredential(of: standing.previous, spec, at) }
            }
        }
        standing.rolloutID = rollout
        object.standing = standing
        // Tasks that refused the version still show the old one.
        pruneVersions(&object, sparing: wasRefused ? standing.previous : 0)
    }

    /// Stores a rollout, and notes the versions that it entitles nodes to.
    mutating func putRollout(_ rollout: Rollout, _ at: ApplyContext) {
        var rollout = rollout
        let old = rollouts[rollout.id]
        if rollout.state.hasEnded { rollout.forgetBatches() }
        put(rollout, at)
        if rollout.state.hasEnded { noticeEnd(of: rollout, at) }
        let isAsBefore =
            rollout.state == .monitoring
            || rollout.reachesAll && old?.reachesAll == true && rollout.state != .rollingBack
        if !isAsBefore { for step in rollout.steps { recordExposures(to: step.source) } }
        while indexes.rollouts.ended.count > StoreLimits.endedRollouts,
            let oldest = indexes.rollouts.ended.first(from: CompositeKey(.zero, .none)),
            let ended = rollouts[oldest.key.second]
        {
            removeObject(ended, at)
        }
    }

    /// Takes a secret or config that is being removed out of its rollout.
    mutating func leaveRollout(_ object: some Versioned, _ at: ApplyContext) {
        guard var rollout = activeRollout(of: object) else { return }
        rollout.steps[object.source] = nil
        guard !rollout.steps.isEmpty else { return removeObject(rollout, at) }
        if rollout.state == .preparing { startRollout(&rollout, at) }
        putRollout(rollout, at)
    }

    /// Changes a secret or config; with `at` it gets a new revision, and watchers are told.
    mutating func amend(_ source: Source, _ at: ApplyContext? = nil, _ edit: (inout any Versioned) -> Void) {
        guard var object = versioned(source) else { return }
        edit(&object)
        putVersioned(object, at)
    }
}
