import Wire

extension Service {
    /// Whether there is a previous spec and everything that it names still exists.
    package var canRollBack: Bool { previousSpec != nil && !previousUnusable }

    /// The image that a node of an earlier release fetches before it stops a task; `nil`: there is none.
    ///
    /// Such a node gets no secret that its tasks don't name, so an image that needs another login is not fetched ahead.
    package func nextImage(for task: StoredTask) -> NextImage? {
        guard let revision = meta?.specRevision, revision != task.serviceRevision, kind == .service, task.isActive,
            spec?.startsFirst == false, updateStatus?.isPaused != true, let own = task.spec?.container,
            let next = spec?.task?.container, task.spec?.isOfSameImage(as: spec?.task) == false,
            next.registry == nil || next.registry?.secretID == own.registry?.secretID
        else { return nil }
        var fetch = NextImage {
            $0.taskID = task.id
            $0.revision = revision
            $0.lookup = next.lookup
        }
        fetch.image = ImageName.pinned(next.image, imageDigest)
        fetch.usesLogin = next.registry != nil
        return fetch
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
