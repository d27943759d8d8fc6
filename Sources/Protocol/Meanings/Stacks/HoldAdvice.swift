import Model

extension Service {
    /// The command that shows why a service's tasks fail or wait.
    package static func causeCommand(_ name: String) -> String { "conclave service ps --cause \(name)" }
}

extension Dependency {
    /// `shop_db is healthy`.
    package var conditionText: String { "\(service) \(awaitsCompletion ? "has completed" : "is healthy")" }
}

extension HoldReason {
    /// The advice for a deploy of `held` that waits for a failed dependency.
    package func advice(for held: Service) -> String {
        let look = service.isEmpty ? "conclave status" : Service.causeCommand(service)
        let back = held.hold?.spec == nil ? "" : ", or conclave stack rollback \(held.meta?.stack ?? "")"
        return "\(look); then correct it and deploy again\(back)"
    }
}
