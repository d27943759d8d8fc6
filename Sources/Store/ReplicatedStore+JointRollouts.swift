import Model
import Wire

// A deploy that changes a service together with its files means them to go together: the old program may be unable to
// read the new file, and the new program the old one. So in that service the update carries the versions, at its own
// pace, and no task changes in place.

extension ReplicatedStore {
    /// Joins a rollout that this entry has set running to the services that the same entry has created or given a new
    /// task spec: their positions are its first batch, and their old tasks keep their versions until they are replaced.
    mutating func joinRollout(_ id: RolloutID, to changed: [Service], _ at: Circumstances) {
        guard var rollout = rollouts[id], rollout.state == .running, rollout.attempt == at.index else { return }
        let sources = Set(rollout.steps.map(\.source))
        let joined = changed.filter { !($0.spec?.task).references(following: sources).isEmpty }.map(\.id)
        guard !joined.isEmpty else { return }
        // An old task that has no node yet may still get one, and start before the update replaces it.
        for var task in joined.flatMap(tasks(of:)) where task.isAlive {
            for reference in task.spec.references(following: sources) where task.frozen[reference.source] == nil {
                task.frozen[reference.source] = rollout.steps[reference.source].map {
                    SourceVersion($0.source, $0.from)
                }
            }
            put(task, at)
        }
        addBatch(joined.map(RolloutPosition.init(allOf:)), to: &rollout, at)
        putRollout(rollout, at)
    }

    /// Lets the old tasks that outlive a joint rollout take later versions in place again.
    mutating func thawTasks(of rollout: Rollout, _ at: Circumstances) {
        for var task in followers(of: rollout) where !task.frozen.isEmpty && !task.spec.restartsOnChange {
            for step in rollout.steps { task.frozen[step.source] = nil }
            put(task, at)
        }
    }
}

extension Service {
    /// Whether no task of an earlier state of this service stays; `old` is `nil` for a new service.
    package func replacesTasks(of old: Service?) -> Bool {
        old?.spec?.task.flatMap { spec?.task?.isEqualButPlacement($0) } != true
    }
}
