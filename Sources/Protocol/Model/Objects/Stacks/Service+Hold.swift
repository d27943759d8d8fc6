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

    /// Whether the service keeps a rollout from reaching its tasks.
    package func holdsBack(_ rollout: Rollout) -> Bool {
        hold?.sources.contains { rollout.steps[$0.source] != nil } ?? false
    }
}
