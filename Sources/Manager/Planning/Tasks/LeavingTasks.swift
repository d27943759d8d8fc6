import Model

/// Remembers the tasks that are still shutting down although their slot was scaled away or their service was removed.
///
/// If a user removes a stack and deploys it again at once, the new database must not start while the old one still
/// writes to its volume. So the scheduler asks here before it places a task. The tasks are kept by their service's
/// name, since the new service has the old name but another ID.
struct LeavingTasks: Sendable {
    struct Leaver: Sendable {
        var service: ServiceID
        var slot: UInt64
    }

    private var byName: [String: [TaskID: Leaver]] = [:]
    private var names: [TaskID: String] = [:]

    /// Records a task's current state; `nil`: the task was removed.
    mutating func recordTask(_ id: TaskID, _ task: StoredTask?) {
        if let name = names.removeValue(forKey: id) {
            byName[name]?[id] = nil
            if byName[name]?.isEmpty == true { byName[name] = nil }
        }
        guard let task, task.desired == .remove, task.slot > 0, task.nodeID != .none, !task.hasEnded else { return }
        names[id] = task.serviceName
        byName[task.serviceName, default: [:]][id] = Leaver(service: task.serviceID, slot: task.slot)
    }

    /// Whether a new task would be a second program for its slot, or one more than the replicas (M2).
    ///
    /// - Parameter own: the tasks of its service that have a node and have not ended.
    func holdsBack(_ task: StoredTask, of service: Service, beside own: @autoclosure () -> Int) -> Bool {
        guard let leavers = byName[service.name]?.values else { return false }
        let replicas = service.spec?.replicated?.replicas ?? 0
        return leavers.contains { $0.slot == task.slot }
            || UInt64(own() + leavers.count { $0.service != task.serviceID }) >= replicas
    }
}
