extension Service {
    /// The service as it runs while a deploy is held back; `nil`: none is, or the service has no tasks until it goes on.
    package var whileHeld: Service? {
        guard let hold, hold.spec != nil else { return nil }
        var running = self
        running.spec = hold.spec
        running.imageDigest = hold.imageDigest
        running.updateStatus = nil
        running.isUnproven = false
        running.meta?.specRevision = hold.revision
        return running
    }

    /// The command that shows why a service's tasks fail or wait.
    package static func causeCommand(_ name: String) -> String { "conclave service ps --cause \(name)" }

    /// Whether the service keeps a rollout from reaching its tasks.
    package func holdsBack(_ rollout: Rollout) -> Bool {
        hold?.sources.contains { rollout.steps[$0.source] != nil } ?? false
    }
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
