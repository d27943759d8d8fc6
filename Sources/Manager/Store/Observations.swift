import Model

/// What the leader knows that is not in the store.
///
/// Frequent news, such as a task's latest status or which nodes are reachable, is not written to the log. Code that
/// needs it beside the store gets it in this value. Each caller fills in only the parts that its reader needs.
package struct Observations: Sendable {
    /// The status that each task's node has last reported.
    package var tasks: [TaskID: TaskStatus] = [:]
    /// The versions of secrets and configs that each task holds, as its node has reported them.
    package var ledger: [TaskID: [HeldVersion]] = [:]
    /// The values that running tasks have, and the store lacked when their nodes were last heard.
    package var unknownValues: [NodeID: [GuardedFile]] = [:]
    package var leader = NodeID.none
    package var reachable: Set<NodeID> = []
    /// Overdue certificates and wrong clocks, in words.
    package var problems: [NodeID: String] = [:]
    /// The leader's wall clock.
    package var time = Timestamp.zero
    /// When this leader first planned: nodes may not have reported to it yet.
    package var begun = Timestamp.zero

    /// Whether a task may hold an outdated version; `false` spares the search of the ledger.
    package var mayHaveTasksBehind = true
    /// The only services that can have a problem, in order; `nil`: any can.
    package var suspects: [ServiceID]?
    /// The managers' health, and the nodes' certificates and clocks.
    package var ofLinks: [Problem] = []
    /// The problems that show only over time, which the leader has counted or checked.
    package var remembered: [Problem] = []

    package init(tasks: [TaskID: TaskStatus] = [:], begun: Timestamp = .zero) {
        self.tasks = tasks
        self.begun = begun
    }

    /// The state of a task: as committed once it ended, else as last reported.
    package func status(of task: StoredTask) -> TaskStatus { task.status(observed: tasks[task.id]) }
}
