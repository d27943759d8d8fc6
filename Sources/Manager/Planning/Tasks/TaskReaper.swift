import Model

/// Chooses the ended tasks to remove from the store, which would otherwise grow with every restart.
///
/// Each position keeps its latest few, so that `service ps` can show why they ended. A slot that was scaled away keeps
/// none.
enum TaskReaper {
    /// The ended tasks of a position that are to be removed.
    ///
    /// - Parameter needed: the tasks that an update still needs, to measure its progress or to return to their spec.
    static func tasksToRemove(
        _ occupied: Occupied, keeping history: Int, and needed: [TaskID] = [], isCurrent: (StoredTask) -> Bool
    ) -> [StoredTask] {
        var past = occupied.tasks.filter { !$0.isAlive }
        let excess = max(0, past.count - history)
        // The restart policy depends on the decisive task, so that task is removed last.
        if excess > 0, let decisive = occupied.tasks.decisiveTask(isCurrent: isCurrent),
            let index = past.firstIndex(where: { $0.id == decisive.id })
        {
            past.append(past.remove(at: index))
        }
        return past.enumerated().filter { offset, task in
            let isSurplus = offset < excess && !needed.contains(task.id)
            return isSurplus || task.desired == .remove
        }.map(\.element)
    }
}
