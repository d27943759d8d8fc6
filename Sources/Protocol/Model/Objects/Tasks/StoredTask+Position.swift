extension StoredTask {
    /// The entry that created the task; after all others for one that a plan is still creating.
    package var creation: Index { meta?.specRevision ?? Index(.max) }

    /// Whether the task says nothing about its position any more: a stack that is started makes a fresh start, without
    /// the failures and the vacancy from before. Only a program that has done its work still counts.
    package var isBygone: Bool { precedesStart && !hasDoneItsWork }

    /// Whether the program has succeeded, and is not restarted after that, like a migration.
    package var hasDoneItsWork: Bool { state == .complete && (spec.isMeantToEnd || kind == .job) }
}

extension [StoredTask] {
    /// The task that represents a position's state, given the position's tasks, oldest first; `nil`: there are none.
    ///
    /// That is the newest task, unless an older task with the service's current spec has outlived it, as after a
    /// start-first update that was rolled back.
    ///
    /// - Parameter isCurrent: whether a task matches its service's current spec.
    package func decisiveTask(isCurrent: (StoredTask) -> Bool) -> StoredTask? {
        if let active = last(where: { $0.isActive && isCurrent($0) }) { return active }
        guard let newest = last, !newest.isAlive, !isCurrent(newest) else { return last }
        // A task's end is its last change.
        let end = newest.meta?.revision ?? .zero
        return last { ($0.meta?.revision ?? .zero) > end && isCurrent($0) } ?? newest
    }
}
