import Wire

extension Service {
    /// Whether there is a previous spec and everything that it names still exists.
    package var canRollBack: Bool { previousSpec != nil && !previousUnusable }

    /// Whether a task keeps running until a node has pulled its successor's image.
    package func awaitsNextImage(_ task: StoredTask) -> Bool {
        guard let revision = meta?.specRevision, revision != task.serviceRevision, kind == .service, task.isActive,
            spec?.startsFirst == false, task.spec?.container != nil, spec?.task?.container != nil
        else { return false }
        return task.spec?.isOfSameImage(as: spec?.task) == false && revision > task.status?.nextRevision ?? .zero
    }
}

extension ServiceSpec {
    /// Whether an update starts a task's successor before it stops the task.
    package var startsFirst: Bool { job == nil && update?.order == .startFirst }
}

extension StoredTask {
    /// A migration that has begun runs to its end, whatever a deploy or a rotation changes meanwhile.
    package var isBegunMigration: Bool { isStep && nodeID != .none }
}

extension UpdateStatus {
    package var isPaused: Bool { state == .paused || state == .rollbackPaused }
}
