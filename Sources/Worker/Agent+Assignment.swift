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
        guard isInOrder, assignment.number > 0, parts.count + assignment.changes.count <= Self.mostChanges else {
            return hangUpOnViolation(at: now, &effects)
        }
        parts.append(contentsOf: assignment.changes)
        if assignment.more { return }
        let changes = parts
        parts = []
        if assignment.kind == .complete { removeAbsent(changes, at: now, &effects) }
        for change in changes { applyChange(change, at: now, &effects) }
        applied = assignment.number
        acknowledging = assignment.number
        finishAssignment(at: now, &effects)
    }

    /// The most changes that one assignment may have; more than any node can run.
    static let mostChanges = 65_536

    /// Removes the tasks and configs that a complete assignment does not name.
    private mutating func removeAbsent(_ changes: [AssignmentChange], at now: Moment, _ effects: inout [Effect]) {
        var named: Set<TaskID> = []
        var namedConfigs: Set<ConfigID> = []
        for change in changes {
            if case .task(let task) = change.thing { named.insert(task.id) }
            if case .config(let config) = change.thing { namedConfigs.insert(config.configID) }
        }
        for id in order where !named.contains(id) { removeTask(id, at: now, &effects) }
        configs = configs.filter { namedConfigs.contains($0.key) }
    }

    private mutating func applyChange(_ change: AssignmentChange, at now: Moment, _ effects: inout [Effect]) {
        switch change.thing {
        case .task(let task): acceptTask(task, at: now, &effects)
        case .removedTask(let removed): removeTask(removed.taskID, at: now, &effects)
        case .value(let value):
            // Values are opened in any order: an earlier version must not replace this one.
            opening[OpeningKey(task: value.taskID, secret: value.secretID)] = value.version
            effects.append(.open(value))
        case .removedValue(let removed):
            tasks[removed.taskID]?.values.removeAll { $0.secretID == removed.secretID }
        case .config(let config):
            let isNew =
                configs.updateValue(
                    HeldConfig(revision: config.revision, data: config.data), forKey: config.configID
                )?.revision != config.revision
            // A config that was replaced in place is shown to the tasks that run already.
            for id in order
            where isNew && tasks[id]?.configs.contains(where: { $0.configID == config.configID }) == true {
                tasks[id]?.isStale = true
            }
        case .removedConfig(let removed): configs[removed.configID] = nil
        case nil: break  // A kind of change from a newer dispatcher; this agent can't need it.
        }
    }

    mutating func valueOpened(
        _ id: TaskID, _ secret: SecretID, _ version: UInt64, _ value: SecretBox?, at now: Moment,
        _ effects: inout [Effect]
    ) {
        let key = OpeningKey(task: id, secret: secret)
        guard opening[key] == version else { return }  // The value belongs to a session that is over.
        opening[key] = nil
        // A task that ended meanwhile no longer needs the value, and is wiped only once (W2). A value that it already
        // holds is left alone. The bytes are compared too, since a restored cluster reuses version numbers.
        guard let task = tasks[id], task.mayHoldValues, !(value.map { task.holds(secret, version, $0) } ?? false) else {
            return finishAssignment(at: now, &effects)
        }
        var held = HeldVersion()
        held.taskID = id
        held.secretID = secret
        held.version = version
        if let value {
            // The registry's credentials are used only once.
            if task.isShown(secret) || task.phase == .accepted {
                tasks[id]?.values.removeAll { $0.secretID == secret }
                tasks[id]?.values.append(HeldValue(secretID: secret, version: version, value: value))
            }
            if task.isShown(secret) { tasks[id]?.isStale = true }
            held.stage = .delivered
        } else {
            held.stage = .failed
            held.error = "the value could not be opened"
        }
        heldChanges.append(held)
        finishAssignment(at: now, &effects)
    }

    /// Acknowledges the assignment once every value in it is open, and advances the tasks that waited for a value.
    ///
    /// All values of one assignment become visible to a task together, in one generation.
    private mutating func finishAssignment(at now: Moment, _ effects: inout [Effect]) {
        guard opening.isEmpty else { return }
        for id in order { advanceTask(id, at: now, &effects) }
        guard acknowledging != 0, case .active(let id) = session else { return }
        let applied = AssignmentApplied {
            $0.session = id
            $0.number = acknowledging
            $0.held = heldChanges.takeFirst(fitting: Self.listBytes)
        }
        dirtyHeld.insert(contentsOf: heldChanges, at: 0)
        heldChanges = []
        acknowledging = 0
        effects.append(.acknowledge(applied))
    }

    /// The files of a task's next generation, or `nil` while a value or config that it names is missing (W1).
    func files(of held: HeldTask) -> [PublishedFile]? {
        var files: [PublishedFile] = []
        for reference in held.secrets {
            guard let value = held.values.first(where: { $0.secretID == reference.secretID }) else { return nil }
            let target = Self.target(reference.target, named: reference.secretName)
            files.append(PublishedFile(target: target, content: .secret(value.value)))
        }
        for reference in held.configs {
            guard let config = configs[reference.configID] else { return nil }
            let target = Self.target(reference.target, named: reference.configName)
            files.append(PublishedFile(target: target, content: .config(config.data)))
        }
        return files
    }

    /// A file's target; a reference without a path of its own uses its object's name.
    private static func target(_ given: FileTarget?, named name: String) -> FileTarget {
        var target = given ?? FileTarget()
        if target.name.isEmpty { target.name = name }
        return target
    }
}
