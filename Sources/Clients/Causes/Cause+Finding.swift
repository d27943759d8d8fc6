import Meanings
import Model
import Wire

extension Cause {
    /// A task that has run for this long has overcome its predecessor's failure.
    private static let steadyMilliseconds: UInt64 = 60_000
    /// Replicas mostly fail alike; more than these few kinds would bury the first.
    private static let mostCauses = 3

    /// A service's causes, one for each way of failing.
    ///
    /// - Parameter tasks: by position, newest first.
    package static func all(of shown: ShownService, _ tasks: [ShownTask], now: Timestamp) -> [Cause] {
        guard let service = shown.service.map({ $0.whileHeld ?? $0 }), !service.isStopped else { return [] }
        var positions: [[ShownTask]] = []
        for each in tasks where each.stored.desired != .remove && !each.stored.isBygone {
            if positions.last?.last?.stored.position != each.stored.position { positions.append([]) }
            positions[positions.count - 1].append(each)
        }
        var found = positions.compactMap { cause(at: $0, of: service, isCut: shown.isCut, now: now) }
        found += tasks.filter { isUnproven($0.stored, of: service) }.map { Cause(.unproven, $0) }
        found += blamed(forUpdateOf: service, among: tasks).map { [$0] } ?? []
        if found.isEmpty, service.spec?.task?.constraints.isEmpty == false,
            service.updateStatus?.isPaused == true || service.spec?.global != nil && shown.desired == 0
        {
            let wanted = StoredTask {
                $0.serviceID = service.id
                $0.serviceName = service.name
                $0.spec = service.spec?.task
            }
            return [Cause(.unplaced, ShownTask { $0.task = wanted })]
        }
        var seen: Set<String> = []
        return Array(found.filter { seen.insert($0.signature).inserted }.prefix(mostCauses))
    }

    /// - Parameter isCut: the asker sees only a part of the specs, so that different ones may look equal.
    private static func cause(at position: [ShownTask], of service: Service, isCut: Bool, now: Timestamp) -> Cause? {
        let current = position.drop { !service.isCurrent($0.stored) }.prefix { service.isCurrent($0.stored) }
        guard let newest = current.first else { return nil }
        let task = newest.stored
        let status = newest.task?.status ?? TaskStatus()
        if task.hasEnded { return task.hasFailed ? Cause(.ended, newest) : nil }
        guard task.isActive else { return nil }
        if task.state == .pending, status.fault != nil { return Cause(.pending, newest) }
        let isSteady = task.state == .running && status.since.adding(milliseconds: steadyMilliseconds) <= now
        if task.failures > 0, !isSteady, let earlier = current.dropFirst().first, earlier.stored.hasFailed,
            !isCut || earlier.stored.serviceRevision == task.serviceRevision
        {
            return Cause(.ended, earlier)
        }
        guard status.hasProgram else { return nil }
        return task.state == .starting ? Cause(.starting, newest) : task.isStep ? Cause(.running, newest) : nil
    }

    private static func isUnproven(_ task: StoredTask, of service: Service) -> Bool {
        guard task.isActive, let status = task.status, !status.nextError.isEmpty else { return false }
        // After another node's failure, the task's own node is asked.
        let isFinal = [.none, task.nodeID].contains(task.successorNode) || service.updateStatus?.isPaused == true
        return isFinal && status.nextRevision >= max(service.meta?.specRevision ?? .zero, task.successorAsked)
    }

    /// The task for which the update is paused, or went back by itself.
    private static func blamed(forUpdateOf service: Service, among tasks: [ShownTask]) -> Cause? {
        guard let update = service.updateStatus else { return nil }
        if update.isPaused { return update.blamedTask(among: tasks).map { Cause(.ended, $0) } }
        guard [.rollbackStarted, .rollbackCompleted].contains(update.state), service.previousSpec == nil else {
            return nil
        }
        return service.abandonedSpec(among: tasks).failedTask.map { Cause(.rolledBack, $0) }
    }
}
