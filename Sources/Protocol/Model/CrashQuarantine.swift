/// A piece of a daemon's work that can be skipped: its kind, its object and that object's revision.
///
/// The revision is included so that a changed object is tried again.
package struct WorkItem: Hashable, Sendable {
    /// The raw values are stored in the crash record.
    package enum Kind: UInt64, Sendable {
        /// Planning one service; without a service, all the planner's work.
        case planning = 1
        /// Preparing one service's tasks for their nodes.
        case assigning = 2
        /// Building and sending one node's assignment.
        case sending = 3
        /// Handling one worker's messages.
        case listening = 4
        /// Running one service's tasks, in the agent.
        case running = 5
        /// Saving one service and its tasks; without a service, the rest of a snapshot.
        case saving = 6
        /// Looking for problems, to log and send them.
        case reporting = 7
    }

    package var kind: Kind
    package var object = ID<WorkItem>.none
    package var revision = Revision.zero

    package init(_ kind: Kind) { self.kind = kind }

    package init<Object>(_ kind: Kind, _ id: ID<Object>, _ revision: Revision? = nil) {
        self.kind = kind
        object = ID(high: id.high, low: id.low)
        self.revision = revision ?? .zero
    }

    /// A work item for the spec that a task was made from: the task's successor would do the same harm.
    package init(_ kind: Kind, _ task: borrowing StoredTask) { self.init(kind, task.serviceID, task.serviceRevision) }

    package var service: ServiceID { ID(high: object.high, low: object.low) }
    package var node: NodeID { ID(high: object.high, low: object.low) }
}

/// A crash of the process during a work item.
package struct Crash: Equatable, Sendable {
    package var workItem: WorkItem
    package var moment: Moment

    package init(in workItem: WorkItem, at moment: Moment) {
        self.workItem = workItem
        self.moment = moment
    }
}

/// The work items that a daemon skips because they crashed it repeatedly, and a way to record the current work item.
///
/// Cores are given a `CrashQuarantine`. Only `omitted` affects their decisions.
package struct CrashQuarantine: Sendable {
    /// Sets the calling thread's work item and returns the previous one.
    package typealias Exchange = @Sendable (WorkItem?) -> WorkItem?

    package private(set) var omitted: [WorkItem] = []
    private let exchange: Exchange

    /// This many crashes in one work item within `window` are no accident.
    package static let crashes = 3
    package static let window = Duration.seconds(600)

    /// - Parameter crashes: the crashes since the last clean stop, oldest first.
    package init(after crashes: [Crash] = [], exchange: @escaping Exchange = { _ in nil }) {
        self.exchange = exchange
        var recent: [WorkItem: [Moment]] = [:]
        for crash in crashes where !omits(crash.workItem) {
            let earlier = recent[crash.workItem, default: []].filter {
                $0 <= crash.moment && crash.moment - $0 <= Self.window
            }
            recent[crash.workItem] = earlier + [crash.moment]
            if earlier.count + 1 >= Self.crashes { omitted.append(crash.workItem) }
        }
    }

    package func omits(_ workItem: WorkItem) -> Bool { omitted.contains(workItem) }

    /// Runs `body` so that a crash in it counts against `workItem`. When work items are nested, the innermost counts.
    package func during<Value, Failed>(_ workItem: WorkItem?, _ body: () throws(Failed) -> Value) throws(Failed)
        -> Value
    {
        let outer = exchange(workItem)
        defer { _ = exchange(outer) }
        return try body()
    }
}
