import Bytes
import Model
import Wire

// MARK: - Assignments

extension Agent {
    mutating func assignmentReceived(_ assignment: Assignment, at now: Moment, _ effects: inout [Effect]) {
        // A link may outlive a session, and still bring parts of its assignment.
        if !isActive, assignment.session == lastSession, lastSession != .none { return }
        guard session == .active(assignment.session) else { return hangUpOnViolation(at: now, &effects) }
        let isInOrder =
            switch assignment.kind {
            case .complete: true
            case .incremental: assignment.appliesTo == applied && assignment.number == applied &+ 1
            default: false
            }
        guard isInOrder, assignment.number > 0, parts.count + assignment.changes.count <= Self.maxChanges else {
            return hangUpOnViolation(at: now, &effects)
        }
        parts.append(contentsOf: assignment.changes)
        if assignment.more { return }
        let changes = heldBack.isEmpty ? parts : parts.filter { !isHeldBack($0) }
        parts = []
        let rows = changes.compactMap { if case .networkRow(let row) = $0.thing { row } else { nil } }
        if !rows.isEmpty { effects.append(.view(rows, beginsSession: assignment.kind == .complete)) }
        if assignment.kind == .complete { removeAbsent(changes, at: now, &effects) }
        for change in changes { applyChange(change, at: now, &effects) }
        indexFolders()
        applied = assignment.number
        acknowledging = assignment.number
        finishAssignment(at: now, &effects)
    }

    /// The maximum number of changes that one assignment may have; more than any node can run.
    static let maxChanges = 65_536

    /// Removes the tasks and configs that a complete assignment does not name.
    private mutating func removeAbsent(_ changes: [AssignmentChange], at now: Moment, _ effects: inout [Effect]) {
        var named = heldBack
        var namedConfigs: Set<ConfigKey> = []
        for change in changes {
            if case .task(let task) = change.thing { named.insert(task.id) }
            if case .config(let config) = change.thing {
                namedConfigs.insert(ConfigKey(config: config.configID, version: config.revision.rawValue))
            }
        }
        for id in order where !named.contains(id) { removeTask(id, at: now, &effects) }
        configs = configs.filter { namedConfigs.contains($0.key) }
    }

    private mutating func applyChange(_ change: AssignmentChange, at now: Moment, _ effects: inout [Effect]) {
        switch change.thing {
        case .task(let task): acceptTask(task, at: now, &effects)
        case .removedTask(let removed): removeTask(removed.taskID, at: now, &effects)
        case .value(let value):
            opening.insert(OpeningKey(task: value.taskID, secret: value.secretID, version: value.version))
            effects.append(.open(value))
        case .removedValue(let removed):
            tasks[removed.taskID]?.values.removeAll { $0.secretID == removed.secretID }
        case .versions(let assigned):
            tasks[assigned.taskID]?.files.wanted = Dictionary(assigned.versions.map { ($0.source, $0) }) { $1 }
            tasks[assigned.taskID]?.templates.context = assigned.templateContext
            tasks[assigned.taskID]?.isStale = true
        case .config(let config):
            let key = ConfigKey(config: config.configID, version: config.revision.rawValue)
            guard let old = configs.updateValue(config.data, forKey: key), old != config.data else { return }
            for id in order { tasks[id]?.noteContent(of: .config(key.config), key.version, replacesOther: true) }
        case .removedConfig(let removed):
            configs[ConfigKey(config: removed.configID, version: removed.revision.rawValue)] = nil
        case .grantRefusals(let list): replaceRefusals(by: list.refusals)
        case .withdrawal(let withdrawal): followWithdrawal(withdrawal, &effects)
        case .nextImage(let next): proofs.append((next, nil))
        case .watchedPlaces(let list): effects.append(.watchPlaces(list))
        case .loginSearch(let question): effects.append(.watchLogins(question))
        case .networkRow: break
        case nil: break  // A kind of change from a newer dispatcher; this agent can't need it.
        }
    }

    mutating func valueOpened(
        _ id: TaskID, _ secret: SecretID, _ version: UInt64, _ value: SecretBox?, at now: Moment,
        _ effects: inout [Effect]
    ) {
        // Otherwise the value belongs to a session that is over.
        guard opening.remove(OpeningKey(task: id, secret: secret, version: version)) != nil else { return }
        let isOnlyForProof = takeLogin(value, secret, version, beside: id)
        // A task that ended meanwhile no longer needs the value, and is wiped only once (W2).
        if let value, !isOnlyForProof, tasks[id]?.mayHoldValues == true,
            case let old = tasks[id]?.value(of: secret, version),
            old != value
        {
            tasks[id]?.values.removeAll { $0.secretID == secret && $0.version == version }
            tasks[id]?.holdValue(value, of: secret, version: version)
            tasks[id]?.noteContent(of: .secret(secret), version, replacesOther: old != nil)
        }
        finishAssignment(at: now, &effects)
    }

    /// Acknowledges the assignment once every value in it is open, and advances the tasks that waited for a value.
    ///
    /// All values of one assignment become visible to a task together, in one generation.
    private mutating func finishAssignment(at now: Moment, _ effects: inout [Effect]) {
        guard opening.isEmpty else { return }
        beginProofs(&effects)
        for id in order { advanceTask(id, at: now, &effects) }
        reportFolders(among: order)
        guard acknowledging != 0, case .active(let id) = session else { return }
        let applied = AssignmentApplied {
            $0.session = id
            $0.number = acknowledging
            $0.held = dirtyHeld.takeFirst(fitting: Self.listBytes)
        }
        acknowledging = 0
        effects.append(.acknowledge(applied))
    }
}
