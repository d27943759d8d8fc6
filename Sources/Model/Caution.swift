/// A piece of a daemon's work that can be left out: what is done, and for which object in which state.
///
/// The revision is part of it, so that a changed object is tried anew.
package struct Duty: Hashable, Sendable {
    /// The numbers are in the record of crashes.
    package enum Kind: UInt64, Sendable {
        /// For a service; without one, all that the planner does.
        case planning = 1
        /// For a service: its tasks are made ready for their nodes.
        case assigning = 2
        /// For a node: its assignment is put together and sent.
        case sending = 3
        /// For a worker: its messages are taken.
        case listening = 4
        /// For a service: the agent runs its tasks.
        case running = 5
        /// For a service with its tasks; without one, anything else of a snapshot.
        case saving = 6
    }

    package var kind: Kind
    package var object = ID<Duty>.none
    package var revision = Revision.zero

    package init(_ kind: Kind) { self.kind = kind }

    package init<Object>(_ kind: Kind, _ id: ID<Object>, _ revision: Revision? = nil) {
        self.kind = kind
        object = ID(high: id.high, low: id.low)
        self.revision = revision ?? .zero
    }

    /// For the spec that a task was made from: the task's successor would do the same harm.
    package init(_ kind: Kind, _ task: StoredTask) { self.init(kind, task.serviceID, task.serviceRevision) }

    package var service: ServiceID { ID(high: object.high, low: object.low) }
    package var node: NodeID { ID(high: object.high, low: object.low) }
}

/// The end of a process by a fault of its own, in the middle of a duty.
package struct Crash: Equatable, Sendable {
    package var duty: Duty
    package var moment: Moment

    package init(in duty: Duty, at moment: Moment) {
        self.duty = duty
        self.moment = moment
    }
}

/// The duties that a daemon leaves out because they ended it again and again, and its way to say which one it is at.
///
/// Cores are handed one. Only `omitted` bears on what they decide.
package struct Caution: Sendable {
    /// Makes a duty that of the calling thread, and returns the one before.
    package typealias Exchange = @Sendable (Duty?) -> Duty?

    package private(set) var omitted: [Duty] = []
    private let exchange: Exchange

    /// So many crashes in one duty within this time are no accident.
    package static let crashes = 3
    package static let window = Duration.seconds(600)

    /// - Parameter crashes: since the last stop in good order, oldest first.
    package init(after crashes: [Crash] = [], exchange: @escaping Exchange = { _ in nil }) {
        self.exchange = exchange
        var recent: [Duty: [Moment]] = [:]
        for crash in crashes where !omits(crash.duty) {
            let earlier = recent[crash.duty, default: []].filter {
                $0 <= crash.moment && crash.moment - $0 <= Self.window
            }
            recent[crash.duty] = earlier + [crash.moment]
            if earlier.count + 1 >= Self.crashes { omitted.append(crash.duty) }
        }
    }

    package func omits(_ duty: Duty) -> Bool { omitted.contains(duty) }

    /// Runs `body` so that a crash in it counts against `duty`. Of duties inside each other the innermost counts.
    package func during<Value, Failed>(_ duty: Duty?, _ body: () throws(Failed) -> Value) throws(Failed) -> Value {
        let outer = exchange(duty)
        defer { _ = exchange(outer) }
        return try body()
    }

    /// The same unless the duty is left out: then `nil`.
    package func perform<Value>(_ duty: Duty, _ body: () -> Value) -> Value? { omits(duty) ? nil : during(duty, body) }
}
