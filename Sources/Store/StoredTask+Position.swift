import Model

extension StoredTask {
    /// Whether it is meant to run and has not ended.
    package var isActive: Bool { !hasEnded && desired <= .running }
}

extension [StoredTask] {
    /// Of the tasks of one position, oldest first: the one that tells how the position fares. `nil`: there is none.
    ///
    /// That is the newest, unless an older task of the service's spec has outlived it, as after a start-first update
    /// that was rolled back.
    ///
    /// - Parameter isCurrent: whether a task is what its service asks for now.
    package func decisiveTask(isCurrent: (StoredTask) -> Bool) -> StoredTask? {
        if let active = last(where: { $0.isActive && isCurrent($0) }) { return active }
        guard let newest = last, !newest.isAlive, !isCurrent(newest) else { return last }
        // A task's end is its last change.
        let end = newest.meta?.revision ?? .zero
        return last { ($0.meta?.revision ?? .zero) > end && isCurrent($0) } ?? newest
    }
}
