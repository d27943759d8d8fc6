import Meanings
import Model
import SharedRules
import Store

// A position (a slot of a replicated service, or a node of a global one) is *vacant* while no task serves there. Every
// deploy leaves positions vacant for a moment, which should alarm nobody. This file decides since when a position is
// vacant, why, and whether that has lasted too long.

extension PositionHistory {
    /// How long a position may be vacant after a failure: a first restart, or a wait for room, is part of many deploys.
    package static let failureMilliseconds: UInt64 = 15_000
    /// How long a task may take to stop and its successor to start, the pull included, while nothing fails.
    static let startMilliseconds: UInt64 = 300_000

    /// Whether the position is vacant for longer than an ordinary deploy explains.
    package var lacksTask: Bool {
        guard !serves, !last.hasDoneItsWork else { return false }
        if isGivenUp { return true }
        let isUnreported = active.map { $0.nodeID != .none && observed.tasks[$0.id] == nil } == true
        if isUnreported, time < observed.begun.adding(milliseconds: Self.failureMilliseconds) { return false }
        let isOrdinary = fault == nil && active?.failures ?? 0 == 0
        return vacantSince.adding(milliseconds: isOrdinary ? Self.startMilliseconds : Self.failureMilliseconds) <= time
    }

    /// When the last task that served left, or else when the oldest was created. A program that has done its work
    /// leaves no vacancy until it is run again.
    package var vacantSince: Timestamp {
        if let done = tasks.dropLast().lastIndex(where: { $0.state == .complete && $0.spec.isMeantToEnd }),
            done >= lastServed ?? 0
        {
            return min(tasks[done + 1].meta?.created ?? time, time)
        }
        guard let served = lastServed.map({ tasks[$0] }) else { return min(tasks[0].meta?.created ?? time, time) }
        return min((served.hasEnded ? served.status?.since : served.meta?.updated) ?? time, time)
    }

    /// The latest failure since a task served.
    package var fault: Fault? { tasks[(lastServed ?? 0)...].reversed().lazy.compactMap(\.status?.fault).first }

    /// Why no task serves now. The failures of an earlier spec are left out.
    package var presentFault: Fault? {
        let present = active ?? last
        let failed = tasks[(lastServed ?? 0)...].reversed().drop { $0.id != present.id }.prefix(
            while: present.sharesSpec)
        if let fault = failed.lazy.compactMap(\.status?.fault).first { return fault }
        if observed.tasks[present.id]?.state == .preparing, present.spec?.container != nil {
            return "the node of \(present.name) is still pulling its image, or setting up its mounts"
        }
        if observed.tasks[present.id]?.reason == .awaitsListening { return "\(present.name) does not listen yet" }
        guard let status = observed.tasks[present.id], status.state == .starting, status.hasProgram else {
            return nil
        }
        return "\(present.name) has not passed its health check yet"
    }

    private var lastServed: Int? {
        // A task that is stopped while it still prepares has not ended the outage that it found.
        tasks.lastIndex { Self.hasServed($0) && observed.tasks[$0.id].map { $0.state >= .starting } != false }
    }

    /// Whether a task that has left, or is leaving, had been serving.
    package static func hasServed(_ task: StoredTask) -> Bool {
        guard !task.isActive, task.nodeID != .none else { return false }
        guard task.hasEnded, let status = task.status, status.state != .orphaned else { return true }
        // A task that was replaced on request has served, however briefly.
        let hasRun = status.started != .zero || status.exitCode != nil
        let wasReplaced = status.state == .shutdown && status.error.isEmpty && task.failures == 0 && hasRun
        let hasLasted =
            status.started != .zero && status.started.adding(milliseconds: steadyMilliseconds) <= status.since
        return wasReplaced || hasLasted
    }
}

extension ReplicatedStore {
    /// Whether as many tasks serve as the service has replicas. That holds for most services, and this test copies no
    /// task.
    package func hasAllReplicas(_ service: Service, _ observed: Observations, at time: Timestamp) -> Bool {
        let serving = sharedTasks(of: service.id).count { PositionHistory.serves($0.value, observed, at: time) }
        return serving >= service.spec?.replicated?.replicas ?? 0
    }
}
