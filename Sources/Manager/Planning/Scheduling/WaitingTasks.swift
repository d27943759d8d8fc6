import Model

/// Keeps the tasks that have no node yet, and tells the scheduler which of them are worth another try.
///
/// Thousands of tasks may wait for days, for example for a node with enough memory, and trying each in every plan would
/// be slow. So tasks with the same spec and the same reason for waiting share a queue. If one task of a queue still
/// finds no node, the others are skipped.
struct WaitingTasks: Sendable {
    private struct Likeness: Hashable {
        var group: SchedulingGroup.Key
        var explanation: String
        var startAfter: Timestamp
    }

    /// The tasks of each queue, with the revision at which each was created.
    private var queues: [Likeness: [TaskID: Revision]] = [:]
    private var likenesses: [TaskID: Likeness] = [:]

    var isEmpty: Bool { likenesses.isEmpty }

    /// Records a task's current state; `nil`: the task was removed.
    mutating func recordTask(_ id: TaskID, _ task: StoredTask?) {
        if let old = likenesses.removeValue(forKey: id) {
            queues[old]?[id] = nil
            if queues[old]?.isEmpty == true { queues[old] = nil }
        }
        guard let task, task.isAlive, task.nodeID == .none else { return }
        let likeness = Likeness(group: .init(task), explanation: task.status?.error ?? "", startAfter: task.startAfter)
        likenesses[id] = likeness
        queues[likeness, default: [:]][id] = task.meta?.specRevision ?? .zero
    }

    /// The tasks that are worth a try, oldest first.
    ///
    /// - Parameter isStuck: called for one arbitrary task of a queue.
    func candidates(unless isStuck: (TaskID) -> Bool) -> [TaskID] {
        let open = queues.values.filter { $0.count == 1 || $0.keys.first.map(isStuck) != true }
        return open.joined().sorted { ($0.value, $0.key) < ($1.value, $1.key) }.map(\.key)
    }
}
