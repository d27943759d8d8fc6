import Model
import Wire

/// The changes that the planner wants committed, and when it wants to plan again.
package struct Plan: Equatable, Sendable {
    /// For one `ChangeTasks`, in order.
    package var changes: [TaskChange] = []
    /// For the same entry: the progress of updates.
    package var updates: [UpdateProgress] = []
    /// For the same entry: the progress of schedules.
    package var runs: [JobRun] = []
    /// For the same entry: the image digests that nodes reported.
    package var pins: [ImagePin] = []
    /// For the same entry: the progress of rollouts, and its encoded size.
    package private(set) var rollouts: [RolloutProgress] = []
    private(set) var rolloutBytes = 0
    /// For the same entry: the secrets and configs whose old versions may go.
    package var releases: [Release] = []
    /// When the next deadline is due.
    package var wakeAt: Timestamp?
    /// Whether the batch is full or some services were not examined: plan again once it is applied, even if it is
    /// empty.
    package var isPartial = false

    /// How many tasks were examined for this plan.
    package var lookedTasks = 0

    /// Whether there is nothing to change.
    package var isEmpty: Bool {
        changes.isEmpty && updates.isEmpty && runs.isEmpty && pins.isEmpty && rollouts.isEmpty && releases.isEmpty
    }
    /// The command that carries the plan out.
    package var command: ChangeTasks {
        ChangeTasks {
            $0.changes = changes
            $0.updates = updates
            $0.runs = runs
            $0.pins = pins
            $0.rollouts = rollouts
            $0.releases = releases
        }
    }

    private var indexes: [TaskID: Int] = [:]

    package init() {}

    package static func == (left: Plan, right: Plan) -> Bool {
        left.command == right.command && left.wakeAt == right.wakeAt && left.isPartial == right.isPartial
    }

    /// Edits a task's change; a plan has at most one per task.
    mutating func editChange(_ task: TaskID, _ edit: (inout TaskChange) -> Void) {
        if indexes[task] == nil {
            indexes[task] = changes.count
            changes.append(TaskChange { $0.id = task })
        }
        guard let index = indexes[task] else { return }
        edit(&changes[index])
    }

    mutating func addProgress(_ progress: RolloutProgress) {
        rollouts.append(progress)
        rolloutBytes += progress.encodedSize
    }

    mutating func wake(at time: Timestamp) {
        wakeAt = min(wakeAt ?? time, time)
    }

    /// Whether the batch is full: callers stop at the boundary of a position.
    var isFull: Bool { count >= PlanLimits.changes }

    /// The number of elements of all kinds. No element holds a spec or user text, so this bounds the entry's size.
    var count: Int { changes.count + updates.count + runs.count + pins.count }
}
