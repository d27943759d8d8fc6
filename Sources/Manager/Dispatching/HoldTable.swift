import Meanings
import Model

/// The tasks whose handovers hold their services' connections, kept task by task so that a large service costs no scan.
struct HoldTable {
    private var ends: [ServiceID: [TaskID: Timestamp]] = [:]
    private var services: [TaskID: ServiceID] = [:]

    /// The end of the service's last hold, which may have passed.
    func end(of service: ServiceID) -> Timestamp? { ends[service]?.values.max() }

    /// - Parameter task: `nil`: it is gone, or takes traffic.
    /// - Returns: the service whose holds have changed.
    mutating func update(_ id: TaskID, _ task: StoredTask?) -> ServiceID? {
        let until = task?.heldUntil
        guard let service = task?.serviceID ?? services[id], until != ends[service]?[id] else { return nil }
        services[id] = until == nil ? nil : service
        ends[service, default: [:]][id] = until
        if ends[service]?.isEmpty == true { ends[service] = nil }
        return service
    }

    /// Whether the task holds connections; only then need a task without a handover be looked at.
    func lists(_ id: TaskID) -> Bool { services[id] != nil }
}
