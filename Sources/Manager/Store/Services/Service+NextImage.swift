import Model
import Wire

extension Service {
    /// The image that a task's node should fetch before a stop-first update stops the task; `nil`: there is none.
    ///
    /// A node gets no secret that its tasks don't name, so an image that needs another login is not fetched ahead.
    package func nextImage(for task: StoredTask) -> NextImage? {
        guard let revision = meta?.specRevision, revision != task.serviceRevision, kind == .service, task.isActive,
            spec?.startsFirst == false, updateStatus?.isPaused != true, let own = task.spec?.container,
            let next = spec?.task?.container, task.spec?.isOfSameImage(as: spec?.task) == false,
            next.registry == nil || next.registry?.secretID == own.registry?.secretID
        else { return nil }
        var fetch = NextImage { ($0.taskID, $0.revision, $0.lookup) = (task.id, revision, next.lookup) }
        (fetch.image, fetch.usesLogin) = (ImageName.pinned(next.image, imageDigest), next.registry != nil)
        return fetch
    }
}

extension ReplicatedStore {
    /// Whether a task's node has pulled the next image with the version of the login that the successor would get.
    @inline(never)
    package func hasLoginOfSuccessor(_ task: StoredTask, in service: Service) -> Bool {
        guard let login = service.spec?.task?.container?.registry else { return true }
        guard let secret = secrets[login.secretID], activeRollout(of: secret) == nil else { return false }
        let rollout = secret.standing.flatMap { rollouts[$0.rolloutID] }
        let changed = max(secret.meta?.revision ?? .zero, rollout?.meta?.revision ?? .zero)
        return changed <= service.meta?.specRevision ?? .zero && task.loginPin == login.version
    }
}

extension StoredTask {
    @inline(never)
    fileprivate var loginPin: UInt64? { spec?.container?.registry?.version }
}
