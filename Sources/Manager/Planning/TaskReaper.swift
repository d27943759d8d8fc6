import Model

/// Prunes the task history: each position keeps a limited number of ended tasks, but none that were scaled away.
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
            offset < excess && !needed.contains(task.id) || task.desired == .remove
        }.map(\.element)
    }
}
