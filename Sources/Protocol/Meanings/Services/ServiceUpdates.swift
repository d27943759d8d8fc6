import Model

extension Service {
    /// Whether a task keeps running until a node has pulled its successor's image.
    package func awaitsNextImage(_ task: StoredTask) -> Bool {
        guard let revision = meta?.specRevision, revision != task.serviceRevision, kind == .service, task.isActive,
            spec?.startsFirst == false, task.spec?.container != nil, spec?.task?.container != nil
        else { return false }
        return task.spec?.isOfSameImage(as: spec?.task) == false && revision > task.status?.nextRevision ?? .zero
    }

    /// The image of the service's tasks, pinned to its digest once that is known; `nil`: they are host programs.
    public var image: String? { spec?.task?.container.map { ImageName.pinned($0.image, imageDigest) } }
}

extension ServiceSpec {
    /// Whether an update starts a task's successor before it stops the task.
    package var startsFirst: Bool { job == nil && update?.order == .startFirst }
}

extension UpdateStatus {
    package var isPaused: Bool { state == .paused || state == .rollbackPaused }
}
