import Model

/// The leader's observations that are not in the store.
package struct Observations: Sendable {
    package var tasks: [TaskID: TaskStatus] = [:]
    package var held: [TaskID: [HeldVersion]] = [:]
    package var leader = NodeID.none
    package var reachable: Set<NodeID> = []
    /// Overdue certificates and wrong clocks, in words.
    package var problems: [NodeID: String] = [:]

    /// The leader's wall clock, and when it first planned.
    package var time = Timestamp.zero
    package var begun = Timestamp.zero

    package init() {}

    /// The state of a task: as committed once it ended, else as last reported.
    func status(of task: StoredTask) -> TaskStatus { task.status(observed: tasks[task.id]) }
}
