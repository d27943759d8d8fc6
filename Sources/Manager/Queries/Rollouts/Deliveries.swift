import Meanings
import Model
import SharedRules
import Store
import Wire

/// Says whether a task has taken the versions that it should have. A rollout must not go on to its next batch, and an
/// old credential must not be retired, merely because a version was sent.
///
/// So the version that is due for the task is compared with what its node has reported. The leader keeps those reports
/// in its *ledger*, with one line for each task and each of its secrets and configs.
package struct Deliveries {
    let store: ReplicatedStore

    /// How far a live task has come with its unpinned files from `sources`. A task that has not reported is behind. A
    /// failure of one file outweighs an obstacle on the node, and both outweigh being behind.
    package func deliveryStatus(
        of sources: Set<Source>, by task: StoredTask, _ status: TaskStatus, ledger: [HeldVersion]
    )
        -> DeliveryStatus
    {
        guard task.nodeID != .none else { return .behind("it has no node yet") }
        if let verdict = store.folderVerdict(of: sources, by: task, status, ledger: ledger) { return verdict }
        var deliveryStatus = status.state == .running ? DeliveryStatus.confirmed : .behind("it is not running yet")
        var failure = Fault?.none
        var obstacle = Fault?.none
        task.spec.forEachFile { source, pin, name in
            guard failure == nil, pin == 0, sources.contains(source),
                let due = store.versionChoice.dueVersion(of: source, for: task)
            else {
                return
            }
            let line = ledger.line(answering: due)
            if let found = line?.obstacle {
                obstacle = found
            } else if line?.stage == .failed {
                failure = line?.fault ?? Fault()
            } else if let frozen = task.frozen[source], frozen.edition != due.edition {
                let state = store.services.read(task.serviceID) { $0.updateStatus?.state }
                let isUpdatePaused = state == .paused || state == .rollbackPaused
                let isStuck = task.isActive && !task.isStep && isUpdatePaused
                if isStuck { failure = "it can't be restarted while the update of its service is paused" }
                deliveryStatus = .behind(
                    task.isStep ? "it is a migration, and keeps its files until it ends" : "it has to be restarted")
                if !task.isStep, status.nextRevision >= due.attempt, !status.nextError.isEmpty,
                    store.successorProofs.isFinalProof(status, beside: task)
                {
                    failure = Fault(
                        text: "it was left running, since its successor could not start: \(status.nextError)")
                }
            } else if line?.confirms(due) != true {
                deliveryStatus = .behind(.file(name: name, version: due.version, stage: line?.stage))
            }
        }
        if let failure { return .failed(failure) }
        if let obstacle { return .obstructed(obstacle) }
        return status.state == .starting ? .behind("it is still starting") : deliveryStatus
    }

    /// A live task that may still need an old version of `source`; `nil`: there is none, and old versions may go.
    package func taskBehind(on source: Source, observed: [TaskID: TaskStatus], ledger: [TaskID: [HeldVersion]])
        -> StoredTask?
    {
        store.tasks(using: source).first { task in
            task.spec.follows([source])
                && deliveryStatus(
                    of: [source], by: task, task.status(observed: observed[task.id]), ledger: ledger[task.id] ?? [])
                    != .confirmed
        }
    }

    /// A task's failure in the form that a rollout stores: with names, since the task itself is soon forgotten.
    package func taskFailure(of task: StoredTask, _ fault: Fault) -> TaskTrouble {
        TaskTrouble {
            $0.task = task.name
            $0.node = store.nodes[task.nodeID]?.name ?? ""
            $0.fault = fault
        }
    }
}

// MARK: - The services that a rollout concerns

extension Deliveries {
    /// The services whose specs or live tasks name one of a rollout's secrets and configs, by ID.
    package func followingServices(of rollout: Rollout) -> [ServiceID] {
        let sources = rollout.steps.map(\.source)
        return Set(sources.flatMap(store.serviceIDs(using:)) + sources.flatMap(store.serviceIDs(withTasksUsing:)))
            .sorted()
    }

    /// The services that restart their tasks for a change of some file, and name `source`.
    package func restartingServices(for source: Source) -> [ServiceID] {
        store.serviceIDs(using: source).filter { id in
            [store.services[id]?.spec, store.services[id]?.previousSpec, store.services[id]?.hold?.spec].contains {
                ($0?.task).restartsOnChange
            }
        }
    }
}

extension ReplicatedStore {
    package var deliveries: Deliveries { Deliveries(store: self) }
}
