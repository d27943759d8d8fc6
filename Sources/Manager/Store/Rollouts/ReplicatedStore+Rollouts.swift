import Model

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
        return Set(sources.flatMap(serviceIDs(using:)) + sources.flatMap(serviceIDs(withTasksUsing:))).sorted()
    }

    /// The services that restart their tasks for a change of some file, and name `source`.
    package func restartingServices(for source: Source) -> [ServiceID] {
        serviceIDs(using: source).filter { id in
            [services[id]?.spec, services[id]?.previousSpec, services[id]?.hold?.spec].contains {
                ($0?.task).restartsOnChange
            }
        }
    }

    /// The live tasks that follow one of a rollout's secrets and configs, with or without a node.
    package func affectedTasks(of rollout: Rollout) -> [Shared<StoredTask>] {
        let sources = Set(rollout.steps.map(\.source))
        var seen: Set<TaskID> = []
        let ids = rollout.steps.flatMap { taskIDs(using: $0.source) }
        return tasks.shared(sources.count == 1 ? ids : ids.filter { seen.insert($0).inserted })
            .filter { $0.value.spec.follows(sources) }
    }
}

extension TaskSpec? {
    package var restartsOnChange: Bool { files.contains { $0.reaction?.restart == true } }

    /// Whether a rollout of `sources` changes one of the files.
    package func follows(_ sources: Set<Source>) -> Bool {
        var follows = false
        forEachFile { source, pin, _ in follows = follows || pin == 0 && sources.contains(source) }
        return follows
    }

    /// The files that a rollout of `sources` changes.
    package func references(following sources: Set<Source>) -> [SourceReference] {
        files.filter { $0.pin == 0 && sources.contains($0.source) }
    }
}
