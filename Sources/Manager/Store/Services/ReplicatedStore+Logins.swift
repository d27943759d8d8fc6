import Model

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
