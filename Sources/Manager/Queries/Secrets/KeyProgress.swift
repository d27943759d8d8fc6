import Model
import SharedRules
import Store
import Wire

/// Finds why the tasks of a signing key can't go on to their next keys yet.
///
/// An ordinary rollout may complete without the tasks that have failed or are out of reach. Such a task would refuse a key
/// that it never got, or sign with one that the others have dropped. So the second round and the end of an overlap both wait
/// for every task, as the stages of the authority's replacement do.
package struct KeyProgress {
    package enum Obstacle {
        /// A task may still run on a node that is down.
        case absent(StoredTask)
        /// Its node is back, and may need until `end` to stop it.
        case stopping(StoredTask, end: Timestamp)
        /// A task has not confirmed the keys that it is due.
        case behind(StoredTask)
        /// The second round would push a key out of `NAME.previous` before its overlap has ended.
        case overlap(key: String, end: Timestamp)

        /// When it ends by itself; `nil`: not by time.
        package var end: Timestamp? {
            switch self {
            case .stopping(_, let end), .overlap(_, let end): end
            case .absent, .behind: nil
            }
        }
    }

    let store: ReplicatedStore

    /// The first task that may lack the keys that it is due; `nil`: there is none. A task without a node will start with them.
    package func missingTask(of key: Source, ledger: [TaskID: [HeldVersion]]) -> Obstacle? {
        let all = store.serviceIDs(using: key).lazy.flatMap(store.sharedTasks(of:)).map(\.value)
        if let task = all.first(where: store.mayRunUnseen) { return .absent(task) }
        let behind = store.tasks(using: key).first { task in
            guard task.nodeID != .none, store.condition(of: task.nodeID)?.isDown == false, task.spec.follows([key]),
                let due = store.versionChoice.dueVersion(of: key, for: task)
            else { return false }
            return ledger[task.id]?.line(answering: due)?.confirms(due) != true
        }
        return behind.map(Obstacle.behind)
    }

    /// What a rollout's second round waits for, once the first has reached all positions; `nil`: nothing.
    package func obstacle(toSwitching rollout: Rollout, ledger: [TaskID: [HeldVersion]], at time: Timestamp)
        -> Obstacle?
    {
        let missing = store.signingKeys.steps(of: rollout).lazy.compactMap {
            missingTask(of: $0.source, ledger: ledger)
        }
        return missing.first ?? runningOverlap(before: rollout, at: time)
    }

    /// An earlier change's overlap that a rollout's second round must wait for.
    package func runningOverlap(before rollout: Rollout, at time: Timestamp) -> Obstacle? {
        guard rollout.isAnnouncing else { return nil }
        for step in store.signingKeys.steps(of: rollout) {
            guard let standing = store.standing(of: step.source)?.standing, standing.overlapEnd > time else { continue }
            if standing.formerKey != step.to { return .overlap(key: step.name, end: standing.overlapEnd) }
        }
        return nil
    }

    /// The reason for a wait, with the advice that ends it.
    package func explanation(of obstacle: Obstacle) -> String {
        func nodeName(of task: StoredTask) -> String { store.node(task.nodeID).map(store.shownName) ?? "" }
        switch obstacle {
        case .absent(let task):
            return "task \(task.name) may still run without the new key on \(nodeName(of: task)), which is down; "
                + "bring that node back; or, if its host is off: conclave node lost \(nodeName(of: task))"
        case .stopping(let task, let end):
            return "no task signs with the new key until \(end.wholeSecondsText), since \(nodeName(of: task)) "
                + "has returned, and may still be stopping the task \(task.name) that it had"
        case .behind(let task):
            return
                "no task signs with the new key until task \(task.name) on \(nodeName(of: task)) has it, or has ended"
        case .overlap(let key, let end):
            return "no task signs with the new \(key) until the last overlap ends at \(end.wholeSecondsText); "
                + "to end that now: conclave secret retire \(key)"
        }
    }
}

extension ReplicatedStore {
    package var keyProgress: KeyProgress { KeyProgress(store: self) }
}
